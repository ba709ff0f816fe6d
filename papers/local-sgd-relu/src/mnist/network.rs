//! A fully connected ReLU classifier that skips blank pixels and inactive units.
//!
//! Standardised pixels are not zero, but have the form x = s + c·1 with a sparse s. A layer
//! therefore stores its weights as W = A + 1uᵀ, and v = b + c·Wᵀ1 in place of its biases b. Then
//!
//! ```text
//! Wᵀx + b = Aᵀs + (Σs)·u + v,
//! ```
//!
//! and the update W += xδᵀ, b += δ becomes A += sδᵀ, u += cδ, v += (1 + c·Σx)·δ. Both read only the
//! rows of A at which s is not zero. This form is linear in W and b, so it can be averaged.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::array::from_fn;
use std::hint::black_box;

use harness_numerics::kernels::widest_call;
use kit_layers::lanes::{Buffer, LANES, Lanes, ZERO};
use libm::{expf, log};

/// The number of a layer's outputs whose sums stay in registers.
const TILE: usize = 32;

/// The number of images that are scored at once, while a tile's weights stay in the cache.
const SCORED: usize = 32;

/// One value for each output of a tile. The last tile is padded with zeros.
type Row = [f32; TILE];

/// A sparse vector s.
#[derive(Clone, Debug, Default)]
pub(super) struct Sparse {
    /// The index and value of each non-zero entry.
    entries: Vec<(u32, f32)>,
    /// Σs. It only multiplies u or c, which are zero in the later layers, and is left at 0 there.
    sum: f32,
}

impl Sparse {
    pub(super) fn of(values: impl Iterator<Item = f32>) -> Self {
        let mut entries: Vec<_> = (0..).zip(values).filter(|(_, s)| *s != 0.0).collect();
        entries.shrink_to_fit();
        let sum = entries.iter().map(|(_, s)| s).sum();
        Self { entries, sum }
    }

    pub(super) fn bytes(&self) -> usize {
        size_of_val(self.entries.as_slice())
    }

    /// Sets s ← max(z, 0), without a branch for each unit. NaN propagates.
    #[inline(always)]
    fn rectify(&mut self, z: &[f32]) {
        self.entries.resize(z.len(), (0, 0.0));
        let mut count = 0;
        for (unit, z) in (0..).zip(z) {
            self.entries[count] = (unit, *z);
            count += 1 - usize::from(*z <= 0.0);
        }
        self.entries.truncate(count);
    }
}

/// An image with its class.
#[derive(Clone, Debug)]
pub(super) struct Example {
    pub(super) input: Sparse,
    pub(super) class: usize,
}

/// A layer, with buffers for one batch.
#[derive(Clone, Debug)]
struct Layer {
    inputs: usize,
    outputs: usize,
    /// The shift c of the inputs.
    shift: f32,
    /// The first of its rows. Each tile has the rows of A, followed by u and v.
    start: usize,
    /// The input s of each example.
    sparse: Vec<Sparse>,
    /// The outputs, and later their changes δ, as examples × tiles.
    values: Vec<Row>,
}

impl Layer {
    fn tiles(&self) -> usize {
        self.outputs.div_ceil(TILE)
    }

    fn tile_start(&self, tile: usize) -> usize {
        self.start + tile * (self.inputs + 2)
    }

    /// Returns the outputs of one example, followed by the padding.
    #[inline(always)]
    fn values_mut(&mut self, example: usize) -> &mut [f32] {
        let tiles = self.tiles();
        self.values[example * tiles..][..tiles].as_flattened_mut()
    }

    /// Computes Wᵀx + b for the first `count` examples.
    #[inline(always)]
    fn forward(&mut self, weights: &[Row], count: usize) {
        let tiles = self.tiles();
        for tile in 0..tiles {
            let (a, uv) = weights[self.tile_start(tile)..].split_at(self.inputs);
            for (example, s) in self.sparse[..count].iter().enumerate() {
                let mut sums = uv[1];
                add_scaled(&mut sums, s.sum, &uv[0]);
                for (input, value) in &s.entries {
                    add_scaled(&mut sums, *value, &a[*input as usize]);
                }
                self.values[example * tiles + tile] = sums;
            }
        }
    }

