//! The paper's figures, in submodules, and our own least-squares experiments. Each struct's fields
//! are its axes.
//!
//! See [`Problem`] for the effective learning rate ε̂ and the projected matrix H*.

mod figure_1;
mod figure_2;
mod figure_4;

use std::f64::consts::LN_10;

use harness_cell::ranges::{BoundedInt, Fraction, Positive};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Runner};
use harness_numerics::random::unit;
use libm::{ceil, log, log10, pow};
use rand::Rng;
use serde::Deserialize;

use crate::descent::{Normalised, Plain, Run, Step};
use crate::learning_rates::{Digits, DigitsBaselines};
use crate::problem::{Problem, contraction, dot};
use crate::windows;

/// The runners of all experiments.
pub(crate) static ALL: &[Runner] = &[
    Runner::of::<figure_1::Figure1>("figure-1"),
    Runner::of::<figure_2::Figure2>("figure-2"),
    Runner::of::<figure_4::Figure4>("figure-4").sharing::<figure_4::Mnist>(),
    Runner::of::<ConvergenceAtAnyRate>("any-rate"),
    Runner::of::<LinearConvergence>("linear"),
    Runner::of::<windows::OutlierSpeedUp>("outlier"),
    Runner::of::<windows::FastRateWindows>("windows").sharing::<windows::Baselines>(),
    Runner::of::<EffectiveRate>("effective"),
    Runner::of::<Digits>("digits").sharing::<DigitsBaselines>(),
];

/// The optimisation method.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Method {
    /// Gradient descent with batch normalisation and a separate learning rate for the scale.
    Normalised,
    /// Like `Normalised`, with w rescaled to norm |w₀| after every step.
    Held,
    /// Like `Normalised`, with one learning rate for the weights and the scale.
    OneRate,
    /// Plain gradient descent.
    Plain,
    /// AdaGrad-Norm.
    Adaptive,
    /// A trained scale without normalisation.
    Product,
}

impl Method {
    pub(crate) fn require_one_of(self, allowed: &[Self]) -> Result<(), AxisError> {
        if allowed.contains(&self) {
            return Ok(());
        }
        let message = format!("this experiment does not support {self:?}; it supports {allowed:?}");
        Err(AxisError::invalid("method", message))
    }

    /// Starts gradient descent with batch normalisation and `ε_a` = 1.
    pub(crate) fn normalised(
        self,
        problem: &Problem,
        start_scale: f64,
        rate: f64,
    ) -> Run<Normalised> {
        let method = Normalised::new(problem, start_scale, problem.rate(rate), 1.0);
        Run::new(method.held(self == Self::Held))
    }
}

pub(crate) type Dimension = BoundedInt<3, 100_000>;

/// Checks that the condition number is above 1, so that tuned gradient descent needs several steps,
/// and small enough for those steps to be run.
pub(crate) fn check_condition(condition: Positive) -> Result<(), AxisError> {
    if *condition > 1.0 && *condition <= 1e6 {
        return Ok(());
    }
    let message = format!("must be above 1 and at most 1000000, found {}", *condition);
    Err(AxisError::invalid("condition", message))
}

/// Returns a log-spaced grid of normalised learning rates from 10^`lowest` to 10^`highest`.
pub(crate) fn grid(lowest: f64, highest: f64, per_decade: u64) -> Vec<f64> {
    let intervals = ((highest - lowest) * per_decade as f64).round() as u64;
    (0..=intervals)
        .map(|index| pow(10.0, lowest + index as f64 / per_decade as f64))
        .collect()
}

/// Maps a run that did not converge to infinitely many steps.
pub(crate) fn steps_or_infinite(steps: Option<u64>) -> f64 {
    steps.map_or(f64::INFINITY, |steps| steps as f64)
}

/// The step limit for controls, which is enough to show that they fail.
const CONTROL_STEPS: u64 = 20_000;

/// The step limit of other runs, as a multiple of [`Problem::steps_scale`].
const STEP_ALLOWANCE: f64 = 60.0;

/// Like [`Run::until`], but checks for interruption periodically.
fn until(
    cell: &CellContext<'_>,
    run: &mut Run<impl Step>,
    target: f64,
    max_steps: u64,
) -> Result<Option<u64>, CellError> {
    loop {
        cell.check_stop()?;
        let next_check = max_steps.min(run.index + 1_000_000);
        let steps = run.until(target, next_check);
        if steps.is_some() || next_check == max_steps || run.excess.is_infinite() {
            return Ok(steps);
        }
    }
}

/// Tests whether every learning rate reaches the global minimum.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct ConvergenceAtAnyRate {
    method: Method,
    scale_rate_least: Positive,
    scale_rate_most: Positive,
    decades_below: BoundedInt<0, 9>,
    decades_above: BoundedInt<0, 9>,
    /// If omitted, it is drawn.
    dimension: Option<Dimension>,
    /// If omitted, it is drawn.
    condition: Option<Positive>,
    /// If set, the problem is a [`Problem::outlier`] with this fraction.
    outlier_share: Option<Fraction>,
}

