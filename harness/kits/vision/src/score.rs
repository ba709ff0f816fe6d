//! The loss and accuracy of a classifier.

use kit_layers::cross_entropy::loss_and_gradient;
use kit_layers::lanes::{Buffer, LANES, Lanes};

use crate::{Batch, Images};

/// Small enough for the activations to stay in the cache.
const BATCH: usize = 64;

/// A classifier's results on a set of images.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Score {
    /// The mean cross-entropy, or NaN if it is not finite.
    pub loss: f64,
    /// The fraction of images whose class has a larger logit than every other class.
    pub accuracy: f64,
}

impl Score {
    /// Scores any classifier. `classify` writes a batch's logits, as groups × classes.
    pub fn of(images: &Images<'_>, mut classify: impl FnMut(&Batch, &mut [Lanes])) -> Self {
        let classes = images.classes();
        let mut logits = Buffer::default();
        let mut loss = 0.0;
        let mut correct = 0;
        images.for_each_batch(BATCH, |batch| {
            logits.reuse(batch.labels.len().div_ceil(LANES) * classes);
            classify(batch, &mut logits);
            for (logits, labels) in logits.chunks_mut(classes).zip(batch.labels.chunks(LANES)) {
                correct += count_correct(logits, labels);
                loss += loss_and_gradient(logits, labels, 1.0);
            }
        });

        let count = images.rows() as f64;
        Self {
            loss: finite_or_nan(loss / count),
            accuracy: correct as f64 / count,
        }
    }
}

/// Counts the examples of one group whose class has a larger logit than every other class.
fn count_correct(logits: &[Lanes], labels: &[u8]) -> usize {
    let mut correct = 0;
    for (lane, label) in labels.iter().enumerate() {
        let score = logits[usize::from(*label)][lane];
        let below = logits.iter().filter(|other| other[lane] < score).count();
        correct += usize::from(below + 1 == logits.len());
    }
    correct
}

/// The bits of a computed NaN depend on the processor, but those of the constant do not.
pub(crate) fn finite_or_nan(loss: f64) -> f64 {
    if loss.is_finite() { loss } else { f64::NAN }
}
