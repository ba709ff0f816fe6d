//! Networks whose layers are time steps of a differential equation, with exact gradients.
//!
//! `u_0 = σ(x W + b_in)`, `h_l = σ(u_l K_l + b_l)`, outputs `u_L V + c`. What `h_l` does to the state depends on
//! the [`Kind`].

use std::ops::Range;

use harness_numerics::kernels::vectorised_call;
use harness_numerics::products::{View, add_product};
use harness_numerics::random::standard_normal;
use harness_numerics::real::Real;
use kit_nets::Activation;
use kit_nets::affine::{add_bias_gradient, add_input_slopes, add_weights_gradient};
use rand::Rng;
use serde::Deserialize;

use crate::fractional::Factors;

/// How a layer changes the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// `u_{l+1} = u_l + τ_l h_l`.
    Resnet,
    /// `u_{l+1} = u_l + d_l`, where `d_l` contains all earlier changes: [`Factors`].
    Fractional,
    /// A layer and the outputs read `u_0, τ_0 h_0, τ_1 h_1, …` side by side.
    Densenet,
}

/// How the hidden layers start; w is the width.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Layers {
    /// N(0, 1/fan-in) with tanh.
    Plain,
    /// 0.3 N(0, 1/w) − ½ I with tanh: with steps of 1, gradients vanish.
    Contracting,
    /// N(0, 1/w) with `ReLU`: with steps of 1, gradients explode.
    Expanding,
}

/// An affine map of some of the [`Passes`]' values.
#[derive(Clone, Debug)]
struct Map {
    /// What it reads: 0 is the network's inputs, 1 is `u_0`.
    sources: Range<usize>,
    /// Numbers in a row of each source, and in a row of what it gives.
    shape: (usize, usize),
    /// Where its parameters begin: a matrix for each source, then the bias.
    start: usize,
}

