//! Dense SGD, and the quantisers of `sparsified-sgd`.

use harness_numerics::kernels::norm;
use kit_race::{Settings, seeded};
use rand_chacha::ChaCha8Rng;
use sparsified_sgd::fast::compressors::Message;
use sparsified_sgd::method::{Compressor, ErrorFeedback, OneBit, Quantised};

use super::grid::largest_magnitude;
use crate::bits::{BitReader, BitWriter, round_to_bfloat16};
use crate::codec::Codec;

/// Sends every entry in bfloat16.
pub const DENSE: Codec = Codec {
    encoder: |_, _| {
        Box::new(|gradient: &[f64], message: &mut Vec<u8>| {
            let mut writer = BitWriter::new(message);
            gradient.iter().for_each(|g| writer.write_bfloat16(*g));
        })
    },
    decoder: |_, _| {
        Box::new(|message: &[u8], out: &mut [f64]| {
            let mut reader = BitReader::new(message);
            out.fill_with(|| reader.read_bfloat16());
        })
    },
};

/// Rounds a compressor's values to bfloat16, so that error feedback also covers the rounding.
struct Rounded<C>(C);

impl<C: Compressor> Compressor for Rounded<C> {
    fn compress(&mut self, input: &[f64], rng: &mut ChaCha8Rng, message: &mut Message) {
        self.0.compress(input, rng, message);
        message
            .values
            .iter_mut()
            .for_each(|value| *value = round_to_bfloat16(*value));
    }
}

/// One-bit SGD with error feedback (Seide et al. 2014): two means and a bit per entry.
pub const ONE_BIT: Codec = Codec {
    encoder: |problem, _| {
        let mut node = ErrorFeedback::new(Rounded(OneBit), problem.dimension());
        Box::new(move |gradient: &[f64], message: &mut Vec<u8>| {
            let values = node.compress(1.0, gradient).values();
            let mut writer = BitWriter::new(message);
            for is_negative in [false, true] {
                let mean = values.iter().find(|value| (**value < 0.0) == is_negative);
                writer.write_bfloat16(mean.copied().unwrap_or_default());
            }

            for chunk in values.chunks(32) {
                let signs = chunk
                    .iter()
                    .enumerate()
                    .map(|(bit, value)| u32::from(*value < 0.0) << bit);
                writer.write(signs.sum(), chunk.len() as u32);
            }
        })
    },
    decoder: |_, _| {
        Box::new(|message: &[u8], out: &mut [f64]| {
            let mut reader = BitReader::new(message);
            let means = [reader.read_bfloat16(), reader.read_bfloat16()];
            for chunk in out.chunks_mut(32) {
                let signs = reader.read(chunk.len() as u32);
                for (bit, out) in chunk.iter_mut().enumerate() {
                    *out = means[(signs >> bit & 1) as usize];
                }
            }
        })
    },
};

/// Returns QSGD's number of quantisation levels.
fn levels(settings: &Settings<'_>) -> u32 {
    settings["levels"].round().max(1.0) as u32
}

/// QSGD (Alistarh et al. 2017): the spacing of the levels, then index gap, sign and level of each
/// non-zero in Elias code.
///
/// As in the authors' experiments, the levels span the largest magnitude instead of the ℓ2 norm.
pub const QSGD: Codec = Codec {
    encoder: |problem, settings| {
        let levels = levels(settings);
        let mut quantiser = Quantised::new(levels);
        let mut quantised = Message::default();
        let mut rng = seeded(problem.seed, problem.node as u64);

        Box::new(move |gradient: &[f64], message: &mut Vec<u8>| {
            // The quantiser divides the ℓ2 norm, so only its lowest `levels` levels are used.
            let length = norm(gradient);
            let largest = largest_magnitude(gradient);
            quantiser.levels = ((f64::from(levels) * (length / largest)) as u32).max(levels);
            quantiser.compress(gradient, &mut rng, &mut quantised);
            let unit = length / f64::from(quantiser.levels);

            let mut writer = BitWriter::new(message);
            writer.write_bfloat16(unit);
            writer.write_gamma(quantised.indices.len() as u32 + 1);

            let mut next = 0;
            for (index, value) in quantised.indices.iter().zip(&quantised.values) {
                writer.write_gamma(index + 1 - next);
                writer.write((*value < 0.0).into(), 1);
                if levels > 1 {
                    writer.write_gamma((value.abs() / unit + 0.5) as u32);
                }
                next = index + 1;
            }
        })
    },
    decoder: |_, settings| {
        let levels = levels(settings);
        Box::new(move |message: &[u8], out: &mut [f64]| {
            let mut reader = BitReader::new(message);
            let unit = reader.read_bfloat16();

            let mut next = 0;
            for _ in 1..reader.read_gamma() {
                next += reader.read_gamma() as usize;
                let sign = 1.0 - 2.0 * f64::from(reader.read(1));
                let level = if levels > 1 { reader.read_gamma() } else { 1 };
                out[next - 1] = sign * unit * f64::from(level);
            }
        })
    },
};
