//! The built-in optimisers.
//!
//! All tune the learning rate and the momentum, and the leaderboard's use no weight decay.
//! Their search is that of a PyTorch class: it starts at ten times the authors' default rate.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

mod adamw;
mod elementwise;
mod muon;
mod qr;
mod soap;
mod strong_adam;

use std::borrow::Cow;

use harness_numerics::kernels::{norm, vectorised_call};
use kit_optimisers::{Adam, Betas};
use kit_race::{Baseline, Parameter, Range, Settings, Stop, names};
use optimisers::{Layer, LayerKind, MethodFn, Oracle};

pub use self::adamw::adamw;
use self::adamw::{Change, changed_adamw};
pub use self::elementwise::{lion, nesterov, schedule_free};
pub use self::muon::muon;
pub use self::soap::soap;
use self::strong_adam::Recipe;
pub use self::strong_adam::strong_adam;

/// The fraction of the steps during which the learning rate rises.
const WARM_UP: f64 = 0.1;

const BETA_2: f64 = 0.99;
const EPSILON: f64 = 1e-8;

/// The norm to which SGD and strong Adam clip gradients.
const MAX_NORM: f64 = 0.25;

/// The search starts in the middle.
const MOMENTA: &[Cow<'static, str>] = &[
    Cow::Borrowed("0.6"),
    Cow::Borrowed("0.8"),
    Cow::Borrowed("0.9"),
    Cow::Borrowed("0.95"),
    Cow::Borrowed("0.98"),
];

/// A built-in optimiser with its search ranges.
#[derive(Debug)]
pub(crate) struct Optimiser {
    name: &'static str,
    tune: [Parameter; 2],
    pub(crate) method: MethodFn,
}

impl Optimiser {
    const fn new(name: &'static str, method: MethodFn, default_rate: f64) -> Self {
        let momentum = Parameter {
            name: Cow::Borrowed("momentum"),
            range: Range::Choice(Cow::Borrowed(MOMENTA)),
        };
        Self {
            name,
            tune: [
                Parameter::log("rate", 1e-3 * default_rate, 1e5 * default_rate),
                momentum,
            ],
            method,
        }
    }
}

/// Declares AdamW with one change.
macro_rules! changed {
    ($name:literal, $change:expr) => {
        Optimiser::new(
            $name,
            |oracle, settings| changed_adamw(oracle, settings, $change),
            1e-3,
        )
    };
}

/// Declares strong Adam with further changes.
macro_rules! recipe {
    ($name:literal, $recipe:ident) => {
        Optimiser::new(
            $name,
            |oracle, settings| Recipe::$recipe.run(oracle, settings),
            2e-3,
        )
    };
}

impl Baseline for Optimiser {
    const ALL: &'static [Self] = &[
        Self::new("adamw", adamw, 1e-3),
        Self::new("lion", lion, 1e-4),
        Self::new("muon", muon, 1e-3),
        Self::new("nesterov", nesterov, 0.1),
        Self::new("schedule-free", schedule_free, 2.5e-3),
        Self::new("soap", soap, 3e-3),
        Self::new(names::STRONG_ADAM, strong_adam, 2e-3),
        recipe!("adam-averaged", AVERAGED),
        recipe!("adam-layerwise", LAYERWISE),
        recipe!("adam-searched", SEARCHED),
        changed!(
            "adamw-embedding-up",
            Change::Rate(LayerKind::Embedding, 3.0)
        ),
        changed!(
            "adamw-embedding-down",
            Change::Rate(LayerKind::Embedding, 1.0 / 3.0)
        ),
        changed!("adamw-matrix-up", Change::Rate(LayerKind::Matrix, 3.0)),
        changed!(
            "adamw-matrix-down",
            Change::Rate(LayerKind::Matrix, 1.0 / 3.0)
        ),
        changed!("adamw-head-up", Change::Rate(LayerKind::Head, 3.0)),
        changed!("adamw-head-down", Change::Rate(LayerKind::Head, 1.0 / 3.0)),
        changed!("adamw-gain-up", Change::Rate(LayerKind::Gain, 3.0)),
        changed!("adamw-gain-down", Change::Rate(LayerKind::Gain, 1.0 / 3.0)),
        changed!("adamw-beta2-low", Change::Beta2(0.95)),
        changed!("adamw-beta2-high", Change::Beta2(0.999)),
        changed!("adamw-warm-up-short", Change::WarmUp(0.02)),
        changed!("adamw-warm-up-long", Change::WarmUp(0.3)),
        changed!("adamw-decay", Change::WeightDecay(0.1)),
    ];

    fn name(&self) -> &'static str {
        self.name
    }

    fn parameters(&self) -> &[Parameter] {
        &self.tune
    }
}

