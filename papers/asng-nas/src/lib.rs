//! Search for neural architectures by an adaptive stochastic natural gradient.
#![doc = include_str!("../README.md")]

pub mod distribution;
mod experiments;
mod figure_1;
mod images;
pub mod method;
mod one_shot;
pub mod search;
mod statistics;
pub mod toy;

use harness_cell::{Paper, Runner};

use crate::experiments::{BlockSelection, ToySearch};
use crate::images::DistractedDigits;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "asng-nas",
    manifest: concat!(
        include_str!("../paper.toml"),
        "\n#:file manifest/figures.toml\n",
        include_str!("../manifest/figures.toml"),
    ),
    experiments: &[
        Runner::of::<figure_1::Figure1>("figure-1"),
        Runner::of::<ToySearch>("solve"),
        Runner::with_setup::<DistractedDigits, BlockSelection>("choose"),
    ],
    checks: statistics::CUSTOM_STATISTICS,
};
