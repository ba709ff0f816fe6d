//! Experiments on the range of fast learning rates and the speed-up from over-parameterisation.

use std::f64::consts::LN_10;

use harness_cell::ranges::{AtLeastOne, BoundedInt, Fraction, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::order::nan_last;
use libm::{ceil, log, log10};
use rand::Rng;
use serde::Deserialize;

use crate::descent::{Adaptive, Normalised, Plain, Product, Run, race, tuned};
use crate::experiments::{Dimension, Method, check_condition, grid, steps_or_infinite};
use crate::problem::{Problem, window_formula};

/// Measures the speed-up from over-parameterisation when one eigenvalue is an outlier.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct OutlierSpeedUp {
    method: Method,
    dimension: Dimension,
    condition: Positive,
    outlier_share: Fraction,
    start_scale: Positive,
}

impl OutlierSpeedUp {
    fn normalised_runs(&self, problem: &Problem, rates: &[f64]) -> Vec<Run<Normalised>> {
        rates
            .iter()
            .map(|rate| self.method.normalised(problem, *self.start_scale, *rate))
            .collect()
    }

    /// Returns the steps that the method needs at its best learning rate.
    fn tuned_steps(&self, problem: &Problem, target: f64, max_steps: u64) -> Option<u64> {
        let rates = grid(-1.0, 5.0, 20);
        if self.method == Method::Product {
            let mut runs: Vec<_> = rates
                .iter()
                .map(|rate| Run::new(Product::new(problem, 2.0 * rate / problem.largest())))
                .collect();
            race(&mut runs, target, max_steps)
        } else {
            race(
                &mut self.normalised_runs(problem, &rates),
                target,
                max_steps,
            )
        }
    }

    /// Returns the largest effective rate that any learning rate has after 1000 steps.
    fn max_effective_rate(&self, problem: &Problem) -> f64 {
        let rates = grid(-3.0, 5.0, 10);
        let mut runs = self.normalised_runs(problem, &rates);
        race(&mut runs, f64::NEG_INFINITY, 1000);

        rates
            .iter()
            .zip(&runs)
            .map(|(rate, run)| {
                problem.effective_rate(problem.rate(*rate), run.method.squared_norm())
            })
            .fold(0.0, f64::max)
    }
}

impl Experiment for OutlierSpeedUp {
    fn validate(&self) -> Result<(), AxisError> {
        check_condition(self.condition)?;
        self.method
            .require_one_of(&[Method::Normalised, Method::Product])
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let dimension = self.dimension.size();
        let condition = *self.condition;
        let mut rng = cell.stream("problem")?;
        let problem = Problem::outlier(dimension, condition, *self.outlier_share, &mut rng);

        let target = 0.5e-12 * problem.product(&problem.target, &problem.target);
        let plain = tuned(&problem, target);
        let steps = self.tuned_steps(&problem, target, 100 * plain.unwrap_or(0));
        let speed_up = steps_or_infinite(plain) / steps_or_infinite(steps);

        let [min, largest] = problem.projected_ends();
        let per_step = |condition: f64| log((condition - 1.0) / (condition + 1.0));
        let predicted = per_step(largest / min) / per_step(problem.condition());

        // The ceiling is the largest effective rate over its stability limit.
        let ceiling = (0.5 * largest * self.max_effective_rate(&problem)).min(1.0);
        let fraction = largest / problem.largest();
        let predicted_ceiling = 0.5 * (problem.omega(1.0) * fraction * fraction).sqrt();

        cell.scalars(&[
            ("speed-up", speed_up),
            ("predicted", predicted),
            ("relative-speed-up", speed_up / predicted),
            ("ceiling", ceiling),
            ("relative-ceiling", ceiling / predicted_ceiling),
        ])?;
        Ok(Outcome::Done)
    }
}

/// The initialisation of the weights.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Initialisation {
    /// A random direction.
    Random,
    /// The random start, scaled by 0.1.
    Short,
}

/// A learning rate counts as fast if it needs at most this many times the steps of tuned gradient
/// descent.
const FACTOR: u64 = 4;

/// The fraction of the initial excess loss at which a run has converged.
const TOLERANCE: f64 = 1e-10;

/// The decades of learning rates above 1 to try for AdaGrad-Norm, whose window has no closed form.
const ADAPTIVE_DECADES: f64 = 8.0;

/// A set-up with random problems and their gradient descent baselines. The problems are dense if
/// `outlier_share` is 0.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Baselines {
    dimension: Dimension,
    condition: Positive,
    outlier_share: Fraction,
    start: Initialisation,
    draws: AtLeastOne,
    per_decade: BoundedInt<1, 100>,
}

/// A problem with gradient descent's tuned step count and window of fast learning rates.
pub(crate) struct Baseline {
    problem: Problem,
    steps: Option<u64>,
    window: f64,
}

