//! Randomized telescopes: unbiased gradients of long loops at the cost of short ones.
#![doc = include_str!("../README.md")]

pub mod descent;
mod experiments;
pub mod greedy;
pub mod linear;
pub mod lotka_volterra;
pub mod ode;
pub mod rates;
mod runge_kutta;
pub mod telescope;
pub mod training;

use harness_cell::{Paper, Runner};

use crate::experiments::figure_1::Figure1;
use crate::experiments::{EqualComputeComparison, LinearLoopConvergence};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "randomized-telescopes",
    manifest: concat!(
        include_str!("../paper.toml"),
        "\n#:file manifest/figures.toml\n",
        include_str!("../manifest/figures.toml"),
    ),
    experiments: &[
        Runner::of::<Figure1>("figure-1"),
        Runner::of::<LinearLoopConvergence>("linear"),
        Runner::of::<EqualComputeComparison>("race"),
    ],
    checks: &[],
};
