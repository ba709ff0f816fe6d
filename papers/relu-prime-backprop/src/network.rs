//! A small ReLU network whose backward pass has a configurable rule at the kink.
//!
//! Numbered comments quote the pseudo-code of the paper's page. The experiment on convergence uses
//! the same rule on a network with 17 weights, in `stationarity.rs`.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::iter::repeat;
use std::mem::swap;

use harness_numerics::kernels::widest_call;
use harness_numerics::normal::normal_vector;
use harness_numerics::real::Real;
use kit_nets::affine::{add_bias_gradient, add_input_gradient, add_weights_gradient};
use kit_nets::{Activation, Network, Targets, affine, loss};
use kit_tables::Labelled;
use kit_training::Examples;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::arithmetic::{Arithmetic, Inputs, affine as layer};
use crate::draws::Pixels;

/// The dimension d of the synthetic images.
const INPUTS: usize = 16;
/// The width of the hidden layers.
pub const HIDDEN: usize = 32;
const CLASSES: usize = 10;
/// The batch size B.
pub const BATCH: usize = 64;

/// A network with ten outputs. The forward pass uses the simulated arithmetic, and the backward
/// pass uses its underlying hardware type.
#[derive(Clone, Debug)]
pub struct Model<A: Arithmetic> {
    arithmetic: A,
    /// Whether a parameter-free batch normalisation precedes each ReLU.
    normalised: bool,
    /// The architecture and parameter layout.
    pub shape: Network<f64>,
    rounded_parameters: Vec<A::Number>,
    inputs: Inputs<A::Number>,
    /// Each layer's inputs, followed by the network's outputs, of shape rows × units.
    values: Vec<Vec<A::Number>>,
    /// The inputs of each hidden layer's ReLU: z, or the normalised z.
    pub arguments: Vec<Vec<A::Number>>,
    /// √(variance + 10⁻⁵) of each unit's z, by layer.
    deviations: [[A::Number; HIDDEN]; 2],
    gradient: Vec<A::Number>,
    /// Buffers for the backward pass.
    buffers: [Vec<A::Number>; 3],
}

impl<A: Arithmetic> Model<A> {
    /// Runs the forward pass on inputs already rounded by [`kept`](Arithmetic::kept).
    pub fn forward(&mut self, parameters: &[A::Number], inputs: &[A::Number]) {
        let arithmetic = self.arithmetic;
        map_into(parameters, &mut self.rounded_parameters, |value| {
            arithmetic.kept(value)
        });

        // 2: h[0] ← a random batch
        self.values[0].clear();
        self.values[0].extend_from_slice(inputs);
        let rows = inputs.len() / self.shape.inputs();

        // 3: for l = 1, …, L:  z[l] ← h[l−1] W[l];  h[l] ← max(z[l], 0)
        for (index, layout) in self.shape.parameter_ranges().iter().enumerate() {
            let weights = &self.rounded_parameters[layout.weights.clone()];
            let bias = &self.rounded_parameters[layout.bias.clone()];
            self.inputs
                .read(&self.values[index], self.shape.shape(index).0);

            // The output layer has no ReLU, so it writes its values directly.
            let after = &mut self.values[index + 1];
            let z = self.arguments.get_mut(index).unwrap_or(after);
            z.resize(rows * bias.len(), A::Number::ZERO);
            layer(arithmetic, &self.inputs, weights, bias, z);

            if let Some(z) = self.arguments.get_mut(index) {
                if self.normalised {
                    widest_call(
                        #[inline(always)]
                        || normalise(arithmetic, z.as_chunks_mut().0, &mut self.deviations[index]),
                    );
                }
                map_into(z, &mut self.values[index + 1], positive_part);
            }
        }
    }

    /// Returns the backpropagated gradient of the last batch's mean loss.
    pub fn backward(
        &mut self,
        targets: Targets<'_, A::Number>,
        at_zero: &AtZero<A::Number>,
    ) -> &[A::Number] {
        let zero = A::Number::ZERO;
        self.gradient.clear();
        self.gradient.resize(self.shape.parameters(), zero);
        let [upstream, next, transposed] = &mut self.buffers;

        // 4: g ← derivative of the loss with respect to h[L]
        // This starts at the linear output layer, which the pseudo-code omits.
        upstream.clone_from(&self.values[self.values.len() - 1]);
        let scale = 1.0 / targets.rows(CLASSES) as f64;
        targets.loss_gradient(upstream, CLASSES, A::Number::from_f64(scale));

        // 5: for l = L, …, 1:
        for (index, layout) in self.shape.parameter_ranges().iter().enumerate().rev() {
            // 6: d ← g · (1 where z[l] > 0,  s where z[l] = 0,  else 0)
            if let Some(arguments) = self.arguments.get(index) {
                widest_call(
                    #[inline(always)]
                    || {
                        at_zero.backward(index, arguments, upstream);
                        if self.normalised {
                            let upstream = upstream.as_chunks_mut().0;
                            denormalise(&self.deviations[index], arguments.as_chunks().0, upstream);
                        }
                    },
                );
            }

            // 8: W[l] ← W[l] − αₖ·h[l−1]ᵀ d
            // The caller takes this step with the returned gradient.
            let inputs = &self.values[index];
            let shape = self.shape.shape(index);
            let weights = layout.weights.clone();
            add_weights_gradient(inputs, upstream, shape, &mut self.gradient[weights.clone()]);
            add_bias_gradient(upstream, &mut self.gradient[layout.bias.clone()]);

            // 7: g ← d W[l]ᵀ
            if index > 0 {
                next.clear();
                next.resize(inputs.len(), zero);
                add_input_gradient(
                    upstream,
                    &self.rounded_parameters[weights],
                    shape,
                    transposed,
                    next,
                );
                swap(upstream, next);
            }
        }
        &self.gradient
    }

