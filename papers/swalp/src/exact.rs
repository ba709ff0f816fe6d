//! Exact experiments on the stationary distributions of one-dimensional Markov chains.
//!
//! σ is the standard deviation of the gradient noise, and δ the quantisation gap.

use harness_cell::ranges::OpenFraction;
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::random::{uniform, unit};
use serde::Deserialize;

use crate::descent::Estimate;
use crate::rounding::Spacing;
use crate::theory::{self, Chain, Moments, Slope};

/// Returns a chain's stationary moments, or an error if the truncated grid is too short.
fn moments(chain: &Chain, deviations: f64) -> Result<Moments, CellError> {
    let moments = chain.stationary(deviations);
    if moments.edge < 1e-10 {
        return Ok(moments);
    }
    let message = format!(
        "{chain:?}: a mass of {} at the ends of the grid",
        moments.edge
    );
    Err(CellError::Bug(message))
}

/// A set-up with the stationary moments of one random function at one spacing, for each step size.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct StepScan {
    spacing: Spacing,
}

/// One random function, with its stationary moments at each step size.
pub(crate) struct Scan {
    slope: Slope,
    noise: f64,
    spacing: f64,
    /// The step sizes in ascending order, each with its moments.
    by_step: Vec<(f64, Moments)>,
}

/// The smallest step size, 2⁻¹².
const MIN_STEP: f64 = 1.0 / 4096.0;

impl Shared for StepScan {
    const STREAMS: &'static [&'static str] = &["instance"];
    type Made = Scan;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Scan, CellError> {
        let rng = &mut setup.stream("instance")?;
        let mut slope = Slope {
            linear: uniform(rng, 0.3, 1.0),
            bend: uniform(rng, 0.2, 0.6),
            rate: uniform(rng, 0.5, 2.0),
            shift: uniform(rng, 0.4, 1.2),
        };
        let minimiser = uniform(rng, 0.0, 1.0);
        let noise = uniform(rng, 0.5, 1.5);
        if unit(rng) < 0.5 {
            slope.shift = -slope.shift;
        }

        let spacing = self.spacing.0;
        let max_step = (4.0 * spacing / noise).min(1.0 / slope.smoothness());
        let steps = (0..=12).map(|power| MIN_STEP * f64::from(1 << power));
        let mut by_step = Vec::new();
        for step in steps.filter(|step| *step <= max_step) {
            let chain = Chain {
                slope,
                minimiser,
                step,
                noise,
                spacing,
            };
            by_step.push((step, moments(&chain, 7.5)?));
        }

        Ok(Scan {
            slope,
            noise,
            spacing,
            by_step,
        })
    }

    fn bytes(scan: &Scan) -> usize {
        size_of_val(scan.by_step.as_slice())
    }
}

/// The rounding modes whose stationary distribution can be computed exactly.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Rounding {
    Stochastic,
    None,
}

impl Rounding {
    /// Returns the stationary mean squared error of a chain on a quadratic.
    fn variance(self, chain: &Chain) -> Result<f64, CellError> {
        let Chain {
            slope,
            step,
            noise,
            spacing,
            ..
        } = *chain;
        let rounding_variance = match self {
            Self::None => 0.0,
            // Noise of at least one grid spacing makes the fractional part uniform.
            Self::Stochastic if step * noise >= spacing => spacing * spacing / 6.0,
            Self::Stochastic => return Ok(moments(chain, 8.0)?.square),
        };
        Ok(theory::added_noise_variance(
            slope.linear,
            noise,
            step,
            rounding_variance,
        ))
    }
}

/// Computes the limiting errors of the average and the iterate (E3).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct NoiseBalls {
    rounding: Rounding,
    estimate: Estimate,
}

impl Experiment for NoiseBalls {
    fn validate(&self) -> Result<(), AxisError> {
        if self.rounding == Rounding::None && self.estimate != Estimate::Iterate {
            return Err(AxisError::invalid(
                "rounding",
                "can be `none` only if `estimate` is `iterate`",
            ));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let shared = cell.shared::<StepScan>()?;
        let Scan {
            slope,
            noise,
            spacing,
            by_step,
        } = &*shared;
        let curvature = slope.curvature();
        let floor = theory::floor_of(*noise, *spacing, curvature);
        let bias = -0.5 * slope.third() / curvature * floor;

        let (limit, predicted) = match self.estimate {
            Estimate::Average => {
                let small = by_step.iter().filter(|(step, _)| step * noise <= *spacing);
                let squares = small.map(|(_, moments)| moments.bias * moments.bias);
                (squares.fold(0.0, f64::max), bias * bias)
            }
            Estimate::Iterate if self.rounding == Rounding::None => {
                let variance = theory::added_noise_variance(curvature, *noise, MIN_STEP, 0.0);
                (variance, variance)
            }
            Estimate::Iterate => {
                let squares = by_step.iter().map(|(_, moments)| moments.square);
                (squares.fold(f64::INFINITY, f64::min), floor)
            }
        };

        let (_, smallest) = by_step[0];
        let (small_bias, small_square) = match self.rounding {
            // Formula 4.6 of the fact sheet, with gradient noise as the only source of variance.
            Rounding::None => (bias * limit / floor, limit),
            Rounding::Stochastic => (smallest.bias, smallest.square),
        };

        cell.scalars(&[
            // The limiting squared error. Each ratio is exact over predicted.
            ("limit", limit),
            ("limit-predicted", predicted),
            ("bias-ratio", small_bias / bias),
            ("floor-ratio", small_square / floor),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Computes the error at the best step size on one-dimensional quadratics (E5).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct BestStep {
    /// The ratio δ/σ.
    relative_spacing: OpenFraction,
    rounding: Rounding,
}

impl Experiment for BestStep {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let rng = &mut cell.stream("instance")?;
        let curvature = uniform(rng, 0.3, 1.0);
        let minimiser = uniform(rng, 0.0, 1.0);
        let noise = uniform(rng, 0.3, 2.0);
        let spacing = *self.relative_spacing * noise;
        let variance = |step| {
            self.rounding.variance(&Chain {
                slope: Slope::quadratic(curvature),
                minimiser,
                step,
                noise,
                spacing,
            })
        };

        // Try αλ from 10⁻⁴ to 1, with four values per decade.
        let mut best = f64::INFINITY;
        for index in 0..17 {
            let contraction = libm::pow(10.0, -4.0 + 0.25 * f64::from(index));
            best = best.min(variance(contraction / curvature)?);
        }

        let small = variance(1e-4 / curvature)?;
        let floor = theory::floor_of(noise, spacing, curvature);
        cell.scalars(&[
            ("floor-constant", best / floor),
            ("smaller-step", small / variance(0.25 * spacing / noise)?),
        ])?;
        Ok(Outcome::Done)
    }
}
