//! Random data and network initialisation.

use harness_numerics::dense::cholesky;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{uniform_below, unit};
use libm::pow;
use rand::Rng;
use serde::Deserialize;

use crate::network::{Network, inner_products};

/// A rank-r dataset in the basis of its singular vectors, in which X is diagonal. The weights are
/// Gaussian, so rotating the inputs affects no method, and neither does the part of Y that no
/// network can fit.
#[derive(Clone, Debug)]
pub struct Data {
    /// The input dimension d.
    pub inputs: usize,
    /// The output dimension `d_y`.
    pub outputs: usize,
    /// The singular values, from σ₁ = 1 to `σ_r` = κ^−½.
    pub singular_values: Vec<f64>,
    /// The target Y* = `YVVᵀ`, stored as its column-major `d_y` × r coordinates YV.
    pub target: Vec<f64>,
}

impl Data {
    /// Draws the shapes, spectrum, linear teacher and noise. The random numbers do not depend on κ.
    pub fn draw(condition: f64, rng: &mut impl Rng) -> Self {
        let inputs = 3 + uniform_below(rng, 4);
        let outputs = 1 + uniform_below(rng, 3);
        let rank = 2 + uniform_below(rng, inputs - 1);
        let samples = rank + uniform_below(rng, 2 * inputs - rank + 1);

        let mut exponents = vec![0.0, -1.0];
        exponents.extend((2..rank).map(|_| unit(rng) - 1.0));
        exponents.sort_by(|a, b| b.total_cmp(a));
        let singular_values: Vec<f64> = exponents.iter().map(|x| pow(condition, 0.5 * x)).collect();

        let count = (rank * outputs) as usize;
        let mut target = normal_vector(rng, 1.0 / f64::from(outputs).sqrt(), count);
        let noise = normal_vector(rng, 0.1 / f64::from(samples).sqrt(), count);
        for (index, (entry, noise)) in target.iter_mut().zip(noise).enumerate() {
            *entry = singular_values[index / outputs as usize] * *entry + noise;
        }

        Self {
            inputs: inputs as usize,
            outputs: outputs as usize,
            singular_values,
            target,
        }
    }
}

/// The network architecture.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Architecture {
    /// f = `a W_L ⋯ W_1 X` with a = `(m^(L−1) d_y)^−½` and weights N(0, 1).
    FullyConnected,
    /// f = `B (I + W_L) ⋯ (I + W_1) A X` with W = 0 initially. A and B are fixed, with entries from
    /// N(0, 1/m) and N(0, `1/d_y`) respectively.
    Residual,
}

impl Architecture {
    /// Initialises a network with L layers of width m, multiplying all Gaussian entries by `scale`.
    pub fn network(
        self,
        data: &Data,
        depth: usize,
        width: usize,
        scale: f64,
        rng: &mut impl Rng,
    ) -> Network {
        match self {
            Self::FullyConnected => fully_connected(data, depth, width, scale, rng),
            Self::Residual => {
                let (rank, outputs) = (data.singular_values.len(), data.outputs);
                let mut vectors = normal_vector(rng, scale / (width as f64).sqrt(), rank * width);
                let readout_deviation = scale / (outputs as f64).sqrt();
                vectors.extend(normal_vector(rng, readout_deviation, outputs * width));
                let (vectors, width) = coordinates(vectors, width);
                residual(data, depth, &vectors, width)
            }
        }
    }

    /// Returns λ̄, which approximates the largest eigenvalue of the initial Gram matrix at scale 1
    /// without using the weights.
    pub fn nominal_eigenvalue(self, outputs: usize, depth: usize, width: usize) -> f64 {
        let per_layer = match self {
            Self::FullyConnected => 1,
            Self::Residual => width,
        };
        (depth * per_layer) as f64 / outputs as f64
    }
}

/// Initialises a fully connected network, whose fixed matrices are the diagonal X and a·I.
fn fully_connected(
    data: &Data,
    depth: usize,
    width: usize,
    scale: f64,
    rng: &mut impl Rng,
) -> Network {
    let (rank, outputs) = (data.singular_values.len(), data.outputs);
    let mut widths = vec![width; depth + 1];
    widths[0] = data.inputs;
    widths[depth] = outputs;

    let mut inputs = vec![0.0; rank * data.inputs];
    for (index, value) in data.singular_values.iter().enumerate() {
        inputs[index * (data.inputs + 1)] = *value;
    }

    let factor = 1.0 / (pow(width as f64, (depth - 1) as f64) * outputs as f64).sqrt();
    let mut readout = vec![0.0; outputs * outputs];
    for entry in readout.iter_mut().step_by(outputs + 1) {
        *entry = factor;
    }

    let sizes = widths.windows(2).map(|pair| pair[0] * pair[1]);
    Network {
        inputs,
        weights: sizes.map(|size| normal_vector(rng, scale, size)).collect(),
        readout,
        target: data.target.clone(),
        widths,
    }
}

/// Initialises a linear ResNet. `vectors` holds the columns of A followed by the rows of B, each of
/// length `width`.
pub fn residual(data: &Data, depth: usize, vectors: &[f64], width: usize) -> Network {
    let (inputs, readout) = vectors.split_at(data.singular_values.len() * width);
    let mut inputs = inputs.to_vec();
    for (column, value) in inputs.chunks_exact_mut(width).zip(&data.singular_values) {
        for entry in column {
            *entry *= value;
        }
    }

    let mut identity = vec![0.0; width * width];
    for entry in identity.iter_mut().step_by(width + 1) {
        *entry = 1.0;
    }

    Network {
        widths: vec![width; depth + 1],
        inputs,
        weights: vec![identity; depth],
        readout: readout.to_vec(),
        target: data.target.clone(),
    }
}

/// Returns the vectors' coordinates in an orthonormal basis of their span, and the new length.
/// Returns them unchanged if that would not shorten them.
///
/// A ResNet learns only within the span of A's columns and B's rows, so all widths cost the same.
pub fn coordinates(vectors: Vec<f64>, length: usize) -> (Vec<f64>, usize) {
    let count = vectors.len() / length;
    if count >= length {
        return (vectors, length);
    }
    match cholesky(&inner_products(&vectors, length), count) {
        Some(factor) => (factor, count),
        None => (vectors, length),
    }
}
