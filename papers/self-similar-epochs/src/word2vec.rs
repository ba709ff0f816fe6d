//! The trainer of the released code: gensim's `Word2Vec` with its default settings, on sentences of two words.
//!
//! Every row and column is a word with an input and an output vector. Each word of a sentence is predicted from the
//! other. The default model is CBOW, which on such sentences is skip-gram with the two updates swapped.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into a loop that is compiled for wider vectors"
)]

use std::array::from_fn;

use harness_numerics::kernels::vectorised_call;
use libm::{exp, pow};

use crate::associations::{Associations, ROWS};
use crate::embeddings::{Embeddings, NEGATIVES, axpy, dot};

/// The length of a word's vectors.
const DIMENSION: usize = 100;

/// The length of a vector with its zero padding.
const WIDTH: usize = DIMENSION.next_multiple_of(8);

/// The number of sentences that share a learning rate and a seed.
pub(crate) const JOB: u64 = 5000;

const FINAL_RATE: f64 = 1e-4;

/// Words that make up much more than this fraction of the vocabulary's counts are subsampled.
const FREQUENT: f64 = 1e-3;

/// A target whose score reaches this magnitude is skipped.
const MAX_SCORE: f32 = 6.0;

/// Returns the learning rate after the fraction `progress` of the examples.
pub(crate) fn decayed(rate: f64, progress: f64) -> f32 {
    (rate - (rate - FINAL_RATE) * progress).max(FINAL_RATE) as f32
}

/// gensim's linear congruential generator, whose state has 48 bits.
struct Congruential(u64);

impl Congruential {
    #[inline(always)]
    const fn next(&mut self) -> u32 {
        let output = (self.0 >> 16) as u32;
        self.0 = self.0.wrapping_mul(25_214_903_917).wrapping_add(11) & ((1 << 48) - 1);
        output
    }
}

/// Returns each word's probability of surviving the subsampling, in units of 2⁻³².
fn survival_probabilities(counts: &[f64]) -> Vec<u32> {
    let threshold = FREQUENT * counts.iter().sum::<f64>();
    counts
        .iter()
        .map(|count| {
            let probability = (threshold / count).sqrt() + threshold / count;
            (probability.min(1.0) * f64::from(u32::MAX)) as u32
        })
        .collect()
}

/// Returns the distribution function of negative samples, scaled to `i32::MAX`.
fn negative_distribution(counts: &[f64]) -> Vec<u32> {
    let total: f64 = counts.iter().map(|count| pow(*count, 0.75)).sum();
    counts
        .iter()
        .scan(0.0, |sum, count| {
            *sum += pow(*count, 0.75);
            Some((*sum / total * f64::from(i32::MAX)).round() as u32)
        })
        .collect()
}

/// The model. The words are the rows followed by the columns.
#[derive(Clone, Debug)]
pub(crate) struct Word2Vec {
    rows: usize,
    inputs: Vec<[f32; WIDTH]>,
    outputs: Vec<[f32; WIDTH]>,
    /// Each word's probability of surviving the subsampling, in units of 2⁻³².
    kept: Vec<u32>,
    /// The distribution function of negative samples, scaled to `i32::MAX`.
    cumulative: Vec<u32>,
    /// The logistic function at 1000 points from −`MAX_SCORE`.
    sigmoids: [f32; 1000],
    /// The sentences of a job, without the words that subsampling dropped.
    sentences: Vec<[Option<usize>; 2]>,
}

impl Word2Vec {
    /// Creates the model. `uniform` draws numbers in [−1, 1) for the input vectors; the output vectors start at 0.
    pub(crate) fn new(associations: &Associations, mut uniform: impl FnMut() -> f64) -> Self {
        // The script builds the vocabulary from the distinct pairs, so a word's count is its number of partners.
        let words = associations.sides.iter().flat_map(|side| &side.partners);
        let counts: Vec<f64> = words.map(|partners| partners.len() as f64).collect();

        let mut inputs = vec![[0.0; WIDTH]; counts.len()];
        for input in &mut inputs {
            input[..DIMENSION].fill_with(|| (uniform() / DIMENSION as f64) as f32);
        }

        Self {
            rows: associations.sides[ROWS].partners.len(),
            inputs,
            outputs: vec![[0.0; WIDTH]; counts.len()],
            kept: survival_probabilities(&counts),
            cumulative: negative_distribution(&counts),
            sigmoids: from_fn(|index| {
                let score = (index as f64 / 500.0 - 1.0) * f64::from(MAX_SCORE);
                (1.0 / (1.0 + exp(-score))) as f32
            }),
            sentences: Vec::new(),
        }
    }

