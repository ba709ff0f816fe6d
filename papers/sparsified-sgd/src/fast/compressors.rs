//! Gradient compressors and their cost in bits. A sparsifier sends K of a vector's n entries.
//!
//! Error feedback is separate: see [`crate::method`] and [`super::cluster`].

use harness_cell::ranges::Within;
use harness_numerics::kernels::{self, prefetch, vectorised_call};
use harness_numerics::random;
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::fast::selection::Selector;

/// The number of bits per transmitted value.
pub const VALUE_BITS: u64 = 32;
/// The number of bits of a seed that replaces the indices.
const SEED_BITS: u64 = 64;

/// Returns the number of bits in an index into n entries, ⌈log₂ n⌉.
pub const fn index_bits(dimension: usize) -> u64 {
    dimension.next_power_of_two().trailing_zeros() as u64
}

/// A lossy encoding of vectors.
pub trait Compressor {
    /// Overwrites `message` with the compressed `input` and its size in bits. A randomised
    /// compressor must draw only from `rng`.
    fn compress(&mut self, input: &[f64], rng: &mut ChaCha8Rng, message: &mut Message);
}

impl Compressor for Box<dyn Compressor> {
    fn compress(&mut self, input: &[f64], rng: &mut ChaCha8Rng, message: &mut Message) {
        (**self).compress(input, rng, message);
    }
}

/// A compressed vector. Its buffers are reused between steps.
#[derive(Clone, Debug, Default)]
pub struct Message {
    /// The distinct indices of `values`, if the message is sparse.
    pub indices: Vec<u32>,
    /// The transmitted values.
    pub values: Vec<f64>,
    /// The size in bits.
    pub bits: u64,
    encoding: Encoding,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Encoding {
    /// The values of some coordinates.
    #[default]
    Sparse,
    /// A value for every coordinate.
    Dense,
    /// The uncompressed input, which is not copied into the message.
    Uncompressed,
}

impl Message {
    fn start(&mut self, encoding: Encoding, bits: u64) {
        self.indices.clear();
        self.values.clear();
        self.encoding = encoding;
        self.bits = bits;
    }

    /// Resets this to an empty sparse message of the given size in bits.
    pub fn start_sparse(&mut self, bits: u64) {
        self.start(Encoding::Sparse, bits);
    }

    /// Resets this to a dense message of the given size in bits. The caller then pushes every
    /// value.
    pub fn start_dense(&mut self, bits: u64) {
        self.start(Encoding::Dense, bits);
    }

    /// Returns whether the message is sparse.
    pub fn is_sparse(&self) -> bool {
        self.encoding == Encoding::Sparse
    }

    /// Adds `factor` times the message to `target`. `input` must be the vector that was compressed.
    pub fn add_to(&self, factor: f64, input: &[f64], target: &mut [f64]) {
        match self.encoding {
            Encoding::Sparse => {
                for (index, value) in self.indices.iter().zip(&self.values) {
                    target[*index as usize] += factor * value;
                }
            }
            Encoding::Dense => kernels::axpy(factor, &self.values, target),
            Encoding::Uncompressed => kernels::axpy(factor, input, target),
        }
    }

    /// Copies `input` into a message that only refers to it, so that the message outlives changes to it.
    pub(crate) fn detach(&mut self, input: &[f64]) {
        if self.encoding == Encoding::Uncompressed {
            self.values.extend_from_slice(input);
            self.encoding = Encoding::Dense;
        }
    }

    /// Subtracts the message from `input`. Entries that were sent unchanged become exactly 0.
    pub fn subtract_from(&self, input: &mut [f64]) {
        match self.encoding {
            Encoding::Sparse => {
                for (index, value) in self.indices.iter().zip(&self.values) {
                    input[*index as usize] -= value;
                }
            }
            Encoding::Dense => kernels::axpy(-1.0, &self.values, input),
            Encoding::Uncompressed => input.fill(0.0),
        }
    }
}

/// A named method: a compressor, with or without error feedback.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Method {
    /// No compression.
    Dense,
    /// No compression, except that zeros are omitted.
    DenseNonZeros,
    /// Top-k with error feedback: the paper's method.
    TopkEf,
    /// Top-k without error feedback.
    TopkNoef,
    /// Random-k with error feedback.
    RandkEf,
    /// Random-k without error feedback.
    RandkNoef,
    /// Random-k without error feedback, scaled by n/K to be unbiased.
    RandkUnbiased,
    /// Error feedback with K coordinates at a time, in a fixed random order per node.
    CyclicEf,
    /// QSGD with s = 7: a sign and three bits.
    #[serde(rename = "qsgd-7")]
    Qsgd7,
    /// QSGD with s = 1: a sign and one bit.
    #[serde(rename = "qsgd-1")]
    Qsgd1,
    /// 1-bit SGD with error feedback.
    OnebitEf,
}

