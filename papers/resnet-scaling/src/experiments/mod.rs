//! The experiments of `paper.toml`, one file per subject.

pub(crate) mod demo;
pub(crate) mod depths;
pub(crate) mod exponents;
pub(crate) mod hidden_path;
pub(crate) mod mnist;
pub(crate) mod ode_limits;
pub(crate) mod power_laws;
pub(crate) mod random_weights;
pub(crate) mod scalar_limit;
pub(crate) mod study;
pub(crate) mod system_limit;
pub(crate) mod weights;

use harness_cell::Runner;

use crate::problems::embedding::EmbeddedMnist;

/// The code of each experiment, by the name that the manifest gives in `runs`.
pub(crate) const RUNNERS: &[Runner] = &[
    Runner::of::<demo::Demo>("demo"),
    Runner::with_setup::<study::Study, exponents::Exponents>("study"),
    Runner::with_setup::<study::Study, power_laws::PowerLaws>("power-laws"),
    Runner::of::<weights::Weights>("weights"),
    Runner::with_setup::<EmbeddedMnist, mnist::Mnist>("mnist-network"),
    Runner::of::<hidden_path::OnSynthetic>("synthetic-path"),
    Runner::with_setup::<EmbeddedMnist, hidden_path::OnMnist>("mnist-path"),
    Runner::with_setup::<scalar_limit::LimitErrors, scalar_limit::Scalar>("scalar"),
    Runner::with_setup::<system_limit::LimitErrors, system_limit::System>("system"),
    Runner::with_setup::<ode_limits::OdeSetup, ode_limits::SmoothWeights>("smooth-weights"),
    Runner::of::<random_weights::NoisyWeights>("noisy-weights"),
    Runner::of::<random_weights::PureNoise>("noise-alone"),
    Runner::with_setup::<random_weights::Weights, random_weights::Fractional>("fractional-weights"),
];
