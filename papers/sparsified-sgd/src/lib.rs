//! The convergence of sparsified gradient methods. P nodes run data-parallel SGD; each sends only the
//! K largest entries of its gradient and carries the rest forward (error feedback).
//!
//! To use the method in your own training loop, see [`method`].

mod classifier;
pub mod cluster;
mod compat;
pub mod compressors;
mod convex;
mod convnet;
mod convnet_model;
pub mod documents;
pub mod exact;
mod fused_classifier;
mod gradients;
pub mod logistic;
pub mod method;
pub mod networks;
pub mod nonconvex;
pub mod preliminary;
mod rcv1;
pub mod regression;
pub mod selection;
mod text;
pub mod watch;

use harness_cell::{Paper, Runner};

/// The paper as the harness runs it.
pub static PAPER: Paper = Paper {
    slug: "sparsified-sgd",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::with_setup::<text::Text, text::TextMethods>("text-methods")
            .sharing::<text::DenseRun>(),
        Runner::with_setup::<text::Text, text::TextResiduals>("text-withheld"),
        Runner::of::<networks::TrainingToTarget>("digits-methods").sharing::<networks::DenseLoss>(),
        Runner::of::<networks::BitsToTarget>("arrival").sharing::<networks::DenseLoss>(),
        Runner::of::<networks::Training>("training"),
        Runner::of::<networks::Residuals>("digits-withheld"),
        Runner::of::<convnet::Training>("convnet"),
        Runner::with_setup::<convex::LowNoiseSetup, convex::Residuals>("regression-withheld"),
        Runner::with_setup::<convex::BallSetup, convex::Ball>("ball"),
        Runner::with_setup::<convex::NoisySetup, convex::StationaryLoss>("level"),
        Runner::of::<nonconvex::Stationary>("stationary"),
        Runner::of::<nonconvex::GradientBound>("nonconvex-bound"),
        Runner::of::<exact::Exact>("exact"),
        Runner::of::<exact::Divergence>("counterexample"),
        Runner::with_setup::<preliminary::LeastSquaresSetup, preliminary::WeakFeedback>(
            "weak-memory",
        ),
    ],
    checks: &[],
};
