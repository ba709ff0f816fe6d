//! The paper's perceptron with one hidden layer: biases, pixels from −½ to ½, and Nesterov momentum.
//!
//! A step of the first layer touches only the rows of pixels that are not blank, and skips examples without a gradient.
//! Section 3 of `SHEET.md` derives the two identities that allow this:
//!
//! - **Centring.** The effects of the offset −½ and of the bias are kept in two further rows of weights.
//! - **Momentum.** A weight is stored as U + s·R. Without further gradients it would end at U, so a step
//!   only has to multiply the common factor s by the momentum.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::array::from_fn;
use std::mem::take;

use harness_numerics::elementary::exp_of_nonpositive;
use harness_numerics::kernels::{prefetch, widest_call};
use kit_layers::lanes::{Buffer, LANES, Lanes, ZERO, total};

use crate::sparse::{Classifier, SparseImage, add_scaled};

/// The momentum m of all the paper's experiments.
pub(crate) const MOMENTUM: f64 = 0.9;

/// The number of vectors of hidden units whose sums stay in registers.
const TILE: usize = 4;

/// The number of examples that share each load of a row of weights.
const GROUP: usize = 4;

/// Decaying numbers become 0 below this, because subnormal ones are slow.
const NEGLIGIBLE: f32 = 1e-20;

/// The factor s is multiplied into R below this, so that R cannot overflow.
const SMALLEST_DECAY: f64 = 1e-10;

/// The index and values of each input that is non-zero in some example of a group.
type Group = Vec<(u32, [f32; GROUP])>;

/// Appends the inputs of the two further rows to an image of `pixels` values from 0 to 1: their sum, and 1.
pub(crate) fn with_offsets(mut image: SparseImage, pixels: usize) -> SparseImage {
    let sum = image.pixels.iter().map(|(_, value)| value).sum();
    let index = pixels as u32;
    image.pixels.extend([(index, sum), (index + 1, 1.0)]);
    image
}

/// The network z = max(0, (u − ½)ᵀW + b) V + c, for images from [`with_offsets`]. The last tile is padded with units
/// whose weights stay 0.
#[derive(Debug)]
pub(crate) struct MomentumNetwork {
    pixels: usize,
    classes: usize,
    /// The number of vectors of hidden units, and one more whose first unit is always 1.
    stride: usize,
    /// U and R, as tiles × (pixels + 2) × 2 × `TILE`.
    incoming: Buffer,
    /// The factor s.
    decay: f64,
    /// V and c, as classes × stride.
    outgoing: Buffer,
    /// Their velocity, in the same layout.
    velocity: Buffer,
    /// The sum of their gradients over the batch, in the same layout.
    gradient: Buffer,
    /// The hidden activations, as examples × stride.
    hidden: Buffer,
    /// The gradients of the hidden units' inputs, as examples with a gradient × stride.
    deltas: Buffer,
    /// The indices of the examples with a gradient.
    active: Vec<u32>,
    /// One example's outputs, and then their gradients.
    outputs: Vec<f32>,
    groups: Vec<Group>,
    /// A group's inputs while it is packed, and otherwise zeros.
    dense: Vec<[f32; GROUP]>,
}

impl MomentumNetwork {
    /// Creates a network with zero biases from W (one row per pixel) and V (one row per hidden unit).
    pub(crate) fn new(width: usize, [w, v]: [&[f32]; 2]) -> Self {
        let (pixels, classes) = (w.len() / width, v.len() / width);
        let tiles = width.div_ceil(TILE * LANES);
        let stride = tiles * TILE + 1;

        let mut incoming = Buffer::new(tiles * (pixels + 2) * 2 * TILE);
        let mut outgoing = Buffer::new(classes * stride);
        for unit in 0..width {
            let (vector, lane) = (unit / LANES, unit % LANES);
            let index = |row| (vector / TILE * (pixels + 2) + row) * 2 * TILE + vector % TILE;
            for pixel in 0..pixels {
                incoming[index(pixel)][lane] = w[pixel * width + unit];
                incoming[index(pixels + 1)][lane] -= 0.5 * w[pixel * width + unit];
            }
            for class in 0..classes {
                outgoing[class * stride + vector][lane] = v[unit * classes + class];
            }
        }

        Self {
            pixels,
            classes,
            stride,
            incoming,
            decay: 1.0,
            outgoing,
            velocity: Buffer::new(classes * stride),
            gradient: Buffer::new(classes * stride),
            hidden: Buffer::default(),
            deltas: Buffer::default(),
            active: Vec::new(),
            outputs: vec![0.0; classes],
            groups: Vec::new(),
            dense: vec![[0.0; GROUP]; pixels + 2],
        }
    }

    /// Returns the outputs for one image.
    pub(crate) fn outputs(&mut self, image: &SparseImage) -> &[f32] {
        self.forward(std::slice::from_ref(image), &[0]);
        self.read_out(0);
        &self.outputs
    }
}

