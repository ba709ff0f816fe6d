//! Local SGD on wide ReLU networks.
#![doc = include_str!("../README.md")]

pub mod closeness;
pub mod data;
mod digits;
mod experiments;
pub mod local;
pub mod network;

use harness_cell::{Paper, Runner};

use crate::digits::Digits;
use crate::experiments::{Drift, Fit, Halving, Race, Separation, Setting, Widths};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "local-sgd-relu",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::on::<Setting, Fit>("fit"),
        Runner::on::<Setting, Separation>("separation"),
        Runner::on::<Setting, Widths>("widths"),
        Runner::on::<Setting, Drift>("drift"),
        Runner::on::<Setting, Halving>("halving"),
        Runner::on::<Setting, Race>("race"),
        Runner::of::<Digits>("digits"),
    ],
    checks: &[],
};
