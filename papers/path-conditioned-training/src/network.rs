//! `ReLU` networks, and what may be done to their parameters without changing their function.

use harness_numerics::elementary::exp;
use harness_numerics::random::shuffle;
use harness_numerics::real::Real;
use kit_nets::{Activation, Layer, Network, Normalisation, Workspace};
use rand::Rng;
use serde::Deserialize;

/// z = 2 ln λ for every neuron, layer by layer, where λ multiplies the weights into the neuron and
/// its bias, and divides the weights out of it. 0 for inputs and outputs, which come first and last.
pub type Rescaling = Vec<Vec<f64>>;

/// How parameters are drawn. Biases are those of hidden neurons; n is the number of inputs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Initial {
    /// Weights and biases uniform on ±1/√n.
    Uniform,
    /// Normal weights of variance 2/n, biases 0.
    He,
}

impl Initial {
    /// The expected squares of a weight and of a bias.
    pub fn squares(self, inputs: usize) -> [f64; 2] {
        match self {
            Self::Uniform => [1.0 / (3 * inputs) as f64; 2],
            Self::He => [2.0 / inputs as f64, 0.0],
        }
    }
}

/// Affine layers between these widths, with a `ReLU` and biases in all but the last. The normalisation,
/// if there is one, stands before every `ReLU`.
pub fn shape<T: Real>(widths: &[usize], normalisation: Option<Normalisation<T>>) -> Network<T> {
    let last = widths.len() - 1;
    let layers = (1..=last).map(|place| Layer {
        outputs: widths[place],
        bias: place < last,
        normalisation: normalisation.filter(|_| place < last),
        activation: if place < last {
            Activation::Relu {
                slope_at_zero: T::ZERO,
            }
        } else {
            Activation::Identity
        },
    });
    Network::new(widths[0], layers.collect())
}

/// What a network gives for a batch of inputs.
pub fn outputs(shape: &Network<f64>, parameters: &[f64], inputs: &[f64]) -> Vec<f64> {
    let mut workspace = Workspace::default();
    shape.forward(parameters, inputs, &mut workspace);
    workspace.outputs().to_vec()
}

/// A `ReLU` network with its parameters. Layers are counted from 1; layer 0 is the inputs.
#[derive(Clone, Debug)]
pub struct ReluNetwork {
    /// Of the inputs, the hidden layers and the outputs.
    pub widths: Vec<usize>,
    /// Where the parameters stand.
    pub shape: Network<f64>,
    /// All weights and biases.
    pub parameters: Vec<f64>,
}

impl ReluNetwork {
    /// With parameters drawn and multiplied by `scale`.
    pub fn random(widths: &[usize], initial: Initial, scale: f64, rng: &mut impl Rng) -> Self {
        let shape = shape(widths, None);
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

    /// L: the number of layers with weights.
    pub const fn layers(&self) -> usize {
        self.widths.len() - 1
    }

    /// The number of hidden neurons.
    pub fn hidden(&self) -> usize {
        self.widths[1..self.layers()].iter().sum()
    }

    /// The squared weights into a layer (inputs × outputs, row-major) and its squared biases.
    pub fn squares(&self, layer: usize) -> [Vec<f64>; 2] {
        let places = &self.shape.places()[layer - 1];
        [&places.weights, &places.bias].map(|places| {
            let parameters = self.parameters[places.clone()].iter();
            parameters.map(|parameter| parameter * parameter).collect()
        })
    }

    /// z = 0 everywhere.
    pub fn no_rescaling(&self) -> Rescaling {
        self.widths.iter().map(|width| vec![0.0; *width]).collect()
    }

    /// The same function with other parameters.
    #[must_use]
    pub fn rescaled(&self, z: &Rescaling) -> Self {
        let mut rescaled = self.clone();
        for (places, ends) in self.shape.places().iter().zip(z.windows(2)) {
            let (weights, biases) = rescaled.parameters[places.weights.start..places.bias.end]
                .split_at_mut(places.weights.len());
            for (row, out_of) in weights.chunks_exact_mut(ends[1].len()).zip(&ends[0]) {
                for (weight, into) in row.iter_mut().zip(&ends[1]) {
                    *weight *= exp(0.5 * (into - out_of));
                }
            }
            for (bias, into) in biases.iter_mut().zip(&ends[1]) {
                *bias *= exp(0.5 * into);
            }
        }
        rescaled
    }

    /// The same function with the neurons of each hidden layer in random order.
    #[must_use]
    pub fn renamed(&self, rng: &mut impl Rng) -> Self {
        let mut orders: Vec<Vec<usize>> = self.widths.iter().map(|n| (0..*n).collect()).collect();
        for order in &mut orders[1..self.layers()] {
            shuffle(rng, order);
        }
        let mut renamed = self.clone();
        for (places, orders) in self.shape.places().iter().zip(orders.windows(2)) {
            let width = orders[1].len();
            for (row, from_row) in orders[0].iter().enumerate() {
                for (column, from_column) in orders[1].iter().enumerate() {
                    renamed.parameters[places.weights.start + row * width + column] =
                        self.parameters[places.weights.start + from_row * width + from_column];
                }
            }
            for (bias, from) in places.bias.clone().zip(&orders[1]) {
                renamed.parameters[bias] = self.parameters[places.bias.start + from];
            }
        }
        renamed
    }

    /// What the network gives for a batch of inputs.
    pub fn outputs(&self, inputs: &[f64]) -> Vec<f64> {
        outputs(&self.shape, &self.parameters, inputs)
    }
}
