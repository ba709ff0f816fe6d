//! Gradient descent with batch normalisation on least squares.
#![doc = include_str!("../README.md")]

pub mod descent;
pub mod digits;
mod experiments;
mod learning_rates;
pub mod problem;
mod softmax;
mod statistics;
mod windows;

use harness_cell::Paper;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "bn-gd-ols",
    manifest: concat!(
        include_str!("../paper.toml"),
        "\n#:file manifest/figures.toml\n",
        include_str!("../manifest/figures.toml"),
    ),
    experiments: experiments::ALL,
    checks: statistics::CUSTOM_STATISTICS,
};
