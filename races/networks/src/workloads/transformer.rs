//! A character-level language model of Shakespeare's plays.

use std::collections::BTreeMap;
use std::io::Read as _;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

use flate2::read::GzDecoder;
use harness_numerics::random::uniform_below;
use kit_layers::{Tensor, Transformer};
use rand_chacha::ChaCha8Rng;

use super::{Model, Network, Scales, Split, Workload, WorkloadSpec};

pub(super) const SPEC: WorkloadSpec = WorkloadSpec {
    name: "transformer",
    datasets: &[],
    prepare: |_| Ok(Box::new(Text::new())),
};

const PLAYS: &[u8] = include_bytes!("../../data/shakespeare.txt.gz");

const CONTEXT: usize = 32;

/// An example: its context, and the character that follows.
const ROW: usize = CONTEXT + 1;

/// Every tenth block of this many characters is held out, alternately for tuning and for scoring.
const BLOCK: usize = 1025;
const BLOCKS_PER_GROUP: usize = 10;

/// The evenly spaced rows that represent each half of the held-out text.
const TUNING_ROWS: usize = 512;
const SCORING_ROWS: usize = 1024;

/// The text as indices into its sorted characters.
struct Text {
    vocabulary: usize,
    /// Runs of nine consecutive blocks. No training row crosses from one run to the next.
    training: Vec<u8>,
    held_out: [Vec<u8>; 2],
    /// Validation losses by split and digest of the parameters. All methods of a replicate start at the same point.
    losses: Mutex<BTreeMap<(usize, [u8; 32]), f64>>,
    trivial_loss: OnceLock<f64>,
}

const RUN: usize = (BLOCKS_PER_GROUP - 1) * BLOCK;

/// Returns `count` evenly spaced rows from one half of the held-out blocks.
fn held_out_rows(text: &[u8], split: Split, count: usize) -> Vec<u8> {
    let rows: Vec<&[u8]> = text
        .chunks_exact(RUN + BLOCK)
        .skip(split as usize)
        .step_by(2)
        .flat_map(|group| group[RUN..].chunks_exact(ROW))
        .collect();
    (0..count)
        .flat_map(|index| rows[index * rows.len() / count])
        .copied()
        .collect()
}

impl Text {
    fn new() -> Self {
        let mut text = Vec::new();
        GzDecoder::new(PLAYS)
            .read_to_end(&mut text)
            .expect("a valid archive");

        let mut is_used = [false; 256];
        text.iter()
            .for_each(|byte| is_used[usize::from(*byte)] = true);
        let rank = |byte| is_used[..byte].iter().filter(|is_used| **is_used).count();
        let tokens: [u8; 256] = std::array::from_fn(|byte| rank(byte) as u8);
        text.iter_mut()
            .for_each(|byte| *byte = tokens[usize::from(*byte)]);

        Self {
            vocabulary: rank(256),
            training: text
                .chunks_exact(RUN + BLOCK)
                .flat_map(|group| &group[..RUN])
                .copied()
                .collect(),
            held_out: [
                held_out_rows(&text, Split::Tuning, TUNING_ROWS),
                held_out_rows(&text, Split::Scoring, SCORING_ROWS),
            ],
            losses: Mutex::default(),
            trivial_loss: OnceLock::new(),
        }
    }

    fn losses(&self) -> MutexGuard<'_, BTreeMap<(usize, [u8; 32]), f64>> {
        self.losses.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Predicts each character from the one before it, with add-one smoothing of the counts.
    fn bigram_loss(&self) -> f64 {
        let mut counts = vec![vec![1_u32; self.vocabulary]; self.vocabulary];
        for pair in self
            .training
            .chunks_exact(RUN)
            .flat_map(|run| run.windows(2))
        {
            counts[usize::from(pair[0])][usize::from(pair[1])] += 1;
        }

        let surprise = |pair: &[u8]| {
            let row = &counts[usize::from(pair[0])];
            libm::log(f64::from(row.iter().sum::<u32>()) / f64::from(row[usize::from(pair[1])]))
        };
        let rows = self.held_out[Split::Scoring as usize].chunks_exact(ROW);
        let total: f64 = rows.flat_map(|row| row.windows(2)).map(surprise).sum();
        total / (SCORING_ROWS * CONTEXT) as f64
    }
}

impl Workload for Text {
    fn network(&self, model: Model) -> Box<dyn Network + '_> {
        let (width, layers, heads, rows) = match model {
            Model::Small => (32, 2, 2, 16),
            Model::Medium => (64, 2, 4, 32),
            Model::Large => (128, 3, 4, 32),
        };
        Box::new(LanguageModel {
            text: self,
            model: Transformer::new(self.vocabulary, width, layers, heads, CONTEXT),
            batch: vec![0; rows * ROW],
        })
    }

    fn tuned_scales(&self) -> Scales {
        &[
            ("embedding", 1.5),
            ("query", 0.25),
            ("key", 0.25),
            ("value", 2.5),
            ("up", 1.4),
            ("down", 0.15),
            (".gain", 0.7),
            ("gain", 3.5),
            ("head", 0.1),
        ]
    }

    fn trivial_loss(&self) -> f64 {
        *self.trivial_loss.get_or_init(|| self.bigram_loss())
    }

    fn bytes(&self) -> usize {
        self.training.len()
    }
}

struct LanguageModel<'a> {
    text: &'a Text,
    model: Transformer,
    batch: Vec<u8>,
}

impl Network for LanguageModel<'_> {
    fn tensors(&self) -> &[Tensor] {
        self.model.tensors()
    }

    fn initial(&self, rng: &mut ChaCha8Rng) -> Vec<f32> {
        self.model.initial(rng)
    }

    fn gradient(&mut self, parameters: &[f32], rng: &mut ChaCha8Rng, out: &mut [f32]) -> f64 {
        let training = &self.text.training;
        for row in self.batch.chunks_exact_mut(ROW) {
            let run = uniform_below(rng, (training.len() / RUN) as u32) as usize;
            let offset = uniform_below(rng, (RUN - CONTEXT) as u32) as usize;
            row.copy_from_slice(&training[run * RUN + offset..][..ROW]);
        }
        self.model.gradient(parameters, &self.batch, out)
    }

    fn validation_loss(&mut self, parameters: &[f32], split: Split) -> f64 {
        let bytes: Vec<u8> = parameters.iter().flat_map(|x| x.to_le_bytes()).collect();
        let key = (split as usize, blake3::hash(&bytes).into());
        if let Some(loss) = self.text.losses().get(&key) {
            return *loss;
        }

        let batches = self.text.held_out[split as usize].chunks_exact(self.batch.len());
        let count = batches.len() as f64;
        let total: f64 = batches
            .map(|batch| self.model.loss(parameters, batch))
            .sum();
        self.text.losses().insert(key, total / count);
        total / count
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn held_out_rows_are_not_in_the_training_text_and_the_halves_differ() {
        let text = Text::new();
        assert_eq!((text.vocabulary, text.training.len() / RUN), (79, 483));
        let [tuning, scoring] = &text.held_out;
        let is_in = |row: &[u8], all: &[u8]| all.windows(ROW).any(|other| other == row);
        // Stage directions and names repeat, so a few rows do occur twice.
        let rows = || scoring.chunks_exact(ROW).step_by(32);
        assert!(rows().filter(|row| is_in(row, &text.training)).count() <= 1);
        assert!(!rows().any(|row| is_in(row, tuning)));
    }
}
