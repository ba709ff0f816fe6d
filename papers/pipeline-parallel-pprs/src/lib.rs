//! Pipeline-parallel optimisation, with randomised smoothing to keep the pipeline full.
#![doc = include_str!("../README.md")]

mod adversarial;
pub mod chains;
pub mod cone;
mod decay;
pub mod deep_nets;
pub mod noise;
pub mod pprs;
pub mod regression;
mod statistics;
mod subgradients;

use harness_cell::{Paper, Runner};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "pipeline-parallel-pprs",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::of::<chains::StronglyConvex>("chain"),
        Runner::of::<chains::Convex>("convex-chain"),
        Runner::of::<chains::NonConvex>("non-convex-chain"),
        Runner::of::<chains::DelayedGradients>("delayed"),
        Runner::of::<cone::TimeToAccuracy>("cone"),
        Runner::of::<regression::EqualTimeComparison>("regression"),
        Runner::of::<decay::DecayingSteps>("decaying-regression"),
        Runner::of::<deep_nets::LossAtBudget>("deep-nets"),
        Runner::of::<adversarial::AttackSearch>("adversarial"),
    ],
    checks: statistics::CUSTOM_STATISTICS,
};