    /// Trains on one job of (row, column) pairs. `seed` has 48 bits.
    pub(crate) fn learn(&mut self, pairs: impl Iterator<Item = [u32; 2]>, rate: f32, seed: u64) {
        let rng = &mut Congruential(seed);
        self.sentences.clear();
        for [row, column] in pairs {
            let words = [row as usize, self.rows + column as usize];
            let sentence = words.map(|word| (self.kept[word] >= rng.next()).then_some(word));
            self.sentences.push(sentence);
        }

        vectorised_call(
            #[inline(always)]
            || {
                for index in 0..self.sentences.len() {
                    match self.sentences[index] {
                        [Some(row), Some(column)] => {
                            self.predict(row, column, rate, rng);
                            self.predict(column, row, rate, rng);
                        }
                        [None, None] => {}
                        // A word without context changes no vector, but gensim still draws its negative samples.
                        _ => {
                            for _ in 0..NEGATIVES {
                                rng.next();
                            }
                        }
                    }
                }
            },
        );
    }

    /// Takes a step on the logistic loss of predicting `word`, rather than negative samples, from `context`.
    #[inline(always)]
    fn predict(&mut self, word: usize, context: usize, rate: f32, rng: &mut Congruential) {
        let mut targets = [(word, 1.0); 1 + NEGATIVES];
        for target in &mut targets[1..] {
            let draw = rng.next() % i32::MAX as u32;
            *target = (self.cumulative.partition_point(|sum| *sum < draw), 0.0);
        }

        let input = &mut self.inputs[context];
        let mut change = [0.0; WIDTH];
        for (index, (target, label)) in targets.into_iter().enumerate() {
            let output = &mut self.outputs[target];
            let score = dot(input, output);
            if (index == 0 || target != word) && score.abs() < MAX_SCORE {
                // gensim rounds the table's 83⅓ entries per unit down.
                let weight = (label - self.sigmoids[((score + MAX_SCORE) * 83.0) as usize]) * rate;
                axpy(weight, output, &mut change);
                axpy(weight, input, output);
            }
        }
        axpy(1.0, &change, input);
    }

    /// Returns the input vectors, which gensim exports as the embeddings.
    pub(crate) fn embeddings(&self) -> Embeddings {
        let sides: [_; 2] = self.inputs.split_at(self.rows).into();
        Embeddings {
            width: WIDTH,
            sides: sides.map(|side| side.as_flattened().to_vec()),
        }
    }

    /// Returns the vectors whose dot products predict a column from a row, and those that predict a row from a column.
    pub(crate) fn predictors(&self) -> [Embeddings; 2] {
        let (row_inputs, column_inputs) = self.inputs.split_at(self.rows);
        let (row_outputs, column_outputs) = self.outputs.split_at(self.rows);
        [[row_inputs, column_outputs], [row_outputs, column_inputs]].map(|sides| Embeddings {
            width: WIDTH,
            sides: sides.map(|side| side.as_flattened().to_vec()),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{JOB, Word2Vec, decayed};
    use crate::associations::Associations;

    /// The values are from gensim 4.4.0's `Word2Vec(min_count=0, workers=1, sorted_vocab=0)`, given the same initial
    /// vectors, sentences and job seeds. Column 0 is frequent enough to be subsampled.
    #[test]
    fn training_matches_gensim() {
        const EXAMPLES: u64 = 202_000;
        let partner = |row: u32, k: u32| [row, row / 30 * 30 + (row * 7 + k * k) % 30];
        let pairs = (0..300).flat_map(|row| (0..6).map(move |k| partner(row, k)));
        let mut pairs: Vec<_> = pairs.chain((0..100).map(|k| [3 * k, 0])).collect();
        pairs.sort_unstable();
        pairs.dedup();
        let associations = Associations::new(pairs.clone(), [300; 2]);
        let mut entries = (0_u64..).map(|index| (index * index % 1009) as f64 / 504.5 - 1.0);
        let mut model = Word2Vec::new(&associations, || entries.next().expect("it is endless"));
        let mut examples = (0..EXAMPLES).map(|t| pairs[(t * t % 100_003) as usize % pairs.len()]);
        for job in 0..EXAMPLES.div_ceil(JOB) {
            let rate = decayed(0.025, (job * JOB) as f64 / EXAMPLES as f64);
            model.learn(examples.by_ref().take(JOB as usize), rate, job + 1);
        }
        for (word, expected) in [
            (0, [-0.045_053, 0.129_571, 0.233_554]),
            (151, [-0.385_051, 0.220_580, 0.108_048]),
            (300, [-0.132_669, 0.238_740, 0.380_365]),
            (599, [0.045_414, 0.221_833, 0.058_930]),
        ] {
            for (index, expected) in [0, 50, 99].into_iter().zip(expected) {
                let ours = model.inputs[word][index];
                assert!((ours - expected).abs() < 1e-4, "{ours} against {expected}");
            }
        }
    }
}
