//! Deep equilibrium models that estimate a one-dimensional flow.
#![doc = include_str!("../README.md")]

mod experiments;
pub mod frames;
pub mod lanes;
pub mod network;
pub mod solvers;
pub mod training;

use harness_cell::{Paper, Runner};

use crate::experiments::{Picture, Setting, Solve, Test, Video};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "deq-fixed-point",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::on::<Setting, Test>("test"),
        Runner::on::<Setting, Solve>("solve"),
        Runner::on::<Setting, Video>("video"),
        Runner::on::<Setting, Picture>("picture"),
    ],
    checks: &[],
};
