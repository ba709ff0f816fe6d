//! Wide networks with a fixed last layer, and the curvature of their loss at initialisation.

use harness_numerics::kernels::dot;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::uniform_below;
use harness_numerics::real::Real;
use harness_numerics::spectrum::symmetric_eigenvalues;
use kit_nets::{Activation, Layer, Network, Workspace};
use kit_training::Examples;
use rand::Rng;
use serde::Deserialize;

use crate::data::deal as partition;
use crate::local::{LocalSgd, Method};

/// The activation function φ.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Unit {
    /// max(z, 0), with φ′(0) = 0.
    Relu,
    /// tanh z.
    Tanh,
}

/// The network f(x) = aᴸ v·φ(`W_L` ⋯ φ(`W_1` x)), with L hidden layers of width m, a = √(2/m) and
/// signs v.
///
/// `W_1`, …, `W_L` are trained, and start with independent standard normal entries. For `tanh`, a
/// is chosen so that a hidden layer has the same second moment.
#[derive(Clone, Debug)]
pub struct Wide<T> {
    /// The network architecture.
    pub network: Network<T>,
    /// The weights `W_1`, …, `W_L`, followed by aᴸ v.
    pub weights: Vec<T>,
    /// The number of leading weights that are trained.
    pub trained: usize,
}

impl<T: Real> Wide<T> {
    /// Creates a network with random weights and signs.
    pub fn random(unit: Unit, [inputs, depth, width]: [usize; 3], rng: &mut impl Rng) -> Self {
        let signs = (0..width).map(|_| f64::from(uniform_below(rng, 2)) * 2.0 - 1.0);
        let mut wide = Self::new(unit, inputs, depth, &signs.collect::<Vec<_>>());
        let entries = normal_vector(rng, 1.0, wide.trained);
        for (weight, entry) in wide.weights.iter_mut().zip(entries) {
            *weight = T::from_f64(entry);
        }
        wide
    }

    /// Creates a network with the given signs v and zero weights `W_1`, …, `W_L`.
    pub fn new(unit: Unit, inputs: usize, depth: usize, signs: &[f64]) -> Self {
        // `square` is 1/E φ(z)² for a standard normal z.
        let (activation, square) = match unit {
            Unit::Relu => (
                Activation::Relu {
                    slope_at_zero: T::ZERO,
                },
                2.0,
            ),
            Unit::Tanh => (Activation::Tanh, 2.535_85),
        };

        let layer = |outputs, activation| Layer {
            outputs,
            bias: false,
            normalisation: None,
            activation,
        };
        let mut layers = vec![layer(signs.len(), activation); depth];
        layers.push(layer(1, Activation::Identity));
        let network = Network::new(inputs, layers);

        let trained = network.parameter_ranges()[depth].weights.start;
        let factor = (square / signs.len() as f64).sqrt();
        let output = (0..depth).fold(1.0, |product, _| product * factor);
        let mut weights = vec![T::ZERO; trained];
        weights.extend(signs.iter().map(|sign| T::from_f64(output * sign)));

        Self {
            network,
            weights,
            trained,
        }
    }

    /// Multiplies the output f by `factor`.
    pub fn scale_output(&mut self, factor: f64) {
        for weight in &mut self.weights[self.trained..] {
            *weight *= T::from_f64(factor);
        }
    }

    /// Returns the row-major neural tangent kernel `H_ij` = ⟨∇f(`x_i`), ∇f(`x_j`)⟩ over the trained
    /// weights.
    pub fn kernel(&self, inputs: &[T]) -> Vec<f64> {
        let mut workspace = Workspace::default();
        let mut gradients: Vec<Vec<f64>> = Vec::new();
        for x in inputs.chunks_exact(self.network.inputs()) {
            let mut gradient = vec![T::ZERO; self.weights.len()];
            self.network.forward(&self.weights, x, &mut workspace);
            workspace.set_output_gradient(&[T::ONE]);
            self.network
                .backward(&self.weights, x, &mut workspace, &mut gradient);
            let trained = gradient[..self.trained].iter();
            gradients.push(trained.map(|derivative| derivative.to_f64()).collect());
        }

        gradients
            .iter()
            .flat_map(|a| gradients.iter().map(|b| dot(a, b)))
            .collect()
    }

    /// Returns the largest loss curvature over `blocks` equal blocks of the examples.
    ///
    /// A block's curvature is the largest eigenvalue of its kernel divided by its size. The result
    /// is at least 0.1, because narrow deep networks can be dead.
    ///
    /// # Panics
    /// Panics if the weights or inputs are not finite.
    pub fn curvature(&self, examples: Examples<'_, T>, blocks: usize) -> f64 {
        partition(examples, blocks)
            .into_iter()
            .map(|block| {
                let values = symmetric_eigenvalues(&self.kernel(block.inputs), block.rows());
                values.expect("a kernel of finite numbers")[block.rows() - 1] / block.rows() as f64
            })
            .fold(0.1, f64::max)
    }

    /// Sets up local SGD with the examples partitioned equally across `clients` clients.
    pub fn train<'a>(
        &'a self,
        method: Method,
        examples: Examples<'a, T>,
        clients: usize,
    ) -> LocalSgd<'a, T> {
        let clients = partition(examples, clients);
        let mut training = LocalSgd::new(method, &self.network, &self.weights, clients);
        training.trained = self.trained;
        training
    }
}
