//! D-LADMM: linearised ADMM unrolled into a trainable network.
#![doc = include_str!("../README.md")]

pub mod exact_admm;
pub mod layer;
pub mod photographs;
pub mod simplex;
mod sparse;
pub mod training;

use harness_cell::{Paper, Runner};

use crate::photographs::Photographs;
use crate::sparse::{Layers, Onward, Restart, Setting};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "d-ladmm",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::on::<Setting, Layers>("layers"),
        Runner::on::<Setting, Onward>("onward"),
        Runner::on::<Setting, Restart>("restart"),
        Runner::of::<Photographs>("photographs"),
        Runner::of::<photographs::DataCheck>("check-data"),
    ],
    checks: &[],
};
