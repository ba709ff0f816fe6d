//! A network that is stored unit by unit, so that pruning needs no index arithmetic.

use harness_numerics::kernels::{dot, norm};
use harness_testkit::near;
use harness_testkit::statrs::statistics::Statistics;
use kit_nets::loss::argmax;
use kit_tables::Labelled;
use structured_bayesian_pruning::pruning::{connected, relu_network, scores};

use crate::{task, weights};

#[derive(Clone)]
pub(super) struct Layer {
    /// The outgoing weights of each of the layer's inputs.
    pub(super) units: Vec<Vec<f64>>,
    biases: Vec<f64>,
}

#[derive(Clone)]
pub(super) struct Network {
    pub(super) layers: Vec<Layer>,
}

impl Network {
    pub(super) fn new(widths: &[usize], parameters: &[f64]) -> Self {
        let mut parameters = parameters.iter().copied();
        let mut row = |width| parameters.by_ref().take(width).collect::<Vec<_>>();
        let layers = widths.windows(2).map(|pair| Layer {
            units: (0..pair[0]).map(|_| row(pair[1])).collect(),
            biases: row(pair[1]),
        });
        Self {
            layers: layers.collect(),
        }
    }

    pub(super) fn parameters(&self) -> Vec<f64> {
        let rows = self
            .layers
            .iter()
            .flat_map(|layer| layer.units.iter().chain([&layer.biases]));
        rows.flatten().copied().collect()
    }

    /// Multiplies each unit's output by its factor.
    pub(super) fn scaled(&self, factors: impl IntoIterator<Item = f64>) -> Self {
        let mut network = self.clone();
        let units = network.layers.iter_mut().flat_map(|layer| &mut layer.units);
        for (unit, factor) in units.zip(factors) {
            unit.iter_mut().for_each(|weight| *weight *= factor);
        }
        network
    }

    pub(super) fn pruned(&self, is_kept: &[bool]) -> Self {
        self.scaled(is_kept.iter().copied().map(f64::from))
    }

    /// Returns a function from an image to the outputs of all units, followed by the logits.
    fn forward(&self) -> impl Fn(&[f64]) -> Vec<f64> {
        let transpose = |layer: &Layer| -> Vec<Vec<f64>> {
            let column = |j: usize| layer.units.iter().map(|unit| unit[j]).collect();
            (0..layer.biases.len()).map(column).collect()
        };
        let incoming: Vec<_> = self.layers.iter().map(transpose).collect();

        move |image| {
            let mut values = image.to_vec();
            for (index, layer) in self.layers.iter().enumerate() {
                let inputs = values.len() - layer.units.len()..values.len();
                let is_hidden = index + 1 < self.layers.len();
                for (weights, bias) in incoming[index].iter().zip(&layer.biases) {
                    let sum = dot(weights, &values[inputs.clone()]) + bias;
                    values.push(if is_hidden { sum.max(0.0) } else { sum });
                }
            }
            values
        }
    }

    /// Returns the accuracy on images of ten classes.
    pub(super) fn accuracy(&self, images: &Labelled) -> f64 {
        let outputs = images.inputs.chunks(images.width).map(self.forward());
        let predictions = outputs.map(|values| argmax(&values[values.len() - 10..]) as u32);
        predictions
            .zip(&images.classes)
            .map(|(a, b)| f64::from(a == *b))
            .sum::<f64>()
            / images.rows() as f64
    }
}

/// Marks the `count` highest scores. A tie goes to the earlier unit.
pub(super) fn highest(scores: &[f64], count: usize) -> Vec<bool> {
    let rank = |i: usize| {
        (0..scores.len())
            .filter(|&j| (scores[j], i) > (scores[i], j))
            .count()
    };
    (0..scores.len()).map(|i| rank(i) < count).collect()
}

#[test]
fn a_score_is_the_outgoing_norm_times_the_deviation_of_the_output() {
    let task = task();
    let weights: Vec<f64> = weights(&task).iter().map(|w| w + 0.2).collect();
    let network = Network::new(&[5, 4, 3, 2], &weights);
    let outputs: Vec<_> = task
        .images
        .inputs
        .chunks(5)
        .map(network.forward())
        .collect();

    let units = network
        .layers
        .iter()
        .flat_map(|layer| &layer.units)
        .enumerate();
    let expected = units
        .map(|(i, unit)| norm(unit) * outputs.iter().map(|values| values[i]).population_std_dev());
    near(
        &scores(&task.network, &weights, &task.images),
        &expected.collect::<Vec<_>>(),
        1e-12,
    );
}

#[test]
fn the_connected_units_are_those_of_the_complete_paths() {
    let network = relu_network(&[2, 2, 2, 1]);
    for pattern in 0..1 << 10 {
        let is_set = |bit: usize| pattern >> bit & 1 == 1;
        let mut weights = vec![0.0; network.parameters()];
        let indices = network
            .parameter_ranges()
            .iter()
            .flat_map(|ranges| ranges.weights.clone());
        for (bit, index) in indices.enumerate() {
            weights[index] = f64::from(is_set(bit)) * [0.001, -2.0, 3.0][bit % 3];
        }

        let mut expected = [false; 6];
        for path in 0..8 {
            let [i, j, k] = [path / 4, path / 2 % 2, path % 2];
            for unit in [i, 2 + j, 4 + k] {
                expected[unit] |= is_set(2 * i + j) && is_set(4 + 2 * j + k) && is_set(8 + k);
            }
        }
        assert_eq!(connected(&network, &weights), expected, "{pattern:010b}");
    }
}