    /// Creates the network [d, 32, 32, 10]. The parameters are passed to each forward pass.
    pub fn new(arithmetic: A, inputs: usize, normalised: bool) -> Self {
        let widths = [inputs, HIDDEN, HIDDEN, CLASSES];
        Self {
            arithmetic,
            normalised,
            shape: Network::dense(&widths, Activation::Identity),
            rounded_parameters: Vec::new(),
            inputs: Inputs::default(),
            values: vec![Vec::new(); 4],
            arguments: vec![Vec::new(); 2],
            deviations: [[A::Number::ONE; HIDDEN]; 2],
            gradient: Vec::new(),
            buffers: Default::default(),
        }
    }

    /// Returns the outputs of the last forward pass.
    fn outputs(&self) -> &[A::Number] {
        &self.values[self.values.len() - 1]
    }

    /// Counts the hidden pre-activations that were exactly 0 in the last forward pass.
    pub fn zeros(&self) -> usize {
        let count = |z: &Vec<A::Number>| z.iter().filter(|z| **z == A::Number::ZERO).count();
        widest_call(
            #[inline(always)]
            || self.arguments.iter().map(count).sum(),
        )
    }

    /// Returns the fraction of correctly classified examples, evaluated as a single batch.
    pub fn accuracy(&mut self, parameters: &[A::Number], examples: Examples<'_, A::Number>) -> f64 {
        self.forward(parameters, examples.inputs);
        let Targets::Classes(classes) = examples.targets else {
            return f64::NAN;
        };
        loss::count_correct(self.outputs(), CLASSES, classes) as f64 / classes.len() as f64
    }
}

/// The value backpropagated through a ReLU whose input is exactly 0, given the upstream derivative
/// g.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Rule {
    /// s · g, by the chain rule.
    Chain,
    /// s itself, as in the authors' code.
    Published,
}

/// A rule together with s for each unit of both hidden layers.
#[derive(Clone, Debug, PartialEq)]
pub struct AtZero<T> {
    /// The rule that applies s.
    pub rule: Rule,
    /// The values s, by layer.
    pub slopes: [[T; HIDDEN]; 2],
}

impl<T: Real> AtZero<T> {
    /// Uses the same s in every unit.
    pub fn all(rule: Rule, slope: f64) -> Self {
        let slopes = [[T::from_f64(slope); HIDDEN]; 2];
        Self { rule, slopes }
    }

    /// Backpropagates from the ReLU's outputs to its inputs.
    #[inline(always)]
    fn backward(&self, layer: usize, arguments: &[T], upstream: &mut [T]) {
        let (blocks, _) = upstream.as_chunks_mut::<HIDDEN>();
        let kink_slopes = self.slopes[layer];
        for (upstream, arguments) in blocks.iter_mut().zip(arguments.as_chunks::<HIDDEN>().0) {
            for ((derivative, z), s) in upstream.iter_mut().zip(arguments).zip(&kink_slopes) {
                let at_zero = match self.rule {
                    Rule::Chain => *s * *derivative,
                    Rule::Published => *s,
                };
                let elsewhere = if *z > T::ZERO { *derivative } else { T::ZERO };
                *derivative = if *z == T::ZERO { at_zero } else { elsewhere };
            }
        }
    }
}

/// Writes `function` of each value to `out`.
fn map_into<T: Real>(values: &[T], out: &mut Vec<T>, function: impl Fn(T) -> T) {
    out.resize(values.len(), T::ZERO);
    widest_call(
        #[inline(always)]
        move || {
            for (out, value) in out.iter_mut().zip(values) {
                *out = function(*value);
            }
        },
    );
}

/// Returns max(z, 0).
#[inline(always)]
fn positive_part<T: Real>(value: T) -> T {
    if value > T::ZERO { value } else { T::ZERO }
}

/// Applies max(z, 0) in place.
pub fn relu<T: Real>(values: &mut [T]) {
    for value in values {
        *value = positive_part(*value);
    }
}