impl ConvergenceAtAnyRate {
    fn draw_problem(&self, rng: &mut impl Rng) -> Problem {
        let dimension = self.dimension.map(Dimension::size);
        let condition = self.condition.map(|condition| *condition);
        match (dimension, condition, self.outlier_share) {
            (Some(dimension), Some(condition), Some(fraction)) => {
                Problem::outlier(dimension, condition, *fraction, rng)
            }
            _ => Problem::any(dimension, condition, rng),
        }
    }
}

impl Experiment for ConvergenceAtAnyRate {
    fn validate(&self) -> Result<(), AxisError> {
        use Method::{Held, Normalised, OneRate, Plain};
        if self.scale_rate_least > self.scale_rate_most {
            let message = "must be at least `scale-rate-least`";
            return Err(AxisError::invalid("scale-rate-most", message));
        }

        self.condition.map_or(Ok(()), check_condition)?;
        let can_have_outlier =
            self.dimension.is_some() && self.condition.is_some_and(|condition| *condition > 10.0);
        if self.outlier_share.is_some() && !can_have_outlier {
            let message = "needs a `dimension`, and a `condition` above 10";
            return Err(AxisError::invalid("outlier-share", message));
        }

        self.method
            .require_one_of(&[Normalised, Held, OneRate, Plain])
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut rng = cell.stream("problem")?;
        let problem = self.draw_problem(&mut rng);
        let rate_ratio = *self.scale_rate_most / *self.scale_rate_least;
        let scale_rate = *self.scale_rate_least * pow(rate_ratio, unit(&mut rng));
        let omega = problem.omega(1.0);

        let mut worst = f64::NEG_INFINITY;
        let mut budget_fraction = 0.0_f64;
        let (lowest, highest) = (-(*self.decades_below as f64), *self.decades_above as f64);
        for normalised in grid(lowest, highest, 1) {
            let budget = ceil(20.0 * problem.steps_scale(normalised, omega) + 2400.0) as u64;
            let control_budget = budget.min(CONTROL_STEPS);
            let method =
                |scale_rate| Normalised::new(&problem, 1.0, problem.rate(normalised), scale_rate);
            let (excess, steps) = match self.method {
                Method::Held => run_to_target(cell, method(scale_rate).held(true), control_budget)?,
                Method::OneRate => run_to_target(cell, method(normalised), control_budget)?,
                Method::Plain => {
                    let rate = 2.0 * normalised / problem.largest();
                    run_to_target(cell, Plain::new(&problem, rate), control_budget)?
                }
                _ => run_to_target(cell, method(scale_rate), budget)?,
            };
            worst = worst.max(log10(excess));
            budget_fraction = budget_fraction.max(steps as f64 / budget as f64);
        }

        cell.scalars(&[("worst-excess", worst), ("budget-used", budget_fraction)])?;
        Ok(Outcome::Done)
    }
}

/// Runs until the relative excess loss is 1e-8 or the budget ends. Returns the relative excess and
/// the number of steps.
fn run_to_target(
    cell: &CellContext<'_>,
    method: impl Step,
    max_steps: u64,
) -> Result<(f64, u64), CellError> {
    let mut run = Run::new(method);
    let target = 1e-8 * run.first;
    until(cell, &mut run, target, max_steps)?;
    Ok((run.excess / run.first, run.index))
}

/// Tests whether convergence is linear, at the rate predicted by I − ε̂H*.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct LinearConvergence {
    method: Method,
    dimension: Dimension,
    condition: Positive,
    rate: Positive,
}