impl Baselines {
    /// Draws a problem, tunes plain gradient descent on it, and measures over how many decades of
    /// learning rates it needs at most `FACTOR` times the tuned number of steps.
    fn draw(&self, rng: &mut impl Rng) -> Baseline {
        let dimension = self.dimension.size();
        let condition = *self.condition;
        let fraction = *self.outlier_share;
        let problem = if fraction > 0.0 {
            Problem::outlier(dimension, condition, fraction, rng)
        } else {
            Problem::dense(dimension, condition, rng)
        };
        let problem = match self.start {
            Initialisation::Random => problem,
            Initialisation::Short => problem.start_times(0.1),
        };

        let target = TOLERANCE * Run::new(Plain::new(&problem, 0.0)).first;
        let steps = tuned(&problem, target);
        let max_steps = FACTOR * steps.unwrap_or(0);
        let fast = grid(-1.0, 1.0, *self.per_decade)
            .into_iter()
            .filter(|rate| {
                let method = Plain::new(&problem, 2.0 * rate / problem.largest());
                Run::new(method).until(target, max_steps).is_some()
            })
            .count();

        Baseline {
            window: fast as f64 / *self.per_decade as f64,
            problem,
            steps,
        }
    }
}

impl Shared for Baselines {
    const STREAMS: &'static [&'static str] = &["problem"];
    type Made = Vec<Baseline>;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        (0..*self.draws)
            .map(|index| {
                let mut rng = setup.substream("problem", &format!("draw={index}"))?;
                Ok(self.draw(&mut rng))
            })
            .collect()
    }

    fn bytes(shared: &Self::Made) -> usize {
        shared
            .iter()
            .map(|baseline| 3 * size_of_val(&baseline.problem.target[..]))
            .sum()
    }
}

/// Measures the window of learning rates that are nearly as fast as tuned gradient descent.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[expect(dead_code, reason = "some axes are read by the set-up only")]
pub(crate) struct FastRateWindows {
    method: Method,
    start_scale: Positive,
    dimension: Dimension,
    condition: Positive,
    outlier_share: Fraction,
    start: Initialisation,
    draws: AtLeastOne,
    per_decade: BoundedInt<1, 100>,
}

/// The measurements on one random problem.
struct Window {
    width: f64,
    formula: f64,
    relative_steps: f64,
    projected_condition: f64,
}

impl FastRateWindows {
    /// Measures the width, in decades, of the set of learning rates that reach the tolerance within
    /// `FACTOR` times the baseline's steps.
    fn window(&self, baseline: &Baseline) -> Window {
        let problem = &baseline.problem;
        let omega = problem.omega(*self.start_scale);
        let highest = match self.method {
            Method::Adaptive => ADAPTIVE_DECADES,
            _ => ceil(log10(omega)).max(0.0) + 2.0,
        };
        let max_steps = FACTOR * baseline.steps.unwrap_or(0);

        let mut fast = 0;
        let mut min = f64::INFINITY;
        for rate in grid(-1.0, highest, *self.per_decade) {
            let steps = if self.method == Method::Adaptive {
                Run::new(Adaptive::new(problem, rate)).until_share(TOLERANCE, max_steps)
            } else {
                let mut run = self.method.normalised(problem, *self.start_scale, rate);
                run.until_share(TOLERANCE, max_steps)
            };
            if let Some(steps) = steps {
                fast += 1;
                min = min.min(steps as f64);
            }
        }

        let [low, high] = problem.projected_ends();
        Window {
            width: f64::from(fast) / *self.per_decade as f64,
            formula: window_formula(FACTOR as f64, omega),
            relative_steps: min / steps_or_infinite(baseline.steps),
            projected_condition: high / low / problem.condition(),
        }
    }
}

impl Experiment for FastRateWindows {
    fn validate(&self) -> Result<(), AxisError> {
        check_condition(self.condition)?;
        self.method
            .require_one_of(&[Method::Normalised, Method::Held, Method::Adaptive])
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let draws = cell.shared::<Baselines>()?;
        let mut windows = Vec::new();
        for baseline in draws.iter() {
            cell.check_stop()?;
            windows.push(self.window(baseline));
        }

        let mean = |statistic: fn(&Window) -> f64| {
            windows.iter().map(statistic).sum::<f64>() / windows.len() as f64
        };
        let projected = mean(|window| window.projected_condition);
        let width = mean(|window| window.width);
        let plain = draws.iter().map(|baseline| baseline.window).sum::<f64>() / draws.len() as f64;
        cell.scalars(&[
            ("window", width),
            ("window-in-e-folds", LN_10 * width),
            ("plain-window", plain),
            ("gain", width - plain),
            ("formula", mean(|window| window.formula)),
            ("off-formula", mean(|window| window.width - window.formula)),
            ("relative-steps", mean(|window| window.relative_steps)),
            ("projected-condition", projected),
        ])?;

        // Record the draws as a curve for the figure, sorted by predicted width.
        windows.sort_by(|a, b| nan_last(&a.formula, &b.formula));
        for (index, window) in windows.iter().enumerate() {
            let step = index as u64 + 1;
            cell.at(step, &[("draw-window", window.width)])?;
            cell.at(step, &[("draw-formula", window.formula)])?;
        }
        Ok(Outcome::Done)
    }
}
