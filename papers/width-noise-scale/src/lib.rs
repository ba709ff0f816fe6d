//! The effect of a network's width on the best learning rate and batch size of SGD.
#![doc = include_str!("../README.md")]

mod deep;
mod experiments;
mod mnist;
pub mod network;
mod sparse;
mod statistics;
pub mod sweep;
pub mod tasks;

use harness_cell::{Paper, Runner};

use crate::experiments::{BestRate, LearningRateSweep};
use crate::mnist::NoiseSweep;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "width-noise-scale",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::with_setup::<LearningRateSweep, BestRate>("sweep"),
        Runner::of::<NoiseSweep>("mnist"),
    ],
    checks: statistics::CUSTOM_STATISTICS,
};
