//! A small network of ReLU layers whose backward pass may choose what it sends through a kink.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::iter::repeat;
use std::mem::swap;

use harness_numerics::kernels::vectorised_call;
use harness_numerics::normal::paired;
use harness_numerics::real::Real;
use kit_nets::affine::{add_bias_gradient, add_input_slopes, add_weights_gradient};
use kit_nets::{Activation, Network, Targets, affine, loss};
use kit_tables::Labelled;
use kit_training::Examples;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::arithmetic::{Arithmetic, Inputs, affine as layer};
use crate::zeros::{Pixels, count_small};

/// d of the synthetic images.
const INPUTS: usize = 16;
/// Width of both hidden layers of the small network; those of others are multiples of it.
pub const HIDDEN: usize = 32;
const CLASSES: usize = 10;
/// B.
pub const BATCH: usize = 64;

/// What a backward pass sends through a ReLU whose argument is exactly 0, given the slope dh of
/// the loss in its value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Rule {
    /// s · dh, by the chain rule.
    Chain,
    /// s itself, as in the authors' code.
    Published,
}

/// A rule with s for each unit of both hidden layers.
#[derive(Clone, Debug, PartialEq)]
pub struct AtZero<T> {
    /// What is done with s.
    pub rule: Rule,
    /// s, layer by layer. In a larger network they repeat.
    pub slopes: [[T; HIDDEN]; 2],
}

impl<T: Real> AtZero<T> {
    /// The same s in every unit.
    pub fn all(rule: Rule, slope: f64) -> Self {
        let slopes = [[T::from_f64(slope); HIDDEN]; 2];
        Self { rule, slopes }
    }

    /// From the slopes of ReLU's values to those of its arguments.
    #[inline(always)]
    fn pull_back(&self, layer: usize, arguments: &[T], slopes: &mut [T]) {
        let (blocks, own) = (slopes.as_chunks_mut::<HIDDEN>().0, self.slopes[layer % 2]);
        for (slopes, arguments) in blocks.iter_mut().zip(arguments.as_chunks::<HIDDEN>().0) {
            for ((slope, z), s) in slopes.iter_mut().zip(arguments).zip(&own) {
                let at_zero = match self.rule {
                    Rule::Chain => *s * *slope,
                    Rule::Published => *s,
                };
                let elsewhere = if *z > T::ZERO { *slope } else { T::ZERO };
                *slope = if *z == T::ZERO { at_zero } else { elsewhere };
            }
        }
    }
}

/// A network with ten outputs: its forward pass in some arithmetic, its backward pass in the
/// numbers that this stands in.
#[derive(Clone, Debug)]
pub struct Model<A: Arithmetic> {
    arithmetic: A,
    /// Whether a batch normalisation without parameters stands before each ReLU.
    normalised: bool,
    /// Where the parameters stand.
    pub shape: Network<f64>,
    kept: Vec<A::Number>,
    inputs: Inputs<A::Number>,
    /// What each layer is given, and the outputs: rows × units.
    values: Vec<Vec<A::Number>>,
    /// What each hidden layer's ReLU was given: z, or the normalised z.
    pub arguments: Vec<Vec<A::Number>>,
    /// √(variance + 10⁻⁵) of each unit's z, layer by layer.
    roots: Vec<Vec<[A::Number; HIDDEN]>>,
    gradient: Vec<A::Number>,
    /// Room for the backward pass.
    slopes: [Vec<A::Number>; 3],
}

impl<A: Arithmetic> Model<A> {
    /// The network [d, 32, 32, 10] without parameters, which every pass is given.
    pub fn new(arithmetic: A, inputs: usize, normalised: bool) -> Self {
        Self::sized(arithmetic, inputs, normalised, [1, 2])
    }

    /// The same with `depth` hidden layers of `blocks` times 32 units.
    pub fn sized(
        arithmetic: A,
        inputs: usize,
        normalised: bool,
        [blocks, depth]: [usize; 2],
    ) -> Self {
        let widths = [vec![inputs], vec![blocks * HIDDEN; depth], vec![CLASSES]].concat();
        Self {
            arithmetic,
            normalised,
            shape: Network::dense(&widths, Activation::Identity),
            kept: Vec::new(),
            inputs: Inputs::default(),
            values: vec![Vec::new(); depth + 2],
            arguments: vec![Vec::new(); depth],
            roots: vec![vec![[A::Number::ONE; HIDDEN]; blocks]; depth],
            gradient: Vec::new(),
            slopes: Default::default(),
        }
    }

