//! Structured Bayesian pruning: learnt noise on neurons identifies those that can be removed.
#![doc = include_str!("../README.md")]

mod experiments;
pub mod noise;
pub mod normal;
pub mod posterior;
pub mod pruning;
pub mod training;

use harness_cell::{Paper, Runner};

use crate::experiments::{Removal, Results, Trained};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "structured-bayesian-pruning",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::on::<Trained, Results>("results"),
        Runner::on::<Trained, Removal>("removal"),
    ],
    checks: &[],
};
