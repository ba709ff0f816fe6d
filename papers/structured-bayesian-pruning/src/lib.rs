//! Structured Bayesian pruning: learnt noise on neurons identifies those that can be removed.
#![doc = include_str!("../README.md")]

mod experiments;
mod mnist;
pub mod noise;
pub mod normal;
pub mod posterior;
pub mod pruning;
mod statistics;
pub mod training;

use harness_cell::{Paper, Runner};

use crate::experiments::{PruningResults, RemovalCurve, TrainingSetup};
use crate::mnist::{DenseMnist, Pretraining};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "structured-bayesian-pruning",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::with_setup::<TrainingSetup, PruningResults>("results"),
        Runner::with_setup::<TrainingSetup, RemovalCurve>("removal"),
        Runner::of::<DenseMnist>("mnist").sharing::<Pretraining>(),
    ],
    checks: statistics::CUSTOM_STATISTICS,
};
