//! A one-hidden-layer network on digits, trained by SGD with the squared loss. It has either batch
//! normalisation before the ReLU and the output, or biases instead.

use harness_numerics::kernels::{axpy, squared_norm};
use kit_nets::{Activation, Network, Normalisation, Targets};
use kit_tables::{Labelled, one_hot};
use kit_training::{Batches, Examples};
use rand::Rng;

/// The number of digit classes.
const CLASSES: usize = 10;

/// Training hyperparameters.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Training {
    /// The learning rate ε of the weights (and biases).
    pub rate: f64,
    /// The learning rate of the scales and shifts.
    pub scale_rate: f64,
    /// Whether to rescale each unit's weights to their initial norm after every step.
    pub held: bool,
    /// Whether to use AdaGrad-Norm step sizes.
    pub adaptive: bool,
    /// The batch size.
    pub batch: usize,
    /// The number of steps.
    pub steps: u64,
}

/// Training loss and test error.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Scores {
    /// The mean of ½|output − one-hot|² over the training set, normalised with its own statistics.
    pub loss: f64,
    /// The test error in per cent, normalised with the training set's statistics. NaN if there is
    /// no test set.
    pub error: f64,
}

impl Scores {
    /// The scores of a run whose loss is not finite.
    pub const DIVERGED: Self = Self {
        loss: f64::INFINITY,
        error: f64::INFINITY,
    };
}

/// A network with its initial parameters and training set.
#[derive(Clone, Debug)]
pub struct Student {
    network: Network<f64>,
    start: Vec<f64>,
    inputs: Vec<f64>,
    targets: Vec<f64>,
    test: Option<Labelled>,
}

impl Student {
    /// Draws the weights from N(0, 2/inputs) in the hidden layer and N(0, 1/hidden) in the output
    /// layer. Scales are 1, and shifts and biases are 0. Batch normalisation adds no ε to the
    /// variance.
    pub fn new(samples: &Labelled, hidden: usize, normalised: bool, rng: &mut impl Rng) -> Self {
        let widths = [samples.width, hidden, CLASSES];
        let mut network = Network::dense(&widths, Activation::Relu { slope_at_zero: 0.0 });
        if normalised {
            let normalisation = Normalisation {
                floor: 0.0,
                affine: true,
            };
            let normalise_output = true;
            network = network.normalised(normalisation, normalise_output);
        }

        let mut start = network.normal(2.0, rng);
        for weight in &mut start[network.parameter_ranges()[1].weights.clone()] {
            *weight *= 0.5_f64.sqrt();
        }

        Self {
            network,
            start,
            inputs: samples.inputs.clone(),
            targets: one_hot(&samples.classes, CLASSES),
            test: None,
        }
    }

    /// Adds a test set.
    #[must_use]
    pub fn tested_on(self, images: Labelled) -> Self {
        let test = (images.rows() > 0).then_some(images);
        Self { test, ..self }
    }

    /// Returns the approximate memory use in bytes.
    pub const fn bytes(&self) -> usize {
        let test = match &self.test {
            Some(test) => test.inputs.len(),
            None => 0,
        };
        8 * (test + self.inputs.len() + self.targets.len() + self.start.len())
    }

    /// Trains from the initial parameters, reshuffling in each epoch, and returns the scores.
    pub fn scores(&self, training: &Training, rng: &mut impl Rng) -> Scores {
        let samples = Examples {
            width: self.network.inputs(),
            inputs: &self.inputs,
            targets: Targets::Values(&self.targets),
        };
        let batches = Batches::of_epochs(samples.rows(), training.batch);
        let mut batches = kit_training::Training::new(&self.network, samples, batches);

        let mut parameters = self.start.clone();
        let base_rate = training.rate;
        let mut training = *training;
        let mut squares = 0.0;
        for _ in 0..training.steps {
            let gradient = batches.gradient(&parameters, rng);
            if training.adaptive {
                squares += squared_norm(gradient);
                training.rate = base_rate / squares.sqrt();
            }
            self.descend(&training, gradient, &mut parameters);

            // The last parameter is added to an output, so the loss cannot recover once it is not
            // finite.
            if parameters.last().is_some_and(|last| !last.is_finite()) {
                return Scores::DIVERGED;
            }
        }

        let workspace = &mut batches.workspace;
        self.network.forward(&parameters, &self.inputs, workspace);
        let loss = samples.mean_loss(workspace);
        if !loss.is_finite() {
            return Scores::DIVERGED;
        }

        workspace.hold_statistics(true);
        let error = if let Some(test) = &self.test {
            self.network.forward(&parameters, &test.inputs, workspace);
            100.0 * (1.0 - Examples::from(test).accuracy(workspace))
        } else {
            f64::NAN
        };
        Scores { loss, error }
    }

    /// Takes one gradient step.
    fn descend(&self, training: &Training, gradient: &[f64], parameters: &mut [f64]) {
        for (layer, ranges) in self.network.parameter_ranges().iter().enumerate() {
            let weights = ranges.weights.start..ranges.bias.end;
            let normalisation = ranges.scale.start..ranges.shift.end;
            for (range, rate) in [
                (weights, training.rate),
                (normalisation, training.scale_rate),
            ] {
                axpy(-rate, &gradient[range.clone()], &mut parameters[range]);
            }

            if training.held {
                let units = self.network.shape(layer).1;
                let initial = &self.start[ranges.weights.clone()];
                rescale_columns(&mut parameters[ranges.weights.clone()], initial, units);
            }
        }
    }
}

fn squared_column_norms(matrix: &[f64], columns: usize) -> Vec<f64> {
    let mut sums = vec![0.0; columns];
    for row in matrix.chunks_exact(columns) {
        sums.iter_mut().zip(row).for_each(|(sum, w)| *sum += w * w);
    }
    sums
}

/// Rescales every column to its norm in `initial`.
fn rescale_columns(weights: &mut [f64], initial: &[f64], columns: usize) {
    let factors: Vec<f64> = squared_column_norms(initial, columns)
        .into_iter()
        .zip(squared_column_norms(weights, columns))
        .map(|(initial, current)| (initial / current).sqrt())
        .collect();
    for row in weights.chunks_exact_mut(columns) {
        row.iter_mut()
            .zip(&factors)
            .for_each(|(w, factor)| *w *= factor);
    }
}
