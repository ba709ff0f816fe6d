//! CO3 (Chen, Hernández, Huang and Rini 2022): 4-bit floats, a Huffman code and decayed error feedback.

use co3_compression::laws::Family;
use co3_compression::quantise::{MAGNITUDES, SYMBOLS, code_lengths, scale};
use harness_numerics::kernels::vectorised_call;

use crate::bits::{BitReader, BitWriter};
use crate::codec::{Codec, Decoder, Encoder, Problem};

/// γ: the fraction of the residual that is fed back, as in the authors' code.
const FEEDBACK_DECAY: f64 = 0.7;

/// No Huffman code word over the symbols is longer.
const MAX_LENGTH: u32 = SYMBOLS as u32 - 1;

/// The bits in which a message states the length of each code word.
const LENGTH_BITS: u32 = 4;

/// The symbol of 0. Lower symbols are negative.
const ZERO_SYMBOL: usize = SYMBOLS / 2;

/// Sends a scale per tensor, fitted to the node's own gradient, and the code table of each message.
pub const CO3: Codec = Codec {
    encoder: |problem, _| encoder(problem),
    decoder: |problem, _| decoder(problem),
};

fn encoder(problem: &Problem) -> Box<dyn Encoder> {
    let sizes: Vec<usize> = problem.sizes().collect();
    let mut residual = vec![0.0; problem.dimension()];
    let mut symbols = vec![0_u8; residual.len()];

    Box::new(move |gradient: &[f64], message: &mut Vec<u8>| {
        residual
            .iter_mut()
            .zip(gradient)
            .for_each(|(e, g)| *e = g + FEEDBACK_DECAY * *e);

        let mut writer = BitWriter::new(message);
        let mut offset = 0;
        for size in &sizes {
            let tensor = &mut residual[offset..offset + size];
            // A constant tensor has no distribution to fit; one level represents it exactly.
            let unit = Family::Gennorm
                .fit(tensor)
                .map_or(tensor[0].abs(), |distribution| 1.0 / scale(&distribution));
            writer.write_f32(unit);
            quantise(
                (unit as f32).into(),
                tensor,
                &mut symbols[offset..offset + size],
            );
            offset += size;
        }

        let mut counts = [0_u32; SYMBOLS];
        symbols
            .iter()
            .for_each(|symbol| counts[usize::from(*symbol)] += 1);
        let lengths = code_lengths(&counts.map(f64::from));
        lengths
            .iter()
            .for_each(|length| writer.write(*length, LENGTH_BITS));

        let words = canonical_code(&lengths);
        for symbol in symbols.iter().map(|symbol| usize::from(*symbol)) {
            writer.write(words[symbol], lengths[symbol]);
        }
    })
}

fn decoder(problem: &Problem) -> Box<dyn Decoder> {
    let sizes: Vec<usize> = problem.sizes().collect();
    let mut units = vec![0.0; sizes.len()];

    Box::new(move |message: &[u8], out: &mut [f64]| {
        let mut reader = BitReader::new(message);
        units.fill_with(|| reader.read_f32());
        let lengths = [(); SYMBOLS].map(|()| reader.read(LENGTH_BITS));

        // The table gives the symbol whose code word starts the next `MAX_LENGTH` bits.
        let mut table = [0_u8; 1 << MAX_LENGTH];
        for (symbol, word) in canonical_code(&lengths).into_iter().enumerate() {
            let slots = table
                .iter_mut()
                .skip(word as usize)
                .step_by(1 << lengths[symbol]);
            slots.for_each(|slot| *slot = symbol as u8);
        }

        let mut out = out.iter_mut();
        for (size, unit) in sizes.iter().zip(&units) {
            let values: [f64; SYMBOLS] = std::array::from_fn(|symbol| {
                unit * MAGNITUDES[symbol.abs_diff(ZERO_SYMBOL)]
                    .copysign(symbol as f64 - ZERO_SYMBOL as f64)
            });
            for out in out.by_ref().take(*size) {
                let symbol = usize::from(table[reader.peek() as usize % table.len()]);
                reader.read(lengths[symbol]);
                *out = values[symbol];
            }
        }
    })
}

/// Rounds each entry to the nearest level (`unit` times a 4-bit float), and leaves the rounding
/// error in its place.
fn quantise(unit: f64, tensor: &mut [f64], symbols: &mut [u8]) {
    let levels = MAGNITUDES.map(|magnitude| unit * magnitude);
    vectorised_call(
        #[inline(always)]
        || {
            for (entry, symbol) in tensor.iter_mut().zip(&mut *symbols) {
                let (mut index, mut level) = (0.0_f64, 0.0_f64);
                for pair in levels.windows(2) {
                    if entry.abs() > 0.5 * (pair[0] + pair[1]) {
                        (index, level) = (index + 1.0, pair[1]);
                    }
                }
                *symbol = (ZERO_SYMBOL as f64 + index.copysign(*entry)) as u8;
                *entry -= level.copysign(*entry);
            }
        },
    );
}

/// Returns the canonical prefix code with these lengths, each word with its first bit lowest.
fn canonical_code(lengths: &[u32]) -> [u32; SYMBOLS] {
    let mut words = [0; SYMBOLS];
    let mut next = 0_u32;
    for length in 1..=MAX_LENGTH {
        next <<= 1;
        for (word, word_length) in words.iter_mut().zip(lengths) {
            if *word_length == length {
                *word = next.reverse_bits() >> (32 - length);
                next += 1;
            }
        }
    }
    words
}