impl Map {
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
        out.clear();
        // The bias in every row, by doubling.
        let size = values[self.sources.start].len() / width * columns;
        out.extend_from_slice(&parameters[self.bias()][..columns.min(size)]);
        while out.len() < size {
            out.extend_from_within(..out.len().min(size - out.len()));
        }
        for source in self.sources.clone() {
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
    /// How a layer changes the state.
    pub kind: Kind,
    /// γ, for [`Kind::Fractional`].
    pub order: f64,
    activation: Activation<T>,
    /// The first one gives `u_0`, the last one the outputs.
    maps: Vec<Map>,
    /// W and `b_in`, each `K_l` with its `b_l`, V and c; all row-major.
    pub parameters: Vec<T>,
    /// τ.
    pub steps: Vec<f64>,
}

impl<T: Real> Network<T> {
    /// With parameters 0. `widths` are those of inputs, hidden layers and outputs.
    pub fn new(
        (kind, order): (Kind, f64),
        layers: Layers,
        widths: [usize; 3],
        steps: Vec<f64>,
    ) -> Self {
        let [inputs, width, outputs] = widths;
        let depth = steps.len();
        let mut start = 0;
        let mut map = |first: usize, last: usize, shape: (usize, usize)| {
            let sources = if kind == Kind::Densenet {
                first..last + 1
            } else {
                last..last + 1
            };
            let map = Map {
                sources,
                shape,
                start,
            };
            start = map.bias().end;
            map
        };
        let mut maps = vec![map(0, 0, (inputs, width))];
        maps.extend((1..=depth).map(|layer| map(1, layer, (width, width))));
        maps.push(map(1, depth + 1, (width, outputs)));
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

    /// Draws all weights; biases stay 0.
    pub fn draw(&mut self, layers: Layers, rng: &mut impl Rng) {
        let last = self.maps.len() - 1;
        for (place, map) in self.maps.iter().enumerate() {
            let contracts = layers == Layers::Contracting && (1..last).contains(&place);
            let deviation = if contracts { 0.3 } else { 1.0 }
                / ((map.shape.0 * map.sources.len()) as f64).sqrt();
            for entry in map.start..map.bias().start {
                let is_diagonal = (entry - map.start) % (map.shape.1 + 1) == 0;
                let middle = if contracts && is_diagonal { -0.5 } else { 0.0 };
                self.parameters[entry] = T::from_f64(middle + deviation * standard_normal(rng));
            }
        }
    }

    /// Computes the outputs of a batch of inputs.
    pub fn forward(&self, inputs: &[T], passes: &mut Passes<T>) {
        let depth = self.steps.len();
        passes.values.resize_with(depth + 2, Vec::new);
        for list in [
            &mut passes.layers,
            &mut passes.changes,
            &mut passes.change_slopes,
        ] {
            list.resize_with(depth, Vec::new);
        }
        passes.factors.resize_with(depth, Factors::default);
        let Passes {
            values,
            layers,
            changes,
            factors,
            ..
        } = passes;
        values[0].clear();
        values[0].extend_from_slice(inputs);
        let (source, states) = values.split_at_mut(1);
        self.maps[0].apply(&self.parameters, source, &mut states[0]);
        self.activation.apply(&mut states[0]);
        for layer in 0..depth {
            let h = &mut layers[layer];
            self.maps[layer + 1].apply(&self.parameters, values, h);
            self.activation.apply(h);
            let own = &mut factors[layer];
            let (before, after) = values.split_at_mut(layer + 2);
            if self.kind == Kind::Fractional {
                own.set(&self.steps[..=layer], self.order);
                let (earlier, later) = changes.split_at_mut(layer);
                let change = &mut later[0];
                set_multiple(own.layer, h, change);
                for (past, earlier_change) in own.past.iter().zip(earlier) {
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
        self.maps[depth + 1].apply(&self.parameters, values, &mut passes.outputs);
    }

    /// Computes the gradient of a loss after a forward pass, given its slopes in the outputs.
    pub fn backward(&self, output_slopes: &[T], passes: &mut Passes<T>) {
        let depth = self.steps.len();
        passes.gradient.clear();
        passes.gradient.resize(self.parameters.len(), T::ZERO);
        passes.slopes.resize_with(depth + 2, Vec::new);
        for (slopes, values) in passes.slopes.iter_mut().zip(&passes.values) {
            slopes.clear();
            slopes.resize(values.len(), T::ZERO);
        }
        passes.step_slopes.clear();
        passes.step_slopes.resize(depth, 0.0);
        self.back_through(depth + 1, output_slopes, passes);
        let mut back = std::mem::take(&mut passes.scratch);
        for layer in (0..depth).rev() {
            self.back_through_step(layer, passes, &mut back);
            self.activation
                .pull_back(&passes.layers[layer], &[], &mut back);
            self.back_through(layer + 1, &back, passes);
        }
        back.clone_from(&passes.slopes[1]);
        self.activation.pull_back(&passes.values[1], &[], &mut back);
        self.back_through(0, &back, passes);
        passes.scratch = back;
    }

    /// From the slopes in `u_{l+1}` to those in `u_l`, `h_l` and the steps.
    fn back_through_step(&self, layer: usize, passes: &mut Passes<T>, h_slopes: &mut Vec<T>) {
        let (before, after) = passes.slopes.split_at_mut(layer + 2);
        if self.kind != Kind::Densenet {
            add_multiple(1.0, &after[0], &mut before[layer + 1]);
        }
        if self.kind != Kind::Fractional {
            set_multiple(self.steps[layer], &after[0], h_slopes);
            passes.step_slopes[layer] = inner_product(&after[0], &passes.layers[layer]);
            return;
        }
        // Later changes contain d_l, too.
        let (changes, later_changes) = passes.change_slopes.split_at_mut(layer + 1);
        let change = &mut changes[layer];
        change.clone_from(&after[0]);
        for (later, factors) in later_changes.iter().zip(&passes.factors[layer + 1..]) {
            if let Some(past) = factors.past.get(layer) {
                add_multiple(-past, later, change);
            }
        }
        let own = &passes.factors[layer];
        set_multiple(own.layer, change, h_slopes);
        let in_factor = inner_product(change, &passes.layers[layer]);
        let earlier = passes.changes[..layer].iter();
        let in_past = earlier.map(|earlier| -inner_product(change, earlier));
        passes.factor_slopes.layer = in_factor;
        passes.factor_slopes.past.clear();
        passes.factor_slopes.past.extend(in_past);
        let (steps, slopes) = (&self.steps[..=layer], &passes.factor_slopes);
        own.pull_back(steps, self.order, slopes, &mut passes.step_slopes);
    }

    /// Adds the slopes of a map's parameters and sources, given those of what it gave.
    fn back_through(&self, map: usize, given: &[T], passes: &mut Passes<T>) {
        let Passes {
            values,
            slopes,
            gradient,
            transposed,
            ..
        } = passes;
        let map = &self.maps[map];
        for source in map.sources.clone() {
            let weights = map.weights(source);
            add_weights_gradient(
                &values[source],
                given,
                map.shape,
                &mut gradient[weights.clone()],
            );
            if source > 0 {
                let weights = &self.parameters[weights];
                add_input_slopes(given, weights, map.shape, transposed, &mut slopes[source]);
            }
        }
        add_bias_gradient(given, &mut gradient[map.bias()]);
    }
}

/// What the passes over a batch compute. Its room is kept from batch to batch.
#[derive(Clone, Debug, Default)]
pub struct Passes<T> {
    /// The inputs, then `u_0, …, u_L`, or `u_0, τ_0 h_0, …` in a [`Kind::Densenet`].
    values: Vec<Vec<T>>,
    /// `h_l`.
    layers: Vec<Vec<T>>,
    /// What each layer of a [`Kind::Fractional`] adds: `d_l`.
    changes: Vec<Vec<T>>,
    factors: Vec<Factors>,
    /// What the network gives: rows × outputs.
    pub outputs: Vec<T>,
    /// The gradient in the parameters.
    pub gradient: Vec<T>,
    /// The gradient in the steps.
    pub step_slopes: Vec<f64>,
    /// Slopes of the loss in `values`, `changes` and the factors of a layer.
    slopes: Vec<Vec<T>>,
    change_slopes: Vec<Vec<T>>,
    factor_slopes: Factors,
    scratch: Vec<T>,
    transposed: Vec<T>,
}

impl<T: Real> Passes<T> {
    /// The length of the loss's slope in `u_l`, over the whole batch.
    pub fn slope(&self, state: usize) -> f64 {
        let slopes = &self.slopes[state + 1];
        inner_product(slopes, slopes).sqrt()
    }
}

/// to ← factor · from.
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

/// to ← to + factor · from.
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

/// Σ xᵢ yᵢ, in eight partial sums.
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
