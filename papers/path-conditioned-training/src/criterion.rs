//! `PathCond` and the criterion that it minimises. Numbered comments quote the pseudo-code of the
//! paper's page.
//!
//! A network's path-lifting Φ has one entry per path from an input or a bias to an output: the
//! product of the weights on that path. Only the diagonal g of the kernel ∂Φᵀ∂Φ is used. Let p be
//! the number of parameters, and let (Bz)ᵢ be z of parameter i's source neuron minus z of its
//! target neuron. The criterion is
//!
//! J(z) = p ln(Σ gᵢ e^((Bz)ᵢ) / p) − Σ (Bz)ᵢ,
//!
//! which is convex, and minimal where the rescaled diagonal is closest to a multiple of the
//! identity.
//!
//! z = 2 ln λ, where λ is a neuron's rescaling factor.

use harness_cell::user_file::remark;
use harness_numerics::elementary::{exp, ln};
use harness_numerics::kernels::{matrix_vector, transposed_vector};

use crate::network::{ReluNetwork, Rescaling};

/// The diagonal of a network's path kernel, in factored form.
///
/// A weight's entry is the energy into its source neuron times the energy out of its target neuron.
/// Two numbers per neuron therefore suffice, and a sweep over all neurons is much cheaper than a
/// gradient.
#[derive(Clone, Debug, PartialEq)]
pub struct Criterion {
    /// The number of parameters p.
    pub parameters: f64,
    /// The energy into each neuron, by layer: the sum of squared weight products over the paths
    /// that end there.
    pub into: Vec<Vec<f64>>,
    /// The energy out of each neuron: the same sum over the paths that start there.
    pub from: Vec<Vec<f64>>,
    /// For each layer, a neuron's number of incoming minus outgoing parameters. It is 0 for inputs
    /// and outputs.
    pub surplus: Vec<f64>,
}

impl Criterion {
    /// Runs `PathCond` as released, with ten sweeps.
    pub fn path_cond(&self) -> Rescaling {
        // 2: repeat up to 10 times, for each hidden neuron:
        self.minimise(10, 0.01)
    }

    /// Performs one sweep of exact coordinate descent on J, and returns Σ |change in z|.
    pub fn sweep(&self, z: &mut Rescaling) -> f64 {
        let p = self.parameters;
        let mut trace = self.trace(z);
        let mut total_change = 0.0;

        for layer in 1..self.last() {
            // Neurons in one layer share no parameter, so these values apply to all of them.
            let before = self.energy_before(z, layer);
            let after = self.energy_after(z, layer + 1);
            // 4: A ← len(in) − len(out)
            let surplus = self.surplus[layer];

            let energies = self.into[layer].iter().zip(&self.from[layer]);
            for (z, (into, from)) in z[layer].iter_mut().zip(energies) {
                // 3: B ← Σ g[out];  C ← Σ g[in];  D ← Σ g − B − C
                // B and C leave out this neuron's earlier rescalings, so x is its total factor.
                let outgoing = into * after;
                let incoming = from * before;
                // A dead neuron has no optimal factor.
                if outgoing <= 0.0 || incoming <= 0.0 {
                    continue;
                }
                let others = trace - outgoing * exp(*z) - incoming * exp(-*z);

                // 5: x ← positive root of B·(p + A)·x² + A·D·x − C·(p − A)
                let linear = surplus * others;
                let product = 4.0 * outgoing * incoming * (p + surplus) * (p - surplus);
                let root = (linear * linear + product).sqrt();
                let x = (root - linear) / (2.0 * outgoing * (p + surplus));

                // 7: g[in] ← g[in] / x;  g[out] ← g[out]·x
                // Only z and Σ g are stored. `ReluNetwork::rescaled` applies line 6 at the end.
                trace = others + outgoing * x + incoming / x;
                total_change += (ln(x) - *z).abs();
                *z = ln(x);
            }
        }
        total_change
    }

