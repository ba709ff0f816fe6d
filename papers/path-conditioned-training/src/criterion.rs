//! The criterion that `PathCond` minimises, and how it does so.
//!
//! The path-lifting Φ of a network has an entry for each path from an input or a bias to an output:
//! the product of the weights on it. Of the kernel ∂Φᵀ∂Φ only the diagonal g is used. With p
//! parameters and (Bz)ᵢ = z of the neuron that parameter i leaves − z of the neuron that it enters,
//!
//! J(z) = p ln(Σ gᵢ e^((Bz)ᵢ) / p) − Σ (Bz)ᵢ,
//!
//! which is convex, and least where the rescaled diagonal is closest to a multiple of the identity.

use harness_cell::user_file::remark;
use harness_numerics::elementary::{exp, ln};
use harness_numerics::kernels::{matrix_vector, transposed_vector};

use crate::network::{ReluNetwork, Rescaling};

/// The diagonal of a network's kernel. The entry of a weight is the energy that flows into the neuron
/// that it leaves times the energy that flows from the neuron that it enters, so two numbers for each
/// neuron are enough, and a sweep over all neurons costs much less than a gradient.
#[derive(Clone, Debug, PartialEq)]
pub struct Criterion {
    /// p: the number of parameters.
    pub parameters: f64,
    /// For each layer and neuron, the sum of squared products of weights over paths that end there.
    pub into: Vec<Vec<f64>>,
    /// The same over paths that start there.
    pub from: Vec<Vec<f64>>,
    /// For each layer, how many more parameters enter a neuron than leave it; 0 for inputs and outputs.
    pub surplus: Vec<f64>,
}

impl Criterion {
    /// One forward and one backward pass of a single example through the squared network.
    pub fn of(network: &ReluNetwork) -> Self {
        let (widths, last) = (&network.widths, network.layers());
        let mut into = vec![vec![1.0; widths[0]]];
        let mut from = vec![vec![1.0; widths[last]]];
        for layer in 1..=last {
            let [weights, biases] = network.squares(layer);
            let mut energies = vec![0.0; widths[layer]];
            transposed_vector(&weights, &into[layer - 1], &mut energies);
            for (energy, bias) in energies.iter_mut().zip(biases) {
                *energy += bias;
            }
            into.push(energies);
        }
        for layer in (1..=last).rev() {
            let mut energies = vec![0.0; widths[layer - 1]];
            matrix_vector(
                &network.squares(layer)[0],
                &from[last - layer],
                &mut energies,
            );
            from.push(energies);
        }
        from.reverse();
        let mut surplus = vec![0.0; last + 1];
        for layer in 1..last {
            surplus[layer] = (widths[layer - 1] + 1) as f64 - widths[layer + 1] as f64;
        }
        Self {
            parameters: network.parameters.len() as f64,
            into,
            from,
            surplus,
        }
    }

    fn last(&self) -> usize {
        self.into.len() - 1
    }

    /// The energy that enters each neuron of a layer: from all neurons before it, and 1 through the bias.
    /// Times the energy from a neuron on, it is the sum of the diagonal over the parameters into it.
    fn energy_before(&self, z: &Rescaling, layer: usize) -> f64 {
        let neurons = self.into[layer - 1].iter().zip(&z[layer - 1]);
        let bias = if layer < self.last() { 1.0 } else { 0.0 };
        neurons.fold(bias, |sum, (energy, z)| sum + energy * exp(*z))
    }

    /// The energy that flows from all neurons of a layer on.
    fn energy_after(&self, z: &Rescaling, layer: usize) -> f64 {
        let neurons = self.from[layer].iter().zip(&z[layer]);
        neurons.fold(0.0, |sum, (energy, z)| sum + energy * exp(-z))
    }

    /// S: the sum of the rescaled diagonal.
    pub fn trace(&self, z: &Rescaling) -> f64 {
        let layers = 1..=self.last();
        layers
            .map(|layer| self.energy_before(z, layer) * self.energy_after(z, layer))
            .sum()
    }