impl Classifier for MomentumNetwork {
    fn step(&mut self, images: &[SparseImage], batch: &[u32], rates: [f64; 2]) -> bool {
        let [hidden_rate, output_rate] = rates.map(|rate| rate / batch.len() as f64);
        self.forward(images, batch);
        if !self.backward(images, batch) {
            return false;
        }
        self.descend_outgoing(output_rate as f32);
        self.descend_incoming(images, hidden_rate);
        true
    }

    fn accuracy(&mut self, images: &[SparseImage]) -> f64 {
        let correct = images.iter().filter(|image| {
            let outputs = self.outputs(image);
            let below = outputs.iter().filter(|z| **z < outputs[image.class]);
            below.count() + 1 == outputs.len()
        });
        correct.count() as f64 / images.len() as f64
    }
}

impl MomentumNetwork {
    /// Packs the images into groups, whose last two entries are the inputs from [`with_offsets`]. Returns their number.
    fn pack(&mut self, images: &[SparseImage], batch: &[u32]) -> usize {
        let count = batch.len().div_ceil(GROUP);
        if self.groups.len() < count {
            self.groups.resize(count, Group::new());
        }
        let dense = self.dense.as_mut_slice();
        for (rows, group) in batch.chunks(GROUP).zip(&mut self.groups) {
            for (slot, row) in (0..GROUP).zip(rows) {
                for (input, value) in &images[*row as usize].pixels {
                    dense[*input as usize][slot] = *value;
                }
            }

            // Every entry is written, and only non-zero ones are kept, which avoids a branch.
            group.resize(dense.len(), (0, [0.0; GROUP]));
            let (entries, mut kept) = (group.as_mut_slice(), 0);
            for (input, values) in (0..).zip(&mut *dense) {
                entries[kept] = (input, *values);
                let bits = take(values).iter().fold(0, |bits, x| bits | x.to_bits());
                kept += usize::from(bits != 0 || input as usize == self.pixels);
            }
            group.truncate(kept);
        }
        count
    }

    /// Computes the hidden activations of the batch.
    fn forward(&mut self, images: &[SparseImage], batch: &[u32]) {
        for row in batch {
            prefetch(&images[*row as usize].pixels);
        }
        let count = self.pack(images, batch);
        let (stride, decay) = (self.stride, self.decay as f32);
        self.hidden.reuse(count * GROUP * stride);
        let hidden = &mut *self.hidden;

        let rows = self.incoming.as_chunks::<TILE>().0.as_chunks::<2>().0;
        for (tile, rows) in rows.chunks_exact(self.pixels + 2).enumerate() {
            for (group, hidden) in (self.groups.iter()).zip(hidden.chunks_exact_mut(GROUP * stride))
            {
                let sums = weighted_sums(rows, decay, group);
                for (hidden, sums) in hidden.chunks_exact_mut(stride).zip(&sums) {
                    hidden[tile * TILE..][..TILE].copy_from_slice(sums);
                }
            }
        }
        for hidden in hidden.chunks_exact_mut(stride) {
            hidden[stride - 1] = from_fn(|lane| f32::from(lane == 0));
        }
        widest_call(
            #[inline(always)]
            || {
                for value in hidden.as_flattened_mut() {
                    // NaN propagates, unlike with `f32::max`.
                    *value = if *value < 0.0 { 0.0 } else { *value };
                }
            },
        );
    }

    /// Computes the outputs of the batch's example `slot`.
    #[inline(always)]
    fn read_out(&mut self, slot: usize) {
        let hidden = &self.hidden[slot * self.stride..][..self.stride];
        let rows = self.outgoing.chunks_exact(self.stride);
        for (output, row) in self.outputs.iter_mut().zip(rows) {
            let mut sums = ZERO;
            for (weights, hidden) in row.iter().zip(hidden) {
                sums = from_fn(|k| sums[k] + weights[k] * hidden[k]);
            }
            // Without `black_box`, the compiler vectorises the loop for the final sum.
            *output = total(std::hint::black_box(sums));
        }
    }

    /// Computes the gradients of the cross-entropy. Returns whether the outputs are finite.
    fn backward(&mut self, images: &[SparseImage], batch: &[u32]) -> bool {
        let stride = self.stride;
        self.deltas.reuse(self.hidden.len());
        self.active.clear();
        widest_call(
            #[inline(always)]
            || {
                for (slot, row) in batch.iter().enumerate() {
                    self.read_out(slot);
                    if !self.outputs.iter().all(|output| output.is_finite()) {
                        return false;
                    }
                    if !softmax_errors(&mut self.outputs, images[*row as usize].class) {
                        continue;
                    }

                    let hidden = &self.hidden[slot * stride..][..stride];
                    let deltas = &mut self.deltas[self.active.len() * stride..][..stride];
                    deltas.fill(ZERO);
                    for class in 0..self.classes {
                        let (error, units) = (self.outputs[class], class * stride..);
                        add_scaled(deltas, error, &self.outgoing[units.clone()]);
                        add_scaled(&mut self.gradient[units], error, hidden);
                    }
                    for (delta, h) in deltas
                        .as_flattened_mut()
                        .iter_mut()
                        .zip(hidden.as_flattened())
                    {
                        *delta = if *h > 0.0 { *delta } else { 0.0 };
                    }
                    self.active.push(*row);
                }
                true
            },
        )
    }

