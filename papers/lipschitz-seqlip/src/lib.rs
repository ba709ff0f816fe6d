//! Upper bounds on the Lipschitz constant of deep networks.
#![doc = include_str!("../README.md")]
#![allow(clippy::doc_markdown, reason = "AutoLip and SeqLip are names")]

pub mod chain;
pub mod convolution;
mod digits;
mod figure_2;
mod figure_4;
pub mod interface;
pub mod method;
mod mnist;
pub mod networks;
mod random_layers;
pub mod released;
mod strided;
mod trained;

use harness_cell::{Paper, Runner};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "lipschitz-seqlip",
    manifest: concat!(
        include_str!("../paper.toml"),
        "\n#:file manifest/figures.toml\n",
        include_str!("../manifest/figures.toml"),
    ),
    experiments: &[
        Runner::of::<figure_4::Figure4>("figure-4"),
        Runner::with_setup::<figure_2::BoundsByDepth, figure_2::IndependentBases>(
            "independent-bases",
        ),
        Runner::with_setup::<trained::SmoothFunctionNetwork, trained::SmoothFunction>(
            "smooth-function",
        ),
        Runner::of::<released::ReleasedOnTwoLayers>("released-two-layers"),
        Runner::with_setup::<digits::Classifier, digits::Digits>("digits"),
        Runner::of::<mnist::MnistNetwork>("mnist-cnn"),
        Runner::of::<random_layers::Convolutions>("convolutions"),
        Runner::of::<trained::GreedyFailures>("certificates"),
    ],
    checks: &[],
};