impl Experiment for LinearConvergence {
    fn validate(&self) -> Result<(), AxisError> {
        check_condition(self.condition)?;
        self.method
            .require_one_of(&[Method::Normalised, Method::Plain])
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut rng = cell.stream("problem")?;
        let problem = Problem::balanced(self.dimension.size(), *self.condition, &mut rng);
        let max_steps =
            ceil(STEP_ALLOWANCE * problem.steps_scale(*self.rate, problem.omega(1.0))) as u64;

        let mut run = Method::Normalised.normalised(&problem, 1.0, *self.rate);
        let mut decay = measure_decay(cell, &mut run, max_steps)?;
        let rate = problem.rate(*self.rate);
        let effective = problem.effective_rate(rate, run.method.squared_norm());
        if self.method == Method::Plain {
            // The control is gradient descent at the same effective learning rate.
            let mut control = Run::new(Plain::new(&problem, effective));
            decay = measure_decay(cell, &mut control, max_steps)?;
        }

        let expected = log(contraction(effective, problem.projected_ends()));
        let error = decay.map_or(f64::INFINITY, |decay| (decay / expected - 1.0).abs());
        cell.scalars(&[
            ("rate-error", error),
            ("decay", decay.unwrap_or(0.0)),
            ("decay-predicted", expected),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Returns the mean change in ln √excess per step, while the relative excess falls from 1e-16 to
/// 1e-26.
fn measure_decay(
    cell: &CellContext<'_>,
    run: &mut Run<impl Step>,
    max_steps: u64,
) -> Result<Option<f64>, CellError> {
    let first = run.first;
    let early = until(cell, run, 1e-16 * first, max_steps)?;
    let before = run.excess;
    let late = until(cell, run, 1e-26 * first, max_steps)?;
    let steps = early.zip(late).map(|(early, late)| (late - early) as f64);
    Ok(steps.map(|steps| 0.5 * log(run.excess / before) / steps))
}

/// Measures how the effective learning rate depends on the nominal one.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct EffectiveRate {
    method: Method,
    dimension: Dimension,
    condition: Positive,
    /// A normalised learning rate η small enough for the effective rate to stay nearly constant.
    small_rate: Positive,
}

impl EffectiveRate {
    /// Returns ε̂ once the excess loss has fallen to `fraction` of its initial value, or at the step
    /// limit.
    fn final_rate(
        &self,
        cell: &CellContext<'_>,
        problem: &Problem,
        rate: f64,
        fraction: f64,
        max_steps: f64,
    ) -> Result<f64, CellError> {
        let mut run = self.method.normalised(problem, 1.0, rate);
        let target = fraction * run.first;
        until(cell, &mut run, target, ceil(max_steps) as u64)?;
        Ok(problem.effective_rate(problem.rate(rate), run.method.squared_norm()))
    }

    /// Returns the logarithm of the number of steps to convergence, if the run converges.
    fn log_steps(
        &self,
        cell: &CellContext<'_>,
        problem: &Problem,
        rate: f64,
    ) -> Result<Option<f64>, CellError> {
        let max_steps = STEP_ALLOWANCE * problem.steps_scale(rate, problem.omega(1.0));
        let mut run = self.method.normalised(problem, 1.0, rate);
        let target = 1e-8 * run.first;
        let steps = until(cell, &mut run, target, ceil(max_steps) as u64)?;
        Ok(steps.map(|steps| log(steps as f64)))
    }
}

impl Experiment for EffectiveRate {
    fn validate(&self) -> Result<(), AxisError> {
        check_condition(self.condition)?;
        self.method
            .require_one_of(&[Method::Normalised, Method::Held])
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut rng = cell.stream("problem")?;
        let problem = Problem::dense(self.dimension.size(), *self.condition, &mut rng);
        let omega = problem.omega(1.0);
        let [_, largest] = problem.projected_ends();

        // The plateau is the final effective rate over its stability limit, for moderate η.
        let max_steps = STEP_ALLOWANCE * problem.condition();
        let mut plateau = Vec::new();
        for rate in [3.0, 10.0, 30.0] {
            plateau.push(0.5 * largest * self.final_rate(cell, &problem, rate, 1e-16, max_steps)?);
        }
        let min = plateau.iter().copied().fold(f64::INFINITY, f64::min);

        // Beyond the plateau, the effective η is compared with Ω₀/η.
        let large_rate = 100.0 * omega;
        let effective = self.final_rate(cell, &problem, large_rate, 0.0, 200.0)?;
        let beyond = 0.5 * problem.largest() * effective * large_rate / omega;

        // While |w| is nearly constant, |w|² grows by 2ε times the initial excess loss.
        let small = *self.small_rate;
        let max_steps = STEP_ALLOWANCE * problem.steps_scale(small, omega);
        let effective = self.final_rate(cell, &problem, small, 1e-8, max_steps)?;
        let effective_over_nominal = 0.5 * problem.largest() * effective / small;
        let error = problem.first_error();
        let growth = small * problem.product(&error, &error)
            / (problem.largest() * dot(&problem.target, &problem.target));

        // Skip the second rate if the method does not converge at the first.
        let slope = match self.log_steps(cell, &problem, 10.0 * omega)? {
            Some(first) => self
                .log_steps(cell, &problem, large_rate)?
                .map(|second| (second - first) / LN_10),
            None => None,
        };

        cell.scalars(&[
            ("plateau-least", min),
            ("plateau-largest", plateau.into_iter().fold(0.0, f64::max)),
            ("beyond", beyond),
            ("kept", effective_over_nominal),
            ("kept-growth", (1.0 / effective_over_nominal - 1.0) / growth),
            ("growth", slope.unwrap_or(f64::INFINITY)),
        ])?;
        Ok(Outcome::Done)
    }
}