/// Returns the setting `momentum`, which is a number or a choice among numbers.
pub(crate) fn momentum(settings: &Settings<'_>) -> f64 {
    settings
        .choice("momentum")
        .and_then(|text| text.parse().ok())
        .unwrap_or(settings["momentum"])
}

/// Returns the factor that limits a gradient to [`MAX_NORM`], as in PyTorch's `clip_grad_norm_`.
#[inline(always)]
fn clipping_factor(gradient: &[f64]) -> f64 {
    (MAX_NORM / (norm(gradient) + 1e-6)).min(1.0)
}

/// A learning rate that rises linearly and then falls linearly to 0.
#[derive(Clone, Copy)]
struct Schedule {
    peak: f64,
    warm_up: f64,
    steps: f64,
}

impl Schedule {
    fn new(oracle: &dyn Oracle, settings: &Settings<'_>, warm_up: f64) -> Self {
        let steps = oracle.budget() as f64;
        Self {
            peak: settings["rate"],
            warm_up: (warm_up * steps).floor().max(1.0),
            steps,
        }
    }

    /// Returns the rate of step t = 0, 1, … without the decay.
    fn warmed_up(self, t: u64) -> f64 {
        self.peak * ((t + 1) as f64 / self.warm_up).min(1.0)
    }

    fn at(self, t: u64) -> f64 {
        let remaining = (self.steps - t as f64) / (self.steps - self.warm_up).max(1.0);
        self.warmed_up(t).min(self.peak * remaining)
    }
}

/// Spends the budget on `update(t, x, gradient)` for t = 0, 1, …, and returns the last x.
#[inline(always)]
fn iterate(
    oracle: &mut dyn Oracle,
    update: impl FnMut(u64, &mut [f64], &[f64]),
) -> Result<Vec<f64>, Stop> {
    let start = oracle.start();
    iterate_from(oracle, start, update)
}

#[inline(always)]
fn iterate_from(
    oracle: &mut dyn Oracle,
    mut x: Vec<f64>,
    mut update: impl FnMut(u64, &mut [f64], &[f64]),
) -> Result<Vec<f64>, Stop> {
    let mut gradient = x.clone();
    for t in 0..oracle.budget() {
        if oracle.gradient(&x, &mut gradient)?.is_nan() {
            return Err(Stop::Diverged);
        }
        vectorised_call(
            #[inline(always)]
            || update(t, &mut x, &gradient),
        );
    }
    Ok(x)
}

fn new_adam(oracle: &dyn Oracle, betas: [f64; 2]) -> Adam<f64> {
    let betas = Betas {
        keep: betas,
        take: betas.map(|beta| 1.0 - beta),
    };
    Adam::new(oracle.start().len(), 0.0, betas, EPSILON)
}

/// Returns a tensor's rows and columns, with all axes but the first flattened; `None` for a vector.
fn matrix_shape(layer: &Layer) -> Option<(usize, usize)> {
    let rows = *layer.shape.first().filter(|rows| **rows > 1)?;
    let columns = layer.range.len() / rows;
    (columns > 1).then_some((rows, columns))
}
