//! Gradient descent with and without momentum: on a network, and on the quadratic that a very wide
//! network is to it.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::kernels::{matrix_vector, norm, transposed_vector};

use crate::network::Network;
use crate::passes::{Layer, backward};

/// What a method does with its last step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Memory {
    /// W⁺ = W − ηg.
    None,
    /// W⁺ = W − ηg + β(W − W⁻) (Polyak 1964).
    HeavyBall,
    /// V⁺ = W − ηg, W⁺ = V⁺ + β(V⁺ − V), from V = W (Nesterov 1983).
    Nesterov,
}

/// A method with its constant parameters.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Method {
    /// Its form.
    pub memory: Memory,
    /// η.
    pub step_size: f64,
    /// β.
    pub momentum: f64,
}

impl Method {
    /// One step of `weights`, where the gradient g was taken. `memory` is W⁻ or V, at the start the
    /// weights themselves.
    #[inline(always)]
    pub fn step(&self, weights: &mut [f64], memory: &mut [f64], gradient: &[f64]) {
        let (step_size, momentum) = (self.step_size, self.momentum);
        let entries = weights.iter_mut().zip(gradient);
        match self.memory {
            Memory::None => {
                for (w, g) in entries {
                    *w -= step_size * g;
                }
            }
            Memory::HeavyBall => {
                for ((w, g), before) in entries.zip(memory) {
                    let next = *w - step_size * g + momentum * (*w - *before);
                    *before = *w;
                    *w = next;
                }
            }
            Memory::Nesterov => {
                for ((w, g), point) in entries.zip(memory) {
                    let next = *w - step_size * g;
                    *w = next + momentum * (next - *point);
                    *point = next;
                }
            }
        }
    }
}

/// A network in training on ½‖f − Y‖².
#[derive(Clone, Debug)]
pub struct Training {
    /// With the weights where the next gradient is taken.
    pub network: Network,
    /// f − Y* there, column after column.
    pub residual: Vec<f64>,
    first: f64,
    method: Method,
    memory: Vec<Vec<f64>>,
    values: Vec<Vec<f64>>,
    slopes: Vec<f64>,
    next: Vec<f64>,
}

impl Training {
    /// At the start.
    pub fn new(network: &Network, method: Method) -> Self {
        let values = network.values();
        let mut residual = network.target.clone();
        network.residual(&values[network.weights.len()], &mut residual);
        Self {
            first: norm(&residual),
            residual,
            method,
            memory: network.weights.clone(),
            values,
            slopes: Vec::new(),
            next: Vec::new(),
            network: network.clone(),
        }
    }

    /// The length of the residual over that of the first one: `e_t`.
    pub fn error(&self) -> f64 {
        norm(&self.residual) / self.first
    }

    /// One step. A layer changes as soon as the slopes have passed it.
    pub fn step(&mut self) {
        let (network, slopes, next) = (&mut self.network, &mut self.slopes, &mut self.next);
        let (examples, outputs) = (network.examples(), network.outputs());
        let depth = network.weights.len();
        slopes.resize(self.values[depth].len(), 0.0);
        let width = network.widths[depth];
        let residuals = self.residual.chunks_exact(outputs);
        for (residual, slopes) in residuals.zip(slopes.chunks_exact_mut(width)) {
            transposed_vector(&network.readout, residual, slopes);
        }
        for (place, weights) in network.weights.iter_mut().enumerate().rev() {
            let mut layer = Layer {
                weights,
                memory: &mut self.memory[place],
                inputs: &self.values[place],
            };
            next.resize(layer.inputs.len(), 0.0);
            backward(examples, self.method, &mut layer, slopes, next);
            std::mem::swap(slopes, next);
        }
        network.forward(&mut self.values);
        network.residual(&self.values[depth], &mut self.residual);
    }
}

/// The residual as it would be if the Gram matrix H stayed what it is: the method on `½EᵀHE`.
#[derive(Clone, Debug)]
pub struct Recursion<'a> {
    gram: &'a [f64],
    method: Method,
    /// E.
    pub residual: Vec<f64>,
    memory: Vec<f64>,
    slopes: Vec<f64>,
}

impl<'a> Recursion<'a> {
    /// From the first residual.
    pub fn new(gram: &'a [f64], first: &[f64], method: Method) -> Self {
        Self {
            gram,
            method,
            residual: first.to_vec(),
            memory: first.to_vec(),
            slopes: first.to_vec(),
        }
    }

    /// One step.
    pub fn step(&mut self) {
        matrix_vector(self.gram, &self.residual, &mut self.slopes);
        self.method
            .step(&mut self.residual, &mut self.memory, &self.slopes);
    }
}

/// Whether a relative error means that the method diverges.
pub(crate) fn diverges(error: f64) -> bool {
    error.is_nan() || error > 1e4
}

/// ‖one − other‖.
pub(crate) fn distance(one: &[f64], other: &[f64]) -> f64 {
    let differences: Vec<f64> = one.iter().zip(other).map(|(a, b)| a - b).collect();
    norm(&differences)
}
