//! Self-similar epochs: embeddings trained on coordinated microbatches of pairs.
#![doc = include_str!("../README.md")]

pub mod arrangements;
pub mod associations;
mod budgets;
pub mod embeddings;
mod experiments;
pub mod measures;
pub mod minibatches;
mod movielens;
mod task;
pub mod trainer;
pub mod weighted;
mod word2vec;

use harness_cell::{Paper, Runner};

use crate::budgets::BudgetSweep;
use crate::experiments::figure_3::Figure3;
use crate::experiments::table_1::Table1;
use crate::experiments::table_2::Table2;
use crate::experiments::{AssociationSetup, ExamplesToTarget, Similarity};
use crate::movielens::{DataCheck, OnRatings};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "self-similar-epochs",
    manifest: concat!(
        include_str!("../paper.toml"),
        "\n#:file manifest/figures.toml\n",
        include_str!("../manifest/figures.toml")
    ),
    experiments: &[
        Runner::with_setup::<AssociationSetup, Figure3>("figure-3"),
        Runner::with_setup::<AssociationSetup, Table1>("table-1"),
        Runner::of::<Table2>("table-2"),
        Runner::with_setup::<AssociationSetup, Similarity>("similarity"),
        Runner::with_setup::<AssociationSetup, ExamplesToTarget>("training"),
        Runner::with_setup::<AssociationSetup, BudgetSweep>("word2vec"),
        Runner::of::<OnRatings<false>>("word2vec-movielens"),
        Runner::of::<OnRatings<true>>("word2vec-tastes"),
        Runner::of::<DataCheck>("check-data"),
    ],
    checks: &[],
};