    /// Computes the outputs of a batch of inputs that have been [`kept`](Arithmetic::kept).
    pub fn forward(&mut self, parameters: &[A::Number], inputs: &[A::Number]) {
        let arithmetic = self.arithmetic;
        map_into(parameters, &mut self.kept, |it| arithmetic.kept(it));
        self.values[0].clear();
        self.values[0].extend_from_slice(inputs);
        let rows = inputs.len() / self.shape.inputs();
        for (place, places) in self.shape.places().iter().enumerate() {
            let ranges = [&places.weights, &places.bias];
            let [weights, bias] = ranges.map(|range| &self.kept[range.clone()]);
            self.inputs
                .read(&self.values[place], self.shape.shape(place).0);
            let after = &mut self.values[place + 1];
            let z = self.arguments.get_mut(place).unwrap_or(after);
            z.resize(rows * bias.len(), A::Number::ZERO);
            layer(arithmetic, &self.inputs, weights, bias, z);
            if let Some(z) = self.arguments.get_mut(place) {
                if self.normalised {
                    vectorised_call(
                        #[inline(always)]
                        || normalise(arithmetic, z.as_chunks_mut().0, &mut self.roots[place]),
                    );
                }
                map_into(z, &mut self.values[place + 1], positive_part);
            }
        }
    }

    /// Those of the last forward pass.
    fn outputs(&self) -> &[A::Number] {
        &self.values[self.values.len() - 1]
    }

    /// The hidden pre-activations that were exactly 0 in the last forward pass.
    pub fn zeros(&self) -> usize {
        let layers = self.arguments.iter();
        layers
            .map(|z| count_small(z, A::Number::ZERO) as usize)
            .sum()
    }

    /// What backpropagation gives for the gradient of the last batch's mean loss.
    pub fn backward(
        &mut self,
        targets: Targets<'_, A::Number>,
        at_zero: &AtZero<A::Number>,
    ) -> &[A::Number] {
        let zero = A::Number::ZERO;
        self.gradient.clear();
        self.gradient.resize(self.shape.parameters(), zero);
        let [slopes, next, transposed] = &mut self.slopes;
        slopes.clone_from(&self.values[self.values.len() - 1]);
        let share = 1.0 / targets.rows(CLASSES) as f64;
        targets.slopes(slopes, CLASSES, A::Number::from_f64(share));
        for (place, places) in self.shape.places().iter().enumerate().rev() {
            if let Some(arguments) = self.arguments.get(place) {
                vectorised_call(
                    #[inline(always)]
                    || {
                        at_zero.pull_back(place, arguments, slopes);
                        if self.normalised {
                            let slopes = slopes.as_chunks_mut().0;
                            denormalise(&self.roots[place], arguments.as_chunks().0, slopes);
                        }
                    },
                );
            }
            let (inputs, shape) = (&self.values[place], self.shape.shape(place));
            let [weights, bias] = [places.weights.clone(), places.bias.clone()];
            add_weights_gradient(inputs, slopes, shape, &mut self.gradient[weights.clone()]);
            add_bias_gradient(slopes, &mut self.gradient[bias]);
            if place > 0 {
                next.clear();
                next.resize(inputs.len(), zero);
                add_input_slopes(slopes, &self.kept[weights], shape, transposed, next);
                swap(slopes, next);
            }
        }
        &self.gradient
    }

    /// The share of examples whose class has the largest output; they are one batch.
    pub fn accuracy(&mut self, parameters: &[A::Number], examples: Examples<'_, A::Number>) -> f64 {
        self.forward(parameters, examples.inputs);
        let Targets::Classes(classes) = examples.targets else {
            return f64::NAN;
        };
        loss::count_correct(self.outputs(), CLASSES, classes) as f64 / classes.len() as f64
    }
}

/// out ← a function of each value.
fn map_into<T: Real>(values: &[T], out: &mut Vec<T>, function: impl Fn(T) -> T) {
    out.resize(values.len(), T::ZERO);
    vectorised_call(
        #[inline(always)]
        move || {
            for (out, value) in out.iter_mut().zip(values) {
                *out = function(*value);
            }
        },
    );
}

/// max(z, 0).
#[inline(always)]
fn positive_part<T: Real>(value: T) -> T {
    if value > T::ZERO { value } else { T::ZERO }
}

/// max(z, 0), in place.
pub fn relu<T: Real>(values: &mut [T]) {
    for value in values {
        *value = positive_part(*value);
    }
}

/// z ← R(R(z − R(mean))/√(variance + 10⁻⁵)) for every unit, with R the arithmetic's rounding. A
/// row of z has as many blocks as `roots`, which are written.
#[inline(always)]
fn normalise<A: Arithmetic>(
    arithmetic: A,
    blocks: &mut [[A::Number; HIDDEN]],
    roots: &mut [[A::Number; HIDDEN]],
) {
    let (step, floor) = (roots.len(), A::Number::from_f64(1e-5));
    let kept = |value| arithmetic.kept(value);
    for (block, out) in roots.iter_mut().enumerate() {
        let rows = || blocks[block..].iter().step_by(step);
        let means = column_means(rows(), rows(), |z, _| z);
        let variances = column_means(rows(), repeat(&means), |z, mean| (z - mean) * (z - mean));
        let roots = each(&variances, &[floor; HIDDEN], |a, b| (a + b).sqrt());
        for row in blocks[block..].iter_mut().step_by(step) {
            let centred = each(row, &means, |z, mean| kept(z - kept(mean)));
            *row = each(&centred, &roots, |z, root| kept(z / root));
        }
        *out = roots;
    }
}

