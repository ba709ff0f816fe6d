//! D-LADMM: linearised ADMM unrolled into a trainable network.
#![doc = include_str!("../README.md")]

pub mod dictionary;
pub mod exact_admm;
mod experiments;
mod growing;
pub mod layer;
pub mod photographs;
pub mod printed;
mod script;
pub mod simplex;
mod sparse;
pub mod training;

use harness_cell::{Paper, Runner};

use crate::experiments::{figure_2, table_2, theorem_1};
use crate::photographs::Photographs;
use crate::sparse::{LayerwiseQuality, SparseSetup};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "d-ladmm",
    manifest: concat!(
        include_str!("../paper.toml"),
        "\n#:file manifest/figures.toml\n",
        include_str!("../manifest/figures.toml"),
    ),
    experiments: &[
        Runner::of::<figure_2::Figure2>("figure-2"),
        Runner::with_setup::<table_2::LearnedDictionary, table_2::Table2>("table-2"),
        Runner::of::<theorem_1::Theorem1>("theorem-1"),
        Runner::with_setup::<SparseSetup, LayerwiseQuality>("layers"),
        Runner::of::<Photographs>("photographs"),
        Runner::of::<photographs::DataCheck>("check-data"),
    ],
    checks: &[],
};
