//! Nesterov's accelerated gradient method on deep linear networks.
#![doc = include_str!("../README.md")]

pub mod descent;
mod digits;
mod experiments;
pub mod network;
pub mod parameters;
mod passes;
mod rates;
mod setup;
pub mod start;

use harness_cell::{Paper, Runner};

use crate::digits::{DigitsRegression, DigitsSetup};
use crate::experiments::{ConvergenceBound, ErrorCurves, ResidualDynamics};
use crate::rates::{ConvergenceRates, RandomSetupWithBaselines};
use crate::setup::RandomSetup;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "nag-deep-linear",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::with_setup::<RandomSetup, ConvergenceBound>("bound"),
        Runner::with_setup::<RandomSetupWithBaselines, ConvergenceRates>("rates"),
        Runner::with_setup::<DigitsSetup, DigitsRegression>("digits"),
        Runner::with_setup::<RandomSetup, ResidualDynamics>("dynamics"),
        Runner::with_setup::<RandomSetup, ErrorCurves>("course"),
        Runner::of::<digits::DataCheck>("check-data"),
    ],
    checks: &[],
};
