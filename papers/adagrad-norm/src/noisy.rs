//! Experiments on non-convex functions; the fields are their axes.

use harness_cell::ranges::{BoundedInt, NonNegative, Positive};
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use libm::exp2;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::landscapes::{Ripple, Robust, Tail};
use crate::methods::{Descent, Facts, Method, Run};

/// Rejects methods that an experiment cannot run.
pub(crate) fn reject_methods(method: Method, impossible: &[Method]) -> Result<(), AxisError> {
    if impossible.contains(&method) {
        let message = format!("this experiment does not support {method:?}");
        return Err(AxisError::invalid("method", message));
    }
    Ok(())
}

/// The index k of the last block: a run has 2ᵏ⁺¹ − 1 steps.
pub(crate) type Doublings = BoundedInt<1, 40>;

/// Returns the number of steps in blocks 0 to k.
pub(crate) const fn steps(doublings: u64) -> u64 {
    (2 << doublings) - 1
}

/// The fraction of the initial ‖∇F‖² below which a noiseless run adds nothing to the sum.
pub(crate) const NEGLIGIBLE: f64 = 1e-40;

/// Records the block means, their predicted values and the scalars common to all runs.
fn record<const N: usize>(
    cell: &CellContext<'_>,
    run: &Run,
    predictions: impl Fn(f64) -> [(&'static str, f64); N],
) -> CellResult {
    for (k, block) in run.blocks.iter().enumerate() {
        let steps = exp2(k as f64);
        cell.at(k as u64, &[("steps", steps), ("gradient", block.level())])?;
        cell.at(k as u64, &predictions(steps))?;
    }

    cell.scalars(&[("final-root", run.descent.root()), ("highest", run.peak)])?;
    Ok(if run.diverged {
        let step = run.blocks.len() as u64;
        Outcome::Diverged { step }
    } else {
        Outcome::Done
    })
}

/// Returns the measurements as fractions of their bounds for exact gradients.
pub(crate) fn bound_fractions(facts: Facts, run: &Run) -> [(&'static str, f64); 2] {
    let (step_size, start) = (run.descent.step_size, run.descent.start);
    let highest = run.first + facts.rise(step_size, start);
    let bound = facts.batch_bound(step_size, start);
    [
        ("sum-share", run.sum() / bound),
        ("highest-share", run.peak / highest),
    ]
}

/// A run on [`Ripple`] that records the gradient norm.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct RippleRun {
    method: Method,
    step_size: Positive,
    /// b₀, the square root of the initial accumulator.
    start: Positive,
    /// The noise level σ.
    noise: NonNegative,
    doublings: Doublings,
    /// Whether b₀ is the best of 2⁴η, 2⁵η, …, 2¹⁰η for the last block.
    #[serde(default)]
    tuned: bool,
}

impl RippleRun {
    /// Runs the method. If it is tuned, returns the run whose last block has the smallest gradient.
    fn best_run(&self, ripple: &Ripple, rng: &ChaCha8Rng) -> Run {
        let (step_size, start) = (*self.step_size, *self.start);
        let noise = *self.noise;
        let steps = steps(*self.doublings);
        let tolerance = if noise > 0.0 { 0.0 } else { NEGLIGIBLE };
        let descent = Descent::new(self.method, step_size, start);
        if !self.tuned {
            let mut problem = ripple.noisy(noise, rng.clone());
            return Run::new(&mut problem, descent, tolerance, steps);
        }

        // All step sizes share one noise sequence.
        let shared_noise = ripple.noise(steps, rng.clone());
        let problem = ripple.with_noise(noise, &shared_noise);
        let mut best = Run::new(&mut problem.clone(), descent, tolerance, steps);
        for doublings in 4..=10 {
            let start = step_size * exp2(f64::from(doublings));
            let descent = Descent::new(self.method, step_size, start);
            let run = Run::new(&mut problem.clone(), descent, tolerance, steps);
            if run.level() < best.level() {
                best = run;
            }
        }
        best
    }
}

impl Experiment for RippleRun {
    fn validate(&self) -> Result<(), AxisError> {
        reject_methods(self.method, &[Method::Unit])
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let ripple = Ripple::draw(&mut cell.stream("instance")?);
        let run = self.best_run(&ripple, &cell.stream("noise")?);

        let (step_size, start) = (*self.step_size, *self.start);
        let noise = *self.noise;
        let steps = steps(*self.doublings);
        let square = ripple.largest_square() + noise * noise;
        let facts = ripple.facts();
        let bound = |steps| facts.stochastic_bound((step_size, start), noise, square, steps);
        // The mean of 1/√j over 2ᵏ ≤ j < 2ᵏ⁺¹ is 2(√2 − 1)/√2ᵏ.
        let predicted = step_size * noise * ripple.noise_curvature() * (2.0_f64.sqrt() - 1.0);

        let mean = run.sum() / steps as f64;
        let last_block_steps = exp2(*self.doublings as f64);
        let halfway_root = run.blocks.last().map_or(f64::NAN, |block| block.root);
        let root = run.descent.root();
        // `mean-share` is the mean of ‖∇F‖² over its bound, `level-share` the last block's mean
        // over its prediction, and `root-share` the final b over √steps.
        cell.scalars(&[
            ("mean-gradient", mean),
            ("mean-share", mean / bound(steps as f64)),
            (
                "level-share",
                run.level() * last_block_steps.sqrt() / predicted,
            ),
            ("root-share", root / (steps as f64).sqrt()),
            ("root-growth", root / halfway_root),
        ])?;
        cell.scalars(&bound_fractions(facts, &run))?;
        record(cell, &run, |steps| {
            let bound = bound(2.0 * steps - 1.0);
            [("law", predicted / steps.sqrt()), ("bound", bound)]
        })
    }
}

/// A run on [`Robust`] that records the gradient norm.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct RobustRegressionRun {
    method: Method,
    step_size: Positive,
    /// b₀, the square root of the initial accumulator.
    start: Positive,
    /// The number of rows m.
    rows: BoundedInt<20, 1_000_000>,
    doublings: Doublings,
}

impl Experiment for RobustRegressionRun {
    fn validate(&self) -> Result<(), AxisError> {
        reject_methods(self.method, &[Method::Unit])
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut instance = cell.stream("instance")?;
        let row_rng = cell.stream("noise")?;
        let mut problem = Robust::draw(self.rows.size(), &mut instance, row_rng)?;
        let descent = Descent::new(self.method, *self.step_size, *self.start);
        let run = Run::new(&mut problem, descent, 0.0, steps(*self.doublings));
        record(cell, &run, |_| [])
    }
}

/// A run on [`Tail`] with exact gradients.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct InfimumAtInfinityRun {
    method: Method,
    step_size: Positive,
    /// b₀, the square root of the initial accumulator.
    start: Positive,
    doublings: Doublings,
}

impl Experiment for InfimumAtInfinityRun {
    fn validate(&self) -> Result<(), AxisError> {
        reject_methods(self.method, &[Method::Unit])
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut tail = Tail::draw(&mut cell.stream("instance")?);
        let (step_size, start) = (*self.step_size, *self.start);
        let descent = Descent::new(self.method, step_size, start);
        let run = Run::new(&mut tail, descent, 0.0, steps(*self.doublings));

        let facts = tail.facts();
        cell.scalars(&bound_fractions(facts, &run))?;
        let bound = facts.batch_bound(step_size, start);
        record(cell, &run, |steps| [("bound", bound / (2.0 * steps - 1.0))])
    }
}
