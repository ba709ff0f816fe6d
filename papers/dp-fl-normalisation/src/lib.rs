//! Differentially private federated learning with clipped or normalised updates.
#![doc = include_str!("../README.md")]

pub mod digits;
mod experiments;
pub mod privacy;
mod problems;
pub mod quadratics;
pub mod server;
mod statistics;

use harness_cell::{Paper, Runner};

use crate::digits::Digits;
use crate::experiments::{Bias, Bounds, Order, Rounds, Tuned};
use crate::problems::Problem;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "dp-fl-normalisation",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::on::<Problem, Tuned>("tuned"),
        Runner::on::<Problem, Bias>("bias"),
        Runner::on::<Problem, Order>("order"),
        Runner::on::<Problem, Rounds>("rounds"),
        Runner::on::<Problem, Bounds>("bounds"),
        Runner::of::<Digits>("digits"),
    ],
    checks: statistics::ALL,
};
