//! Averaging the iterates of stochastic gradient descent in low precision.
#![doc = include_str!("../README.md")]

mod column_maxima;
pub mod descent;
mod exact;
mod experiments;
pub mod logistic;
pub mod method;
pub mod network;
pub mod regression;
pub mod rounding;
mod softmax;
pub mod theory;
mod words;

use harness_cell::{Paper, Runner};

use crate::experiments::{figure_2_left, figure_2_middle, table_4};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "swalp",
    manifest: concat!(
        include_str!("../paper.toml"),
        "\n#:file manifest/figures.toml\n",
        include_str!("../manifest/figures.toml"),
    ),
    experiments: &[
        Runner::with_setup::<figure_2_left::Data, figure_2_left::Figure2Left>("figure-2-left"),
        Runner::of::<figure_2_middle::Figure2Middle>("figure-2-middle"),
        Runner::with_setup::<table_4::FixedPoint, table_4::Table4>("table-4")
            .sharing::<table_4::Float>(),
        Runner::with_setup::<regression::Chains<false>, regression::LeastSquares>("least-squares")
            .sharing::<regression::Chains<true>>(),
        Runner::with_setup::<exact::StepScan, exact::NoiseBalls>("noise-balls"),
        Runner::with_setup::<logistic::Chains, logistic::Digits>("digits"),
        Runner::of::<exact::BestStep>("best-step"),
        Runner::with_setup::<network::TrainedNetwork, network::SmallNetwork>("small-network"),
    ],
    checks: &[],
};
