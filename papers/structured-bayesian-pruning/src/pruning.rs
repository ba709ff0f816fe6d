//! Selecting the units to keep, and building the pruned network.

use std::ops::Range;

use harness_numerics::order::nan_first;
use harness_numerics::real::Real;
use kit_nets::{Activation, Network, Workspace};
use kit_tables::Labelled;

use crate::noise::Factors;

/// Creates a ReLU network with the given widths.
pub fn relu_network<T: Real>(widths: &[usize]) -> Network<T> {
    let slope_at_zero = T::ZERO;
    Network::dense(widths, Activation::Relu { slope_at_zero })
}

/// Returns each layer's range in a global numbering of the units, from inputs to outputs.
fn layers(network: &Network<f64>) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut start = 0;
    let outputs = network.layers().iter().map(|layer| layer.outputs);
    for width in std::iter::once(network.inputs()).chain(outputs) {
        ranges.push(start..start + width);
        start += width;
    }
    ranges
}

/// Returns the number of kept units in each layer, followed by the number of outputs.
pub fn widths(network: &Network<f64>, kept: &[bool]) -> Vec<usize> {
    let mut layers = layers(network);
    layers.pop();
    let counts = layers.into_iter().map(|units| count(&kept[units]));
    counts.chain([network.outputs()]).collect()
}

/// Counts the kept units.
pub fn count(kept: &[bool]) -> usize {
    kept.iter().filter(|kept| **kept).count()
}

pub(crate) fn removed_fraction(kept: &[bool]) -> f64 {
    1.0 - count(kept) as f64 / kept.len() as f64
}

/// Returns the number of units with a strength above 2, divided by the number above ½. It is 1 if
/// no unit is near the threshold for pruning.
pub(crate) fn separation(strengths: &[f64]) -> f64 {
    let [strong, not_weak] =
        [2.0, 0.5].map(|min| strengths.iter().filter(|strength| **strength > min).count());
    strong.max(1) as f64 / not_weak.max(1) as f64
}

/// Returns the number of multiplications per image, at least 1.
pub fn multiply_adds(widths: &[usize]) -> f64 {
    let products = widths.windows(2).map(|pair| pair[0] * pair[1]);
    products.sum::<usize>().max(1) as f64
}

/// Returns each unit's importance score: the norm of its outgoing weights times the standard
/// deviation of its output over the images.
pub fn scores(network: &Network<f64>, weights: &[f64], images: &Labelled) -> Vec<f64> {
    let mut workspace = Workspace::default();
    network.forward(weights, &images.inputs, &mut workspace);
    let hidden = (0..network.layers().len() - 1).map(|layer| workspace.values(layer));
    let outputs = std::iter::once(&images.inputs[..]).chain(hidden);
    let deviations = outputs.enumerate().flat_map(|(layer, outputs)| {
        let width = network.shape(layer).0;
        (0..width).map(move |unit| deviation(outputs.iter().skip(unit).step_by(width)))
    });

    let factors = Factors::ones(network);
    let norms = factors.products(weights, weights).map(f64::sqrt);
    norms
        .zip(deviations)
        .map(|(norm, deviation)| norm * deviation)
        .collect()
}

fn deviation<'a>(values: impl Iterator<Item = &'a f64> + Clone) -> f64 {
    let count = values.clone().count() as f64;
    let mean = values.clone().sum::<f64>() / count;
    let squares = values.map(|value| (value - mean) * (value - mean));
    (squares.sum::<f64>() / count).sqrt()
}

/// Keeps the `count` units with the highest scores.
pub fn strongest(scores: &[f64], count: usize) -> Vec<bool> {
    let mut order: Vec<usize> = (0..scores.len()).collect();
    order.sort_by(|a, b| nan_first(&scores[*b], &scores[*a]));
    let mut kept = vec![false; scores.len()];
    for unit in &order[..count] {
        kept[*unit] = true;
    }
    kept
}

/// Keeps the highest-scoring units in each layer, as many as `counts` specifies.
pub fn strongest_by_layer(network: &Network<f64>, scores: &[f64], counts: &[usize]) -> Vec<bool> {
    let mut layers = layers(network);
    layers.pop();
    layers
        .into_iter()
        .zip(counts)
        .flat_map(|(units, count)| strongest(&scores[units], *count))
        .collect()
}

/// Keeps the units that lie on a path of non-zero weights from an input to an output. A neuron
/// without incoming weights is not kept, because its output is constant. No bias is adjusted for it.
pub fn connected(network: &Network<f64>, weights: &[f64]) -> Vec<bool> {
    let layers = layers(network);
    let units = layers[layers.len() - 1].start;
    let mut kept = vec![true; units + network.outputs()];

    // Removing a unit can disconnect others, so repeat until nothing changes.
    loop {
        let before = kept.clone();
        for (ranges, pair) in network.parameter_ranges().iter().zip(layers.windows(2)) {
            let matrix = &weights[ranges.weights.clone()];
            let (from, to) = (pair[0].clone(), pair[1].clone());
            let mut used = vec![false; kept.len()];
            for (row, unit) in matrix.chunks_exact(to.len()).zip(from.clone()) {
                for (weight, next) in row.iter().zip(to.clone()) {
                    if *weight != 0.0 && kept[unit] && kept[next] {
                        used[unit] = true;
                        used[next] = true;
                    }
                }
            }
            for unit in from.start..to.end.min(units) {
                kept[unit] &= used[unit];
            }
        }

        if kept == before {
            kept.truncate(units);
            return kept;
        }
    }
}

/// A network with its pruned units physically removed.
#[derive(Clone, Debug)]
pub struct Small {
    /// The indices of the inputs that it reads, in order.
    pub inputs: Vec<usize>,
    /// The architecture.
    pub network: Network<f64>,
    /// Its weights and biases.
    pub weights: Vec<f64>,
}

impl Small {
    /// Extracts the pruned network from one in which the removed units have zero outgoing weights.
    /// A layer that lost all its units keeps one.
    pub fn of(network: &Network<f64>, weights: &[f64], kept: &[bool]) -> Self {
        let kept = [kept, &vec![true; network.outputs()]].concat();
        let layers: Vec<Vec<usize>> = layers(network)
            .into_iter()
            .map(|units| {
                let kept_units: Vec<usize> = (0..units.len())
                    .filter(|index| kept[units.start + index])
                    .collect();
                if kept_units.is_empty() {
                    vec![0]
                } else {
                    kept_units
                }
            })
            .collect();
        let widths: Vec<usize> = layers.iter().map(Vec::len).collect();

        let mut small = Vec::new();
        for (layer, ranges) in network.parameter_ranges().iter().enumerate() {
            let width = network.shape(layer).1;
            let matrix = &weights[ranges.weights.clone()];
            let bias = &weights[ranges.bias.clone()];
            let next = &layers[layer + 1];
            for unit in &layers[layer] {
                small.extend(next.iter().map(|to| matrix[unit * width + to]));
            }
            small.extend(next.iter().map(|to| bias[*to]));
        }

        Self {
            inputs: layers[0].clone(),
            network: relu_network(&widths),
            weights: small,
        }
    }

    /// Returns the outputs for rows that contain all of the original inputs.
    pub fn outputs(&self, rows: &Labelled) -> Vec<f64> {
        let mut workspace = Workspace::default();
        let inputs: Vec<f64> = (0..rows.rows())
            .map(|row| rows.row(row))
            .flat_map(|row| self.inputs.iter().map(|input| row[*input]))
            .collect();
        self.network.forward(&self.weights, &inputs, &mut workspace);
        workspace.outputs().to_vec()
    }
}
