//! Deep networks whose layers are time steps of learned size.
#![doc = include_str!("../README.md")]

mod experiments;
pub mod fractional;
pub mod network;
pub mod recursion;
mod statistics;
pub mod training;
pub mod waves;

use harness_cell::{Paper, Runner};

use crate::experiments::{Contraction, GradientRatio, NetworkTraining, Relaxation, StabilityLimit};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "time-variable-dnn",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::of::<NetworkTraining>("train"),
        Runner::of::<GradientRatio>("slopes"),
        Runner::of::<StabilityLimit>("limit"),
        Runner::of::<Relaxation>("relaxation"),
        Runner::of::<Contraction>("contraction"),
    ],
    checks: statistics::CUSTOM_STATISTICS,
};
