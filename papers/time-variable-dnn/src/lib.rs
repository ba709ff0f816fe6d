//! Deep networks whose layers are time steps of learned size.
#![doc = include_str!("../README.md")]

mod experiments;
pub mod fractional;
pub mod network;
mod statistics;
pub mod training;
pub mod waves;

use harness_cell::{Paper, Runner};

use crate::experiments::NetworkTraining;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "time-variable-dnn",
    manifest: include_str!("../paper.toml"),
    experiments: &[Runner::of::<NetworkTraining>("train")],
    checks: statistics::CUSTOM_STATISTICS,
};
