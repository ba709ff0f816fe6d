//! Training in `f32` on batches of any size, with the fast products of `kit-layers`.
//!
//! Every example has its own codes, so a batch can be added in chunks before a single step.

use harness_numerics::kernels::vectorised_call;
use harness_numerics::products::View;
use kit_layers::product::{Matrix, add_product};
use kit_optimisers::{Adam, Betas, descend};
use kit_training::Examples;

use crate::altmin::CodeSteps;
use crate::memory::Memory;
use crate::network::{Network, Pass, layer_inputs};

/// The rows of AW that AM-mem computes in one product.
const SWEEP_GROUP: usize = 48;

/// The update rule.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Rule {
    AmAdam(CodeSteps),
    AmMem(CodeSteps),
    /// Adam on the output layer only.
    Frozen,
    Adam,
    Sgd,
}

/// Training state.
pub(crate) struct Trainer {
    network: Network<f32>,
    rule: Rule,
    pass: Pass<f32>,
    /// The gradient of the chunks added since the last step.
    gradient: Vec<f32>,
    /// The memory of each hidden layer in AM-mem. It is empty for the other rules.
    memories: Vec<Memory<f32>>,
    adam: Adam<f32>,
}

impl Trainer {
    pub(crate) fn new(network: Network<f32>, rule: Rule) -> Self {
        let count = network.parameters.len();
        let memories = match rule {
            Rule::AmMem(_) => (0..network.hidden())
                .map(|layer| Memory::new(network.shape(layer)))
                .collect(),
            _ => Vec::new(),
        };
        let mut pass = Pass::default();
        pass.product = Some(fused_product);

        Self {
            memories,
            network,
            rule,
            pass,
            gradient: vec![0.0; count],
            adam: Adam::new(count, 0.0, Betas::DEFAULT, 1e-8),
        }
    }

    /// Adds a chunk of a batch of `batch_size` examples.
    pub(crate) fn add(&mut self, chunk: Examples<'_, f32>, batch_size: usize) {
        let Self { network, pass, .. } = self;
        match self.rule {
            Rule::AmAdam(steps) => {
                pass.update_codes(network, chunk, steps);
                pass.fit_first_layer(network, chunk);
                for layer in 1..=network.hidden() {
                    pass.fit(network, chunk, layer);
                }
            }
            Rule::AmMem(steps) => {
                pass.update_codes(network, chunk, steps);
                pass.fit(network, chunk, network.hidden());
                for (layer, memory) in self.memories.iter_mut().enumerate() {
                    let inputs = layer_inputs(&pass.layers, chunk.inputs, layer);
                    memory.add_with(fused_product, inputs, &pass.layers[layer].codes);
                }
            }
            Rule::Frozen => {
                pass.forward(network, chunk.inputs);
                pass.fit(network, chunk, network.hidden());
            }
            Rule::Adam | Rule::Sgd => pass.backpropagate(network, chunk),
        }

        let weight = chunk.rows() as f32 / batch_size as f32;
        for (sum, derivative) in self.gradient.iter_mut().zip(&pass.gradient) {
            *sum += weight * derivative;
        }
    }

    /// Updates the weights from the chunks added since the last step.
    pub(crate) fn step(&mut self, step_size: f64) {
        let start = match self.rule {
            Rule::AmMem(_) | Rule::Frozen => self.network.place(self.network.hidden()).start,
            Rule::AmAdam(_) | Rule::Adam | Rule::Sgd => 0,
        };
        let parameters = &mut self.network.parameters[start..];
        let gradient = &self.gradient[start..];

        if matches!(self.rule, Rule::Sgd) {
            descend(step_size as f32, parameters, gradient);
        } else {
            self.adam.set_step_size(step_size);
            self.adam.begin();
            vectorised_call(
                #[inline(always)]
                || self.adam.update(start, parameters, gradient),
            );
        }
        self.gradient.fill(0.0);

        for (layer, memory) in self.memories.iter_mut().enumerate() {
            let range = self.network.place(layer);
            memory.sweep_with(
                fused_product,
                SWEEP_GROUP,
                &mut self.network.parameters[range],
            );
        }
    }

    /// Returns the network's outputs, with one row per example.
    pub(crate) fn outputs(&mut self, inputs: &[f32]) -> &mut [f32] {
        self.pass.forward(&self.network, inputs);
        self.pass.outputs(&self.network, inputs);
        &mut self.pass.output_buffer
    }
}

/// Computes out ← out + left · right, where `left` is a row-major matrix or its transpose.
fn fused_product(
    left: View<'_, f32>,
    right: &[f32],
    inner: usize,
    columns: usize,
    out: &mut [f32],
) {
    let rows = out.len() / columns;
    let left = if left.column_stride == 1 {
        Matrix::new(left.entries, rows, inner)
    } else {
        Matrix::new(left.entries, inner, rows).t()
    };
    add_product(1.0, left, Matrix::new(right, inner, columns), out);
}

#[cfg(test)]
mod tests {
    use harness_numerics::random::uniform;
    use kit_nets::Targets;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::network::{Start, Units};
    use crate::training::{Method, Training};

    /// `Training` is pinned to the authors' code. The input is wider than one group of the sweep.
    #[test]
    fn uneven_chunks_match_the_plain_implementation() {
        let (rng, width, rows) = (&mut ChaCha8Rng::seed_from_u64(1), SWEEP_GROUP + 5, 150);
        let network = Network::random(vec![width, 18, 7, 3], Units::Tanh, Start::Uniform, rng);
        let inputs: Vec<f32> = (0..rows * width)
            .map(|_| uniform(rng, -1.0, 1.0) as f32)
            .collect();
        let classes = [0, 1, 2].repeat(rows / 3);
        let part = |start: usize, end: usize| Examples {
            width,
            inputs: &inputs[start * width..end * width],
            targets: Targets::Classes(&classes[start..end]),
        };
        let steps = CodeSteps::FULL;
        for (rule, mut plain) in [
            (
                Rule::AmAdam(steps),
                Training::am_adam(network.clone(), steps, 0.01),
            ),
            (
                Rule::AmMem(steps),
                Training::am_mem(network.clone(), steps, 0.01),
            ),
            (
                Rule::Frozen,
                Training::new(network.clone(), Method::Frozen, 0.01),
            ),
            (
                Rule::Adam,
                Training::new(network.clone(), Method::Adam, 0.01),
            ),
            (Rule::Sgd, Training::new(network.clone(), Method::Sgd, 0.01)),
        ] {
            let mut trainer = Trainer::new(network.clone(), rule);
            for _ in 0..3 {
                plain.update(part(0, rows));
                trainer.add(part(0, 100), rows);
                trainer.add(part(100, rows), rows);
                trainer.step(0.01);
            }
            let distance = |other: &Network<f32>| {
                let pairs = other.parameters.iter().zip(&plain.network.parameters);
                pairs.map(|(a, b)| (a - b).abs()).sum::<f32>()
            };
            assert!(
                distance(&trainer.network) < 1e-3 * distance(&network),
                "{rule:?}"
            );
        }
    }
}
