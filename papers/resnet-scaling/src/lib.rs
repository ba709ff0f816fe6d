//! Cohen, Cont, Rossier, Xu: *Scaling Properties of Deep Residual Networks* (ICML 2021). To measure
//! the exponents of your own networks, see [`method`].
#![doc = include_str!("../README.md")]

pub mod experiments;
mod extremes;
pub mod fast;
pub mod method;
pub mod problems;
mod supplementary;

use harness_cell::{Paper, Runner};

use crate::experiments::study::Study;
use crate::experiments::{
    demo, exponents, mnist, ode_limits, odes, power_laws, random_weights, scalar_limit,
    system_limit, weights,
};
use crate::problems::embedding::EmbeddedMnist;
use crate::supplementary::hidden_path;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "resnet-scaling",
    manifest: concat!(
        include_str!("../paper.toml"),
        "\n#:file manifest/claims.toml\n",
        include_str!("../manifest/claims.toml"),
        "\n#:file manifest/details.toml\n",
        include_str!("../manifest/details.toml"),
        "\n#:file manifest/experiments.toml\n",
        include_str!("../manifest/experiments.toml"),
        "\n#:file manifest/findings.toml\n",
        include_str!("../manifest/findings.toml"),
        "\n#:file manifest/own-data.toml\n",
        include_str!("../manifest/own-data.toml"),
        "\n#:file demo.toml\n",
        include_str!("../demo.toml"),
        "\n#:file manifest/sources.toml\n",
        include_str!("../manifest/sources.toml"),
        "\n#:file manifest/revisions.toml\n",
        include_str!("../manifest/revisions.toml"),
        "\n#:file manifest/supplementary/experiments.toml\n",
        include_str!("../manifest/supplementary/experiments.toml"),
        "\n#:file manifest/supplementary/findings.toml\n",
        include_str!("../manifest/supplementary/findings.toml"),
    ),
    experiments: &[
        Runner::of::<demo::Demo>("demo"),
        Runner::with_setup::<Study, exponents::Exponents>("study"),
        Runner::with_setup::<Study, power_laws::PowerLaws>("power-laws"),
        Runner::with_setup::<Study, odes::Odes>("odes"),
        Runner::of::<weights::Weights>("weights"),
        Runner::with_setup::<EmbeddedMnist, mnist::Mnist>("mnist-network"),
        Runner::with_setup::<scalar_limit::LimitErrors, scalar_limit::Scalar>("scalar"),
        Runner::with_setup::<system_limit::LimitErrors, system_limit::System>("system"),
        Runner::with_setup::<ode_limits::OdeSetup, ode_limits::SmoothWeights>("smooth-weights"),
        Runner::of::<random_weights::NoisyWeights>("noisy-weights"),
        Runner::of::<random_weights::PureNoise>("noise-alone"),
        // Supplementary work.
        Runner::of::<hidden_path::Training>("synthetic-path"),
    ],
    checks: &[],
};
