//! Gradient flow in logarithmic time, for horizons that no stepping reaches.
//!
//! With τ = ln E the flow of small steps is dw/dτ = s e^τ (−∇L(w)), L being the logistic loss. Its
//! solution tends to the line ŵτ + w̃, which the implicit Euler method follows exactly. A step of it
//! from w is the point that minimises ½‖· − w‖² + h s e^τ L(·), found by Newton's method. Weights are
//! formed as one exponent, so that e^τ never overflows.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::f64::consts::LN_10;

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::elementary::{exp, ln, sigmoid, softplus};
use harness_numerics::kernels::{axpy, dot, inlined, norm, vectorised_call};
use harness_numerics::newton::{Smooth, minimise};
use serde::Deserialize;

use crate::data::{Change, Eight, SETS, Sets};
use crate::descent::{Descent, Order, Sampler};
use crate::losses::Loss;
use crate::pool::{error, pooled, typical};
use crate::separator::Rows;
use crate::theory::{StepUnit, distance};

/// A step of the method as a share of τ.
const WIDTH: f64 = 0.03;

/// Minimises a convex function by Newton's method, or returns `None` if it does not converge.
pub(crate) fn converged_minimiser(function: &mut impl Smooth, start: Vec<f64>) -> Option<Vec<f64>> {
    let point = minimise(function, start)?;
    let mut gradient = point.clone();
    function.gradient(&point, &mut gradient);
    (norm(&gradient) <= 1e-4 * (1.0 + norm(&point))).then_some(point)
}

/// ½‖w − from‖² + e^force Σ ln(1 + e^(−w·xₙ)); without `from` the sum alone.
#[derive(Clone, Debug)]
pub struct Proximal<'a> {
    rows: &'a Rows,
    from: Option<&'a [f64]>,
    force: f64,
    /// A number for each row.
    scratch: Vec<f64>,
}

impl<'a> Proximal<'a> {
    /// The logistic loss of some rows.
    pub fn loss(rows: &'a Rows) -> Self {
        Self::new(rows, None, 0.0)
    }

    fn new(rows: &'a Rows, from: Option<&'a [f64]>, force: f64) -> Self {
        Self {
            rows,
            from,
            force,
            scratch: vec![0.0; rows.count()],
        }
    }

    /// A function of w·xₙ for each row.
    #[inline(always)]
    fn each(&mut self, point: &[f64], of: impl Fn(f64) -> f64) -> &[f64] {
        for (value, row) in self.scratch.iter_mut().zip(self.rows.each()) {
            *value = inlined::dot(row, point);
        }
        for value in &mut self.scratch {
            *value = of(*value);
        }
        &self.scratch
    }
}

impl Smooth for Proximal<'_> {
    fn value(&mut self, point: &[f64]) -> f64 {
        let (from, force) = (self.from, self.force);
        let away = from.map_or(0.0, |from| distance(point, from));
        let sum: f64 = vectorised_call(
            #[inline(always)]
            || {
                let losses = self.each(point, |u| {
                    // Beyond 30 the next term of the logarithm is below rounding.
                    let logarithm = ln(softplus(-u));
                    exp(force + if u > 30.0 { -u } else { logarithm })
                });
                losses.iter().sum()
            },
        );
        0.5 * away * away + sum
    }

    fn gradient(&mut self, point: &[f64], out: &mut [f64]) {
        let (rows, force) = (self.rows, self.force);
        match self.from {
            Some(from) => {
                for (out, (x, from)) in out.iter_mut().zip(point.iter().zip(from)) {
                    *out = x - from;
                }
            }
            None => out.fill(0.0),
        }
        vectorised_call(
            #[inline(always)]
            || {
                let pulls = self.each(point, |u| exp(force - softplus(u)));
                for (row, pull) in rows.each().zip(pulls) {
                    inlined::axpy(-pull, row, out);
                }
            },
        );
        // At the minimum both parts are equally long. Exponents of the size of `force` leave a small
        // rest of them, with which Newton's method would go on for a hundred steps.
        let away = self.from.map_or(0.0, |from| distance(point, from));
        if norm(out) <= 1e5 * f64::EPSILON * (1.0 + force.abs()) * away {
            out.fill(0.0);
        }
    }

    fn hessian(&mut self, point: &[f64], out: &mut [f64]) {
        let (rows, force) = (self.rows, self.force);
        out.fill(0.0);
        if self.from.is_some() {
            for entry in out.iter_mut().step_by(point.len() + 1) {
                *entry = 1.0;
            }
        }
        vectorised_call(
            #[inline(always)]
            || {
                let bends = self.each(point, |u| exp(force - softplus(u)) * sigmoid(u));
                for (row, bend) in rows.each().zip(bends) {
                    for (x, line) in row.iter().zip(out.chunks_exact_mut(point.len())) {
                        inlined::axpy(bend * x, row, line);
                    }
                }
            },
        );
    }
}

