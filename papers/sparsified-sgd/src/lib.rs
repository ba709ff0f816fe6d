//! The convergence of sparsified gradient methods. P nodes run data-parallel SGD; each sends only the
//! K largest entries of its gradient and carries the rest forward (error feedback).
//!
//! To use the method in your own training loop, see [`method`].

pub mod experiments;
mod extremes;
pub mod fast;
pub mod method;
pub mod problems;
pub mod supplementary;

use harness_cell::{Paper, Runner};

use crate::experiments::exact::Exact;
use crate::experiments::networks::{
    BitsToTarget, DenseLoss, PlainTraining, Residuals, Training, TrainingToTarget,
};
use crate::experiments::nonconvex::Stationary;
use crate::experiments::{contest, convex, convnet, demo, spectrum, table, text};
use crate::supplementary::preliminary::{LeastSquaresSetup, WeakFeedback};
use crate::supplementary::{counterexample, gradient_bound};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "sparsified-sgd",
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
        "\n#:file manifest/supplementary/self-tests.toml\n",
        include_str!("../manifest/supplementary/self-tests.toml"),
    ),
    experiments: &[
        Runner::of::<demo::Demo>("demo"),
        Runner::with_setup::<text::Text, text::TextMethods>("text-methods")
            .sharing::<text::DenseRun>(),
        Runner::with_setup::<text::Text, text::TextResiduals>("text-withheld"),
        Runner::with_setup::<table::Table, table::EqualBits>("equal-bits"),
        Runner::of::<TrainingToTarget>("digits-methods").sharing::<DenseLoss>(),
        Runner::of::<PlainTraining>("plain-digits").sharing::<DenseLoss>(),
        Runner::of::<BitsToTarget>("arrival").sharing::<DenseLoss>(),
        Runner::of::<Training>("training"),
        Runner::of::<Residuals>("digits-withheld"),
        Runner::of::<contest::Contest>("contest"),
        Runner::of::<convnet::Training>("convnet"),
        Runner::with_setup::<convex::LowNoiseSetup, convex::Residuals>("regression-withheld"),
        Runner::with_setup::<convex::BallSetup, convex::Ball>("ball"),
        Runner::with_setup::<convex::BallSetup, convex::PlainBall>("plain-ball"),
        Runner::with_setup::<convex::NoisySetup, convex::StationaryLoss>("level"),
        Runner::of::<Stationary>("stationary"),
        Runner::of::<Exact>("exact"),
        Runner::of::<spectrum::Spectrum>("spectrum"),
        // Supplementary work.
        Runner::of::<gradient_bound::GradientBound>("nonconvex-bound"),
        Runner::of::<counterexample::Divergence>("counterexample"),
        Runner::with_setup::<LeastSquaresSetup, WeakFeedback>("weak-memory"),
    ],
    checks: &[],
};
