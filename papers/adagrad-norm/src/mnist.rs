//! The MNIST classifiers of the paper's Figures 3 and 4 (JMLR 21, Section 5.2).

use std::ops::Range;

use harness_cell::ranges::{AtLeastOne, Positive};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use kit_layers::lanes::{LANES, Lanes};
use kit_tables::shuffled;
use kit_vision::{Batch, Images, Layer, Sequential};
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use crate::layerwise::{Optimiser, Rule};
use crate::training_set::TrainingSet;

/// The paper's batch size.
const BATCH_SIZE: usize = 256;
/// The paper averages accuracies over this many epochs.
const AVERAGED_EPOCHS: u64 = 5;
/// The smallest image side that the convolutional network can read.
const MINIMUM_SIDE: usize = 16;
/// The mean of MNIST's pixels, on a scale from 0 to 1.
const PIXEL_MEAN: f64 = 0.1307;
/// Their standard deviation.
const PIXEL_DEVIATION: f64 = 0.3081;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Model {
    Logistic,
    TwoLayer,
    /// The paper's Table 2.
    Convolutional,
}

impl Model {
    fn layers(self, classes: usize) -> Vec<Layer> {
        use Layer::{Dense, MaxPool, Relu};
        let convolution = |channels| Layer::Convolution {
            channels,
            kernel: 5,
            stride: 1,
            padding: 0,
        };
        // ReLU commutes with max-pooling, and is cheaper after it.
        let block = |channels| [convolution(channels), MaxPool(2), Relu];
        match self {
            Self::Logistic => vec![Dense(classes)],
            Self::TwoLayer => vec![Dense(100), Relu, Dense(classes)],
            Self::Convolutional => {
                [block(20), block(50), [Dense(500), Relu, Dense(classes)]].concat()
            }
        }
    }
}

/// A training run without biases, momentum or weight decay.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Mnist {
    model: Model,
    method: Rule,
    /// b₀, the square root of the initial accumulator.
    start: Positive,
    epochs: AtLeastOne,
    /// The largest number of training images.
    examples: AtLeastOne,
}

/// Everything that changes during a run.
#[derive(Deserialize, Serialize)]
struct State {
    weights: Vec<f32>,
    optimiser: Optimiser,
    rng: ChaCha8Rng,
    /// Whether the loss is no longer finite, or the gradient was zero for a whole epoch.
    is_stuck: bool,
    /// The training accuracy of each epoch so far.
    training: Vec<f64>,
    /// The test accuracy after each of the averaged epochs.
    test: Vec<f64>,
}

impl State {
    /// Trains for one epoch, and returns the accuracy on its mini-batches before their updates.
    fn epoch(&mut self, network: &mut Sequential, last_layer: usize, images: &TrainingSet) -> f64 {
        let mut batch = Batch::default();
        let mut gradient = vec![0.0; self.weights.len()];
        let mut correct = 0;
        let mut seen = 0;
        let mut has_moved = false;

        let order = shuffled(images.labels.len(), &mut self.rng);
        for rows in order.chunks_exact(BATCH_SIZE.min(order.len())) {
            images.gather(rows, &mut batch);
            let loss = network.gradient(&self.weights, &batch, &mut gradient);
            correct += count_correct(network.output(last_layer), &batch.labels);
            seen += rows.len();
            if loss.is_nan() {
                has_moved = false;
                break;
            }
            has_moved = has_moved || gradient.iter().any(|g| *g != 0.0);
            self.optimiser.step(&mut self.weights, &gradient);
        }

        self.is_stuck = !has_moved;
        correct as f64 / seen as f64
    }
}

