//! Losses of a batch of outputs, with first and second derivatives.

use harness_numerics::real::Real;

#[expect(deprecated, reason = "released names")]
pub use crate::compat::{count_right, largest};

/// What the outputs should be, one row or class for each example, and with it the loss.
#[derive(Clone, Copy, Debug)]
pub enum Targets<'a, T> {
    /// −ln softmax(outputs) at the class.
    Classes(&'a [u32]),
    /// ½ ‖outputs − values‖².
    Values(&'a [T]),
}

impl<T: Real> Targets<'_, T> {
    /// Number of examples with so many outputs each.
    pub const fn rows(&self, width: usize) -> usize {
        match self {
            Self::Classes(classes) => classes.len(),
            Self::Values(values) => values.len() / width,
        }
    }

    /// The sum of the losses over the batch. Uses up the outputs, rows of `width`.
    pub fn total(&self, outputs: &mut [T], width: usize) -> T {
        match self {
            Self::Classes(classes) => {
                subtract_largest(outputs, width);
                let own = sum(rows(outputs, classes, width).map(|(row, class)| row[class]));
                T::exp_in_place(outputs);
                let logarithms = outputs
                    .chunks_exact(width)
                    .map(|row| sum(row.iter().copied()).ln());
                sum(logarithms) - own
            }
            Self::Values(values) => {
                let differences = outputs.iter().zip(*values).map(|(o, v)| *o - *v);
                T::from_f64(0.5) * sum(differences.map(|difference| difference * difference))
            }
        }
    }

    /// outputs ← factor · ∂(sum of losses)/∂outputs.
    pub fn slopes(&self, outputs: &mut [T], width: usize, factor: T) {
        match self {
            Self::Classes(classes) => {
                subtract_largest(outputs, width);
                T::exp_in_place(outputs);
                for (row, class) in outputs.chunks_exact_mut(width).zip(*classes) {
                    let scale = factor / sum(row.iter().copied());
                    for value in row.iter_mut() {
                        *value *= scale;
                    }
                    row[*class as usize] -= factor;
                }
            }
            Self::Values(values) => {
                for (output, value) in outputs.iter_mut().zip(*values) {
                    *output = factor * (*output - *value);
                }
            }
        }
    }

    /// tangents ← the derivative of [`Targets::slopes`] along the outputs' tangents, given those
    /// slopes with the same factor.
    pub(crate) fn slope_tangents(&self, slopes: &[T], width: usize, factor: T, tangents: &mut [T]) {
        match self {
            // factor · softmax = slopes + factor · indicator.
            Self::Classes(classes) => {
                let rows = tangents
                    .chunks_exact_mut(width)
                    .zip(slopes.chunks_exact(width));
                for ((tangents, slopes), class) in rows.zip(*classes) {
                    let class = *class as usize;
                    let weighted = tangents.iter().zip(slopes).map(|(t, s)| *t * *s);
                    let mean = sum(weighted) / factor + tangents[class];
                    let own = factor * (tangents[class] - mean);
                    for (tangent, slope) in tangents.iter_mut().zip(slopes) {
                        *tangent = *slope * (*tangent - mean);
                    }
                    tangents[class] += own;
                }
            }
            Self::Values(_) => {
                for tangent in tangents {
                    *tangent *= factor;
                }
            }
        }
    }
}

/// The number of rows whose class has the largest output; of equal ones the lowest class.
pub fn count_correct<T: Real>(outputs: &[T], width: usize, classes: &[u32]) -> usize {
    rows(outputs, classes, width)
        .filter(|(row, class)| argmax(row) == *class)
        .count()
}

/// The place of the largest entry; of equal ones the first.
pub fn argmax<T: Real>(row: &[T]) -> usize {
    let mut best = 0;
    for (place, value) in row.iter().enumerate() {
        if *value > row[best] {
            best = place;
        }
    }
    best
}

fn rows<'a, T>(
    outputs: &'a [T],
    classes: &'a [u32],
    width: usize,
) -> impl Iterator<Item = (&'a [T], usize)> {
    let classes = classes.iter().map(|class| *class as usize);
    outputs.chunks_exact(width).zip(classes)
}

/// In the order given.
fn sum<T: Real>(values: impl Iterator<Item = T>) -> T {
    values.fold(T::ZERO, |sum, value| sum + value)
}

/// Subtracts its largest entry from every row, so that nothing overflows.
fn subtract_largest<T: Real>(outputs: &mut [T], width: usize) {
    for row in outputs.chunks_exact_mut(width) {
        let most = row.iter().fold(
            row[0],
            |most, value| if *value > most { *value } else { most },
        );
        for value in row {
            *value -= most;
        }
    }
}