impl Method {
    /// Creates the compressor for one node that may send `kept` entries.
    pub fn compressor(self, kept: usize) -> Box<dyn Compressor> {
        match self {
            Self::Dense => Box::new(Everything),
            Self::DenseNonZeros => Box::new(NonZeros),
            Self::TopkEf | Self::TopkNoef => Box::new(TopK::new(kept)),
            Self::RandkEf | Self::RandkNoef => Box::new(RandomK::new(kept, false)),
            Self::RandkUnbiased => Box::new(RandomK::new(kept, true)),
            Self::CyclicEf => Box::new(RoundRobin::new(kept)),
            Self::Qsgd7 => Box::new(Quantised::new(7)),
            Self::Qsgd1 => Box::new(Quantised::new(1)),
            Self::OnebitEf => Box::new(OneBit),
        }
    }

    /// Returns whether the residual, if any, is added to the next gradient.
    pub const fn corrects_errors(self) -> bool {
        !matches!(
            self,
            Self::TopkNoef | Self::RandkNoef | Self::RandkUnbiased | Self::Qsgd7 | Self::Qsgd1
        )
    }
}

/// K/n as a percentage. At least one entry is sent.
pub type Percent = Within<0, 100>;

/// Returns K = max(1, ⌊n · percent/100 + ½⌋).
pub fn kept(percent: f64, dimension: usize) -> usize {
    let kept = (percent / 100.0 * dimension as f64 + 0.5).floor() as usize;
    kept.clamp(1, dimension.max(1))
}

/// The identity compressor, which costs 32 n bits.
#[derive(Clone, Copy, Debug)]
pub struct Everything;

impl Compressor for Everything {
    fn compress(&mut self, input: &[f64], _rng: &mut ChaCha8Rng, message: &mut Message) {
        message.start(Encoding::Uncompressed, VALUE_BITS * input.len() as u64);
    }
}

/// A lossless compressor that sends the non-zero entries with their indices.
#[derive(Clone, Copy, Debug)]
pub struct NonZeros;

impl Compressor for NonZeros {
    fn compress(&mut self, input: &[f64], _rng: &mut ChaCha8Rng, message: &mut Message) {
        message.start_sparse(0);
        for (index, value) in input.iter().enumerate() {
            if value.abs() > 0.0 {
                message.indices.push(index as u32);
                message.values.push(*value);
            }
        }
        message.bits = message.values.len() as u64 * (VALUE_BITS + index_bits(input.len()));
    }
}

/// Top-k: sends the K entries of largest magnitude with their indices, in K (32 + ⌈log₂ n⌉) bits.
/// Ties go to the lowest index.
#[derive(Clone, Debug)]
pub struct TopK {
    kept: usize,
    /// The number of steps per warm-up epoch, or `None` without a warm-up.
    warm_up: Option<u64>,
    steps: u64,
    selector: Selector,
}

impl TopK {
    /// Creates a compressor that keeps `kept` entries.
    pub fn new(kept: usize) -> Self {
        Self {
            kept,
            warm_up: None,
            steps: 0,
            selector: Selector::new(),
        }
    }

    /// Creates a compressor with a warm-up of four epochs of `epoch` steps each. It keeps n/4
    /// entries in the first, n/16 in the second and so on, but never fewer than `kept`.
    pub fn warming_up(kept: usize, epoch: u64) -> Self {
        Self {
            warm_up: Some(epoch),
            ..Self::new(kept)
        }
    }

    /// Returns the number of entries that the warm-up keeps in this step, or 0 after its end.
    fn warm_up_count(&self, dimension: usize) -> usize {
        const EPOCHS: u64 = 4;
        match self
            .warm_up
            .map(|steps_per_epoch| self.steps / steps_per_epoch)
        {
            Some(epoch) if epoch < EPOCHS => dimension / 4_usize.pow(epoch as u32 + 1),
            _ => 0,
        }
    }
}

impl Compressor for TopK {
    fn compress(&mut self, input: &[f64], _rng: &mut ChaCha8Rng, message: &mut Message) {
        let warm_up_count = self.warm_up_count(input.len());
        let kept = self.kept.max(warm_up_count).min(input.len());
        self.steps += 1;

        message.start_sparse(kept as u64 * (VALUE_BITS + index_bits(input.len())));
        self.selector.select(input, kept, &mut message.indices);
        let values = message.indices.iter().map(|index| input[*index as usize]);
        message.values.extend(values);
    }
}

