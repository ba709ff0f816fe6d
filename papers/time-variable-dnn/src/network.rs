//! Networks whose layers are time steps of a differential equation, with exact gradients.
//!
//! The network computes `u_0 = σ(x W + b_in)`, `h_l = σ(u_l K_l + b_l)` and the outputs
//! `u_L V + c`. The [`Kind`] determines how `h_l` updates the state.

use std::ops::Range;

use harness_numerics::kernels::vectorised_call;
use harness_numerics::products::{View, add_product};
use harness_numerics::random::standard_normal;
use harness_numerics::real::Real;
use kit_nets::Activation;
use kit_nets::affine::{add_bias_gradient, add_input_gradient, add_weights_gradient, affine};
use rand::Rng;
use serde::Deserialize;

use crate::fractional::Factors;

/// The rule by which a layer updates the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// `u_{l+1} = u_l + τ_l h_l`.
    Resnet,
    /// `u_{l+1} = u_l + d_l`, where `d_l` depends on all earlier changes (see [`Factors`]).
    Fractional,
    /// Each layer and the outputs read the concatenation `u_0, τ_0 h_0, τ_1 h_1, …`.
    Densenet,
}

/// The initialisation and activation of the hidden layers, whose width is w.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Layers {
    /// N(0, 1/fan-in) with tanh.
    Plain,
    /// 0.3 N(0, 1/w) − ½ I with tanh. With unit step sizes, gradients vanish.
    Contracting,
    /// N(0, 1/w) with ReLU. With unit step sizes, gradients explode.
    Expanding,
}

/// An affine map of some of the values in [`Passes`].
#[derive(Clone, Debug)]
struct AffineMap {
    /// The values that it reads: 0 is the network's inputs, and 1 is `u_0`.
    sources: Range<usize>,
    /// The width of each source, and the output width.
    shape: (usize, usize),
    /// The offset of its parameters: one matrix per source, followed by the bias.
    start: usize,
}

impl AffineMap {
    fn weights(&self, source: usize) -> Range<usize> {
        let size = self.shape.0 * self.shape.1;
        let start = self.start + (source - self.sources.start) * size;
        start..start + size
    }

    fn bias(&self) -> Range<usize> {
        let start = self.weights(self.sources.end).start;
        start..start + self.shape.1
    }

    fn apply<T: Real>(&self, parameters: &[T], values: &[Vec<T>], out: &mut Vec<T>) {
        let (width, columns) = self.shape;
        let first = self.sources.start;
        let (weights, bias) = (&parameters[self.weights(first)], &parameters[self.bias()]);
        affine(&values[first], weights, bias, self.shape, out);

        for source in first + 1..self.sources.end {
            let weights = &parameters[self.weights(source)];
            add_product(
                View::rows(&values[source], width),
                weights,
                width,
                columns,
                out,
            );
        }
    }
}

/// A network with its parameters.
#[derive(Clone, Debug)]
pub struct Network<T> {
    /// The rule by which a layer updates the state.
    pub kind: Kind,
    /// The fractional order γ, for [`Kind::Fractional`].
    pub order: f64,
    activation: Activation<T>,
    /// The affine maps. The first produces `u_0`, and the last the outputs.
    maps: Vec<AffineMap>,
    /// W and `b_in`, then each `K_l` and `b_l`, then V and c. All matrices are row-major.
    pub parameters: Vec<T>,
    /// The step sizes τ.
    pub steps: Vec<f64>,
}

impl<T: Real> Network<T> {
    /// Creates a network with zero parameters. `widths` holds the input, hidden and output widths.
    pub fn new(
        (kind, order): (Kind, f64),
        layers: Layers,
        widths: [usize; 3],
        steps: Vec<f64>,
    ) -> Self {
        let [inputs, width, outputs] = widths;
        let depth = steps.len();

        let mut maps = Vec::new();
        let mut start = 0;
        for index in 0..=depth + 1 {
            // In a DenseNet, every map but the first reads all values from `u_0` on.
            let first = if kind == Kind::Densenet {
                index.min(1)
            } else {
                index
            };
            let rows = if index == 0 { inputs } else { width };
            let columns = if index > depth { outputs } else { width };
            let map = AffineMap {
                sources: first..index + 1,
                shape: (rows, columns),
                start,
            };
            start = map.bias().end;
            maps.push(map);
        }

        Self {
            kind,
            order,
            activation: match layers {
                Layers::Expanding => Activation::Relu {
                    slope_at_zero: T::ZERO,
                },
                Layers::Plain | Layers::Contracting => Activation::Tanh,
            },
            maps,
            parameters: vec![T::ZERO; start],
            steps,
        }
    }

