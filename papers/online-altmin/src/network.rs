//! Networks whose hidden layers have no biases, and backpropagation.
//!
//! Layers are counted from 0; the last one, number L, gives the outputs. A batch has a row for each
//! example.

use std::ops::Range;

use harness_numerics::kernels::vectorised_call;
use harness_numerics::products::{View, add_product};
use harness_numerics::random::{standard_normal, uniform};
use harness_numerics::real::Real;
use kit_nets::affine::{add_bias_gradient, add_weights_gradient, affine};
use kit_training::Examples;
use rand::Rng;
use serde::Deserialize;

/// φ of all hidden units, and the slope φ′ that gradients use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Units {
    /// max(z, 0).
    Relu,
    /// tanh z.
    Tanh,
    /// 1 for z > 0, else −1; with the slope of tanh.
    Step,
    /// The same with its true slope, 0.
    FlatStep,
}

impl Units {
    /// Finds φ(z) and φ′(z).
    fn apply<T: Real>(self, z: &[T], values: &mut [T], slopes: &mut [T]) {
        let sign = |z: T| if z > T::ZERO { T::ONE } else { -T::ONE };
        match self {
            Self::Relu => each(z, values, slopes, |z| {
                // Not-a-number is passed on, so that divergence is seen.
                let value = if z <= T::ZERO { T::ZERO } else { z };
                (value, if z > T::ZERO { T::ONE } else { T::ZERO })
            }),
            Self::Tanh => each(z, values, slopes, |z| {
                let value = z.tanh();
                (value, T::ONE - value * value)
            }),
            Self::Step => each(z, values, slopes, |z| {
                let smooth = z.tanh();
                (sign(z), T::ONE - smooth * smooth)
            }),
            Self::FlatStep => each(z, values, slopes, |z| (sign(z), T::ZERO)),
        }
    }
}

fn each<T: Real>(z: &[T], values: &mut [T], slopes: &mut [T], unit: impl Fn(T) -> (T, T)) {
    vectorised_call(
        #[inline(always)]
        || {
            for ((z, value), slope) in z.iter().zip(&mut *values).zip(&mut *slopes) {
                (*value, *slope) = unit(*z);
            }
        },
    );
}

/// Parameters before training.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Start {
    /// Uniform on ±1/√n in a layer with n inputs, biases too.
    Uniform,
    /// Normal with variance 1/n, so that signals keep their size. No biases.
    Unit,
}

/// A network's shape and parameters.
#[derive(Clone, Debug)]
pub struct Network<T> {
    /// Inputs, units of each hidden layer, classes.
    pub widths: Vec<usize>,
    /// φ.
    pub units: Units,
    /// The weights of each layer, with a row for each of its inputs; then the biases of the outputs.
    pub parameters: Vec<T>,
}

impl<T: Real> Network<T> {
    /// Before training.
    pub fn random(widths: Vec<usize>, units: Units, start: Start, rng: &mut impl Rng) -> Self {
        let mut parameters = Vec::new();
        let mut draw = |count: usize, inputs: usize, is_bias: bool| {
            let scale = 1.0 / (inputs as f64).sqrt();
            parameters.extend((0..count).map(|_| {
                T::from_f64(match start {
                    Start::Uniform => uniform(rng, -scale, scale),
                    Start::Unit if is_bias => 0.0,
                    Start::Unit => scale * standard_normal(rng),
                })
            }));
        };
        for pair in widths.windows(2) {
            draw(pair[0] * pair[1], pair[0], false);
        }
        if let [.., inputs, classes] = widths[..] {
            draw(classes, inputs, true);
        }
        Self {
            widths,
            units,
            parameters,
        }
    }

    /// L, the number of hidden layers.
    pub const fn hidden(&self) -> usize {
        self.widths.len() - 2
    }

    /// Inputs and outputs of a layer.
    pub fn shape(&self, layer: usize) -> (usize, usize) {
        (self.widths[layer], self.widths[layer + 1])
    }

    /// Where the weights of a layer stand among the parameters.
    pub fn place(&self, layer: usize) -> Range<usize> {
        let size = |layer| self.widths[layer] * self.widths[layer + 1];
        let start = (0..layer).map(size).sum();
        start..start + size(layer)
    }

    /// The weights of a layer.
    pub fn weights(&self, layer: usize) -> &[T] {
        &self.parameters[self.place(layer)]
    }

    /// out ← what a layer makes of its inputs, before φ.
    pub fn apply(&self, layer: usize, inputs: &[T], out: &mut Vec<T>) {
        let after = self.place(layer).end;
        let is_last = layer == self.hidden();
        let bias = if is_last {
            &self.parameters[after..]
        } else {
            &[]
        };
        affine(inputs, self.weights(layer), bias, self.shape(layer), out);
    }
}

