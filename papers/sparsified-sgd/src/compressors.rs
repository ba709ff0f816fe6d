//! Compressors: what a node sends in the place of a vector, and how many bits that takes.
//!
//! Whether what is left out is corrected for is not their business but that of [`crate::cluster`].

use harness_cell::ranges::Within;
use harness_numerics::kernels::{self, vectorised_call};
use harness_numerics::random;
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::selection::Selector;

/// Bits of one number.
pub const VALUE_BITS: u64 = 32;

/// Bits of one index into n entries: ⌈log₂ n⌉.
pub const fn index_bits(dimension: usize) -> u64 {
    dimension.next_power_of_two().trailing_zeros() as u64
}

/// Turns vectors into messages.
pub trait Compressor {
    /// Replaces what `message` holds by the compressed `input`, and counts the bits on the wire.
    /// A compressor that draws at random draws from `random` alone.
    fn compress(&mut self, input: &[f64], random: &mut ChaCha8Rng, message: &mut Message);
}

impl Compressor for Box<dyn Compressor> {
    fn compress(&mut self, input: &[f64], rng: &mut ChaCha8Rng, message: &mut Message) {
        (**self).compress(input, rng, message);
    }
}

/// What is sent of a vector. Its room is kept from step to step.
#[derive(Clone, Debug, Default)]
pub struct Message {
    /// The coordinates of `values`, all different, if only some are sent.
    pub indices: Vec<u32>,
    /// The values sent.
    pub values: Vec<f64>,
    /// Bits on the wire.
    pub bits: u64,
    form: Form,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Form {
    /// The values of some coordinates.
    #[default]
    Sparse,
    /// A value for every coordinate.
    Dense,
    /// The vector itself, which is not copied.
    Whole,
}

impl Message {
    fn start(&mut self, form: Form, bits: u64) {
        self.indices.clear();
        self.values.clear();
        self.form = form;
        self.bits = bits;
    }

    /// Makes this an empty sparse message of so many bits.
    pub fn start_sparse(&mut self, bits: u64) {
        self.start(Form::Sparse, bits);
    }

    /// Makes this a message of so many bits with a value for every coordinate, to be pushed.
    pub fn start_dense(&mut self, bits: u64) {
        self.start(Form::Dense, bits);
    }

    /// Whether only some coordinates are sent.
    pub fn is_sparse(&self) -> bool {
        self.form == Form::Sparse
    }

    /// target ← target + factor · message, where `input` is what was compressed.
    pub fn add_to(&self, factor: f64, input: &[f64], target: &mut [f64]) {
        match self.form {
            Form::Sparse => {
                for (index, value) in self.indices.iter().zip(&self.values) {
                    target[*index as usize] += factor * value;
                }
            }
            Form::Dense => kernels::axpy(factor, &self.values, target),
            Form::Whole => kernels::axpy(factor, input, target),
        }
    }

    /// Copies `input` into a message that only refers to it, so that the message outlives changes to it.
    pub(crate) fn detach(&mut self, input: &[f64]) {
        if self.form == Form::Whole {
            self.values.extend_from_slice(input);
            self.form = Form::Dense;
        }
    }

    /// input ← input − message: exactly 0 where the message is a copy.
    pub fn subtract_from(&self, input: &mut [f64]) {
        match self.form {
            Form::Sparse => {
                for (index, value) in self.indices.iter().zip(&self.values) {
                    input[*index as usize] -= value;
                }
            }
            Form::Dense => kernels::axpy(-1.0, &self.values, input),
            Form::Whole => input.fill(0.0),
        }
    }
}

/// The methods by name: a compressor, and whether what it withholds is corrected for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Method {
    /// Every node sends everything.
    Dense,
    /// The same, without the zeros.
    DenseNonZeros,
    /// `TopK` with error correction: the paper's method.
    TopkEf,
    /// `TopK` alone.
    TopkNoef,
    /// Random K with error correction.
    RandkEf,
    /// Random K alone.
    RandkNoef,
    /// Random K alone, times n/K, which makes it unbiased.
    RandkUnbiased,
    /// Error correction, and K coordinates after another in an order of the node's own.
    CyclicEf,
    /// QSGD with s = 7: a sign and three bits.
    #[serde(rename = "qsgd-7")]
    Qsgd7,
    /// QSGD with s = 1: a sign and one bit.
    #[serde(rename = "qsgd-1")]
    Qsgd1,
    /// 1-bit SGD with error correction.
    OnebitEf,
}

impl Method {
    /// A compressor for one node that may send `kept` entries.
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

