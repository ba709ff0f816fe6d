//! The metrics of tiny cells, recomputed from their definitions.
//!
//! A test draws its networks and its data from the same random streams as the cell.

mod alignment;
mod one_neuron;
mod rescalings;
mod starts;
mod training;

use std::ops::RangeInclusive;

use harness_numerics::kernels::{axpy, norm};
use harness_numerics::random::uniform_below;
use path_conditioned_training::methods::Method;
use path_conditioned_training::network::Initial;
use rand_chacha::ChaCha8Rng;

/// The values of the axis `method`.
const METHODS: [(&str, Method); 8] = [
    ("original", Method::Original),
    ("path-cond", Method::PathCond),
    ("equal-norms", Method::EqualNorms),
    ("random-factors", Method::RandomFactors),
    ("path-cond-of-random", Method::PathCondOfRandom),
    ("renamed", Method::Renamed),
    ("shuffled-path-cond", Method::ShuffledPathCond),
    ("path-cond-of-layers", Method::PathCondOfLayers),
];

/// The initialisations of a cell with five random networks.
const INITIALISATIONS: [Initial; 5] = [
    Initial::Uniform,
    Initial::He,
    Initial::Uniform,
    Initial::He,
    Initial::Uniform,
];

/// Draws the widths of a network. `depth` counts its hidden layers.
fn draw_widths(
    [inputs, depth, hidden, outputs]: [RangeInclusive<usize>; 4],
    rng: &mut ChaCha8Rng,
) -> Vec<usize> {
    let mut choose = |range: RangeInclusive<usize>| {
        let values: Vec<usize> = range.collect();
        values[uniform_below(rng, values.len() as u32) as usize]
    };

    let mut widths = vec![choose(inputs)];
    for _ in 0..choose(depth) {
        widths.push(choose(hidden.clone()));
    }
    widths.push(choose(outputs));
    widths
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

fn geometric_mean(values: &[f64]) -> f64 {
    libm::pow(values.iter().product(), 1.0 / values.len() as f64)
}

fn relative_error(found: &[f64], reference: &[f64]) -> f64 {
    let mut difference = found.to_vec();
    axpy(-1.0, reference, &mut difference);
    norm(&difference) / norm(reference)
}
