//! The paper's trainer: skip-gram with negative sampling and one-sided updates (Section 2.1), with a
//! bias for each column (Appendix D).
//!
//! Row i and column j have the score fᵢ·cⱼ + biasⱼ. The loss is −ln σ(score) for a positive pair, and
//! −ln σ(−score) for a negative one. A minibatch's gradients are summed, and applied at its end.

use harness_numerics::kernels::{prefetch, vectorised_call};
use harness_numerics::products::{View, add_product};
use harness_numerics::real::Real;

use crate::arrangements::Example;
use crate::associations::{COLUMNS, ROWS};
use crate::embeddings::{Embeddings, axpy, dot};

/// The number λ of negative samples per minibatch and side.
pub const NEGATIVES: usize = 10;

/// The length of an example's row of scores: λ negatives, its positive pair, and padding to a SIMD vector.
const SCORES: usize = 16;

/// The parameters, and buffers that are reused between steps.
#[derive(Clone, Debug)]
pub struct Model {
    /// The vectors fᵢ and cⱼ.
    pub embeddings: Embeddings,
    /// The bias of each column.
    pub biases: Vec<f32>,
    buffers: [Gathered; 2],
}

/// The part of a minibatch that concerns one side.
#[derive(Clone, Debug, Default)]
struct Gathered {
    /// The vector of each example's entity on this side.
    vectors: Vec<f32>,
    /// The vectors of the other side's negative samples.
    negatives: Vec<f32>,
    /// `negatives` transposed, and padded to [`SCORES`] columns.
    transposed: Vec<f32>,
    /// For each example, −η times the loss's derivative in each of its scores.
    weights: Vec<f32>,
}

impl Model {
    /// Creates a model whose biases are zero.
    pub fn new(embeddings: Embeddings) -> Self {
        Self {
            biases: vec![0.0; embeddings.sides[COLUMNS].len() / embeddings.width],
            embeddings,
            buffers: Default::default(),
        }
    }

    /// Takes one step on a non-empty minibatch, whose examples have the same focus. `negatives` holds
    /// λ rows and λ columns.
    pub fn step(&mut self, batch: &[Example], negatives: &[[u32; NEGATIVES]; 2], rate: f32) {
        let (focus, width) = (batch[0].focus, self.embeddings.width);
        self.gather(batch);
        // The biases are always contrasted with random rows, even if the rows are updated.
        self.weigh(COLUMNS, batch, &negatives[ROWS], rate);
        if focus == ROWS {
            self.weigh(ROWS, batch, &negatives[COLUMNS], rate);
        }

        let weights = self.buffers[COLUMNS].weights.as_chunks::<SCORES>().0;
        for (example, weights) in batch.iter().zip(weights) {
            let bias = &mut self.biases[example.pair[COLUMNS] as usize];
            *bias += weights[..=NEGATIVES].iter().sum::<f32>();
        }

        // Each updated vector moves away from the negative samples, and towards its partner.
        let [rows, columns] = &mut self.buffers;
        let (own, partners) = if focus == ROWS {
            (rows, columns)
        } else {
            (columns, rows)
        };
        let changes = &mut own.vectors;
        changes.fill(0.0);
        add_product(
            View::rows(&own.weights, SCORES),
            &own.negatives,
            NEGATIVES,
            width,
            changes,
        );
        let side = &mut self.embeddings.sides[focus];
        vectorised_call(
            #[inline(always)]
            || {
                for (index, example) in batch.iter().enumerate() {
                    let change = &mut changes[index * width..][..width];
                    let pull = own.weights[index * SCORES + NEGATIVES];
                    axpy(pull, &partners.vectors[index * width..][..width], change);
                    axpy(
                        1.0,
                        change,
                        &mut side[example.pair[focus] as usize * width..][..width],
                    );
                }
            },
        );
    }

    /// Copies the vectors of the examples' rows and columns to the buffers.
    fn gather(&mut self, batch: &[Example]) {
        for example in batch {
            for side in [ROWS, COLUMNS] {
                prefetch(self.embeddings.vector(side, example.pair[side]));
            }
        }
        for (side, buffer) in self.buffers.iter_mut().enumerate() {
            buffer.vectors.clear();
            for example in batch {
                let vector = self.embeddings.vector(side, example.pair[side]);
                buffer.vectors.extend_from_slice(vector);
            }
        }
    }

    /// Computes the weights of one side's entities, against `negatives` from the other side.
    fn weigh(&mut self, side: usize, batch: &[Example], negatives: &[u32; NEGATIVES], rate: f32) {
        let width = self.embeddings.width;
        let [rows, columns] = &mut self.buffers;
        let (own, partners) = if side == ROWS {
            (rows, columns)
        } else {
            (columns, rows)
        };

        own.negatives.clear();
        own.transposed.resize(width * SCORES, 0.0);
        for (k, negative) in negatives.iter().enumerate() {
            let vector = self.embeddings.vector(1 - side, *negative);
            own.negatives.extend_from_slice(vector);
            for (line, entry) in own
                .transposed
                .as_chunks_mut::<SCORES>()
                .0
                .iter_mut()
                .zip(vector)
            {
                line[k] = *entry;
            }
        }

        // Every score starts from the bias of its column.
        let mut shared = [0.0; SCORES];
        if side == ROWS {
            shared[..NEGATIVES].copy_from_slice(&negatives.map(|j| self.biases[j as usize]));
        }
        own.weights.resize(batch.len() * SCORES, 0.0);
        vectorised_call(
            #[inline(always)]
            || {
                let scores = own.weights.as_chunks_mut::<SCORES>().0;
                for (index, (example, scores)) in batch.iter().zip(scores).enumerate() {
                    let bias = self.biases[example.pair[COLUMNS] as usize];
                    let range = index * width..(index + 1) * width;
                    *scores = if side == ROWS { shared } else { [bias; SCORES] };
                    scores[NEGATIVES] =
                        bias + dot(&own.vectors[range.clone()], &partners.vectors[range]);
                }
            },
        );
        add_product(
            View::rows(&own.vectors, width),
            &own.transposed,
            width,
            SCORES,
            &mut own.weights,
        );

        // η (label − σ(score)), where σ(x) = ½ + ½ tanh(x/2).
        let mut signs = [-1.0; SCORES];
        signs[NEGATIVES] = 1.0;
        own.weights.iter_mut().for_each(|score| *score *= 0.5);
        f32::tanh_in_place(&mut own.weights);
        for weights in own.weights.as_chunks_mut::<SCORES>().0 {
            *weights = std::array::from_fn(|k| 0.5 * rate * (signs[k] - weights[k]));
        }
    }
}
