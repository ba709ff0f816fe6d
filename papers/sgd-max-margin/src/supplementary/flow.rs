//! Gradient flow in logarithmic time, for horizons that are too long to iterate.
//!
//! With τ = ln E after E epochs and the step size s per sample, the flow on the logistic loss L is
//! dw/dτ = s e^τ (−∇L(w)). Its solution tends to the line ŵτ + w̃ (the maximum-margin separator ŵ
//! and a constant offset w̃), which the implicit Euler method follows exactly. One implicit step
//! of length h from w minimises ½‖· − w‖² + h s e^τ L(·), by Newton's method. The factor e^τ is
//! folded into each term's exponent so that it never overflows.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_cell::CellError;
use harness_numerics::elementary::{exp, ln, sigmoid, softplus};
use harness_numerics::kernels::{axpy, inlined, norm, vectorised_call};
use harness_numerics::newton::{Smooth, minimise};

use crate::problems::separator::Rows;
use crate::problems::theory::distance;

/// The integration step as a fraction of τ.
const WIDTH: f64 = 0.03;

/// Minimises a convex function by Newton's method, or returns `None` if it does not converge.
pub(crate) fn converged_minimiser(function: &mut impl Smooth, start: Vec<f64>) -> Option<Vec<f64>> {
    let point = minimise(function, start)?;
    let mut gradient = point.clone();
    function.gradient(&point, &mut gradient);
    (norm(&gradient) <= 1e-4 * (1.0 + norm(&point))).then_some(point)
}

/// The objective ½‖w − from‖² + e^`log_weight` Σ ln(1 + e^(−w·xₙ)), or the sum alone if `from` is
/// `None`.
#[derive(Clone, Debug)]
pub struct Proximal<'a> {
    rows: &'a Rows,
    from: Option<&'a [f64]>,
    log_weight: f64,
    /// Scratch space with one value per row.
    scratch: Vec<f64>,
}

impl<'a> Proximal<'a> {
    /// Returns the plain logistic loss of the rows.
    pub fn loss(rows: &'a Rows) -> Self {
        Self::new(rows, None, 0.0)
    }

    fn new(rows: &'a Rows, from: Option<&'a [f64]>, log_weight: f64) -> Self {
        Self {
            rows,
            from,
            log_weight,
            scratch: vec![0.0; rows.count()],
        }
    }

    /// Applies a function to the margin w·xₙ of every row.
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
        let log_weight = self.log_weight;
        let gap = self.from.map_or(0.0, |from| distance(point, from));
        let sum: f64 = vectorised_call(
            #[inline(always)]
            || {
                let losses = self.each(
                    point,
                    #[inline(always)]
                    |u| {
                        // For u > 30, the logarithm of the loss equals −u to machine precision.
                        let logarithm = ln(softplus(-u));
                        exp(log_weight + if u > 30.0 { -u } else { logarithm })
                    },
                );
                losses.iter().sum()
            },
        );
        0.5 * gap * gap + sum
    }

    fn gradient(&mut self, point: &[f64], out: &mut [f64]) {
        let rows = self.rows;
        let log_weight = self.log_weight;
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
                let pulls = self.each(point, |u| exp(log_weight - softplus(u)));
                for (row, pull) in rows.each().zip(pulls) {
                    inlined::axpy(-pull, row, out);
                }
            },
        );

        // The two terms cancel at the minimum, up to rounding in exponents as large as
        // `log_weight`. Treat that remainder as zero, or Newton's method would run for a hundred
        // iterations.
        let gap = self.from.map_or(0.0, |from| distance(point, from));
        if norm(out) <= 1e5 * f64::EPSILON * (1.0 + log_weight.abs()) * gap {
            out.fill(0.0);
        }
    }

    fn hessian(&mut self, point: &[f64], out: &mut [f64]) {
        let rows = self.rows;
        let log_weight = self.log_weight;
        out.fill(0.0);
        if self.from.is_some() {
            for entry in out.iter_mut().step_by(point.len() + 1) {
                *entry = 1.0;
            }
        }

        vectorised_call(
            #[inline(always)]
            || {
                let curvatures = self.each(point, |u| exp(log_weight - softplus(u)) * sigmoid(u));
                for (row, curvature) in rows.each().zip(curvatures) {
                    for (x, line) in row.iter().zip(out.chunks_exact_mut(point.len())) {
                        inlined::axpy(curvature * x, row, line);
                    }
                }
            },
        );
    }
}

/// The state of the flow.
#[derive(Clone, Debug)]
pub struct Flow<'a> {
    rows: &'a Rows,
    log_step: f64,
    /// The time τ = ln E, which is positive.
    pub log_epochs: f64,
    /// The weights w.
    pub weights: Vec<f64>,
    velocity: Vec<f64>,
}

impl<'a> Flow<'a> {
    /// Starts from the weights after E ≥ 2 epochs, with the step size s per sample.
    pub fn new(rows: &'a Rows, step: f64, epochs: f64, weights: Vec<f64>) -> Self {
        Self {
            rows,
            log_step: ln(step),
            log_epochs: ln(epochs),
            velocity: vec![0.0; weights.len()],
            weights,
        }
    }

    /// Integrates up to the time τ.
    ///
    /// # Errors
    /// If Newton's method fails.
    pub fn advance_to(&mut self, log_epochs: f64) -> Result<(), CellError> {
        while self.log_epochs < log_epochs {
            let width = (WIDTH * self.log_epochs).min(log_epochs - self.log_epochs);
            let is_last = width < WIDTH * self.log_epochs;
            let end = if is_last {
                log_epochs
            } else {
                self.log_epochs + width
            };

            let log_weight = end + self.log_step + ln(width);
            let mut step = Proximal::new(self.rows, Some(&self.weights), log_weight);
            let mut guess = self.weights.clone();
            axpy(width, &self.velocity, &mut guess);
            let Some(next) = converged_minimiser(&mut step, guess) else {
                let message = "Newton's method did not converge in a step of the flow";
                return Err(CellError::Bug(message.to_owned()));
            };

            let pairs = next.iter().zip(&self.weights);
            self.velocity = pairs.map(|(next, last)| (next - last) / width).collect();
            self.weights = next;
            self.log_epochs = end;
        }
        Ok(())
    }
}
