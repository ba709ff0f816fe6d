//! The convergence of sparsified gradient methods. P nodes run data-parallel SGD; each sends only the
//! K largest entries of its gradient and carries the rest forward (error feedback).
//!
//! To use the method in your own training loop, see [`method`].

pub mod experiments;
mod extremes;
pub mod fast;
pub mod method;
pub mod problems;
mod supplementary;

use harness_cell::{Paper, Runner};

use crate::experiments::exact::Exact;
use crate::experiments::networks::{
    BitsToTarget, DenseLoss, PlainTraining, Training, TrainingToTarget,
};
use crate::experiments::nonconvex::Stationary;
use crate::experiments::{contest, convex, convnet, demo, spectrum, table, text};
use crate::experiments::{figure_1, figure_2, figure_3, lemma_1, theorem_2};
use crate::problems::tasks::TaskSetup;
use crate::supplementary::optimised::OptimisedFigure3;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "sparsified-sgd",
    manifest: concat!(
        include_str!("../paper.toml"),
        "\n#:file manifest/figures.toml\n",
        include_str!("../manifest/figures.toml"),
        "\n#:file manifest/theorems.toml\n",
        include_str!("../manifest/theorems.toml"),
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
        // The paper's figures and theorems.
        Runner::with_setup::<TaskSetup, figure_1::Figure1>("figure-1"),
        Runner::with_setup::<figure_2::SampledGradients, figure_2::Figure2>("figure-2"),
        Runner::with_setup::<TaskSetup, figure_3::Figure3>("figure-3"),
        Runner::of::<theorem_2::Theorem2>("theorem-2"),
        Runner::of::<lemma_1::Lemma1>("lemma-1"),
        Runner::with_setup::<convex::BallSetup, convex::Corollary1>("corollary-1"),
        // Our own problems.
        Runner::with_setup::<text::Text, text::TextMethods>("text-methods")
            .sharing::<text::DenseRun>(),
        Runner::with_setup::<text::Text, text::TextResiduals>("text-withheld"),
        Runner::with_setup::<table::Table, table::EqualBits>("equal-bits"),
        Runner::of::<TrainingToTarget>("digits-methods").sharing::<DenseLoss>(),
        Runner::of::<PlainTraining>("plain-digits").sharing::<DenseLoss>(),
        Runner::of::<BitsToTarget>("arrival").sharing::<DenseLoss>(),
        Runner::of::<Training>("training"),
        Runner::of::<contest::Contest>("contest"),
        Runner::of::<convnet::Training>("convnet"),
        Runner::with_setup::<convex::LowNoiseSetup, convex::Residuals>("regression-withheld"),
        Runner::with_setup::<convex::BallSetup, convex::Ball>("plain-ball"),
        Runner::with_setup::<convex::NoisySetup, convex::StationaryLoss>("level"),
        Runner::of::<Stationary>("stationary"),
        Runner::of::<Exact>("exact"),
        Runner::of::<spectrum::Spectrum>("spectrum"),
        // Supplementary work.
        Runner::with_setup::<TaskSetup, OptimisedFigure3>("figure-3-optimised"),
    ],
    checks: &[],
};