    /// Takes Nesterov's step in the output layer, and clears its gradient.
    fn descend_outgoing(&mut self, rate: f32) {
        let m = MOMENTUM as f32;
        let [weights, velocity, gradient] =
            [&mut self.outgoing, &mut self.velocity, &mut self.gradient]
                .map(|buffer| buffer.as_flattened_mut());
        widest_call(
            #[inline(always)]
            || {
                for ((weight, v), g) in weights.iter_mut().zip(&mut *velocity).zip(&mut *gradient) {
                    let change = rate * take(g);
                    *v = flush(m * *v + change);
                    *weight -= change + m * *v;
                }
            },
        );
    }

    /// Takes Nesterov's step in the first layer.
    fn descend_incoming(&mut self, images: &[SparseImage], rate: f64) {
        self.decay *= MOMENTUM;
        if self.decay < SMALLEST_DECAY {
            for [_, pending] in self.incoming.as_chunks_mut::<TILE>().0.as_chunks_mut().0 {
                for value in pending.as_flattened_mut() {
                    *value = flush(*value * self.decay as f32);
                }
            }
            self.decay = 1.0;
        }

        let active = take(&mut self.active);
        let count = self.pack(images, &active);
        self.active = active;
        // The two further rows learn from other inputs than they are read with.
        let constant = 0.25 * self.pixels as f32 + 1.0;
        for group in &mut self.groups[..count] {
            if let [.., (_, sum), (_, one)] = group.as_mut_slice() {
                (*sum, *one) = (
                    one.map(|x| -0.5 * x),
                    from_fn(|k| constant * one[k] - 0.5 * sum[k]),
                );
            }
        }

        let stride = self.stride;
        self.deltas[self.active.len() * stride..count * GROUP * stride].fill(ZERO);
        let factors =
            [-1.0, MOMENTUM * MOMENTUM / self.decay].map(|x| (x * rate / (1.0 - MOMENTUM)) as f32);
        let rows = self
            .incoming
            .as_chunks_mut::<TILE>()
            .0
            .as_chunks_mut::<2>()
            .0;
        for (tile, rows) in rows.chunks_exact_mut(self.pixels + 2).enumerate() {
            for (group, deltas) in self.groups[..count]
                .iter()
                .zip(self.deltas.chunks_exact(GROUP * stride))
            {
                let deltas = from_fn(|k| from_fn(|j| deltas[k * stride + tile * TILE + j]));
                add_gradients(rows, factors, group, &deltas);
            }
        }
    }
}

/// Returns Σ input × (U + s·R) over the rows of a tile, for each example of the group.
#[inline(never)]
fn weighted_sums(rows: &[[[Lanes; TILE]; 2]], decay: f32, group: &Group) -> [[Lanes; TILE]; GROUP] {
    widest_call(
        #[inline(always)]
        || {
            let [mut a, mut b, mut c, mut d] = [[ZERO; TILE]; GROUP];
            for (input, values) in group {
                let [mut weights, pending] = rows[*input as usize];
                add_scaled(&mut weights, decay, &pending);
                add_scaled(&mut a, values[0], &weights);
                add_scaled(&mut b, values[1], &weights);
                add_scaled(&mut c, values[2], &weights);
                add_scaled(&mut d, values[3], &weights);
            }
            [a, b, c, d]
        },
    )
}

/// Adds the group's gradient to the rows of a tile, with one factor for U and one for R.
#[inline(never)]
fn add_gradients(
    rows: &mut [[[Lanes; TILE]; 2]],
    factors: [f32; 2],
    group: &Group,
    deltas: &[[Lanes; TILE]; GROUP],
) {
    widest_call(
        #[inline(always)]
        || {
            let ([a, b, c, d], [to_limit, to_pending]) = (*deltas, factors);
            for (input, values) in group {
                let mut gradient = [ZERO; TILE];
                add_scaled(&mut gradient, values[0], &a);
                add_scaled(&mut gradient, values[1], &b);
                add_scaled(&mut gradient, values[2], &c);
                add_scaled(&mut gradient, values[3], &d);
                let [limit, pending] = &mut rows[*input as usize];
                add_scaled(limit, to_limit, &gradient);
                add_scaled(pending, to_pending, &gradient);
            }
        },
    );
}

/// Replaces the outputs by the gradient of the cross-entropy. Returns `false` instead if the probability of `class`
/// rounds to 1, so that the loss is 0 in single precision.
#[inline(always)]
fn softmax_errors(outputs: &mut [f32], class: usize) -> bool {
    let largest = outputs.iter().copied().fold(f32::MIN, f32::max);
    for output in &mut *outputs {
        *output = flush(exp_of_nonpositive((*output - largest).into()) as f32);
    }
    let sum: f32 = outputs.iter().sum();
    if outputs[class] >= sum {
        return false;
    }
    for output in &mut *outputs {
        *output /= sum;
    }
    outputs[class] -= 1.0;
    true
}

#[inline(always)]
fn flush(value: f32) -> f32 {
    if value.abs() < NEGLIGIBLE { 0.0 } else { value }
}
