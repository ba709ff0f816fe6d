//! The objective of [`NetworkModel`](crate::problems::classifier::NetworkModel) in single precision, with fused
//! multiply-add.
//!
//! A node's batch is too small to fill the SIMD lanes of `kit-layers`. So the lanes hold a panel of 16
//! units, and the batch takes the place of the weights in its linear layers.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::kernels::vectorised_call;
use kit_layers::cross_entropy::loss_and_gradient;
use kit_layers::lanes::{Buffer, LANES, Lanes, ZERO};
use kit_layers::linear;
use kit_nets::loss::argmax;
use kit_nets::{Activation, Network, gather};
use kit_tables::Labelled;
use rand::Rng;

use crate::problems::classifier::CLASSES;
use crate::problems::gradients::Gradients;

/// The parameters or their gradient, padded with zeros to whole panels.
#[derive(Clone, Debug)]
struct Layers {
    /// Panels × (inputs + 1); the last row of a panel holds its biases.
    first: Buffer,
    /// One row per hidden unit, with the classes in the lanes.
    second: Buffer,
    biases: Lanes,
}

/// The mean cross-entropy of a classifier with one hidden layer of rectified linear units.
#[derive(Clone, Debug)]
pub struct FusedClassifier {
    /// The number of inputs plus 1.
    width: usize,
    hidden: usize,
    /// The rows, each followed by a 1.
    inputs: Vec<f32>,
    classes: Vec<u8>,
    weights: Layers,
    /// The second layer's transpose, as panels × classes.
    transposed: Buffer,
    gradient: Layers,
    batch: Vec<f32>,
    labels: Vec<u8>,
    /// The hidden activations and their gradient, as panels × rows.
    units: [Buffer; 2],
    /// The logits of each row, and later their gradient.
    logits: Buffer,
    /// That gradient as classes × rows.
    errors: Vec<f32>,
}

impl FusedClassifier {
    /// Creates a network with `hidden` units and a softmax over 10 classes.
    pub fn new(rows: &Labelled, hidden: usize) -> Self {
        let width = rows.width + 1;
        let panels = hidden.div_ceil(LANES);
        let mut inputs = Vec::with_capacity(rows.rows() * width);
        for row in rows.inputs.chunks_exact(rows.width) {
            inputs.extend(row.iter().map(|input| *input as f32));
            inputs.push(1.0);
        }

        let weights = Layers {
            first: Buffer::new(panels * width),
            second: Buffer::new(panels * LANES),
            biases: ZERO,
        };
        Self {
            width,
            hidden,
            inputs,
            classes: rows.classes.iter().map(|class| *class as u8).collect(),
            gradient: weights.clone(),
            weights,
            transposed: Buffer::new(panels * CLASSES),
            batch: Vec::new(),
            labels: Vec::new(),
            units: Default::default(),
            logits: Buffer::default(),
            errors: Vec::new(),
        }
    }

    /// Draws parameters by He initialisation.
    pub fn initial(&self, rng: &mut impl Rng) -> Vec<f64> {
        let relu = Activation::Relu { slope_at_zero: 0.0 };
        let network = Network::<f32>::dense(&[self.width - 1, self.hidden, CLASSES], relu);
        network
            .normal(2.0, rng)
            .into_iter()
            .map(f64::from)
            .collect()
    }

    /// Returns the mean loss and the accuracy.
    pub fn measure(&mut self, point: &[f64]) -> (f64, f64) {
        /// The number of rows per forward pass.
        const CHUNK: usize = 48;
        self.load(point);
        let rows: Vec<u32> = (0..self.classes.len() as u32).collect();

        let mut total = 0.0;
        let mut correct = 0_u32;
        for rows in rows.chunks(CHUNK) {
            self.forward(rows);
            for (logits, label) in self.logits.iter().zip(&self.labels) {
                correct += u32::from(argmax(&logits[..CLASSES]) == usize::from(*label));
            }
            total += self.cross_entropy();
        }

        let count = rows.len() as f64;
        (total / count, f64::from(correct) / count)
    }