/// Computes z ← R(R(z − R(mean))/√(variance + 10⁻⁵)) for every unit, where R is the format's
/// rounding. The square roots are written to `deviations`.
#[inline(always)]
fn normalise<A: Arithmetic>(
    arithmetic: A,
    rows: &mut [[A::Number; HIDDEN]],
    deviations: &mut [A::Number; HIDDEN],
) {
    let epsilon = A::Number::from_f64(1e-5);
    let round = |value| arithmetic.kept(value);
    let means = column_means(rows.iter(), rows.iter(), |z, _| z);
    let variances = column_means(rows.iter(), repeat(&means), |z, mean| {
        (z - mean) * (z - mean)
    });
    *deviations = zip_map(&variances, &[epsilon; HIDDEN], |a, b| (a + b).sqrt());

    for row in rows {
        let centred = zip_map(row, &means, |z, mean| round(z - round(mean)));
        *row = zip_map(&centred, deviations, |z, deviation| round(z / deviation));
    }
}

/// Backpropagates from the normalised z to z.
#[inline(always)]
fn denormalise<T: Real>(deviations: &[T; HIDDEN], z: &[[T; HIDDEN]], upstream: &mut [[T; HIDDEN]]) {
    let mean_gradient = column_means(upstream.iter(), z.iter(), |derivative, _| derivative);
    let projection = column_means(upstream.iter(), z.iter(), |derivative, z| derivative * z);

    for (upstream, row) in upstream.iter_mut().zip(z) {
        let parallel = zip_map(row, &projection, |z, projection| z * projection);
        let rest = zip_map(
            &zip_map(upstream, &mean_gradient, |a, b| a - b),
            &parallel,
            |a, b| a - b,
        );
        *upstream = zip_map(&rest, deviations, |derivative, deviation| {
            derivative / deviation
        });
    }
}

/// Combines two arrays elementwise.
#[inline(always)]
fn zip_map<T: Real, const N: usize>(
    a: &[T; N],
    b: &[T; N],
    function: impl Fn(T, T) -> T,
) -> [T; N] {
    let mut out = *a;
    for (a, b) in out.iter_mut().zip(b) {
        *a = function(*a, *b);
    }
    out
}

/// Returns the column means of a function of two matrices' entries.
#[inline(always)]
fn column_means<'a, T: Real, const N: usize>(
    rows: impl ExactSizeIterator<Item = &'a [T; N]>,
    others: impl Iterator<Item = &'a [T; N]>,
    function: impl Fn(T, T) -> T + Copy,
) -> [T; N] {
    let count = T::from_f64(rows.len() as f64);
    let mut sums = [T::ZERO; N];
    for (row, other) in rows.zip(others) {
        sums = zip_map(&sums, &zip_map(row, other, function), |a, b| a + b);
    }
    zip_map(&sums, &[count; N], |sum, count| sum / count)
}

/// Draws random 16-pixel images, labelled by a random ReLU network.
pub fn task(samples: usize, pixels: Pixels, rng: &mut ChaCha8Rng) -> Labelled {
    const UNITS: usize = 24;
    let first = normal_vector(rng, 1.0, INPUTS * UNITS);
    let second = normal_vector(rng, 1.0, UNITS * CLASSES);

    let mut levels = vec![0; samples * INPUTS];
    pixels.draw(rng, &mut levels);
    let inputs: Vec<f64> = levels
        .iter()
        .map(|level| f64::from(*level) / 255.0)
        .collect();

    let centred: Vec<f64> = inputs.iter().map(|pixel| pixel - 0.5).collect();
    let mut hidden = Vec::new();
    let mut scores = Vec::new();
    affine::affine(&centred, &first, &[], (INPUTS, UNITS), &mut hidden);
    relu(&mut hidden);
    affine::affine(&hidden, &second, &[], (UNITS, CLASSES), &mut scores);

    // Centre the scores, or a few classes would take nearly all images.
    let scores: &[[f64; CLASSES]] = scores.as_chunks().0;
    let means = column_means(scores.iter(), scores.iter(), |score, _| score);
    let centred = scores.iter().map(|row| zip_map(row, &means, |a, b| a - b));
    let classes = centred.map(|row| loss::argmax(&row) as u32).collect();
    Labelled {
        width: INPUTS,
        inputs,
        classes,
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::*;
    use crate::arithmetic::Double;
    use crate::draws::Draw;

    #[test]
    fn backpropagation_is_the_slope_of_the_loss() {
        for normalised in [false, true] {
            let mut rng = ChaCha8Rng::seed_from_u64(3);
            let examples = task(8, Pixels::Grey, &mut rng);
            let targets = Targets::Classes(&examples.classes);
            let mut model = Model::new(Double, INPUTS, normalised);
            let parameters = Draw::Fine.parameters(&model.shape, &mut rng);
            let at_zero = AtZero::all(Rule::Chain, 0.0);
            model.forward(&parameters, &examples.inputs);
            let gradient = model.backward(targets, &at_zero).to_vec();
            for index in (0..parameters.len()).step_by(97) {
                let mut loss = |offset: f64| {
                    let mut shifted = parameters.clone();
                    shifted[index] += offset;
                    model.forward(&shifted, &examples.inputs);
                    targets.total(&mut model.outputs().to_vec(), CLASSES) / 8.0
                };
                let slope = (loss(1e-6) - loss(-1e-6)) / 2e-6;
                assert!((gradient[index] - slope).abs() < 1e-7, "{index}: {slope}");
            }
        }
    }
}
