//! Local SGD on wide ReLU networks.
#![doc = include_str!("../README.md")]

pub mod closeness;
pub mod data;
mod digits;
mod experiments;
pub mod local;
mod mnist;
pub mod network;
mod statistics;

use harness_cell::{Paper, Runner};

use crate::digits::Digits;
use crate::experiments::{
    FitAllPoints, GapAgainstDrift, GapWhileHalvingLoss, LabelSeparation, RoundSavings,
    WideNetworkSetup, WidthScaling,
};
use crate::mnist::{Classification, Mnist};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "local-sgd-relu",
    manifest: concat!(
        include_str!("../paper.toml"),
        "\n#:file manifest/figures.toml\n",
        include_str!("../manifest/figures.toml"),
    ),
    experiments: &[
        Runner::with_setup::<WideNetworkSetup, FitAllPoints>("fit"),
        Runner::with_setup::<WideNetworkSetup, LabelSeparation>("separation"),
        Runner::with_setup::<WideNetworkSetup, WidthScaling>("widths"),
        Runner::with_setup::<WideNetworkSetup, GapAgainstDrift>("drift"),
        Runner::with_setup::<WideNetworkSetup, GapWhileHalvingLoss>("halving"),
        Runner::with_setup::<WideNetworkSetup, RoundSavings>("race"),
        Runner::of::<Digits>("digits"),
        Runner::with_setup::<Mnist, Classification>("mnist"),
    ],
    checks: statistics::CUSTOM_STATISTICS,
};
