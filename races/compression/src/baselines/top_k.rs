//! Top-k with error feedback (Alistarh et al. 2018), in the wire format of sparse ternary
//! compression (Sattler et al. 2019).

use harness_numerics::kernels::axpy;
use sparsified_sgd::fast::selection::Selector;

use super::grid;
use crate::bits::{BitReader, BitWriter};
use crate::codec::{Codec, Problem};

/// The layout of a message.
#[derive(Clone, Copy)]
struct Format {
    k: usize,
    /// The bits of a value.
    width: usize,
    /// The parameter of the index gaps' Rice code.
    shift: u32,
}

impl Format {
    /// Returns the format with the largest k for which the budget lasts for all steps.
    fn new(problem: &Problem) -> Self {
        let dimension = problem.dimension();
        let bits = 8 * (problem.budget / problem.steps) as usize;
        // More entries are worth more than precise values, until most entries are sent.
        let width = (bits / dimension).clamp(1, grid::MAX_WIDTH);
        let with_shift = |shift: u32| {
            // The gaps sum to less than the dimension, which bounds their unary parts.
            let fixed = grid::SCALE_BITS + ((dimension - 1) >> shift);
            let k = bits.saturating_sub(fixed) / (width + 1 + shift as usize);
            Self { k, width, shift }
        };

        let mut best = with_shift(dimension.ilog2());
        for format in (0..dimension.ilog2()).map(with_shift) {
            if format.k > best.k {
                best = format;
            }
        }
        Self {
            k: best.k.clamp(1, dimension),
            ..best
        }
    }
}

/// Sends the k largest entries: their signs, their mean magnitude and the gaps between their indices.
///
/// A budget of at least two bits per parameter and step also buys more bits per value.
pub const TOP_K: Codec = Codec {
    encoder: |problem, _| {
        let Format { k, width, shift } = Format::new(problem);
        let mut residual = vec![0.0; problem.dimension()];
        let mut selector = Selector::new();
        let mut indices = Vec::new();
        let mut values = Vec::new();

        Box::new(move |gradient: &[f64], message: &mut Vec<u8>| {
            axpy(1.0, gradient, &mut residual);
            selector.select(&residual, k, &mut indices);
            values.clear();
            values.extend(indices.iter().map(|index| residual[*index as usize]));

            let mut writer = BitWriter::new(message);
            grid::write(&mut writer, &mut values, width);
            let mut next = 0;
            for (index, value) in indices.iter().zip(&values) {
                residual[*index as usize] -= value;
                writer.write_rice(index - next, shift);
                next = index + 1;
            }
        })
    },
    decoder: |problem, _| {
        let Format { k, width, shift } = Format::new(problem);
        let mut values = vec![0.0; k];
        Box::new(move |message: &[u8], out: &mut [f64]| {
            let mut reader = BitReader::new(message);
            grid::read(&mut reader, &mut values, width);
            let mut next = 0;
            for value in &values {
                next += reader.read_rice(shift) as usize + 1;
                out[next - 1] = *value;
            }
        })
    },
};