    /// Whether what is withheld, if anything, is added to the next gradient.
    pub const fn corrects_errors(self) -> bool {
        !matches!(
            self,
            Self::TopkNoef | Self::RandkNoef | Self::RandkUnbiased | Self::Qsgd7 | Self::Qsgd1
        )
    }
}

/// K/n in per cent. At least one entry is sent.
pub type Percent = Within<0, 100>;

/// K = max(1, ⌊n · percent/100 + ½⌋).
pub fn kept(percent: f64, dimension: usize) -> usize {
    let kept = (percent / 100.0 * dimension as f64 + 0.5).floor() as usize;
    kept.clamp(1, dimension.max(1))
}

/// Sends all n entries: 32 n bits.
#[derive(Clone, Copy, Debug)]
pub struct Everything;

impl Compressor for Everything {
    fn compress(&mut self, input: &[f64], _random: &mut ChaCha8Rng, message: &mut Message) {
        message.start(Form::Whole, VALUE_BITS * input.len() as u64);
    }
}

/// Sends all entries but zeros, with their indices.
#[derive(Clone, Copy, Debug)]
pub struct NonZeros;

impl Compressor for NonZeros {
    fn compress(&mut self, input: &[f64], _random: &mut ChaCha8Rng, message: &mut Message) {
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

/// Sends exactly K entries of largest magnitude with their indices, of equal ones those with the
/// lowest index: K (32 + ⌈log₂ n⌉) bits.
#[derive(Clone, Debug)]
pub struct TopK {
    kept: usize,
    /// Steps of an epoch in which the density still falls; `None` without a warm-up.
    warm_up: Option<u64>,
    steps: u64,
    selector: Selector,
}

impl TopK {
    /// Keeps `kept` entries.
    pub fn new(kept: usize) -> Self {
        Self {
            kept,
            warm_up: None,
            steps: 0,
            selector: Selector::new(),
        }
    }

    /// Keeps n/4 entries in the first epoch of so many steps, n/16 in the second and so on for four
    /// epochs, then `kept` (never fewer).
    pub fn warming_up(kept: usize, epoch: u64) -> Self {
        Self {
            warm_up: Some(epoch),
            ..Self::new(kept)
        }
    }
}

impl Compressor for TopK {
    fn compress(&mut self, input: &[f64], _random: &mut ChaCha8Rng, message: &mut Message) {
        let epoch = self.warm_up.map_or(4, |epoch| self.steps / epoch);
        let more = if epoch < 4 {
            input.len() >> (2 * (epoch + 1))
        } else {
            0
        };
        self.steps += 1;
        let kept = self.kept.max(more).min(input.len());
        message.start_sparse(kept as u64 * (VALUE_BITS + index_bits(input.len())));
        self.selector.select(input, kept, &mut message.indices);
        let values = message.indices.iter().map(|index| input[*index as usize]);
        message.values.extend(values);
    }
}

/// Sends K coordinates drawn without replacement. Their seed takes the place of the indices:
/// 32 K + 64 bits.
#[derive(Clone, Debug)]
pub struct RandomK {
    kept: usize,
    is_unbiased: bool,
    coordinates: Vec<u32>,
}

impl RandomK {
    /// Sends the entries as they are or, unbiased, times n/K.
    pub const fn new(kept: usize, is_unbiased: bool) -> Self {
        Self {
            kept,
            is_unbiased,
            coordinates: Vec::new(),
        }
    }
}

impl Compressor for RandomK {
    fn compress(&mut self, input: &[f64], random: &mut ChaCha8Rng, message: &mut Message) {
        if self.coordinates.len() != input.len() {
            self.coordinates = (0..input.len() as u32).collect();
        }
        let kept = self.kept.min(input.len());
        random::select_front(random, &mut self.coordinates, kept);
        message.start_sparse(VALUE_BITS * kept as u64 + 64);
        message.indices.extend_from_slice(&self.coordinates[..kept]);
        let whole = input.len() as f64 / kept as f64;
        let scale = if self.is_unbiased { whole } else { 1.0 };
        let values = message.indices.iter().map(|i| input[*i as usize] * scale);
        message.values.extend(values);
    }
}

/// Sends K coordinates after another in a random order that the node keeps: 32 K + 64 bits.
#[derive(Clone, Debug)]
pub struct RoundRobin {
    kept: usize,
    order: Vec<u32>,
    place: usize,
}

impl RoundRobin {
    /// Every coordinate once in ⌈n/K⌉ steps.
    pub const fn new(kept: usize) -> Self {
        Self {
            kept,
            order: Vec::new(),
            place: 0,
        }
    }
}

impl Compressor for RoundRobin {
    fn compress(&mut self, input: &[f64], random: &mut ChaCha8Rng, message: &mut Message) {
        if self.order.len() != input.len() {
            self.order = (0..input.len() as u32).collect();
            random::shuffle(random, &mut self.order);
        }
        let kept = self.kept.min(input.len());
        message.start_sparse(VALUE_BITS * kept as u64 + 64);
        for _ in 0..kept {
            let index = self.order[self.place];
            message.indices.push(index);
            message.values.push(input[index as usize]);
            self.place = (self.place + 1) % self.order.len();
        }
    }
}

/// QSGD (Alistarh et al. 2017) in one bucket: the norm and, for every entry, its sign and one of
/// s + 1 levels, rounded up or down at random without bias. That takes 32 + n (1 + ⌈log₂(s + 1)⌉)
/// bits; if it is less, those that are not 0 are sent, with the gaps between them coded at their
/// entropy, log₂(n/count) + 1.44 bits each.
#[derive(Clone, Debug)]
pub struct Quantised {
    /// s, at least 1.
    pub levels: u32,
    /// Four bytes for each entry.
    draws: Vec<u8>,
}

impl Quantised {
    /// With so many levels besides 0.
    pub const fn new(levels: u32) -> Self {
        Self {
            levels,
            draws: Vec::new(),
        }
    }
}

/// The size of an entry in levels, plus a number drawn from [0, 1): its whole part is the size
/// rounded up as often as it should be.
#[inline(always)]
fn raised(value: f64, scale: f64, draw: [u8; 4]) -> f64 {
    const STEP: f64 = 1.0 / 4_294_967_296.0;
    value.abs() * scale + f64::from(u32::from_le_bytes(draw)) * STEP
}

impl Compressor for Quantised {
    fn compress(&mut self, input: &[f64], random: &mut ChaCha8Rng, message: &mut Message) {
        message.start_sparse(0);
        let unit = kernels::norm(input) / f64::from(self.levels);
        let scale = if unit > 0.0 { 1.0 / unit } else { 0.0 };
        self.draws.resize(4 * input.len(), 0);
        random.fill_bytes(&mut self.draws);
        let draws = self.draws.as_chunks::<4>().0;
        vectorised_call(
            #[inline(always)]
            || {
                // Most levels are 0: a word has a bit for each of the others among 64 entries.
                for (place, (values, draws)) in input.chunks(64).zip(draws.chunks(64)).enumerate() {
                    let mut word = 0_u64;
                    for (lane, (value, draw)) in values.iter().zip(draws).enumerate() {
                        word |= u64::from(raised(*value, scale, *draw) >= 1.0) << lane;
                    }
                    while word != 0 {
                        let lane = word.trailing_zeros() as usize;
                        let level = raised(values[lane], scale, draws[lane]).floor();
                        message.indices.push((64 * place + lane) as u32);
                        message.values.push((unit * level).copysign(values[lane]));
                        word &= word - 1;
                    }
                }
            },
        );
        let (all, count) = (input.len(), message.indices.len());
        let dense = all as u64 * (1 + index_bits(self.levels as usize + 1));
        let gap = libm::log2(all as f64 / count.max(1) as f64) + std::f64::consts::LOG2_E;
        let entry = gap + 1.0 + index_bits(self.levels as usize) as f64;
        message.bits = VALUE_BITS + dense.min((count as f64 * entry).ceil() as u64);
    }
}

/// 1-bit SGD (Seide et al. 2014): negative entries become their mean, the others theirs.
/// n + 64 bits.
#[derive(Clone, Copy, Debug)]
pub struct OneBit;

impl Compressor for OneBit {
    fn compress(&mut self, input: &[f64], _random: &mut ChaCha8Rng, message: &mut Message) {
        message.start_dense(input.len() as u64 + 2 * VALUE_BITS);
        message.values.resize(input.len(), 0.0);
        vectorised_call(
            #[inline(always)]
            || {
                let (mut below, mut above) = (0.0, 0.0);
                for value in input {
                    // Adding 0 to the other sum spares a branch that cannot be guessed.
                    let is_negative = u64::from(*value < 0.0).wrapping_neg();
                    below += f64::from_bits(value.to_bits() & is_negative);
                    above += f64::from_bits(value.to_bits() & !is_negative);
                }
                let negatives = input.iter().filter(|value| **value < 0.0).count();
                below /= negatives.max(1) as f64;
                above /= (input.len() - negatives).max(1) as f64;
                for (sent, value) in message.values.iter_mut().zip(input) {
                    *sent = if *value < 0.0 { below } else { above };
                }
            },
        );
    }
}