    /// Sets the changes of the layer `below` to Wδ at its active units, and to 0 elsewhere.
    #[inline(always)]
    fn backward(&self, weights: &[Row], count: usize, below: &mut Self) {
        let changes = self.values.chunks_exact(self.tiles());
        for (example, (s, changes)) in self.sparse[..count].iter().zip(changes).enumerate() {
            let out = below.values_mut(example);
            out.fill(0.0);
            for (input, _) in &s.entries {
                let mut sums = ZERO;
                for (tile, change) in changes.iter().enumerate() {
                    let row = &weights[self.tile_start(tile) + *input as usize];
                    let (row, change) = (row.as_chunks::<LANES>().0, change.as_chunks::<LANES>().0);
                    for (w, change) in row.iter().zip(change) {
                        sums = from_fn(|lane| sums[lane] + w[lane] * change[lane]);
                    }
                }
                // Without `black_box`, the compiler vectorises the loop for the final sum.
                out[*input as usize] = total(black_box(sums));
            }
        }
    }

    /// Adds xδᵀ to W and δ to b, for the first `count` examples.
    #[inline(always)]
    fn update(&self, weights: &mut [Row], count: usize) {
        let (tiles, c) = (self.tiles(), self.shift);
        for tile in 0..tiles {
            let (a, uv) = weights[self.tile_start(tile)..].split_at_mut(self.inputs);
            for (example, s) in self.sparse[..count].iter().enumerate() {
                let change = self.values[example * tiles + tile];
                for (input, value) in &s.entries {
                    add_scaled(&mut a[*input as usize], *value, &change);
                }
                let sum_of_x = s.sum + c * self.inputs as f32;
                add_scaled(&mut uv[0], c, &change);
                add_scaled(&mut uv[1], 1.0 + c * sum_of_x, &change);
            }
        }
    }
}

/// Returns the sum of the lanes. Unlike the loops of `kit_layers::lanes::total`, it is always unrolled.
#[inline(always)]
fn total(lanes: Lanes) -> f32 {
    let sums: [f32; 4] = from_fn(|k| (lanes[k] + lanes[k + 8]) + (lanes[k + 4] + lanes[k + 12]));
    (sums[0] + sums[2]) + (sums[1] + sums[3])
}

/// Computes y ← y + a·x.
#[inline(always)]
fn add_scaled(y: &mut Row, a: f32, x: &Row) {
    *y = from_fn(|index| y[index] + a * x[index]);
}

/// The architecture and its buffers. The weights are passed to each call.
#[derive(Clone, Debug)]
pub(super) struct Network {
    layers: Vec<Layer>,
    /// The class of each example of the batch.
    classes: Vec<usize>,
}

impl Network {
    /// Creates a network whose inputs have the given shift. `widths` runs from pixels to classes.
    pub(super) fn new(widths: &[usize], shift: f32) -> Self {
        let mut layers = Vec::new();
        let mut start = 0;
        for (&inputs, &outputs) in widths.iter().zip(&widths[1..]) {
            let layer = Layer {
                inputs,
                outputs,
                shift: if layers.is_empty() { shift } else { 0.0 },
                start,
                sparse: Vec::new(),
                values: Vec::new(),
            };
            start = layer.tile_start(layer.tiles());
            layers.push(layer);
        }
        Self {
            layers,
            classes: Vec::new(),
        }
    }

    /// Converts parameters that list each layer's weights, as outputs × inputs, and then its biases.
    pub(super) fn import(&self, mut parameters: &[f32]) -> Buffer {
        let last = &self.layers[self.layers.len() - 1];
        let mut weights = Buffer::new(last.tile_start(last.tiles()) * TILE / LANES);
        let rows = weights.as_flattened_mut().as_chunks_mut::<TILE>().0;

        for layer in &self.layers {
            let (matrix, rest) = parameters.split_at(layer.outputs * layer.inputs);
            for (output, (unit, bias)) in matrix.chunks(layer.inputs).zip(rest).enumerate() {
                let rows = &mut rows[layer.tile_start(output / TILE)..];
                let v = bias + layer.shift * unit.iter().sum::<f32>();
                for (row, weight) in rows.iter_mut().zip(unit.iter().chain(&[0.0, v])) {
                    row[output % TILE] = *weight;
                }
            }
            parameters = &rest[layer.outputs..];
        }
        weights
    }

