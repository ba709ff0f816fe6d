//! The objective of [`NetworkModel`](crate::problems::classifier::NetworkModel) in single precision, with fused
//! multiply-add.
//!
//! A node's batch is too small to fill the SIMD lanes of `kit-layers`. So the lanes hold a panel of 16
//! units, and the batch takes the place of the weights in its linear layers.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_cell::Dataset;
use harness_numerics::kernels::{vectorised_call, widest_call};
use kit_layers::cross_entropy::loss_and_gradient;
use kit_layers::lanes::{Buffer, LANES, Lanes, ZERO};
use kit_layers::linear;
use kit_nets::loss::argmax;
use kit_nets::{Activation, Network, gather};
use kit_tables::Labelled;
use rand::Rng;

use crate::problems::classifier::CLASSES;
use crate::problems::gradients::Gradients;

/// The parameters, padded with zeros to whole panels.
#[derive(Clone, Debug)]
struct Layers {
    /// Panels × (inputs + 1); the last row of a panel holds its biases.
    first: Buffer,
    /// One row per hidden unit, with the classes in the lanes.
    second: Buffer,
    biases: Lanes,
}

impl Layers {
    /// Computes the hidden `units` and the `logits` of a batch whose rows have `width` entries.
    fn forward(&self, batch: &[f32], width: usize, units: &mut Buffer, logits: &mut Buffer) {
        let count = batch.len() / width;
        units.reuse(self.second.len() / LANES * count);
        linear::relu_forward(batch, width, &self.first, units);

        logits.reuse(count);
        logits.fill(self.biases);
        for (units, weights) in units.chunks(count).zip(self.second.chunks(LANES)) {
            linear::add_forward(units.as_flattened(), LANES, weights, logits);
        }
    }
}

/// The gradient of [`Layers`].
#[derive(Clone, Debug)]
struct Gradient {
    first: Buffer,
    /// Transposed, as panels × classes, so that its product fills all lanes.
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
    gradient: Gradient,
    batch: Vec<f32>,
    labels: Vec<u8>,
    /// The hidden activations and their gradient, as panels × rows.
    units: [Buffer; 2],
    /// The logits of each row.
    logits: Buffer,
    /// Their gradient as classes × rows.
    errors: Vec<f32>,
}

impl FusedClassifier {
    /// Creates a network with `hidden` units and a softmax over 10 classes.
    pub fn new(rows: &Labelled, hidden: usize) -> Self {
        let examples = rows.inputs.chunks_exact(rows.width).zip(&rows.classes);
        let examples = examples.map(|(features, class)| (features, *class as u8));
        Self::with_examples(examples, rows.width, 1.0, hidden)
    }

    /// Like [`Self::new`] for some `rows` of a dataset, whose features are divided by `scale`.
    pub(crate) fn of(data: &Dataset, scale: f64, rows: &[u32], hidden: usize) -> Self {
        let rows = rows.iter().map(|row| *row as usize);
        let examples = rows.map(|row| (data.features(row), data.label(row) as u8));
        Self::with_examples(examples, data.columns - 1, scale, hidden)
    }

