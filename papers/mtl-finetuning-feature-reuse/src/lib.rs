//! Multi-task learning and finetuning: which features of an auxiliary task does the main task
//! reuse?
#![doc = include_str!("../README.md")]

pub mod diagonal;
mod linear;
mod networks;
pub mod penalty;
pub mod relu;
pub mod tasks;

use harness_cell::{Paper, Runner};

use crate::linear::{Decay, Learn, Minimise, Order, Pair, RANGE};
use crate::networks::{Learner, Pretraining};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "mtl-finetuning-feature-reuse",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::on::<Pair, Learn>("learn"),
        Runner::on::<Pair, Minimise>("minimise"),
        Runner::on::<Pair, Decay>("decay"),
        Runner::of::<Order>("order"),
        Runner::on::<Pretraining, Learner>("relu"),
    ],
    checks: &[RANGE],
};
