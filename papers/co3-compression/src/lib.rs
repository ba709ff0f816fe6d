//! CO3: gradient compression by 4-bit conversion, Huffman coding and error feedback.
#![doc = include_str!("../README.md")]

pub mod co3;
mod gradients;
pub mod laws;
pub mod quantise;
pub mod sketch;
mod training;

use harness_cell::{Paper, Runner};

use crate::gradients::{DesignMismatch, DistributionFit, GradientSamples, QuantiserErrors};
use crate::training::{DigitsSetup, FederatedTraining};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "co3-compression",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        // Which distribution fits the gradient entries best.
        Runner::with_setup::<GradientSamples, DistributionFit>("laws"),
        Runner::with_setup::<GradientSamples, DesignMismatch>("design"),
        Runner::with_setup::<GradientSamples, QuantiserErrors>("quantisers"),
        Runner::with_setup::<DigitsSetup, FederatedTraining>("training"),
    ],
    checks: &[],
};