    /// Rounds the parameters and arranges them in panels.
    fn load(&mut self, point: &[f64]) {
        let Self { width, hidden, .. } = *self;
        let (first, second) = point.split_at(width * hidden);
        let (second, biases) = second.as_chunks::<CLASSES>().0.split_at(hidden);
        let panels = &mut *self.weights.first;
        let transposed = &mut *self.transposed;

        vectorised_call(
            #[inline(always)]
            || {
                for (input, row) in first.chunks_exact(hidden).enumerate() {
                    let (full, rest) = row.as_chunks::<LANES>();
                    for (panel, values) in full.iter().enumerate() {
                        round_into(values, &mut panels[panel * width + input]);
                    }
                    if !rest.is_empty() {
                        round_into(rest, &mut panels[full.len() * width + input]);
                    }
                }
            },
        );

        for (unit, (lanes, row)) in self.weights.second.iter_mut().zip(second).enumerate() {
            round_into(row, lanes);
            for (column, weight) in transposed[unit / LANES * CLASSES..][..CLASSES]
                .iter_mut()
                .zip(&*lanes)
            {
                column[unit % LANES] = *weight;
            }
        }
        round_into(&biases[0], &mut self.weights.biases);
    }

    /// Computes the logits of some rows.
    fn forward(&mut self, rows: &[u32]) {
        gather(&self.inputs, self.width, rows, &mut self.batch);
        self.labels.clear();
        self.labels
            .extend(rows.iter().map(|row| self.classes[*row as usize]));

        let [units, _] = &mut self.units;
        units.reuse(self.hidden.div_ceil(LANES) * rows.len());
        linear::relu_forward(&self.batch, self.width, &self.weights.first, units);

        self.logits.reuse(rows.len());
        self.logits.fill(self.weights.biases);
        for (units, weights) in units
            .chunks(rows.len())
            .zip(self.weights.second.chunks(LANES))
        {
            linear::add_forward(units.as_flattened(), LANES, weights, &mut self.logits);
        }
    }

    /// Returns the sum of the batch's losses, and replaces the logits by its gradient.
    fn cross_entropy(&mut self) -> f64 {
        let mut total = 0.0;
        for (rows, labels) in self.logits.chunks_mut(LANES).zip(self.labels.chunks(LANES)) {
            // The loss needs the examples in the lanes, so transpose before it and back afterwards.
            let mut columns = [ZERO; CLASSES];
            for (lane, row) in (0..LANES).zip(&*rows) {
                for (column, logit) in columns.iter_mut().zip(row) {
                    column[lane] = *logit;
                }
            }
            total += loss_and_gradient(&mut columns, labels, 1.0);
            for (lane, row) in (0..LANES).zip(rows) {
                for (column, logit) in columns.iter().zip(row) {
                    *logit = column[lane];
                }
            }
        }
        total
    }

    /// Computes the parameters' gradient from that of the logits.
    fn backward(&mut self) {
        let [units, upstream] = &mut self.units;
        let gradient = &mut self.gradient;
        let logits = &*self.logits;
        let count = self.labels.len();

        // With hidden activations H and the logits' gradient E, the second layer's gradient is Hᵀ E.
        let add = |sum: Lanes, row: &Lanes| std::array::from_fn(|class| sum[class] + row[class]);
        gradient.biases = logits.iter().fold(ZERO, add);
        for (units, out) in units.chunks(count).zip(gradient.second.chunks_mut(LANES)) {
            linear::backward(units.as_flattened(), LANES, logits, out);
        }

        self.errors.clear();
        for class in 0..CLASSES {
            self.errors.extend(logits.iter().map(|row| row[class]));
        }

        // The first layer's gradient is Xᵀ U, where U is E W₂ᵀ at the active units and 0 elsewhere.
        upstream.reuse(units.len());
        linear::relu_backward(&self.errors, count, units, &self.transposed, upstream);
        linear::backward(&self.batch, self.width, upstream, &mut gradient.first);
    }
}

