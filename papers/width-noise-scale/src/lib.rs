//! The effect of a network's width on the best learning rate and batch size of SGD.
#![doc = include_str!("../README.md")]

mod deep;
mod experiments;
mod figure_1;
mod mnist;
mod momentum;
pub mod network;
mod sparse;
mod statistics;
pub mod sweep;
pub mod tasks;

use harness_cell::{Paper, Runner};

use crate::experiments::{BestRate, LearningRateSweep};
use crate::figure_1::BatchSearch;
use crate::mnist::NoiseSweep;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "width-noise-scale",
    manifest: concat!(
        include_str!("../paper.toml"),
        "\n#:file manifest/figures.toml\n",
        include_str!("../manifest/figures.toml")
    ),
    experiments: &[
        Runner::with_setup::<LearningRateSweep, BestRate>("sweep"),
        Runner::of::<NoiseSweep>("mnist"),
        Runner::of::<BatchSearch>("figure-1"),
    ],
    checks: statistics::CUSTOM_STATISTICS,
};