    /// J.
    pub fn value(&self, z: &Rescaling) -> f64 {
        let layers = self.surplus.iter().zip(z);
        let linear: f64 = layers
            .map(|(surplus, z)| surplus * z.iter().sum::<f64>())
            .sum();
        self.parameters * ln(self.trace(z) / self.parameters) + linear
    }

    /// ∇J.
    pub fn gradient(&self, z: &Rescaling) -> Rescaling {
        let factor = self.parameters / self.trace(z);
        let mut gradient: Rescaling = z.iter().map(|z| vec![0.0; z.len()]).collect();
        for layer in 1..self.last() {
            let [before, after] = [
                self.energy_before(z, layer),
                self.energy_after(z, layer + 1),
            ];
            for (neuron, slope) in gradient[layer].iter_mut().enumerate() {
                let z = z[layer][neuron];
                let outgoing = self.into[layer][neuron] * after * exp(z);
                let incoming = self.from[layer][neuron] * before * exp(-z);
                *slope = factor * (outgoing - incoming) + self.surplus[layer];
            }
        }
        gradient
    }

    /// Minimises J over one neuron after another, each in closed form. Gives Σ |change of z|.
    pub fn sweep(&self, z: &mut Rescaling) -> f64 {
        let p = self.parameters;
        let (mut trace, mut moved) = (self.trace(z), 0.0);
        for layer in 1..self.last() {
            // Neurons of one layer share no parameter, so these hold for all of them.
            let [before, after] = [
                self.energy_before(z, layer),
                self.energy_after(z, layer + 1),
            ];
            let surplus = self.surplus[layer];
            let energies = self.into[layer].iter().zip(&self.from[layer]);
            for (z, (into, from)) in z[layer].iter_mut().zip(energies) {
                let (outgoing, incoming) = (into * after, from * before);
                // A dead neuron has no best factor.
                if outgoing <= 0.0 || incoming <= 0.0 {
                    continue;
                }
                let others = trace - outgoing * exp(*z) - incoming * exp(-*z);
                let linear = surplus * others;
                let product = 4.0 * outgoing * incoming * (p + surplus) * (p - surplus);
                let root = (linear * linear + product).sqrt();
                let square = (root - linear) / (2.0 * outgoing * (p + surplus));
                trace = others + outgoing * square + incoming / square;
                moved += (ln(square) - *z).abs();
                *z = ln(square);
            }
        }
        moved
    }

    /// At most so many sweeps from z = 0, until one moves z by less than the tolerance.
    pub fn minimise(&self, sweeps: usize, tolerance: f64) -> Rescaling {
        self.iterate(sweeps, tolerance).0
    }

    /// Like [`Criterion::minimise`], for a reference solution: warns if the sweeps run out.
    pub(crate) fn solve(&self, sweeps: usize, tolerance: f64) -> Rescaling {
        let (z, has_converged) = self.iterate(sweeps, tolerance);
        if !has_converged {
            let message = format!("the criterion's minimiser did not converge in {sweeps} sweeps");
            remark("path-conditioned-training", &message);
        }
        z
    }

    fn iterate(&self, sweeps: usize, tolerance: f64) -> (Rescaling, bool) {
        let mut z: Rescaling = self
            .into
            .iter()
            .map(|layer| vec![0.0; layer.len()])
            .collect();
        for _ in 0..sweeps {
            if self.sweep(&mut z) < tolerance {
                return (z, true);
            }
        }
        (z, false)
    }

    /// `PathCond` as released: ten sweeps.
    pub fn path_cond(&self) -> Rescaling {
        self.minimise(10, 0.01)
    }

    /// The minimiser.
    pub fn converged(&self) -> Rescaling {
        self.solve(500, 1e-3)
    }

    /// Steps of gradient descent from z = 0, in units of (hidden neurons)/p.
    pub fn descend(&self, steps: usize, step_size: f64) -> Rescaling {
        let mut z = self.minimise(0, 0.0);
        let hidden: usize = z[1..self.last()].iter().map(Vec::len).sum();
        let factor = step_size * hidden as f64 / self.parameters;
        for _ in 0..steps {
            let gradient = self.gradient(&z);
            for (z, slope) in z.iter_mut().flatten().zip(gradient.iter().flatten()) {
                *z -= factor * slope;
            }
        }
        z
    }
}