    fn with_examples<'a>(
        examples: impl ExactSizeIterator<Item = (&'a [f64], u8)>,
        features: usize,
        scale: f64,
        hidden: usize,
    ) -> Self {
        let width = features + 1;
        let panels = hidden.div_ceil(LANES);
        let mut inputs = vec![1.0; examples.len() * width];
        let mut classes = Vec::with_capacity(examples.len());
        for (inputs, (row, class)) in inputs.chunks_exact_mut(width).zip(examples) {
            widest_call(
                #[inline(always)]
                || {
                    for (input, feature) in inputs.iter_mut().zip(row) {
                        *input = (feature / scale) as f32;
                    }
                },
            );
            classes.push(class);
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
            classes,
            gradient: Gradient {
                first: Buffer::new(panels * width),
                second: Buffer::new(panels * CLASSES),
                biases: ZERO,
            },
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

    /// Returns the mean loss.
    pub fn loss(&mut self, point: &[f64]) -> f64 {
        let mut columns = [ZERO; CLASSES];
        self.mean(point, |logits, labels| {
            let groups = logits.chunks(LANES).zip(labels.chunks(LANES));
            groups.fold(0.0, |sum, (logits, labels)| {
                transpose(logits, &mut columns);
                sum + loss_and_gradient(&mut columns, labels, 1.0)
            })
        })
    }

    /// Returns the fraction of rows that are classified correctly.
    pub fn accuracy(&mut self, point: &[f64]) -> f64 {
        self.mean(point, |logits, labels| {
            let classes = logits.iter().map(|logits| argmax(&logits[..CLASSES]) as u8);
            classes.zip(labels).filter(|(a, b)| a == *b).count() as f64
        })
    }

    /// Returns the mean of a metric over all rows. `sum` adds it up for some logits and their labels.
    fn mean(&mut self, point: &[f64], mut sum: impl FnMut(&[Lanes], &[u8]) -> f64) -> f64 {
        /// The number of rows per forward pass.
        const CHUNK: usize = 48;
        self.load(point);

        let mut total = 0.0;
        let (units, logits) = (&mut self.units[0], &mut self.logits);
        let inputs = self.inputs.chunks(CHUNK * self.width);
        for (inputs, labels) in inputs.zip(self.classes.chunks(CHUNK)) {
            self.weights.forward(inputs, self.width, units, logits);
            total += sum(logits, labels);
        }
        total / self.classes.len() as f64
    }

    /// Rounds the parameters and arranges them in panels.
    fn load(&mut self, point: &[f64]) {
        let Self { width, hidden, .. } = *self;
        let (first, second) = point.split_at(width * hidden);
        let (second, biases) = second.as_chunks::<CLASSES>().0.split_at(hidden);
        let panels = &mut *self.weights.first;
        let units = &mut *self.weights.second;

        widest_call(
            #[inline(always)]
            move || {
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
        for (row, lanes) in second.iter().zip(&mut *units) {
            round_classes_into(row, lanes);
        }
        round_classes_into(&biases[0], &mut self.weights.biases);

        let transposed = self.transposed.as_chunks_mut::<CLASSES>().0;
        for (columns, units) in transposed.iter_mut().zip(units.chunks_exact(LANES)) {
            transpose(units, columns);
        }
    }

    /// Computes the gradient of the sum of some rows' losses.
    fn differentiate(&mut self, rows: &[u32]) {
        gather(&self.inputs, self.width, rows, &mut self.batch);
        self.labels.clear();
        self.labels
            .extend(rows.iter().map(|row| self.classes[*row as usize]));

        let (units, logits) = (&mut self.units[0], &mut self.logits);
        self.weights.forward(&self.batch, self.width, units, logits);
        self.differentiate_loss();
        self.backward();
    }

    /// Computes the gradient of the logits and of their biases.
    fn differentiate_loss(&mut self) {
        let count = self.labels.len();
        self.errors.resize(CLASSES * count, 0.0);
        let mut biases = ZERO;
        let mut columns = [ZERO; CLASSES];
        let groups = self.logits.chunks(LANES).zip(self.labels.chunks(LANES));
        for (group, (logits, labels)) in groups.enumerate() {
            // The loss needs the examples in the lanes.
            transpose(logits, &mut columns);
            loss_and_gradient(&mut columns, labels, 1.0);
            for lane in 0..labels.len().min(LANES) {
                for (sum, column) in biases.iter_mut().zip(&columns) {
                    *sum += column[lane];
                }
            }
            for (class, column) in columns.iter().enumerate() {
                let errors = &mut self.errors[class * count + group * LANES..][..labels.len()];
                // A copy of constant length needs no function call.
                match errors.first_chunk_mut() {
                    Some(errors) => *errors = *column,
                    None => errors.copy_from_slice(&column[..labels.len()]),
                }
            }
        }
        self.gradient.biases = biases;
    }

    /// Computes the weights' gradient from that of the logits.
    fn backward(&mut self) {
        let [units, upstream] = &mut self.units;
        let gradient = &mut self.gradient;
        let count = self.labels.len();

        // With hidden activations H and the logits' gradient E, the second layer's gradient is (Eᵀ H)ᵀ.
        linear::forward(&self.errors, count, units, &mut gradient.second);

        // The first layer's gradient is Xᵀ U, where U is E W₂ᵀ at the active units and 0 elsewhere.
        upstream.reuse(units.len());
        linear::relu_backward(&self.errors, count, units, &self.transposed, upstream);
        linear::backward(&self.batch, self.width, upstream, &mut gradient.first);
    }

    /// Adds `factor` times the gradient to `out`.
    fn add_to(&self, factor: f64, out: &mut [f64]) {
        let gradient = &self.gradient;
        let (first, second) = out.split_at_mut(self.width * self.hidden);
        widest_call(
            #[inline(always)]
            || {
                let (factor, panels) = (factor, &*gradient.first);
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
            },
        );

        // With AVX-512, the compiler would transpose with slow gathers and scatters.
        let (second, biases) = second
            .as_chunks_mut::<CLASSES>()
            .0
            .split_at_mut(self.hidden);
        vectorised_call(
            #[inline(always)]
            move || {
                let transposed = gradient.second.as_chunks::<CLASSES>().0;
                for (rows, columns) in second.chunks_mut(LANES).zip(transposed) {
                    for (lane, row) in (0..LANES).zip(rows) {
                        for (out, column) in row.iter_mut().zip(columns) {
                            *out += factor * f64::from(column[lane]);
                        }
                    }
                }
                add_scaled(factor, &gradient.biases, &mut biases[0]);
            },
        );
    }
}

impl Gradients for FusedClassifier {
    fn add_gradient(&mut self, point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        self.load(point);
        self.add_another(point, rows, factor, out);
    }

    fn add_another(&mut self, _point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        self.differentiate(rows);
        self.add_to(factor / rows.len() as f64, out);
    }

    fn descend(&mut self, point: &mut [f64], rows: &[u32], step_size: f64, _: &mut Vec<f64>) {
        self.load(point);
        self.differentiate(rows);
        self.add_to(-step_size / rows.len() as f64, point);
    }
}

/// Transposes at most [`LANES`] rows that have the classes in their lanes. The other lanes of `columns`
/// keep their values.
#[inline(always)]
fn transpose(rows: &[Lanes], columns: &mut [Lanes; CLASSES]) {
    for (lane, row) in (0..LANES).zip(rows) {
        for (column, value) in columns.iter_mut().zip(row) {
            column[lane] = *value;
        }
    }
}

/// Converts one value per class to `f32`.
#[inline(always)]
fn round_classes_into(values: &[f64; CLASSES], lanes: &mut Lanes) {
    lanes[..CLASSES].copy_from_slice(&values.map(|value| value as f32));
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

                let mut stepped = point.clone();
                fast.descend(&mut stepped, &rows, 0.5, &mut Vec::new());
                assert_eq!(stepped, found);
            }
            let (loss, accuracy) = plain.measure(&point);
            let found = [fast.loss(&point), fast.accuracy(&point)];
            near(&found, &[loss, accuracy], 1e-5);
            point[0] = f64::NAN;
            assert!(fast.loss(&point).is_nan());
        }
    }
}
