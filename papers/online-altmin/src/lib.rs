//! Networks trained by online alternating minimisation.
#![doc = include_str!("../README.md")]

pub mod altmin;
mod experiments;
mod first_batches;
pub mod memory;
mod mnist;
pub mod network;
mod normalised;
pub mod rank_one;
mod statistics;
mod trainer;
pub mod training;

use harness_cell::{Paper, Runner};

use crate::experiments::{AccuracyByEpoch, ConvergenceRates, DigitsSetup, UpdateDirection};
use crate::first_batches::FirstBatches;
use crate::mnist::MnistEpochs;
use crate::normalised::NormalisedStart;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "online-altmin",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::with_setup::<DigitsSetup, AccuracyByEpoch>("learning"),
        Runner::with_setup::<DigitsSetup, UpdateDirection>("direction"),
        Runner::of::<FirstBatches>("first-batches"),
        Runner::of::<MnistEpochs>("mnist-epochs"),
        Runner::of::<NormalisedStart>("normalised-start"),
        Runner::of::<ConvergenceRates>("rates"),
    ],
    checks: statistics::CUSTOM_STATISTICS,
};
