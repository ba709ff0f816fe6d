//! What the cluster asks of an objective.

use harness_numerics::kernels;

/// Gradients of an objective that is a mean over rows, with a regulariser.
pub trait Gradients {
    /// out ← out + factor · ((1/|rows|) Σᵢ ∇fᵢ(at) + ∇r(at)). Rows may repeat.
    fn add_gradient(&mut self, at: &[f64], rows: &[u32], factor: f64, out: &mut [f64]);

    /// The same at the point of the call just before: what depends on the point alone is known.
    fn add_another(&mut self, at: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        self.add_gradient(at, rows, factor, out);
    }

    /// out ← out + factor · ∇r(at), if [`Gradients::add_gradient`] leaves r out. All nodes know r,
    /// and compute its gradient by turns.
    fn add_regulariser(&mut self, _at: &[f64], _factor: f64, _out: &mut [f64]) {}

    /// Whether the mean over batches of equal size is the gradient over all their rows.
    fn averages(&self) -> bool {
        true
    }
}

/// Gradients of at most some length: longer ones are shortened.
#[derive(Clone, Debug)]
pub struct Clipped<M> {
    /// What is clipped.
    pub model: M,
    /// The length; infinite for none.
    pub limit: f64,
    gradient: Vec<f64>,
}

impl<M> Clipped<M> {
    /// Gradients of `model`, at most `limit` long.
    pub const fn new(model: M, limit: f64) -> Self {
        Self {
            model,
            limit,
            gradient: Vec::new(),
        }
    }
}

impl<M: Gradients> Gradients for Clipped<M> {
    fn add_gradient(&mut self, at: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        if self.limit.is_infinite() {
            return self.model.add_gradient(at, rows, factor, out);
        }
        self.gradient.clear();
        self.gradient.resize(at.len(), 0.0);
        self.model.add_gradient(at, rows, 1.0, &mut self.gradient);
        let kept = (self.limit / kernels::norm(&self.gradient)).min(1.0);
        kernels::axpy(factor * kept, &self.gradient, out);
    }

    fn add_another(&mut self, at: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        if self.limit.is_infinite() {
            return self.model.add_another(at, rows, factor, out);
        }
        self.add_gradient(at, rows, factor, out);
    }

    fn add_regulariser(&mut self, at: &[f64], factor: f64, out: &mut [f64]) {
        self.model.add_regulariser(at, factor, out);
    }

    fn averages(&self) -> bool {
        self.limit.is_infinite() && self.model.averages()
    }
}