    /// Computes the energies with one forward and one backward pass through the network with
    /// squared parameters.
    pub fn of(network: &ReluNetwork) -> Self {
        let widths = &network.widths;
        let last = network.layers();

        // 1: gᵢ ← Σ over paths through parameter i of (product of the others)²
        let mut into = vec![vec![1.0; widths[0]]];
        for layer in 1..=last {
            let [weights, biases] = network.squares(layer);
            let mut energies = vec![0.0; widths[layer]];
            transposed_vector(&weights, &into[layer - 1], &mut energies);
            for (energy, bias) in energies.iter_mut().zip(biases) {
                *energy += bias;
            }
            into.push(energies);
        }

        let mut from = vec![vec![1.0; widths[last]]];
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

    /// Returns the energy that enters each neuron of a layer: that of the previous layer, plus 1
    /// for the bias. Multiplied by the energy out of a neuron, it gives the sum of the diagonal
    /// over the neuron's incoming parameters.
    fn energy_before(&self, z: &Rescaling, layer: usize) -> f64 {
        let neurons = self.into[layer - 1].iter().zip(&z[layer - 1]);
        let bias = if layer < self.last() { 1.0 } else { 0.0 };
        neurons.fold(bias, |sum, (energy, z)| sum + energy * exp(*z))
    }

    /// Returns the total energy out of a layer's neurons.
    fn energy_after(&self, z: &Rescaling, layer: usize) -> f64 {
        let neurons = self.from[layer].iter().zip(&z[layer]);
        neurons.fold(0.0, |sum, (energy, z)| sum + energy * exp(-z))
    }

    /// Returns the sum S of the rescaled diagonal.
    pub fn trace(&self, z: &Rescaling) -> f64 {
        (1..=self.last())
            .map(|layer| self.energy_before(z, layer) * self.energy_after(z, layer))
            .sum()
    }

    /// Returns the criterion J(z).
    pub fn value(&self, z: &Rescaling) -> f64 {
        let linear: f64 = self
            .surplus
            .iter()
            .zip(z)
            .map(|(surplus, z)| surplus * z.iter().sum::<f64>())
            .sum();
        self.parameters * ln(self.trace(z) / self.parameters) + linear
    }

    /// Returns the gradient ∇J(z).
    pub fn gradient(&self, z: &Rescaling) -> Rescaling {
        let factor = self.parameters / self.trace(z);
        let mut gradient: Rescaling = z.iter().map(|z| vec![0.0; z.len()]).collect();

        for layer in 1..self.last() {
            let before = self.energy_before(z, layer);
            let after = self.energy_after(z, layer + 1);
            for (neuron, derivative) in gradient[layer].iter_mut().enumerate() {
                let z = z[layer][neuron];
                let outgoing = self.into[layer][neuron] * after * exp(z);
                let incoming = self.from[layer][neuron] * before * exp(-z);
                *derivative = factor * (outgoing - incoming) + self.surplus[layer];
            }
        }
        gradient
    }

    /// Runs at most `sweeps` sweeps from z = 0, stopping when one changes z by less than
    /// `tolerance`.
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

    /// Returns the identity rescaling, z = 0.
    pub(crate) fn no_rescaling(&self) -> Rescaling {
        self.into
            .iter()
            .map(|layer| vec![0.0; layer.len()])
            .collect()
    }

    /// Returns the last iterate, and whether it has converged.
    fn iterate(&self, sweeps: usize, tolerance: f64) -> (Rescaling, bool) {
        let mut z = self.no_rescaling();
        for _ in 0..sweeps {
            if self.sweep(&mut z) < tolerance {
                return (z, true);
            }
        }
        (z, false)
    }

    /// Returns the minimiser of J.
    pub fn converged(&self) -> Rescaling {
        self.solve(500, 1e-3)
    }

    /// Runs gradient descent from z = 0, with `step_size` in units of (hidden neurons)/p.
    pub fn descend(&self, steps: usize, step_size: f64) -> Rescaling {
        let mut z = self.no_rescaling();
        let hidden: usize = z[1..self.last()].iter().map(Vec::len).sum();
        let factor = step_size * hidden as f64 / self.parameters;

        for _ in 0..steps {
            let gradient = self.gradient(&z);
            for (z, derivative) in z.iter_mut().flatten().zip(gradient.iter().flatten()) {
                *z -= factor * derivative;
            }
        }
        z
    }
}
