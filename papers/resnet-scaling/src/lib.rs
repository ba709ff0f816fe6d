//! Cohen, Cont, Rossier, Xu: *Scaling Properties of Deep Residual Networks* (ICML 2021). To measure
//! the exponents of your own networks, see [`method`].
#![doc = include_str!("../README.md")]

mod compat;
pub mod data;
mod embedding;
pub mod method;
mod mnist;
pub mod network;
pub mod noise;
pub mod passes;
mod power_laws;
pub mod scalar;
pub mod smooth;
pub mod study;
pub mod system;
pub mod training;

use harness_cell::{Paper, Runner};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "resnet-scaling",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::with_setup::<study::Study, study::Exponents>("study"),
        Runner::with_setup::<study::Study, power_laws::PowerLaws>("power-laws"),
        Runner::with_setup::<embedding::EmbeddedMnist, mnist::Mnist>("mnist-network"),
        Runner::with_setup::<scalar::LimitErrors, scalar::Scalar>("scalar"),
        Runner::with_setup::<system::LimitErrors, system::System>("system"),
        Runner::with_setup::<smooth::OdeSetup, smooth::SmoothWeights>("smooth-weights"),
        Runner::of::<noise::NoisyWeights>("noisy-weights"),
        Runner::of::<noise::PureNoise>("noise-alone"),
        Runner::with_setup::<noise::Weights, noise::Fractional>("fractional-weights"),
    ],
    checks: &[],
};
