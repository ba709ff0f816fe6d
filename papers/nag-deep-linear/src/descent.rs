//! Gradient descent with and without momentum, on a network and on the quadratic that approximates
//! a very wide network. Numbered comments quote the pseudo-code of the paper's page.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::kernels::{matrix_vector, norm, transposed_vector};

use crate::network::Network;
use crate::passes::{Layer, backward};

/// A method with constant hyperparameters.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Method {
    /// The type of momentum.
    pub memory: MomentumKind,
    /// The step size η.
    pub step_size: f64,
    /// The momentum coefficient β.
    pub momentum: f64,
}

impl Method {
    /// Updates `weights`, given the gradient g at them. `previous` holds W⁻ or V, and initially
    /// equals the weights.
    #[inline(always)]
    pub fn step(&self, weights: &mut [f64], previous: &mut [f64], gradient: &[f64]) {
        let Self {
            step_size,
            momentum,
            ..
        } = *self;
        let entries = weights.iter_mut().zip(gradient);
        match self.memory {
            MomentumKind::Nesterov => {
                for ((w, g), v) in entries.zip(previous) {
                    // 4: V′ ← W − η·∇loss(W)
                    let next = *w - step_size * g;
                    // 5: W ← V′ + β·(V′ − V)
                    *w = next + momentum * (next - *v);
                    // 6: V ← V′
                    *v = next;
                }
            }
            MomentumKind::None => {
                for (w, g) in entries {
                    *w -= step_size * g;
                }
            }
            MomentumKind::HeavyBall => {
                for ((w, g), before) in entries.zip(previous) {
                    let next = *w - step_size * g + momentum * (*w - *before);
                    *before = *w;
                    *w = next;
                }
            }
        }
    }
}

/// The type of momentum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MomentumKind {
    /// Gradient descent: W⁺ = W − ηg.
    None,
    /// Heavy ball: W⁺ = W − ηg + β(W − W⁻) (Polyak 1964).
    HeavyBall,
    /// Nesterov: V⁺ = W − ηg, then W⁺ = V⁺ + β(V⁺ − V), starting from V = W (Nesterov 1983).
    Nesterov,
}

/// The state of training a network on ½‖f − Y‖².
#[derive(Clone, Debug)]
pub struct Training {
    /// The network, with the weights at which the next gradient is evaluated.
    pub network: Network,
    /// The residual f − Y* at those weights, column-major.
    pub residual: Vec<f64>,
    initial_norm: f64,
    method: Method,
    previous: Vec<Vec<f64>>,
    values: Vec<Vec<f64>>,
    upstream: Vec<f64>,
    next: Vec<f64>,
}

impl Training {
    /// Starts training from a copy of `network`.
    pub fn new(network: &Network, method: Method) -> Self {
        let values = network.values();
        let mut residual = network.target.clone();
        network.residual(&values[network.weights.len()], &mut residual);

        Self {
            initial_norm: norm(&residual),
            residual,
            method,
            // 2: V ← W
            previous: network.weights.clone(),
            values,
            upstream: Vec::new(),
            next: Vec::new(),
            network: network.clone(),
        }
    }

    /// Returns the relative error `e_t`: the residual's norm divided by its initial norm.
    pub fn error(&self) -> f64 {
        norm(&self.residual) / self.initial_norm
    }

    /// Takes one step. Each layer is updated as soon as the gradient has been propagated through
    /// it.
    pub fn step(&mut self) {
        let Self {
            network,
            upstream,
            next,
            ..
        } = self;
        let (examples, outputs) = (network.examples(), network.outputs());
        let depth = network.weights.len();

        // Propagate the residual through the fixed last matrix.
        upstream.resize(self.values[depth].len(), 0.0);
        let width = network.widths[depth];
        let residuals = self.residual.chunks_exact(outputs);
        for (residual, upstream) in residuals.zip(upstream.chunks_exact_mut(width)) {
            transposed_vector(&network.readout, residual, upstream);
        }

        for (index, weights) in network.weights.iter_mut().enumerate().rev() {
            let mut layer = Layer {
                weights,
                previous: &mut self.previous[index],
                inputs: &self.values[index],
            };
            next.resize(layer.inputs.len(), 0.0);
            backward(examples, self.method, &mut layer, upstream, next);
            std::mem::swap(upstream, next);
        }

        network.forward(&mut self.values);
        network.residual(&self.values[depth], &mut self.residual);
    }
}

/// The residual's dynamics under a constant Gram matrix H, which are those of the method on
/// `½EᵀHE`.
#[derive(Clone, Debug)]
pub struct Recursion<'a> {
    gram: &'a [f64],
    method: Method,
    /// The residual E.
    pub residual: Vec<f64>,
    previous: Vec<f64>,
    gradient: Vec<f64>,
}

impl<'a> Recursion<'a> {
    /// Starts from the initial residual.
    pub fn new(gram: &'a [f64], initial_residual: &[f64], method: Method) -> Self {
        Self {
            gram,
            method,
            residual: initial_residual.to_vec(),
            previous: initial_residual.to_vec(),
            gradient: initial_residual.to_vec(),
        }
    }

    /// Takes one step.
    pub fn step(&mut self) {
        matrix_vector(self.gram, &self.residual, &mut self.gradient);
        self.method
            .step(&mut self.residual, &mut self.previous, &self.gradient);
    }
}

/// Returns whether a relative error indicates divergence.
pub(crate) fn diverges(error: f64) -> bool {
    error.is_nan() || error > 1e4
}

/// Returns ‖one − other‖.
pub(crate) fn distance(one: &[f64], other: &[f64]) -> f64 {
    let differences: Vec<f64> = one.iter().zip(other).map(|(a, b)| a - b).collect();
    norm(&differences)
}
