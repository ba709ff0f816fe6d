//! Densities of Hessian eigenvalues by stochastic Lanczos quadrature.
#![doc = include_str!("../README.md")]

mod convolutional;
pub mod density;
mod estimator;
pub mod method;
mod outliers;
mod setups;
mod statistics;
pub mod training;

use harness_cell::{Paper, Runner};

use crate::convolutional::ConvolutionalSpectrum;
use crate::estimator::{DensityPlot, Identities, ProbeSamplingError, QuadratureError};
use crate::outliers::{SpectrumAtLoss, SpectrumDuringTraining, TrainingSpeed};
use crate::setups::{NetworkSetup, TrainedNetwork};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "hessian-density-slq",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::with_setup::<TrainedNetwork, QuadratureError>("accuracy"),
        Runner::with_setup::<TrainedNetwork, ProbeSamplingError>("sampling"),
        Runner::with_setup::<TrainedNetwork, DensityPlot>("picture"),
        Runner::with_setup::<TrainedNetwork, Identities>("identities"),
        Runner::with_setup::<NetworkSetup, SpectrumAtLoss>("evolution"),
        Runner::with_setup::<NetworkSetup, SpectrumDuringTraining>("progress"),
        Runner::with_setup::<NetworkSetup, TrainingSpeed>("speed"),
        Runner::of::<ConvolutionalSpectrum>("convolutional"),
    ],
    checks: statistics::CUSTOM_STATISTICS,
};
