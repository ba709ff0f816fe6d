//! ReLU networks and their function-preserving transformations.

use harness_numerics::elementary::exp;
use harness_numerics::random::shuffle;
use harness_numerics::real::Real;
use kit_nets::{Activation, Layer, Network, Workspace};
use rand::Rng;
use serde::Deserialize;

/// The value z = 2 ln λ for every neuron, by layer. λ multiplies the neuron's incoming weights and
/// bias, and divides its outgoing weights. The first and last layers are the inputs and outputs,
/// where z = 0.
pub type Rescaling = Vec<Vec<f64>>;

/// The parameter initialisation. Only hidden neurons have biases, and n is the fan-in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Initial {
    /// Weights and biases uniform on ±1/√n.
    Uniform,
    /// Normal weights with variance 2/n, and zero biases.
    He,
}

impl Initial {
    /// Returns the expected squares of a weight and a bias.
    pub fn squares(self, inputs: usize) -> [f64; 2] {
        match self {
            Self::Uniform => [1.0 / (3 * inputs) as f64; 2],
            Self::He => [2.0 / inputs as f64, 0.0],
        }
    }
}

/// Builds affine layers with the given widths, with ReLU activations and biases in all but the
/// last.
pub fn shape<T: Real>(widths: &[usize]) -> Network<T> {
    let last = widths.len() - 1;
    let layers = (1..=last).map(|index| Layer {
        outputs: widths[index],
        bias: index < last,
        normalisation: None,
        activation: if index < last {
            Activation::Relu {
                slope_at_zero: T::ZERO,
            }
        } else {
            Activation::Identity
        },
    });
    Network::new(widths[0], layers.collect())
}

/// A ReLU network with its parameters. Layers are numbered from 1, and layer 0 is the input.
#[derive(Clone, Debug)]
pub struct ReluNetwork {
    /// The widths of the input, the hidden layers and the output.
    pub widths: Vec<usize>,
    /// The architecture and parameter layout.
    pub shape: Network<f64>,
    /// All weights and biases.
    pub parameters: Vec<f64>,
}

impl ReluNetwork {
    /// Draws the parameters and multiplies them by `scale`.
    pub fn random(widths: &[usize], initial: Initial, scale: f64, rng: &mut impl Rng) -> Self {
        let shape = shape(widths);
        let mut parameters = match initial {
            Initial::Uniform => shape.uniform(rng),
            Initial::He => shape.normal(2.0, rng),
        };
        for parameter in &mut parameters {
            *parameter *= scale;
        }
        Self {
            widths: widths.to_vec(),
            shape,
            parameters,
        }
    }

    /// Returns the number of weight layers L.
    pub const fn layers(&self) -> usize {
        self.widths.len() - 1
    }

    /// Returns the number of hidden neurons.
    pub fn hidden(&self) -> usize {
        self.widths[1..self.layers()].iter().sum()
    }

    /// Returns a layer's squared weights (row-major, inputs × outputs) and squared biases.
    pub fn squares(&self, layer: usize) -> [Vec<f64>; 2] {
        let ranges = &self.shape.parameter_ranges()[layer - 1];
        [&ranges.weights, &ranges.bias].map(|ranges| {
            self.parameters[ranges.clone()]
                .iter()
                .map(|parameter| parameter * parameter)
                .collect()
        })
    }

    /// Returns the identity rescaling, z = 0.
    pub fn no_rescaling(&self) -> Rescaling {
        self.widths.iter().map(|width| vec![0.0; *width]).collect()
    }

    /// Returns the network rescaled by `z`, which computes the same function.
    #[must_use]
    pub fn rescaled(&self, z: &Rescaling) -> Self {
        let mut rescaled = self.clone();
        for (ranges, z_pair) in self.shape.parameter_ranges().iter().zip(z.windows(2)) {
            let (weights, biases) = rescaled.parameters[ranges.weights.start..ranges.bias.end]
                .split_at_mut(ranges.weights.len());
            for (row, out_of) in weights.chunks_exact_mut(z_pair[1].len()).zip(&z_pair[0]) {
                for (weight, into) in row.iter_mut().zip(&z_pair[1]) {
                    *weight *= exp(0.5 * (into - out_of));
                }
            }
            for (bias, into) in biases.iter_mut().zip(&z_pair[1]) {
                *bias *= exp(0.5 * into);
            }
        }
        rescaled
    }

    /// Returns the network with each hidden layer's neurons randomly permuted, which computes the
    /// same function.
    #[must_use]
    pub fn renamed(&self, rng: &mut impl Rng) -> Self {
        let mut orders: Vec<Vec<usize>> = self.widths.iter().map(|n| (0..*n).collect()).collect();
        for order in &mut orders[1..self.layers()] {
            shuffle(rng, order);
        }

        let mut renamed = self.clone();
        for (ranges, orders) in self.shape.parameter_ranges().iter().zip(orders.windows(2)) {
            let width = orders[1].len();
            for (row, from_row) in orders[0].iter().enumerate() {
                for (column, from_column) in orders[1].iter().enumerate() {
                    renamed.parameters[ranges.weights.start + row * width + column] =
                        self.parameters[ranges.weights.start + from_row * width + from_column];
                }
            }
            for (bias, from) in ranges.bias.clone().zip(&orders[1]) {
                renamed.parameters[bias] = self.parameters[ranges.bias.start + from];
            }
        }
        renamed
    }

    /// Returns the outputs on a batch.
    pub fn outputs(&self, inputs: &[f64]) -> Vec<f64> {
        let mut workspace = Workspace::default();
        self.shape.forward(&self.parameters, inputs, &mut workspace);
        workspace.outputs().to_vec()
    }
}
