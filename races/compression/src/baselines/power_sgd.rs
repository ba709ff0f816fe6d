//! PowerSGD (Vogels, Karimireddy and Jaggi 2019), with warm starts and error feedback.
//!
//! The published method all-reduces its factors. Here messages go one way, so each node factorises
//! its own gradient and sends both factors.

use harness_numerics::kernels::{
    axpy, matrix_vector, squared_norm, transposed_vector, vectorised_call,
};
use harness_numerics::normal::normal_vector;
use kit_race::seeded;

use super::grid;
use crate::bits::{BitReader, BitWriter};
use crate::codec::{Codec, Decoder, Encoder, Problem};

/// Sends p and q of each term p qᵀ of a low-rank approximation of each matrix.
///
/// The rank is the largest for which the budget lasts for all steps, but at least the authors' 2.
/// An entry takes three bits, or more if the budget has several bits per parameter and step.
pub const POWER_SGD: Codec = Codec {
    encoder: |problem, _| encoder(problem, Format::new(problem)),
    decoder: |problem, _| decoder(problem, Format::new(problem)),
};

/// The layout of a message.
#[derive(Clone, Copy)]
struct Format {
    rank: usize,
    /// The bits of an entry.
    width: usize,
}

/// A rank-one term of a tensor. A vector is a matrix with one row, whose p is 1 and is not sent.
#[derive(Clone, Copy)]
struct Term {
    offset: usize,
    rows: usize,
    columns: usize,
}

impl Format {
    fn new(problem: &Problem) -> Self {
        let bits = 8 * (problem.budget / problem.steps) as usize;
        let width = (2 + bits / problem.dimension()).clamp(3, grid::MAX_WIDTH);

        let cost = |rank| Self { rank, width }.message_bits(problem);
        let mut rank = 2;
        while cost(rank + 1) <= bits && cost(rank + 1) > cost(rank) {
            rank += 1;
        }
        Self { rank, width }
    }

    fn message_bits(self, problem: &Problem) -> usize {
        let vector = |length: usize| grid::SCALE_BITS + self.width * length;
        self.terms(problem)
            .into_iter()
            .map(|term| usize::from(term.rows > 1) * vector(term.rows) + vector(term.columns))
            .sum()
    }

    fn terms(self, problem: &Problem) -> Vec<Term> {
        let mut terms = Vec::new();
        let mut offset = 0;
        for (shape, size) in problem.shapes.iter().zip(problem.sizes()) {
            let (rows, columns) = match shape.first() {
                Some(rows) if *rows < size => (*rows, size / rows),
                _ => (1, size),
            };
            let term = Term {
                offset,
                rows,
                columns,
            };
            terms.extend(std::iter::repeat_n(term, self.rank.min(rows).min(columns)));
            offset += size;
        }
        terms
    }

    /// Returns the offset of each term, with its initial p and q.
    fn factors(self, problem: &Problem) -> Vec<(usize, Vec<f64>, Vec<f64>)> {
        let mut rng = seeded(problem.seed, 0);
        self.terms(problem)
            .into_iter()
            .map(|term| {
                let q = normal_vector(&mut rng, 1.0, term.columns);
                (term.offset, vec![1.0; term.rows], q)
            })
            .collect()
    }
}

/// Fits each term to what the earlier ones left. Without rounding, this equals the authors'
/// Gram–Schmidt step; with it, later terms also correct the rounding of earlier ones.
fn encoder(problem: &Problem, format: Format) -> Box<dyn Encoder> {
    let mut factors = format.factors(problem);
    let mut residual = vec![0.0; problem.dimension()];

    Box::new(move |gradient: &[f64], message: &mut Vec<u8>| {
        axpy(1.0, gradient, &mut residual);
        let mut writer = BitWriter::new(message);
        for (offset, p, q) in &mut factors {
            let matrix = &mut residual[*offset..][..p.len() * q.len()];
            if p.len() > 1 {
                matrix_vector(matrix, q, p);
                let length = squared_norm(p).sqrt();
                if length > 0.0 {
                    divide(p, length);
                } else {
                    // The warm start has vanished with a zero gradient.
                    p.fill(1.0);
                }
                grid::write(&mut writer, p, format.width);
            }

            transposed_vector(matrix, p, q);
            divide(q, squared_norm(p));
            grid::write(&mut writer, q, format.width);
            add_outer_product(-1.0, p, q, matrix);
        }
    })
}

fn decoder(problem: &Problem, format: Format) -> Box<dyn Decoder> {
    let mut factors = format.factors(problem);
    Box::new(move |message: &[u8], out: &mut [f64]| {
        let mut reader = BitReader::new(message);
        for (offset, p, q) in &mut factors {
            if p.len() > 1 {
                grid::read(&mut reader, p, format.width);
            }
            grid::read(&mut reader, q, format.width);
            add_outer_product(1.0, p, q, &mut out[*offset..]);
        }
    })
}

fn divide(vector: &mut [f64], divisor: f64) {
    let factor = 1.0 / divisor;
    vector.iter_mut().for_each(|entry| *entry *= factor);
}

fn add_outer_product(sign: f64, p: &[f64], q: &[f64], matrix: &mut [f64]) {
    vectorised_call(
        #[inline(always)]
        || {
            for (row, p) in matrix.chunks_exact_mut(q.len()).zip(p) {
                row.iter_mut()
                    .zip(q)
                    .for_each(|(entry, q)| *entry += sign * p * q);
            }
        },
    );
}

#[cfg(test)]
mod tests {
    use harness_testkit::near;

    use super::*;

    /// The reference is `RankKReducer.reduce` in `paper-code/gradient_reducers.py` of epfml/powersgd
    /// at f07be92, with rank 1, `reuse_query`, one worker and error feedback. The first matrix has
    /// rank one, so the random start does not matter. The tolerance is the spacing of eight-bit
    /// values up to 8.
    #[test]
    fn rank_one_matches_the_authors_code() {
        let gradients = [
            [1.0, 2.0, -2.0, -0.5, -1.0, 1.0, 0.25, 8.0],
            [2.0, -1.0, 0.5, 1.0, 3.0, -1.0, 1.0, -2.0],
            [-1.0, 0.5, 2.0, 1.5, -2.0, 1.0, 0.5, 3.0],
        ];
        let expected = [
            gradients[0],
            [-0.0854, -0.3415, 0.1159, 0.7683, 3.0732, -1.0427, 1.0, -2.0],
            [0.6568, -0.6623, 0.5834, 1.8813, -1.8973, 1.6713, 0.5, 3.0],
        ];
        let problem = Problem {
            shapes: vec![vec![2, 3], vec![2]],
            nodes: 1,
            node: 0,
            budget: 0,
            steps: 3,
            seed: 5,
        };
        let format = Format { rank: 1, width: 8 };
        let (mut encoder, mut decoder) = (encoder(&problem, format), decoder(&problem, format));
        for (gradient, expected) in gradients.iter().zip(&expected) {
            let (mut message, mut out) = (Vec::new(), [0.0; 8]);
            encoder.encode(gradient, &mut message).expect("built in");
            decoder.decode(0, &message, &mut out).expect("built in");
            near(&out, expected, 8.0 / 128.0);
        }
    }
}