    /// Draws all weights. The biases stay 0.
    pub fn draw(&mut self, layers: Layers, rng: &mut impl Rng) {
        let last = self.maps.len() - 1;
        for (index, map) in self.maps.iter().enumerate() {
            let contracts = layers == Layers::Contracting && (1..last).contains(&index);
            let gain = if contracts { 0.3 } else { 1.0 };
            let fan_in = map.shape.0 * map.sources.len();
            let deviation = gain / (fan_in as f64).sqrt();

            for entry in map.start..map.bias().start {
                let is_diagonal = (entry - map.start) % (map.shape.1 + 1) == 0;
                let mean = if contracts && is_diagonal { -0.5 } else { 0.0 };
                self.parameters[entry] = T::from_f64(mean + deviation * standard_normal(rng));
            }
        }
    }

    /// Runs the forward pass on a batch. Numbered comments quote the pseudo-code of the paper's page.
    pub fn forward(&self, inputs: &[T], passes: &mut Passes<T>) {
        let depth = self.steps.len();
        passes.resize(depth);

        // 3: u ← tanh(x·W + b)
        passes.values[0].clear();
        passes.values[0].extend_from_slice(inputs);
        let (source, states) = passes.values.split_at_mut(1);
        self.maps[0].apply(&self.parameters, source, &mut states[0]);
        self.activation.apply(&mut states[0]);

        // 4: for l = 1, …, L:
        for layer in 0..depth {
            // 5: u ← u + τₗ·tanh(u·Kₗ + bₗ)
            let h = &mut passes.layers[layer];
            self.maps[layer + 1].apply(&self.parameters, &passes.values, h);
            self.activation.apply(h);
            self.forward_step(layer, passes);
        }

        self.maps[depth + 1].apply(&self.parameters, &passes.values, &mut passes.outputs);
    }

    /// Computes `u_{l+1}` from `u_l` and `h_l`.
    fn forward_step(&self, layer: usize, passes: &mut Passes<T>) {
        let h = &passes.layers[layer];
        let (before, after) = passes.values.split_at_mut(layer + 2);

        if self.kind == Kind::Fractional {
            let layer_factors = &mut passes.factors[layer];
            layer_factors.set(&self.steps[..=layer], self.order);
            let (earlier, later) = passes.changes.split_at_mut(layer);
            let change = &mut later[0];
            set_multiple(layer_factors.layer, h, change);
            for (past, earlier_change) in layer_factors.past.iter().zip(earlier) {
                add_multiple(-past, earlier_change, change);
            }
            after[0].clone_from(change);
        } else {
            set_multiple(self.steps[layer], h, &mut after[0]);
        }

        if self.kind != Kind::Densenet {
            add_multiple(1.0, &before[layer + 1], &mut after[0]);
        }
    }

    /// Computes the gradients after a forward pass, given the gradient with respect to the outputs.
    pub fn backward(&self, output_gradient: &[T], passes: &mut Passes<T>) {
        let depth = self.steps.len();
        passes.zero_gradients(self.parameters.len(), depth);
        self.backward_map(depth + 1, output_gradient, passes);

        let mut upstream = std::mem::take(&mut passes.scratch);
        for layer in (0..depth).rev() {
            self.backward_step(layer, passes, &mut upstream);
            self.activation
                .pull_back(&passes.layers[layer], &[], &mut upstream);
            self.backward_map(layer + 1, &upstream, passes);
        }

        upstream.clone_from(&passes.value_gradients[1]);
        self.activation
            .pull_back(&passes.values[1], &[], &mut upstream);
        self.backward_map(0, &upstream, passes);
        passes.scratch = upstream;
    }

    /// Backpropagates from `u_{l+1}` to `u_l`, `h_l` and the step sizes.
    fn backward_step(&self, layer: usize, passes: &mut Passes<T>, h_gradient: &mut Vec<T>) {
        let (before, after) = passes.value_gradients.split_at_mut(layer + 2);
        if self.kind != Kind::Densenet {
            add_multiple(1.0, &after[0], &mut before[layer + 1]);
        }
        if self.kind != Kind::Fractional {
            set_multiple(self.steps[layer], &after[0], h_gradient);
            passes.step_slopes[layer] = inner_product(&after[0], &passes.layers[layer]);
            return;
        }

        // Later changes also depend on d_l.
        let (changes, later_changes) = passes.change_gradients.split_at_mut(layer + 1);
        let change = &mut changes[layer];
        change.clone_from(&after[0]);
        for (later, factors) in later_changes.iter().zip(&passes.factors[layer + 1..]) {
            if let Some(past) = factors.past.get(layer) {
                add_multiple(-past, later, change);
            }
        }
        let layer_factors = &passes.factors[layer];
        set_multiple(layer_factors.layer, change, h_gradient);

        let factor_gradient = &mut passes.factor_gradient;
        factor_gradient.layer = inner_product(change, &passes.layers[layer]);
        factor_gradient.past.clear();
        for earlier in &passes.changes[..layer] {
            factor_gradient.past.push(-inner_product(change, earlier));
        }
        let steps = &self.steps[..=layer];
        layer_factors.pull_back(steps, self.order, factor_gradient, &mut passes.step_slopes);
    }