/// Top-k with the encoding of one-level [`Quantised`]: one magnitude, which is the mean of the K
/// entries, and a sign and an entropy-coded gap for each entry.
///
/// This is sparse ternary compression (Sattler et al. 2019), not the paper's method. Error feedback
/// keeps the rounding error.
#[derive(Clone, Debug)]
pub struct TopKSigns(TopK);

impl TopKSigns {
    /// Creates a compressor that keeps `kept` entries.
    pub fn new(kept: usize) -> Self {
        Self(TopK::new(kept))
    }
}

impl Compressor for TopKSigns {
    fn compress(&mut self, input: &[f64], rng: &mut ChaCha8Rng, message: &mut Message) {
        self.0.compress(input, rng, message);

        let count = message.values.len();
        let mean = message.values.iter().map(|value| value.abs()).sum::<f64>() / count as f64;
        for value in message.values.iter_mut().filter(|value| value.abs() > 0.0) {
            *value = mean.copysign(*value);
        }

        let entry_bits = gap_bits(input.len(), count) + 1.0;
        message.bits = VALUE_BITS + (count as f64 * entry_bits).ceil() as u64;
    }
}

/// Returns the entropy of a gap between `count` non-zero entries of a vector.
fn gap_bits(dimension: usize, count: usize) -> f64 {
    libm::log2(dimension as f64 / count.max(1) as f64) + std::f64::consts::LOG2_E
}

/// Random-k: sends K coordinates sampled without replacement. A seed replaces the indices, so it
/// costs 32 K + 64 bits.
#[derive(Clone, Debug)]
pub struct RandomK {
    kept: usize,
    is_unbiased: bool,
    coordinates: Vec<u32>,
}

impl RandomK {
    /// Creates the compressor. The unbiased version scales the entries by n/K.
    pub const fn new(kept: usize, is_unbiased: bool) -> Self {
        Self {
            kept,
            is_unbiased,
            coordinates: Vec::new(),
        }
    }
}

impl Compressor for RandomK {
    fn compress(&mut self, input: &[f64], rng: &mut ChaCha8Rng, message: &mut Message) {
        if self.coordinates.len() != input.len() {
            self.coordinates = (0..input.len() as u32).collect();
        }
        let kept = self.kept.min(input.len());
        message.start_sparse(VALUE_BITS * kept as u64 + SEED_BITS);

        // This is `random::select_front` with all draws first, so that the cache misses of the swaps overlap.
        let length = input.len() as u32;
        message
            .indices
            .extend((0..kept as u32).map(|index| match length - index {
                1 => index,
                remaining => index + random::uniform_below(rng, remaining),
            }));
        for other in &message.indices {
            prefetch(&self.coordinates[*other as usize..][..1]);
        }
        for (index, other) in message.indices.iter_mut().enumerate() {
            self.coordinates.swap(index, *other as usize);
            *other = self.coordinates[index];
        }

        let inverse_density = input.len() as f64 / kept as f64;
        let scale = if self.is_unbiased {
            inverse_density
        } else {
            1.0
        };
        let values = message.indices.iter().map(|i| input[*i as usize] * scale);
        message.values.extend(values);
    }
}

/// Sends K coordinates at a time, cycling through a fixed random order. Costs 32 K + 64 bits.
#[derive(Clone, Debug)]
pub struct RoundRobin {
    kept: usize,
    order: Vec<u32>,
    position: usize,
}

impl RoundRobin {
    /// Creates a compressor that sends every coordinate within ⌈n/K⌉ steps.
    pub const fn new(kept: usize) -> Self {
        Self {
            kept,
            order: Vec::new(),
            position: 0,
        }
    }
}

impl Compressor for RoundRobin {
    fn compress(&mut self, input: &[f64], rng: &mut ChaCha8Rng, message: &mut Message) {
        if self.order.len() != input.len() {
            self.order = (0..input.len() as u32).collect();
            random::shuffle(rng, &mut self.order);
        }

        let kept = self.kept.min(input.len());
        message.start_sparse(VALUE_BITS * kept as u64 + SEED_BITS);
        for _ in 0..kept {
            let index = self.order[self.position];
            message.indices.push(index);
            message.values.push(input[index as usize]);
            self.position = (self.position + 1) % self.order.len();
        }
    }
}

