//! Deep equilibrium models that estimate a one-dimensional flow.
#![doc = include_str!("../README.md")]

mod experiments;
pub mod frames;
pub mod lanes;
pub mod network;
pub mod solvers;
pub mod training;

use harness_cell::{Paper, Runner};

use crate::experiments::{SolverSpeed, TestError, TrainingSetup, VideoWarmStart};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "deq-fixed-point",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::with_setup::<TrainingSetup, TestError>("test"),
        Runner::with_setup::<TrainingSetup, SolverSpeed>("solve"),
        Runner::with_setup::<TrainingSetup, VideoWarmStart>("video"),
    ],
    checks: &[],
};