/// The flow from given weights.
#[derive(Clone, Debug)]
pub struct Flow<'a> {
    rows: &'a Rows,
    log_step: f64,
    /// τ = ln E, above 0.
    pub log_epochs: f64,
    /// w.
    pub weights: Vec<f64>,
    slope: Vec<f64>,
}

impl<'a> Flow<'a> {
    /// For a step per sample s, from weights at E epochs, of which there are at least 2.
    pub fn new(rows: &'a Rows, step: f64, epochs: f64, weights: Vec<f64>) -> Self {
        Self {
            rows,
            log_step: ln(step),
            log_epochs: ln(epochs),
            slope: vec![0.0; weights.len()],
            weights,
        }
    }

    /// Goes on to τ.
    ///
    /// # Errors
    /// Newton's method failed.
    pub fn advance_to(&mut self, log_epochs: f64) -> Result<(), CellError> {
        while self.log_epochs < log_epochs {
            let width = (WIDTH * self.log_epochs).min(log_epochs - self.log_epochs);
            let is_last = width < WIDTH * self.log_epochs;
            let end = if is_last {
                log_epochs
            } else {
                self.log_epochs + width
            };
            let force = end + self.log_step + ln(width);
            let mut step = Proximal::new(self.rows, Some(&self.weights), force);
            let mut guess = self.weights.clone();
            axpy(width, &self.slope, &mut guess);
            let failed = || {
                CellError::Bug("Newton's method did not converge in a step of the flow".to_owned())
            };
            let next = converged_minimiser(&mut step, guess).ok_or_else(failed)?;
            let both = next.iter().zip(&self.weights);
            self.slope = both.map(|(next, last)| (next - last) / width).collect();
            self.weights = next;
            self.log_epochs = end;
        }
        Ok(())
    }
}

/// Gradient flow continued from where descent on the logistic loss is after some epochs. A step of
/// the record is a factor of ten in epochs.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct LogTime {
    sampler: Order,
    epochs_before: BoundedInt<2, 1_000_000_000>,
    #[serde(default)]
    change: Change,
}

impl Experiment for LogTime {
    fn validate(&self) -> Result<(), AxisError> {
        if matches!(self.change, Change::Contradicted | Change::Opposed) {
            let message = "the flow in logarithmic time needs separable data";
            return Err(AxisError::invalid("change", message));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sets = cell.shared::<Sets>()?;
        let sets = &sets[..];
        let count = sets[0].rows.count();
        let step =
            |set: usize| StepUnit::Practical.step(&sets[set], Loss::Logistic, self.sampler, 1);
        let steps: Eight = std::array::from_fn(step);
        let starts = sets.iter().map(|set| vec![0.0; set.rows.dimension]);
        let mut descent = Descent::new(sets, starts.collect());
        let mut sampler = Sampler::new(self.sampler, count, 1, cell.stream("order")?);
        descent.advance(&mut sampler, Loss::Logistic, &steps, *self.epochs_before);
        let epochs = *self.epochs_before as f64;
        let flow = |set: usize| {
            let rows = &sets[set].rows;
            Flow::new(rows, steps[set], epochs, descent.weights(set, rows))
        };
        let mut flows: Vec<Flow<'_>> = (0..SETS).map(flow).collect();
        for &decade in cell.checkpoints() {
            let log_epochs = LN_10 * decade as f64;
            if log_epochs - LN_10 < ln(epochs) {
                continue;
            }
            cell.check_stop()?;
            for flow in &mut flows {
                flow.advance_to(log_epochs - LN_10)?;
            }
            let earlier: Vec<Vec<f64>> = flows.iter().map(|flow| flow.weights.clone()).collect();
            for flow in &mut flows {
                flow.advance_to(log_epochs)?;
            }
            let readings = pooled(|place| {
                let (set, weights) = (&sets[place], &flows[place].weights);
                let separator = &set.separator;
                let both = weights.iter().zip(&earlier[place]);
                let gain: Vec<f64> = both.map(|(new, old)| (new - old) / LN_10).collect();
                let mut rest = weights.clone();
                axpy(-1.0, &set.path(steps[place], 1.0, log_epochs), &mut rest);
                let rest = separator.project(&set.rows, &rest);
                let replaced = set.rows.row(set.replaced);
                let within = separator.project(&set.rows, replaced);
                let away = distance(&gain, &separator.weights);
                let touching = dot(replaced, weights) - dot(&within, weights);
                vec![
                    error("increment-error", separator.margin * away),
                    error("residual", separator.margin * norm(&rest)),
                    typical("touching-weight", touching),
                ]
            });
            cell.at(decade, &readings)?;
        }
        Ok(Outcome::Done)
    }
}
