//! Networks whose hidden layers have no biases, and backpropagation.
//!
//! Layers are numbered from 0, and layer L is the output layer. A batch has one row per example.

use std::ops::Range;

use harness_numerics::kernels::vectorised_call;
use harness_numerics::products::{View, add_product};
use harness_numerics::random::{standard_normal, uniform};
use harness_numerics::real::Real;
use kit_nets::affine::{add_bias_gradient, affine};
use kit_training::Examples;
use rand::Rng;
use serde::Deserialize;

/// A matrix product with the arguments of [`add_product`].
pub(crate) type Product<T> = fn(View<'_, T>, &[T], usize, usize, &mut [T]);

/// The activation φ of the hidden units, and the derivative φ′ that gradients use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Units {
    /// max(z, 0).
    Relu,
    /// tanh z.
    Tanh,
    /// 1 for z > 0 and −1 otherwise, with the derivative of tanh as a surrogate.
    Step,
}

impl Units {
    /// Computes φ(z) and φ′(z).
    fn apply<T: Real>(self, z: &[T], values: &mut [T], derivatives: &mut [T]) {
        let sign = |z: T| if z > T::ZERO { T::ONE } else { -T::ONE };
        match self {
            Self::Relu => map_activation(z, values, derivatives, |z| {
                // NaN propagates, so that divergence remains visible.
                let value = if z <= T::ZERO { T::ZERO } else { z };
                (value, if z > T::ZERO { T::ONE } else { T::ZERO })
            }),
            Self::Tanh => map_activation(z, values, derivatives, |z| {
                let value = z.tanh();
                (value, T::ONE - value * value)
            }),
            Self::Step => map_activation(z, values, derivatives, |z| {
                let smooth = z.tanh();
                (sign(z), T::ONE - smooth * smooth)
            }),
        }
    }
}

fn map_activation<T: Real>(
    z: &[T],
    values: &mut [T],
    derivatives: &mut [T],
    unit: impl Fn(T) -> (T, T),
) {
    vectorised_call(
        #[inline(always)]
        || {
            for ((z, value), derivative) in z.iter().zip(&mut *values).zip(&mut *derivatives) {
                (*value, *derivative) = unit(*z);
            }
        },
    );
}

/// The parameter initialisation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Start {
    /// Weights and biases uniform on ±1/√n, for a layer with n inputs.
    Uniform,
    /// Normal weights with variance 1/n, which preserves the signal's scale, and zero biases.
    Unit,
}

impl Start {
    /// Draws one weight of a layer with the given number of inputs.
    fn weight(self, inputs: usize, rng: &mut impl Rng) -> f64 {
        let scale = 1.0 / (inputs as f64).sqrt();
        match self {
            Self::Uniform => uniform(rng, -scale, scale),
            Self::Unit => scale * standard_normal(rng),
        }
    }

    /// Draws one bias of such a layer.
    fn bias(self, inputs: usize, rng: &mut impl Rng) -> f64 {
        match self {
            Self::Uniform => self.weight(inputs, rng),
            Self::Unit => 0.0,
        }
    }
}

/// A network's architecture and parameters.
#[derive(Clone, Debug)]
pub struct Network<T> {
    /// The widths of the input, each hidden layer and the output.
    pub widths: Vec<usize>,
    /// The activation φ.
    pub units: Units,
    /// Each layer's weights, with one row per input, followed by the output biases.
    pub parameters: Vec<T>,
}

impl<T: Real> Network<T> {
    /// Creates a randomly initialised network.
    pub fn random(widths: Vec<usize>, units: Units, start: Start, rng: &mut impl Rng) -> Self {
        let mut parameters = Vec::new();
        for pair in widths.windows(2) {
            let count = pair[0] * pair[1];
            parameters.extend((0..count).map(|_| T::from_f64(start.weight(pair[0], rng))));
        }
        if let [.., inputs, classes] = widths[..] {
            parameters.extend((0..classes).map(|_| T::from_f64(start.bias(inputs, rng))));
        }

        Self {
            widths,
            units,
            parameters,
        }
    }

    /// Returns the number of hidden layers L.
    pub const fn hidden(&self) -> usize {
        self.widths.len() - 2
    }

    /// Returns the (input, output) widths of a layer.
    pub fn shape(&self, layer: usize) -> (usize, usize) {
        (self.widths[layer], self.widths[layer + 1])
    }

    /// Returns the index range of a layer's weights among the parameters.
    pub fn place(&self, layer: usize) -> Range<usize> {
        let size = |layer| self.widths[layer] * self.widths[layer + 1];
        let start = (0..layer).map(size).sum();
        start..start + size(layer)
    }

    /// Returns the weights of a layer.
    pub fn weights(&self, layer: usize) -> &[T] {
        &self.parameters[self.place(layer)]
    }

    /// Writes a layer's pre-activations to `out`.
    pub fn apply(&self, layer: usize, inputs: &[T], out: &mut Vec<T>) {
        self.apply_with(None, layer, inputs, out);
    }

    /// Like [`Network::apply`], with `product` in place of the default one in hidden layers.
    pub(crate) fn apply_with(
        &self,
        product: Option<Product<T>>,
        layer: usize,
        inputs: &[T],
        out: &mut Vec<T>,
    ) {
        let weights = self.weights(layer);
        let (width, units) = self.shape(layer);

        if layer == self.hidden() {
            let bias = &self.parameters[self.place(layer).end..];
            affine(inputs, weights, bias, (width, units), out);
        } else if let Some(product) = product {
            out.clear();
            out.resize(inputs.len() / width * units, T::ZERO);
            product(View::rows(inputs, width), weights, width, units, out);
        } else {
            affine(inputs, weights, &[], (width, units), out);
        }
    }
}