/// A batch in a hidden layer.
#[derive(Clone, Debug, Default)]
pub struct Layer<T> {
    /// c: what the layer below gives in a forward pass.
    pub first: Vec<T>,
    /// z: what goes into the units.
    pub codes: Vec<T>,
    /// φ(z).
    pub values: Vec<T>,
    /// φ′(z).
    pub slopes: Vec<T>,
}

impl<T: Real> Layer<T> {
    /// Finds φ(z) and φ′(z).
    pub fn activate(&mut self, units: Units) {
        self.values.resize(self.codes.len(), T::ZERO);
        self.slopes.resize(self.codes.len(), T::ZERO);
        units.apply(&self.codes, &mut self.values, &mut self.slopes);
    }
}

/// The inputs of a layer: those of the batch, or the values of the layer below.
pub(crate) fn inputs_of<'a, T>(layers: &'a [Layer<T>], batch: &'a [T], layer: usize) -> &'a [T] {
    layer
        .checked_sub(1)
        .map_or(batch, |below| &layers[below].values)
}

/// One batch after another on its way through a network. Room is kept from batch to batch.
#[derive(Clone, Debug, Default)]
pub struct Pass<T> {
    /// The hidden layers.
    pub layers: Vec<Layer<T>>,
    /// A slope for each parameter of the network.
    pub gradient: Vec<T>,
    /// Outputs of a layer, or slopes in them.
    pub(crate) above: Vec<T>,
    /// Slopes in its inputs.
    pub(crate) below: Vec<T>,
    /// Its weights with a row for each output.
    transposed: Vec<T>,
    /// Of the codes, for momentum.
    pub(crate) velocity: Vec<T>,
}

impl<T: Real> Pass<T> {
    /// Finds the codes of all hidden layers.
    pub fn forward(&mut self, network: &Network<T>, inputs: &[T]) {
        self.layers.resize_with(network.hidden(), Layer::default);
        self.gradient.resize(network.parameters.len(), T::ZERO);
        for place in 0..network.hidden() {
            let (before, after) = self.layers.split_at_mut(place);
            let layer = &mut after[0];
            network.apply(place, inputs_of(before, inputs, place), &mut layer.first);
            layer.codes.clone_from(&layer.first);
            layer.activate(network.units);
        }
    }

    /// The outputs for the present codes of the last hidden layer.
    pub fn outputs(&mut self, network: &Network<T>, inputs: &[T]) -> &[T] {
        let hidden = network.hidden();
        network.apply(
            hidden,
            inputs_of(&self.layers, inputs, hidden),
            &mut self.above,
        );
        &self.above
    }

    /// The gradient of the mean cross-entropy of a batch.
    pub fn backpropagate(&mut self, network: &Network<T>, batch: Examples<'_, T>) {
        self.forward(network, batch.inputs);
        self.outputs(network, batch.inputs);
        let share = T::from_f64(1.0 / batch.rows() as f64);
        let classes = network.shape(network.hidden()).1;
        batch.targets.slopes(&mut self.above, classes, share);
        for layer in (0..=network.hidden()).rev() {
            self.collect(network, batch.inputs, layer);
            if layer > 0 {
                self.transpose(network, layer);
                self.back(network, layer);
                let slopes = &self.layers[layer - 1].slopes;
                for (below, slope) in self.below.iter_mut().zip(slopes) {
                    *below *= *slope;
                }
                std::mem::swap(&mut self.above, &mut self.below);
            }
        }
    }

    /// From the slopes in a layer's outputs to those in its weights.
    pub(crate) fn collect(&mut self, network: &Network<T>, inputs: &[T], layer: usize) {
        let (own, after) = self.gradient.split_at_mut(network.place(layer).end);
        let own = &mut own[network.place(layer)];
        own.fill(T::ZERO);
        let inputs = inputs_of(&self.layers, inputs, layer);
        add_weights_gradient(inputs, &self.above, network.shape(layer), own);
        if layer == network.hidden() {
            after.fill(T::ZERO);
            add_bias_gradient(&self.above, after);
        }
    }

    /// Prepares [`Pass::back`] for a layer.
    pub(crate) fn transpose(&mut self, network: &Network<T>, layer: usize) {
        let (weights, (_, columns)) = (network.weights(layer), network.shape(layer));
        self.transposed.clear();
        for column in 0..columns {
            let column = weights.iter().skip(column).step_by(columns);
            self.transposed.extend(column);
        }
    }

    /// From the slopes in a layer's outputs to those in its inputs.
    pub(crate) fn back(&mut self, network: &Network<T>, layer: usize) {
        let (width, columns) = network.shape(layer);
        self.below.clear();
        self.below
            .resize(self.above.len() / columns * width, T::ZERO);
        let above = View::rows(&self.above, columns);
        add_product(above, &self.transposed, columns, width, &mut self.below);
    }
}
