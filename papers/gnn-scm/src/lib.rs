//! Graph neural networks as structural causal models of binary variables.
#![doc = include_str!("../README.md")]

pub mod autoencoder;
mod experiments;
pub mod graph;
pub mod law;
pub mod layer;
pub mod maxmin;
pub mod samples;

use harness_cell::{Check, Paper, Runner};

use crate::experiments::{
    AutoencoderIdentifiability, Identifiability, LearningFromSamples, over_frequencies,
};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "gnn-scm",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::of::<Identifiability>("fits"),
        Runner::of::<AutoencoderIdentifiability>("latent"),
        Runner::of::<LearningFromSamples>("learning"),
    ],
    checks: &[Check {
        name: "over-frequencies",
        evaluate: over_frequencies,
    }],
};
