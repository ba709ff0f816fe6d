//! Benign overfitting of the minimum-norm interpolator on dependent data.
#![doc = include_str!("../README.md")]

mod axes;
pub mod dyadic;
mod experiments;
pub mod interpolation;
pub mod matrices;
pub mod processes;
pub mod ridge;
mod symmetric;

use harness_cell::Paper;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "benign-overfitting-time-series",
    manifest: include_str!("../paper.toml"),
    experiments: experiments::ALL,
    checks: &[],
};
