//! The experiments of `paper.toml`, one file per subject.

pub(crate) mod convex;
pub(crate) mod convnet;
pub(crate) mod demo;
pub(crate) mod exact;
pub(crate) mod networks;
pub(crate) mod nonconvex;
pub(crate) mod preliminary;
pub(crate) mod table;
pub(crate) mod text;
pub(crate) mod watch;

use harness_cell::Runner;

/// The code of each experiment, by the name that the manifest gives in `runs`.
pub(crate) const RUNNERS: &[Runner] = &[
    Runner::of::<demo::Demo>("demo"),
    Runner::with_setup::<text::Text, text::TextMethods>("text-methods").sharing::<text::DenseRun>(),
    Runner::with_setup::<text::Text, text::TextResiduals>("text-withheld"),
    Runner::with_setup::<table::Table, table::EqualBits>("equal-bits"),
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
    Runner::with_setup::<preliminary::LeastSquaresSetup, preliminary::WeakFeedback>("weak-memory"),
];
