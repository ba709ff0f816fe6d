//! The "convert" and "compress" steps: 4-bit quantisation and Huffman coding.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use crate::laws::Law;

/// The magnitudes of the 4-bit floats, which have a sign bit, two exponent bits (top value unused)
/// and one mantissa bit.
pub const MAGNITUDES: [f64; 6] = [0.0, 0.5, 1.0, 1.5, 2.0, 3.0];

/// The number of symbols: zero, and five magnitudes with either sign.
pub const SYMBOLS: usize = 11;

/// The symbol of the level 0.
const ZERO: usize = SYMBOLS / 2;

/// Returns the factor by which generalised normal entries are multiplied before rounding: the
/// authors' polynomial in the exponent β, divided by the scale α.
pub fn scale(distribution: &Law) -> f64 {
    let b = distribution.power;
    let unit = 0.46 + b * (-2.85 + b * (5.37 + b * (-2.85 + b * 0.52)));
    unit.max(0.0009) / distribution.scale
}

/// Divides the magnitudes by `scale`, so that entries can be rounded without rescaling.
pub fn levels(magnitudes: [f64; 6], scale: f64) -> [f64; 6] {
    magnitudes.map(|magnitude| magnitude / scale)
}

/// Rounds `x` to the nearest of the levels ±l, given in ascending order of magnitude. Ties round
/// towards zero.
#[inline(always)]
pub fn nearest(levels: &[f64], x: f64) -> f64 {
    let mut level = levels[0];
    for pair in levels.windows(2) {
        let boundary = 0.5 * (pair[0] + pair[1]);
        level = if x.abs() > boundary { pair[1] } else { level };
    }
    level.copysign(x)
}

/// Adds the symbol counts of the rounded entries to `counts`, ordered from the most negative level.
pub fn count_symbols(levels: &[f64; 6], rounded: &[f64], counts: &mut [f64; SYMBOLS]) {
    for x in rounded {
        let index = levels.iter().filter(|level| **level < x.abs()).count();
        counts[if *x < 0.0 { ZERO - index } else { ZERO + index }] += 1.0;
    }
}

/// Returns the probability of each symbol under a distribution.
pub fn expected_symbols(levels: &[f64; 6], distribution: &Law) -> [f64; SYMBOLS] {
    let mut fractions = [0.0; SYMBOLS];
    let mut below = 0.0;
    for index in 0..6 {
        let next = levels.get(index + 1);
        let boundary = next.map_or(f64::INFINITY, |next| 0.5 * (levels[index] + next));
        let [up_to, _] = distribution.up_to(boundary);
        fractions[ZERO + index] += 0.5 * (up_to - below);
        fractions[ZERO - index] += 0.5 * (up_to - below);
        below = up_to;
    }
    fractions
}

/// Returns Σ (x − q)² / Σ x², where q = `round(x)`.
pub fn relative_error(entries: &[f64], round: impl Fn(f64) -> f64) -> f64 {
    let mut error = 0.0;
    let mut square = 0.0;
    for x in entries {
        let residual = x - round(*x);
        error += residual * residual;
        square += x * x;
    }
    error / square
}

/// Returns the Huffman codeword lengths for symbols with the given frequencies.
pub fn code_lengths(frequencies: &[f64]) -> Vec<u32> {
    let total: f64 = frequencies.iter().sum();
    // Unseen symbols also need a codeword.
    let mut groups: Vec<(f64, Vec<usize>)> = frequencies
        .iter()
        .enumerate()
        .map(|(symbol, frequency)| ((frequency / total).max(1e-9), vec![symbol]))
        .collect();

    // Merging the two rarest groups adds one bit to each of their codewords.
    let mut lengths = vec![0; frequencies.len()];
    while groups.len() > 1 {
        groups.sort_by(|a, b| b.0.total_cmp(&a.0));
        let rarest = groups.split_off(groups.len() - 2);
        let fraction = rarest[0].0 + rarest[1].0;
        let symbols: Vec<usize> = rarest.into_iter().flat_map(|group| group.1).collect();
        for symbol in &symbols {
            lengths[*symbol] += 1;
        }
        groups.push((fraction, symbols));
    }
    lengths
}

/// Returns the mean number of bits per symbol.
pub fn mean_length(frequencies: &[f64], lengths: &[u32]) -> f64 {
    let total: f64 = frequencies.iter().sum();
    let bits: f64 = frequencies
        .iter()
        .zip(lengths)
        .map(|(frequency, length)| frequency * f64::from(*length))
        .sum();
    bits / total
}

/// Returns the entropy in bits, a lower bound on the mean length of any symbol code.
pub fn entropy(frequencies: &[f64]) -> f64 {
    let total: f64 = frequencies.iter().sum();
    frequencies
        .iter()
        .map(|frequency| frequency / total)
        .filter(|fraction| *fraction > 0.0)
        .map(|fraction| -fraction * libm::log2(fraction))
        .sum()
}
