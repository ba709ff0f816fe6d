//! Networks trained by online alternating minimisation.
#![doc = include_str!("../README.md")]

pub mod altmin;
mod binary;
mod experiments;
mod figure_1;
mod figure_8;
mod first_batches;
pub mod memory;
mod mnist;
pub mod network;
mod normalised;
pub mod rank_one;
mod trainer;
pub mod training;

use harness_cell::{Paper, Runner};

use crate::experiments::{AccuracyByEpoch, ConvergenceRates, DigitsSetup, UpdateDirection};
use crate::figure_1::Figure1;
use crate::figure_8::Figure8;
use crate::first_batches::FirstBatches;
use crate::mnist::MnistEpochs;
use crate::normalised::NormalisedStart;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "online-altmin",
    manifest: concat!(
        include_str!("../paper.toml"),
        "\n#:file manifest/figures.toml\n",
        include_str!("../manifest/figures.toml"),
    ),
    experiments: &[
        Runner::of::<Figure1>("figure-1"),
        Runner::of::<Figure8>("figure-8"),
        Runner::with_setup::<DigitsSetup, AccuracyByEpoch>("learning"),
        Runner::with_setup::<DigitsSetup, UpdateDirection>("direction"),
        Runner::of::<FirstBatches>("first-batches"),
        Runner::of::<MnistEpochs>("mnist-epochs"),
        Runner::of::<NormalisedStart>("normalised-start"),
        Runner::of::<ConvergenceRates>("rates"),
    ],
    checks: &[],
};