impl Experiment for Mnist {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["mnist"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let [training, test] = match Images::of(cell.dataset("mnist")?) {
            Ok(images) => images.normalised(PIXEL_MEAN, PIXEL_DEVIATION).split(),
            Err(reason) => return Ok(Outcome::Skipped { reason }),
        };
        if self.model == Model::Convolutional && training.shape()[1] < MINIMUM_SIDE {
            let reason =
                format!("the convolutional network needs images of side {MINIMUM_SIDE} or more");
            return Ok(Outcome::Skipped { reason });
        }

        let training = training.slice(0..training.rows().min(self.examples.size()));
        let layers = self.model.layers(training.classes());
        let mut network = Sequential::without_biases(training.shape(), &layers);
        let training = TrainingSet::of(&training);
        let mut state = State {
            weights: network.initial(&mut cell.stream("weights")?),
            optimiser: Optimiser::new(self.method, *self.start, neurons(&network, layers.len())),
            rng: cell.stream("noise")?,
            is_stuck: false,
            training: Vec::new(),
            test: Vec::new(),
        };

        cell.run_steps_resumable(
            &mut state,
            |state| {
                // A stuck run keeps its accuracies, as in the paper's figures, at no further cost.
                let was_stuck = state.is_stuck;
                let training_accuracy = match state.training.last() {
                    Some(&last) if was_stuck => last,
                    _ => state.epoch(&mut network, layers.len() - 1, &training),
                };
                state.training.push(training_accuracy);

                if state.training.len() as u64 + AVERAGED_EPOCHS > *self.epochs {
                    let test_accuracy = match state.test.last() {
                        Some(&last) if was_stuck => last,
                        _ => accuracy(&mut network, &state.weights, &test),
                    };
                    state.test.push(test_accuracy);
                }
            },
            |state, _epoch| {
                [
                    ("accuracy", recent_mean(&state.test)),
                    ("training-accuracy", recent_mean(&state.training)),
                ]
            },
        )
    }
}

/// Returns the range of the incoming weights of each neuron or channel.
fn neurons(network: &Sequential, layers: usize) -> Vec<Range<usize>> {
    (0..layers)
        .flat_map(|layer| {
            let weights = network.weights(layer);
            let fan_in = (weights.len() / network.shape(layer)[0]).max(1);
            weights
                .step_by(fan_in)
                .map(move |start| start..start + fan_in)
        })
        .collect()
}

fn recent_mean(values: &[f64]) -> f64 {
    let recent = &values[values.len().saturating_sub(AVERAGED_EPOCHS as usize)..];
    recent.iter().sum::<f64>() / recent.len() as f64
}

fn accuracy(network: &mut Sequential, weights: &[f32], images: &Images<'_>) -> f64 {
    let mut correct = 0;
    images.for_each_batch(BATCH_SIZE, |batch| {
        correct += count_correct(network.forward(weights, &batch.inputs), &batch.labels);
    });
    correct as f64 / images.rows() as f64
}

/// Counts correct predictions. Ties go to the lowest class, so a dead network scores about 10 %.
fn count_correct(logits: &[Lanes], labels: &[u8]) -> usize {
    let classes = logits.len() / labels.len().div_ceil(LANES);
    let mut correct = 0;
    for (example, label) in labels.iter().enumerate() {
        let logit = |class: usize| logits[example / LANES * classes + class][example % LANES];
        let mut predicted = 0;
        for class in 1..classes {
            if logit(class) > logit(predicted) {
                predicted = class;
            }
        }
        correct += usize::from(predicted == usize::from(*label));
    }
    correct
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_convolutional_network_has_one_accumulator_per_channel_and_neuron() {
        let layers = Model::Convolutional.layers(10);
        let network = Sequential::without_biases([1, 28, 28], &layers);
        let lengths: Vec<usize> = neurons(&network, layers.len())
            .iter()
            .map(Range::len)
            .collect();
        let expected = [vec![25; 20], vec![500; 50], vec![800; 500], vec![500; 10]];
        assert_eq!(lengths, expected.concat());
    }

    #[test]
    fn ties_go_to_the_lowest_class() {
        // Two groups of three classes. Only the last example has a largest logit, at class 2.
        let mut logits = [[0.0; LANES]; 6];
        logits[5][0] = 1.0;
        let mut labels = [1; LANES + 1];
        (labels[3], labels[LANES]) = (0, 2);
        assert_eq!(count_correct(&logits, &labels), 2);
    }
}
