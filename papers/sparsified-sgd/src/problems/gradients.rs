//! The interface between the cluster and an objective.

use std::mem::take;

use harness_numerics::kernels;

/// The gradients of an objective that is a mean over rows plus a regulariser r.
pub trait Gradients {
    /// Adds `factor` · ((1/|rows|) Σᵢ ∇fᵢ(point) + ∇r(point)) to `out`. Rows may repeat.
    fn add_gradient(&mut self, point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]);

    /// Like [`Gradients::add_gradient`] at the same point as the previous call, so that work that
    /// depends only on the point can be reused.
    fn add_another(&mut self, point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        self.add_gradient(point, rows, factor, out);
    }

    /// Adds `factor` · ∇r(point) to `out`, if [`Gradients::add_gradient`] omits r. All nodes know r
    /// and take turns to compute its gradient.
    fn add_regulariser(&mut self, _at: &[f64], _factor: f64, _out: &mut [f64]) {}

    /// Returns whether the mean gradient of equally sized batches equals the gradient of their
    /// union.
    fn averages(&self) -> bool {
        true
    }

    /// Takes a step of SGD from `point`. `buffer` is zero between calls, and an objective that can
    /// update `point` in place does not need it.
    #[doc(hidden)]
    fn descend(&mut self, point: &mut [f64], rows: &[u32], step_size: f64, buffer: &mut Vec<f64>) {
        descend_with_buffer(self, point, rows, step_size, buffer);
    }
}

/// Adds the step to the zeros in `buffer`, and then moves it from there to `point`.
fn descend_with_buffer(
    model: &mut (impl Gradients + ?Sized),
    point: &mut [f64],
    rows: &[u32],
    step_size: f64,
    buffer: &mut Vec<f64>,
) {
    buffer.resize(point.len(), 0.0);
    model.add_gradient(point, rows, step_size, buffer);
    model.add_regulariser(point, step_size, buffer);
    kernels::vectorised_call(
        #[inline(always)]
        || {
            for (parameter, step) in point.iter_mut().zip(&mut *buffer) {
                *parameter -= take(step);
            }
        },
    );
}

/// An objective whose gradients are clipped by norm.
#[derive(Clone, Debug)]
pub struct Clipped<M> {
    /// The underlying objective.
    pub model: M,
    /// The maximum norm; infinity disables clipping.
    pub limit: f64,
    gradient: Vec<f64>,
}

impl<M> Clipped<M> {
    /// Clips the gradients of `model` to the norm `limit`.
    pub const fn new(model: M, limit: f64) -> Self {
        Self {
            model,
            limit,
            gradient: Vec::new(),
        }
    }
}

impl<M: Gradients> Gradients for Clipped<M> {
    fn add_gradient(&mut self, point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        if self.limit.is_infinite() {
            return self.model.add_gradient(point, rows, factor, out);
        }

        self.gradient.clear();
        self.gradient.resize(point.len(), 0.0);
        self.model
            .add_gradient(point, rows, 1.0, &mut self.gradient);

        let shrink = (self.limit / kernels::norm(&self.gradient)).min(1.0);
        kernels::axpy(factor * shrink, &self.gradient, out);
    }

    fn add_another(&mut self, point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        if self.limit.is_infinite() {
            return self.model.add_another(point, rows, factor, out);
        }
        self.add_gradient(point, rows, factor, out);
    }

    fn add_regulariser(&mut self, point: &[f64], factor: f64, out: &mut [f64]) {
        self.model.add_regulariser(point, factor, out);
    }

    fn averages(&self) -> bool {
        self.limit.is_infinite() && self.model.averages()
    }

    fn descend(&mut self, point: &mut [f64], rows: &[u32], step_size: f64, buffer: &mut Vec<f64>) {
        if self.limit.is_infinite() {
            return self.model.descend(point, rows, step_size, buffer);
        }
        descend_with_buffer(self, point, rows, step_size, buffer);
    }
}

/// Sets x ← factor · x.
pub(crate) fn scale(factor: f64, x: &mut [f64]) {
    for x in x {
        *x *= factor;
    }
}
