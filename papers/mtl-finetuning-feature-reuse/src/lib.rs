//! Multi-task learning and finetuning: which features of an auxiliary task does the main task
//! reuse?
#![doc = include_str!("../README.md")]

pub mod diagonal;
mod linear;
mod networks;
pub mod penalty;
pub mod relu;
mod relu_minimiser;
mod relu_penalty;
pub mod tasks;

use harness_cell::{Paper, Runner};

use crate::linear::{
    DiagonalLearning, FinetuningBias, MultiTaskBias, PenaltyOrder, TaskPair, WINNING_RANGE,
};
use crate::networks::{Pretraining, ReluLearning};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "mtl-finetuning-feature-reuse",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::with_setup::<TaskPair, DiagonalLearning>("learn"),
        Runner::with_setup::<TaskPair, FinetuningBias>("minimise"),
        Runner::with_setup::<TaskPair, MultiTaskBias>("decay"),
        Runner::of::<PenaltyOrder>("order"),
        Runner::with_setup::<Pretraining, ReluLearning>("relu"),
    ],
    checks: &[WINNING_RANGE],
};