/// QSGD (Alistarh et al. 2017) with a single bucket.
///
/// It sends the norm and, for each entry, a sign and one of s + 1 levels, chosen by unbiased
/// stochastic rounding. The cost is 32 + n (1 + ⌈log₂(s + 1)⌉) bits, or that of a sparse encoding
/// if it is smaller. The sparse encoding charges each gap between non-zero entries its entropy,
/// log₂(n/count) + 1.44 bits.
#[derive(Clone, Debug)]
pub struct Quantised {
    /// The number of non-zero levels s, at least 1.
    pub levels: u32,
    /// Four random bytes per entry.
    draws: Vec<u8>,
}

impl Quantised {
    /// Creates a quantiser with `levels` non-zero levels.
    pub const fn new(levels: u32) -> Self {
        Self {
            levels,
            draws: Vec::new(),
        }
    }

    /// Returns the size of a message with `count` non-zero entries, in the shorter encoding.
    fn message_bits(&self, dimension: usize, count: usize) -> u64 {
        let dense_bits = dimension as u64 * (1 + index_bits(self.levels as usize + 1));
        let entry_bits = gap_bits(dimension, count) + 1.0 + index_bits(self.levels as usize) as f64;
        let sparse_bits = (count as f64 * entry_bits).ceil() as u64;
        VALUE_BITS + dense_bits.min(sparse_bits)
    }
}

/// Returns an entry's magnitude in levels plus a uniform number from [0, 1). The floor of the
/// result is the stochastically rounded level.
#[inline(always)]
fn dithered(value: f64, scale: f64, draw: [u8; 4]) -> f64 {
    const STEP: f64 = 1.0 / 4_294_967_296.0;
    value.abs() * scale + f64::from(u32::from_le_bytes(draw)) * STEP
}

impl Compressor for Quantised {
    fn compress(&mut self, input: &[f64], rng: &mut ChaCha8Rng, message: &mut Message) {
        message.start_sparse(0);
        let unit = kernels::norm(input) / f64::from(self.levels);
        let scale = if unit > 0.0 { 1.0 / unit } else { 0.0 };
        self.draws.resize(4 * input.len(), 0);
        rng.fill_bytes(&mut self.draws);
        let draws = self.draws.as_chunks::<4>().0;

        vectorised_call(
            #[inline(always)]
            || {
                // Most levels are 0, so collect the non-zero ones of 64 entries in a bit mask
                // first.
                for (block_index, (values, draws)) in
                    input.chunks(64).zip(draws.chunks(64)).enumerate()
                {
                    let mut mask = 0_u64;
                    for (lane, (value, draw)) in values.iter().zip(draws).enumerate() {
                        mask |= u64::from(dithered(*value, scale, *draw) >= 1.0) << lane;
                    }
                    while mask != 0 {
                        let lane = mask.trailing_zeros() as usize;
                        let level = dithered(values[lane], scale, draws[lane]).floor();
                        message.indices.push((64 * block_index + lane) as u32);
                        message.values.push((unit * level).copysign(values[lane]));
                        mask &= mask - 1;
                    }
                }
            },
        );

        message.bits = self.message_bits(input.len(), message.indices.len());
    }
}

/// 1-bit SGD (Seide et al. 2014): replaces each entry by the mean of the entries of the same sign.
/// Costs n + 64 bits.
#[derive(Clone, Copy, Debug)]
pub struct OneBit;

impl Compressor for OneBit {
    fn compress(&mut self, input: &[f64], _rng: &mut ChaCha8Rng, message: &mut Message) {
        message.start_dense(input.len() as u64 + 2 * VALUE_BITS);
        message.values.resize(input.len(), 0.0);
        vectorised_call(
            #[inline(always)]
            || {
                let (mut negative_mean, mut positive_mean) = (0.0, 0.0);
                for value in input {
                    // Adding 0 to the other sum avoids an unpredictable branch.
                    let is_negative = u64::from(*value < 0.0).wrapping_neg();
                    negative_mean += f64::from_bits(value.to_bits() & is_negative);
                    positive_mean += f64::from_bits(value.to_bits() & !is_negative);
                }

                let negatives = input.iter().filter(|value| **value < 0.0).count();
                negative_mean /= negatives.max(1) as f64;
                positive_mean /= (input.len() - negatives).max(1) as f64;
                for (sent, value) in message.values.iter_mut().zip(input) {
                    *sent = if *value < 0.0 {
                        negative_mean
                    } else {
                        positive_mean
                    };
                }
            },
        );
    }
}