impl Gradients for FusedClassifier {
    fn add_gradient(&mut self, point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        self.load(point);
        self.add_another(point, rows, factor, out);
    }

    fn add_another(&mut self, _point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        self.forward(rows);
        self.cross_entropy();
        self.backward();

        vectorised_call(
            #[inline(always)]
            || {
                let factor = factor / rows.len() as f64;
                let gradient = &self.gradient;
                let (first, second) = out.split_at_mut(self.width * self.hidden);
                let panels = &*gradient.first;
                let Self { width, hidden, .. } = *self;

                for (input, row) in first.chunks_exact_mut(hidden).enumerate() {
                    let (full, rest) = row.as_chunks_mut::<LANES>();
                    for (panel, out) in full.iter_mut().enumerate() {
                        add_scaled(factor, &panels[panel * width + input], out);
                    }
                    if !rest.is_empty() {
                        add_scaled(factor, &panels[full.len() * width + input], rest);
                    }
                }

                let (second, biases) = second.as_chunks_mut::<CLASSES>().0.split_at_mut(hidden);
                for (lanes, row) in gradient.second.iter().zip(second) {
                    add_scaled(factor, lanes, row);
                }
                add_scaled(factor, &gradient.biases, &mut biases[0]);
            },
        );
    }
}

/// Converts at most [`LANES`] values to `f32`. A copy of constant length lets the loop vectorise.
#[inline(always)]
fn round_into(values: &[f64], lanes: &mut Lanes) {
    let round = |(lane, value): (&mut f32, &f64)| *lane = *value as f32;
    match values.first_chunk::<LANES>() {
        Some(&panel) => lanes.iter_mut().zip(&panel).for_each(round),
        None => lanes.iter_mut().zip(values).for_each(round),
    }
}

/// Adds `factor` times as many lanes as fit to `out`.
#[inline(always)]
fn add_scaled(factor: f64, lanes: &Lanes, out: &mut [f64]) {
    let add = |(out, lane): (&mut f64, &f32)| *out += factor * f64::from(*lane);
    let lanes = *lanes;
    match out.first_chunk_mut::<LANES>() {
        Some(panel) => panel.iter_mut().zip(&lanes).for_each(add),
        None => out.iter_mut().zip(&lanes).for_each(add),
    }
}

#[cfg(test)]
mod tests {
    use harness_numerics::normal::normal_vector;
    use harness_testkit::near;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::problems::classifier::NetworkModel;

    #[test]
    fn agrees_with_the_plain_network_in_double_precision() {
        let rng = &mut ChaCha8Rng::seed_from_u64(1);
        for (width, hidden) in [(1, 1), (7, 16), (64, 32), (20, 37)] {
            let table = Labelled {
                width,
                inputs: normal_vector(rng, 1.0, 70 * width),
                classes: (0..70).map(|row| row % 10).collect(),
            };
            let mut fast = FusedClassifier::new(&table, hidden);
            let mut plain = NetworkModel::<f64>::new(&table, hidden);
            let length = fast.initial(rng).len();
            let mut point = normal_vector(rng, 0.3, length);
            for count in [64, 1, 8, 21] {
                let rows: Vec<u32> = (0..count).map(|row| 5 * row % 69).collect();
                let (mut found, mut expected) = (point.clone(), point.clone());
                fast.add_gradient(&point, &rows, -0.5, &mut found);
                plain.add_gradient(&point, &rows, -0.5, &mut expected);
                near(&found, &expected, 1e-5);
            }
            let [found, expected] = [fast.measure(&point), plain.measure(&point)];
            near(&[found.0, found.1], &[expected.0, expected.1], 1e-5);
            point[0] = f64::NAN;
            assert!(fast.measure(&point).0.is_nan());
        }
    }
}
