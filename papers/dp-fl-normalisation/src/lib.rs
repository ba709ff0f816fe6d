//! Differentially private federated learning with clipped or normalised updates.
#![doc = include_str!("../README.md")]

pub mod digits;
mod experiments;
mod fashion;
pub mod privacy;
mod problems;
pub mod quadratics;
pub mod server;
mod slide_19;
mod softmax;
mod statistics;

use harness_cell::{Paper, Runner};

use crate::digits::Digits;
use crate::experiments::{ClippingBias, RoundsToTarget, TunedGap};
use crate::fashion::Fashion;
use crate::problems::QuadraticSetup;
use crate::slide_19::Slide19;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "dp-fl-normalisation",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::with_setup::<QuadraticSetup, TunedGap>("tuned"),
        Runner::with_setup::<QuadraticSetup, ClippingBias>("bias"),
        Runner::with_setup::<QuadraticSetup, RoundsToTarget>("rounds"),
        Runner::of::<Digits>("digits"),
        Runner::of::<Fashion>("fashion"),
        Runner::of::<Slide19>("slide-19"),
    ],
    checks: statistics::CUSTOM_STATISTICS,
};