    /// Backpropagates from a map's outputs to its parameters and sources.
    fn backward_map(&self, map: usize, upstream: &[T], passes: &mut Passes<T>) {
        let Passes {
            values,
            value_gradients,
            gradient,
            transposed,
            ..
        } = passes;
        let map = &self.maps[map];

        for source in map.sources.clone() {
            let weights = map.weights(source);
            add_weights_gradient(
                &values[source],
                upstream,
                map.shape,
                &mut gradient[weights.clone()],
            );
            if source > 0 {
                let weights = &self.parameters[weights];
                add_input_gradient(
                    upstream,
                    weights,
                    map.shape,
                    transposed,
                    &mut value_gradients[source],
                );
            }
        }
        add_bias_gradient(upstream, &mut gradient[map.bias()]);
    }
}

/// The activations and gradients of a batch. The buffers are reused between batches.
#[derive(Clone, Debug, Default)]
pub struct Passes<T> {
    /// The inputs, then `u_0, …, u_L`, or `u_0, τ_0 h_0, …` in a [`Kind::Densenet`].
    values: Vec<Vec<T>>,
    /// The layer outputs `h_l`.
    layers: Vec<Vec<T>>,
    /// The change `d_l` in each layer of a [`Kind::Fractional`].
    changes: Vec<Vec<T>>,
    factors: Vec<Factors>,
    /// The network's outputs, of shape rows × outputs.
    pub outputs: Vec<T>,
    /// The gradient with respect to the parameters.
    pub gradient: Vec<T>,
    /// The gradient with respect to the step sizes.
    pub step_slopes: Vec<f64>,
    /// The gradients with respect to `values`, `changes` and one layer's factors.
    value_gradients: Vec<Vec<T>>,
    change_gradients: Vec<Vec<T>>,
    factor_gradient: Factors,
    scratch: Vec<T>,
    transposed: Vec<T>,
}

impl<T: Real> Passes<T> {
    fn resize(&mut self, depth: usize) {
        self.values.resize_with(depth + 2, Vec::new);
        self.layers.resize_with(depth, Vec::new);
        self.changes.resize_with(depth, Vec::new);
        self.change_gradients.resize_with(depth, Vec::new);
        self.factors.resize_with(depth, Factors::default);
    }

    fn zero_gradients(&mut self, parameters: usize, depth: usize) {
        self.gradient.clear();
        self.gradient.resize(parameters, T::ZERO);
        self.step_slopes.clear();
        self.step_slopes.resize(depth, 0.0);

        self.value_gradients.resize_with(depth + 2, Vec::new);
        for (value_gradients, values) in self.value_gradients.iter_mut().zip(&self.values) {
            value_gradients.clear();
            value_gradients.resize(values.len(), T::ZERO);
        }
    }
}

/// Computes to ← factor · from.
fn set_multiple<T: Real>(factor: f64, from: &[T], to: &mut Vec<T>) {
    let factor = T::from_f64(factor);
    to.resize(from.len(), T::ZERO);
    vectorised_call(
        #[inline(always)]
        || {
            for (to, from) in to.iter_mut().zip(from) {
                *to = factor * *from;
            }
        },
    );
}

/// Computes to ← to + factor · from.
fn add_multiple<T: Real>(factor: f64, from: &[T], to: &mut [T]) {
    let factor = T::from_f64(factor);
    vectorised_call(
        #[inline(always)]
        || {
            for (to, from) in to.iter_mut().zip(from) {
                *to += factor * *from;
            }
        },
    );
}

/// Returns Σ xᵢ yᵢ, using eight partial sums.
fn inner_product<T: Real>(x: &[T], y: &[T]) -> f64 {
    let (x_blocks, x_rest) = x.as_chunks::<8>();
    let (y_blocks, y_rest) = y.as_chunks::<8>();
    let mut sums = [T::ZERO; 8];
    vectorised_call(
        #[inline(always)]
        || {
            for (x_block, y_block) in x_blocks.iter().zip(y_blocks) {
                for lane in 0..8 {
                    sums[lane] += x_block[lane] * y_block[lane];
                }
            }
        },
    );

    let rest = x_rest.iter().zip(y_rest).map(|(x, y)| *x * *y);
    sums.into_iter().chain(rest).map(T::to_f64).sum()
}
