//! The full path kernel G = ∂Φᵀ∂Φ of a small network, and the unevenness of its eigenvalues.
//!
//! Φ is the path-lifting, defined in [`crate::criterion`].

use harness_numerics::dense::cholesky;
use harness_numerics::elementary::ln;
use harness_numerics::kernels::dot;
use harness_numerics::products::{View, add_product};

use crate::criterion::Criterion;
use crate::network::ReluNetwork;

/// For each parameter downstream of neuron `start` in `layer`, returns the sum of squared weight
/// products over the paths from that neuron through the parameter, divided by the parameter. All
/// other entries are 0.
fn effects(network: &ReluNetwork, criterion: &Criterion, layer: usize, start: usize) -> Vec<f64> {
    let mut effects = vec![0.0; network.parameters.len()];
    let mut energies = vec![0.0; network.widths[layer]];
    energies[start] = 1.0;

    for next in layer + 1..=network.layers() {
        let width = network.widths[next];
        let mut next_energies = vec![0.0; width];
        let first = network.shape.parameter_ranges()[next - 1].weights.start;
        for (row, energy) in energies.iter().enumerate() {
            for (column, next_energy) in next_energies.iter_mut().enumerate() {
                let index = first + row * width + column;
                let weight = network.parameters[index];
                effects[index] = energy * weight * criterion.from[next][column];
                *next_energy += energy * weight * weight;
            }
        }
        energies = next_energies;
    }
    effects
}

/// Returns the lower triangle of G, row-major with zeros above the diagonal.
pub fn path_kernel(network: &ReluNetwork) -> Vec<f64> {
    let count = network.parameters.len();
    let criterion = Criterion::of(network);

    let mut kernel = vec![0.0; count * count];
    for layer in 1..=network.layers() {
        let ranges = &network.shape.parameter_ranges()[layer - 1];
        let width = network.widths[layer];
        for neuron in 0..width {
            let effects = effects(network, &criterion, layer, neuron);
            let weights = ranges.weights.clone().skip(neuron).step_by(width);
            let weights = weights.zip(criterion.into[layer - 1].iter().copied());
            let bias = ranges.bias.clone().nth(neuron).map(|index| (index, 1.0));

            for (column, energy) in weights.chain(bias) {
                kernel[column * count + column] = energy * criterion.from[layer][neuron];
                let factor = energy * network.parameters[column];
                for row in ranges.bias.end..count {
                    kernel[row * count + column] = factor * effects[row];
                }
            }
        }
    }
    kernel
}

/// Returns the directions in which rescaling moves the parameters, one row per hidden neuron. They
/// span the null space of G.
pub fn symmetries(network: &ReluNetwork) -> Vec<f64> {
    let mut directions = Vec::new();
    for layer in 1..network.layers() {
        let into = &network.shape.parameter_ranges()[layer - 1];
        let out_of = &network.shape.parameter_ranges()[layer];
        let width = network.widths[layer];
        let next_width = network.widths[layer + 1];

        for neuron in 0..width {
            let mut direction = vec![0.0; network.parameters.len()];
            for index in into.weights.clone().skip(neuron).step_by(width) {
                direction[index] = network.parameters[index];
            }
            direction[into.bias.start + neuron] = network.parameters[into.bias.start + neuron];
            for index in out_of
                .weights
                .clone()
                .skip(neuron * next_width)
                .take(next_width)
            {
                direction[index] = -network.parameters[index];
            }
            directions.extend(direction);
        }
    }
    directions
}

/// Returns ln det of a matrix from its lower triangle, or NaN if it is not positive definite.
fn log_determinant(matrix: &[f64], order: usize) -> f64 {
    cholesky(matrix, order).map_or(f64::NAN, |factor| {
        let diagonal = factor.iter().step_by(order + 1);
        2.0 * diagonal.map(|entry| ln(*entry)).sum::<f64>()
    })
}

/// Returns the log-ratio of the arithmetic to the geometric mean of the non-zero eigenvalues of G.
/// It is 0 if they are all equal.
///
/// Their product is det(G + NNᵀ)/det(NᵀN) for any columns N that span the null space, so no
/// eigendecomposition is needed.
pub fn unevenness(network: &ReluNetwork) -> f64 {
    let count = network.parameters.len();
    let hidden = network.hidden();
    let symmetries = symmetries(network);
    let mut matrix = path_kernel(network);
    let trace: f64 = matrix.iter().step_by(count + 1).sum();

    // `matrix` becomes G + NNᵀ, and `gram` is NᵀN.
    let left = View::transposed(&symmetries, count);
    add_product(left, &symmetries, hidden, count, &mut matrix);
    let rows = || symmetries.chunks_exact(count);
    let gram: Vec<f64> = rows()
        .flat_map(|row| rows().map(|other| dot(row, other)))
        .collect();

    let log_product = log_determinant(&matrix, count) - log_determinant(&gram, hidden);
    let rank = (count - hidden) as f64;
    ln(trace / rank) - log_product / rank
}
