//! `AdaGrad` with one step size for all coordinates.
#![doc = include_str!("../README.md")]

mod adaptation;
pub mod digits;
pub mod landscapes;
mod layerwise;
pub mod method;
pub mod methods;
mod mnist;
mod noisy;
mod published;
pub mod quadratics;
mod statistics;
mod training_set;

use harness_cell::{Paper, Runner};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "adagrad-norm",
    manifest: concat!(
        include_str!("../paper.toml"),
        "\n#:file manifest/figures.toml\n",
        include_str!("../manifest/figures.toml")
    ),
    experiments: &[
        // A cosine-perturbed objective with gradient noise.
        Runner::of::<noisy::RippleRun>("ripple"),
        // Regression with outliers.
        Runner::of::<noisy::RobustRegressionRun>("robust"),
        // An objective whose infimum is at infinity.
        Runner::of::<noisy::InfimumAtInfinityRun>("tail"),
        Runner::with_setup::<adaptation::TunedSgd, adaptation::Adaptation>("adaptation"),
        Runner::with_setup::<quadratics::RegressionSetup, quadratics::Regression>("regression"),
        Runner::with_setup::<published::GaussianMatrix, published::PaperRegression>("published"),
        Runner::with_setup::<digits::DigitsSplit, digits::Digits>("digits"),
        Runner::of::<mnist::Mnist>("mnist"),
    ],
    checks: statistics::CUSTOM_STATISTICS,
};
