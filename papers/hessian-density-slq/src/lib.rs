//! Densities of Hessian eigenvalues by stochastic Lanczos quadrature.
#![doc = include_str!("../README.md")]

mod convolutional;
pub mod density;
mod estimator;
mod experiments;
pub mod method;
mod outliers;
mod reference;
mod setups;
mod statistics;
pub mod training;

use harness_cell::{Paper, Runner};

use crate::convolutional::ConvolutionalSpectrum;
use crate::estimator::{ProbeSamplingError, QuadratureError};
use crate::experiments::figure_1::{Figure1, WholeSpectrum};
use crate::experiments::figure_15::{Figure15, ProbeRules};
use crate::experiments::figure_16::Figure16;
use crate::experiments::figures_6_and_10::Figures6And10;
use crate::outliers::{SpectrumAtLoss, TrainingSpeed};
use crate::setups::{NetworkSetup, TrainedNetwork};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "hessian-density-slq",
    manifest: concat!(
        include_str!("../paper.toml"),
        "\n#:file manifest/figures.toml\n",
        include_str!("../manifest/figures.toml")
    ),
    experiments: &[
        Runner::with_setup::<WholeSpectrum, Figure1>("figure-1"),
        Runner::with_setup::<ProbeRules, Figure15>("figure-15"),
        Runner::with_setup::<ProbeRules, Figure16>("figure-16"),
        Runner::of::<Figures6And10>("figures-6-and-10"),
        Runner::with_setup::<TrainedNetwork, QuadratureError>("accuracy"),
        Runner::with_setup::<TrainedNetwork, ProbeSamplingError>("sampling"),
        Runner::with_setup::<NetworkSetup, SpectrumAtLoss>("evolution"),
        Runner::with_setup::<NetworkSetup, TrainingSpeed>("speed"),
        Runner::of::<ConvolutionalSpectrum>("convolutional"),
    ],
    checks: statistics::CUSTOM_STATISTICS,
};