/// The values of a hidden layer on one batch.
#[derive(Clone, Debug, Default)]
pub struct Layer<T> {
    /// The pre-activations c from the forward pass.
    pub first: Vec<T>,
    /// The codes z, which are the units' inputs.
    pub codes: Vec<T>,
    /// The activations φ(z).
    pub values: Vec<T>,
    /// The derivatives φ′(z).
    pub slopes: Vec<T>,
}

impl<T: Real> Layer<T> {
    /// Computes φ(z) and φ′(z).
    pub fn activate(&mut self, units: Units) {
        self.values.resize(self.codes.len(), T::ZERO);
        self.slopes.resize(self.codes.len(), T::ZERO);
        units.apply(&self.codes, &mut self.values, &mut self.slopes);
    }
}

/// Returns a layer's inputs: the batch, or the activations of the layer below.
pub(crate) fn layer_inputs<'a, T>(layers: &'a [Layer<T>], batch: &'a [T], layer: usize) -> &'a [T] {
    layer
        .checked_sub(1)
        .map_or(batch, |below| &layers[below].values)
}

/// The activations and gradients of a batch. The buffers are reused between batches.
#[derive(Clone, Debug, Default)]
pub struct Pass<T> {
    /// The hidden layers.
    pub layers: Vec<Layer<T>>,
    /// The gradient with respect to the network's parameters.
    pub gradient: Vec<T>,
    /// A layer's outputs, or the gradient with respect to them.
    pub(crate) output_buffer: Vec<T>,
    /// The gradient with respect to that layer's inputs.
    pub(crate) input_gradient: Vec<T>,
    /// That layer's weights, with one row per output.
    transposed: Vec<T>,
    /// The momentum buffer of the codes.
    pub(crate) velocity: Vec<T>,
    /// A replacement for [`add_product`].
    pub(crate) product: Option<Product<T>>,
}

impl<T: Real> Pass<T> {
    /// Initialises the codes of all hidden layers with a forward pass.
    pub fn forward(&mut self, network: &Network<T>, inputs: &[T]) {
        self.layers.resize_with(network.hidden(), Layer::default);
        self.gradient.resize(network.parameters.len(), T::ZERO);

        for index in 0..network.hidden() {
            let (before, after) = self.layers.split_at_mut(index);
            let layer = &mut after[0];
            network.apply_with(
                self.product,
                index,
                layer_inputs(before, inputs, index),
                &mut layer.first,
            );
            layer.codes.clone_from(&layer.first);
            layer.activate(network.units);
        }
    }

    /// Returns the outputs for the current codes of the last hidden layer.
    pub fn outputs(&mut self, network: &Network<T>, inputs: &[T]) -> &[T] {
        let hidden = network.hidden();
        network.apply(
            hidden,
            layer_inputs(&self.layers, inputs, hidden),
            &mut self.output_buffer,
        );
        &self.output_buffer
    }

    /// Computes the gradient of the batch's mean cross-entropy.
    pub fn backpropagate(&mut self, network: &Network<T>, batch: Examples<'_, T>) {
        self.forward(network, batch.inputs);
        self.outputs(network, batch.inputs);
        let scale = T::from_f64(1.0 / batch.rows() as f64);
        let classes = network.shape(network.hidden()).1;
        batch
            .targets
            .loss_gradient(&mut self.output_buffer, classes, scale);

        for layer in (0..=network.hidden()).rev() {
            self.weight_gradient(network, batch.inputs, layer);
            if layer > 0 {
                self.transpose(network, layer);
                self.backward_to_inputs(network, layer);
                let derivatives = &self.layers[layer - 1].slopes;
                for (entry, derivative) in self.input_gradient.iter_mut().zip(derivatives) {
                    *entry *= *derivative;
                }
                std::mem::swap(&mut self.output_buffer, &mut self.input_gradient);
            }
        }
    }

    /// Backpropagates from a layer's outputs to its weights.
    pub(crate) fn weight_gradient(&mut self, network: &Network<T>, inputs: &[T], layer: usize) {
        let (layer_gradient, after) = self.gradient.split_at_mut(network.place(layer).end);
        let layer_gradient = &mut layer_gradient[network.place(layer)];
        layer_gradient.fill(T::ZERO);

        let inputs = layer_inputs(&self.layers, inputs, layer);
        let (width, units) = network.shape(layer);
        self.product.unwrap_or(add_product)(
            View::transposed(inputs, width),
            &self.output_buffer,
            inputs.len() / width,
            units,
            layer_gradient,
        );

        if layer == network.hidden() {
            after.fill(T::ZERO);
            add_bias_gradient(&self.output_buffer, after);
        }
    }

    /// Prepares [`Pass::backward_to_inputs`] for a layer.
    pub(crate) fn transpose(&mut self, network: &Network<T>, layer: usize) {
        let weights = network.weights(layer);
        let (_, columns) = network.shape(layer);
        self.transposed.clear();
        for column in 0..columns {
            let column = weights.iter().skip(column).step_by(columns);
            self.transposed.extend(column);
        }
    }

    /// Backpropagates from a layer's outputs to its inputs.
    pub(crate) fn backward_to_inputs(&mut self, network: &Network<T>, layer: usize) {
        let (width, columns) = network.shape(layer);
        self.input_gradient.clear();
        self.input_gradient
            .resize(self.output_buffer.len() / columns * width, T::ZERO);
        let output_gradient = View::rows(&self.output_buffer, columns);
        self.product.unwrap_or(add_product)(
            output_gradient,
            &self.transposed,
            columns,
            width,
            &mut self.input_gradient,
        );
    }
}