    /// Takes a step on the mean cross-entropy of a batch.
    pub(super) fn step<'a>(
        &mut self,
        weights: &mut Buffer,
        batch: impl Iterator<Item = &'a Example>,
        step_size: f64,
    ) {
        let count = self.forward(weights, batch);

        // The gradient of the logits is their softmax minus the one-hot label.
        let scale = (-step_size / count as f64) as f32;
        for example in 0..count {
            let class = self.classes[example];
            let logits = self.logits(example);
            let (_, sum) = exponentiate(logits);
            for (other, value) in logits.iter_mut().enumerate() {
                *value = scale * (*value / sum - f32::from(other == class));
            }
        }

        let rows = weights.as_flattened_mut().as_chunks_mut::<TILE>().0;
        let layers = self.layers.as_mut_slice();
        widest_call(
            #[inline(always)]
            || {
                for index in (0..layers.len()).rev() {
                    let (below, above) = layers.split_at_mut(index);
                    if let Some(below) = below.last_mut() {
                        above[0].backward(rows, count, below);
                    }
                    above[0].update(rows, count);
                }
            },
        );
    }

    /// Returns the total cross-entropy of the images, and how many are classified correctly.
    pub(super) fn score<'a>(
        &mut self,
        weights: &Buffer,
        mut images: impl Iterator<Item = &'a Example>,
    ) -> Tally {
        let mut tally = Tally::default();
        while self.forward(weights, images.by_ref().take(SCORED)) > 0 {
            for example in 0..self.classes.len() {
                let class = self.classes[example];
                let logits = self.logits(example);
                let own = logits[class];
                let below = logits.iter().filter(|other| **other < own).count();
                let (largest, sum) = exponentiate(logits);
                tally.images += 1;
                tally.correct += usize::from(below + 1 == logits.len());
                tally.loss += log(sum.into()) + f64::from(largest - own);
            }
        }
        tally
    }

    /// Computes the logits of a batch, and returns its size.
    fn forward<'a>(&mut self, weights: &Buffer, batch: impl Iterator<Item = &'a Example>) -> usize {
        self.classes.clear();
        for (index, example) in batch.enumerate() {
            if index == self.layers[0].sparse.len() {
                self.grow();
            }
            let input = &mut self.layers[0].sparse[index];
            input.entries.clone_from(&example.input.entries);
            input.sum = example.input.sum;
            self.classes.push(example.class);
        }

        let count = self.classes.len();
        let rows = weights.as_flattened().as_chunks::<TILE>().0;
        let layers = self.layers.as_mut_slice();
        widest_call(
            #[inline(always)]
            || {
                for index in 0..layers.len() {
                    let (below, above) = layers.split_at_mut(index);
                    if let Some(below) = below.last_mut() {
                        let width = below.outputs;
                        for (example, s) in above[0].sparse[..count].iter_mut().enumerate() {
                            s.rectify(&below.values_mut(example)[..width]);
                        }
                    }
                    above[0].forward(rows, count);
                }
            },
        );
        count
    }

    /// Enlarges the buffers by one example.
    fn grow(&mut self) {
        for layer in &mut self.layers {
            layer.sparse.push(Sparse::default());
            let rows = layer.sparse.len() * layer.tiles();
            layer.values.resize(rows, [0.0; TILE]);
        }
    }

    fn logits(&mut self, example: usize) -> &mut [f32] {
        let last = self.layers.len() - 1;
        let classes = self.layers[last].outputs;
        &mut self.layers[last].values_mut(example)[..classes]
    }
}

/// Replaces each logit z by exp(z − max z). Returns that maximum and the sum of the results.
fn exponentiate(logits: &mut [f32]) -> (f32, f32) {
    let largest = logits.iter().copied().fold(f32::MIN, f32::max);
    for logit in &mut *logits {
        *logit = expf(*logit - largest);
    }
    (largest, logits.iter().sum())
}

/// Totals over scored images.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Tally {
    images: usize,
    correct: usize,
    loss: f64,
}

impl Tally {
    pub(super) fn sum(tallies: impl Iterator<Item = Self>) -> Self {
        tallies.fold(Self::default(), |sum, tally| Self {
            images: sum.images + tally.images,
            correct: sum.correct + tally.correct,
            loss: sum.loss + tally.loss,
        })
    }

    pub(super) fn accuracy(self) -> f64 {
        self.correct as f64 / self.images as f64
    }

    /// Returns the mean cross-entropy. The bits of a computed NaN would depend on the processor.
    pub(super) fn loss(self) -> f64 {
        let loss = self.loss / self.images as f64;
        if loss.is_finite() { loss } else { f64::NAN }
    }
}