/// From the slopes of the normalised z to those of z.
#[inline(always)]
fn denormalise<T: Real>(roots: &[[T; HIDDEN]], z: &[[T; HIDDEN]], slopes: &mut [[T; HIDDEN]]) {
    let step = roots.len();
    for (block, roots) in roots.iter().enumerate() {
        let rows = || z[block..].iter().step_by(step);
        let before = || slopes[block..].iter().step_by(step);
        let plain = column_means(before(), rows(), |slope, _| slope);
        let along = column_means(before(), rows(), |slope, z| slope * z);
        for (slopes, row) in slopes[block..].iter_mut().step_by(step).zip(rows()) {
            let parallel = each(row, &along, |z, along| z * along);
            let rest = each(&each(slopes, &plain, |a, b| a - b), &parallel, |a, b| a - b);
            *slopes = each(&rest, roots, |slope, root| slope / root);
        }
    }
}

/// Entry by entry.
#[inline(always)]
fn each<T: Real, const N: usize>(a: &[T; N], b: &[T; N], of: impl Fn(T, T) -> T) -> [T; N] {
    let mut out = *a;
    for (a, b) in out.iter_mut().zip(b) {
        *a = of(*a, *b);
    }
    out
}

/// For each column of two matrices, the mean of a function of their entries.
#[inline(always)]
fn column_means<'a, T: Real, const N: usize>(
    rows: impl ExactSizeIterator<Item = &'a [T; N]>,
    others: impl Iterator<Item = &'a [T; N]>,
    of: impl Fn(T, T) -> T + Copy,
) -> [T; N] {
    let (count, mut sums) = (T::from_f64(rows.len() as f64), [T::ZERO; N]);
    for (row, other) in rows.zip(others) {
        sums = each(&sums, &each(row, other, of), |a, b| a + b);
    }
    each(&sums, &[count; N], |sum, count| sum / count)
}

/// Random images of 16 pixels whose classes come from a random ReLU network.
pub fn task(samples: usize, pixels: Pixels, rng: &mut ChaCha8Rng) -> Labelled {
    const UNITS: usize = 24;
    let first = paired(rng, 1.0, INPUTS * UNITS);
    let second = paired(rng, 1.0, UNITS * CLASSES);
    let mut levels = vec![0; samples * INPUTS];
    pixels.draw(rng, &mut levels);
    let pixel = |level: &u8| f64::from(*level) / 255.0;
    let inputs: Vec<f64> = levels.iter().map(pixel).collect();
    let centred: Vec<f64> = inputs.iter().map(|pixel| pixel - 0.5).collect();
    let (mut hidden, mut scores) = (Vec::new(), Vec::new());
    affine::affine(&centred, &first, &[], (INPUTS, UNITS), &mut hidden);
    relu(&mut hidden);
    affine::affine(&hidden, &second, &[], (UNITS, CLASSES), &mut scores);
    // Without their means a few classes would take nearly all images.
    let scores: &[[f64; CLASSES]] = scores.as_chunks().0;
    let means = column_means(scores.iter(), scores.iter(), |score, _| score);
    let centred = scores.iter().map(|row| each(row, &means, |a, b| a - b));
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
    use crate::zeros::Draw;

    #[test]
    fn backpropagation_is_the_slope_of_the_loss() {
        for (normalised, size) in [(false, [1, 2]), (true, [1, 2]), (true, [2, 3])] {
            let mut rng = ChaCha8Rng::seed_from_u64(3);
            let examples = task(8, Pixels::Grey, &mut rng);
            let targets = Targets::Classes(&examples.classes);
            let mut model = Model::sized(Double, INPUTS, normalised, size);
            let parameters = Draw::Fine.parameters(&model.shape, &mut rng);
            let at_zero = AtZero::all(Rule::Chain, 0.0);
            model.forward(&parameters, &examples.inputs);
            let gradient = model.backward(targets, &at_zero).to_vec();
            for place in (0..parameters.len()).step_by(97) {
                let mut loss = |by: f64| {
                    let mut moved = parameters.clone();
                    moved[place] += by;
                    model.forward(&moved, &examples.inputs);
                    targets.total(&mut model.outputs().to_vec(), CLASSES) / 8.0
                };
                let slope = (loss(1e-6) - loss(-1e-6)) / 2e-6;
                assert!((gradient[place] - slope).abs() < 1e-7, "{place}: {slope}");
            }
        }
    }
}
