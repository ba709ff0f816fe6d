//! A small network on images of digits.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_cell::ranges::{AtLeastOne, BoundedInt, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use harness_numerics::kernels::{squared_norm, vectorised_call};
use kit_nets::{Activation, Network};
use kit_tables::Labelled;
use kit_training::{Batches, Examples, Training, digits};
use serde::Deserialize;

use crate::methods::{Descent, Method};

/// The number of classes.
const CLASSES: usize = 10;

/// Writes the accumulator increments of the per-neuron variant. As in the authors' code, a weight gets
/// the squared gradient norm of its neuron's weights, and a bias gets that plus its own squared gradient.
#[inline(always)]
pub fn squares_of_units(network: &Network<f64>, gradient: &[f64], out: &mut [f64]) {
    for (layer, ranges) in network.parameter_ranges().iter().enumerate() {
        let units = network.shape(layer).1;
        let weights = gradient[ranges.weights.clone()].chunks_exact(units);
        let mut sums = vec![0.0; units];
        for row in weights {
            sums.iter_mut().zip(row).for_each(|(sum, g)| *sum += g * g);
        }

        for row in out[ranges.weights.clone()].chunks_exact_mut(units) {
            row.copy_from_slice(&sums);
        }
        let biases = sums.iter().zip(&gradient[ranges.bias.clone()]);
        for (out, (sum, g)) in out[ranges.bias.clone()].iter_mut().zip(biases) {
            *out = sum + g * g;
        }
    }
}

/// The images of a replicate: 1400 for training, the rest for testing.
#[derive(Debug, Deserialize)]
pub(crate) struct DigitsSplit {}

impl Shared for DigitsSplit {
    const STREAMS: &'static [&'static str] = &["instance"];
    type Made = [Labelled; 2];

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<[Labelled; 2], CellError> {
        let rng = &mut setup.stream("instance")?;
        Ok(digits(setup.dataset("digits")?, 1400, rng))
    }

    fn bytes(shared: &[Labelled; 2]) -> usize {
        shared
            .iter()
            .map(|part| size_of_val(&part.inputs[..]))
            .sum()
    }
}

/// A training run of a one-hidden-layer tanh network.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Digits {
    method: Method,
    step_size: Positive,
    /// b₀, the square root of the initial accumulator.
    start: Positive,
    hidden: BoundedInt<1, 4096>,
    batch: BoundedInt<1, 1400>,
    steps: AtLeastOne,
}

impl Experiment for Digits {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let split = cell.shared::<DigitsSplit>()?;
        let [samples, test] = split.each_ref().map(Examples::from);
        let widths = [samples.width, self.hidden.size(), CLASSES];
        let network = Network::dense(&widths, Activation::Tanh);
        let mut parameters = network.normal(1.0, &mut cell.stream("weights")?);

        let mut rng = cell.stream("noise")?;
        let batches = Batches::with_replacement(samples.rows(), self.batch.size());
        let mut training = Training::new(&network, samples, batches);
        let mut descent = Descent::new(self.method, *self.step_size, *self.start);
        let mut squares = parameters.clone();

        for _ in 0..*self.steps {
            let gradient = training.gradient(&parameters, &mut rng);
            vectorised_call(
                #[inline(always)]
                || {
                    if self.method == Method::Unit {
                        squares_of_units(&network, gradient, &mut squares);
                        descent.step_each(&mut parameters, gradient, squares.iter().copied());
                    } else {
                        descent.step(&mut parameters, gradient, squared_norm(gradient));
                    }
                },
            );
        }

        let workspace = &mut training.workspace;
        network.forward(&parameters, test.inputs, workspace);
        let accuracy = test.accuracy(workspace);
        network.forward(&parameters, samples.inputs, workspace);
        let loss = samples.mean_loss(workspace);
        cell.scalars(&[("accuracy", accuracy), ("loss", loss)])?;
        Ok(Outcome::Done)
    }
}
