//! Loss functions on a batch of outputs, with first and second derivatives.

use harness_numerics::real::Real;

/// The targets of a batch, one per example. The variant determines the loss.
#[derive(Clone, Copy, Debug)]
pub enum Targets<'a, T> {
    /// Class labels, with the cross-entropy loss −ln softmax(outputs) at the label.
    Classes(&'a [u32]),
    /// Regression targets, with the squared loss ½ ‖outputs − values‖².
    Values(&'a [T]),
}

impl<T: Real> Targets<'_, T> {
    /// Returns the number of examples, given `width` outputs per example.
    pub const fn rows(&self, width: usize) -> usize {
        match self {
            Self::Classes(classes) => classes.len(),
            Self::Values(values) => values.len() / width,
        }
    }

    /// Returns the sum of the losses over the batch. May overwrite `outputs`, whose rows have
    /// length `width`.
    pub fn total(&self, outputs: &mut [T], width: usize) -> T {
        match self {
            Self::Classes(classes) => {
                subtract_row_max(outputs, width);
                let label_term = sum(rows(outputs, classes, width).map(|(row, class)| row[class]));
                T::exp_in_place(outputs);
                let logarithms = outputs
                    .chunks_exact(width)
                    .map(|row| sum(row.iter().copied()).ln());
                sum(logarithms) - label_term
            }
            Self::Values(values) => {
                let differences = outputs.iter().zip(*values).map(|(o, v)| *o - *v);
                T::from_f64(0.5) * sum(differences.map(|difference| difference * difference))
            }
        }
    }

    /// Replaces the outputs with the loss gradient: outputs ← factor · ∂(sum of losses)/∂outputs.
    pub fn loss_gradient(&self, outputs: &mut [T], width: usize, factor: T) {
        match self {
            Self::Classes(classes) => {
                subtract_row_max(outputs, width);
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

    /// Replaces the output tangents with the directional derivative of [`Targets::loss_gradient`].
    /// `gradient` is the result of that function for the same `factor`.
    pub(crate) fn gradient_tangents(
        &self,
        gradient: &[T],
        width: usize,
        factor: T,
        tangents: &mut [T],
    ) {
        match self {
            // factor · softmax = gradient + factor · one-hot label.
            Self::Classes(classes) => {
                let rows = tangents
                    .chunks_exact_mut(width)
                    .zip(gradient.chunks_exact(width));
                for ((tangents, gradient), class) in rows.zip(*classes) {
                    let class = *class as usize;
                    let weighted = tangents.iter().zip(gradient).map(|(t, s)| *t * *s);
                    let mean = sum(weighted) / factor + tangents[class];
                    let label_term = factor * (tangents[class] - mean);
                    for (tangent, grad) in tangents.iter_mut().zip(gradient) {
                        *tangent = *grad * (*tangent - mean);
                    }
                    tangents[class] += label_term;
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

/// Counts the rows whose largest output is at the true class. Ties go to the lowest class.
pub fn count_correct<T: Real>(outputs: &[T], width: usize, classes: &[u32]) -> usize {
    rows(outputs, classes, width)
        .filter(|(row, class)| argmax(row) == *class)
        .count()
}

/// Returns the index of the largest entry, or the first such index in a tie.
pub fn argmax<T: Real>(row: &[T]) -> usize {
    let mut best = 0;
    for (index, value) in row.iter().enumerate() {
        if *value > row[best] {
            best = index;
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

/// Sums from left to right.
fn sum<T: Real>(values: impl Iterator<Item = T>) -> T {
    values.fold(T::ZERO, |sum, value| sum + value)
}

/// Subtracts each row's maximum to prevent overflow in the softmax.
fn subtract_row_max<T: Real>(outputs: &mut [T], width: usize) {
    for row in outputs.chunks_exact_mut(width) {
        let max = row
            .iter()
            .fold(row[0], |max, value| if *value > max { *value } else { max });
        for value in row {
            *value -= max;
        }
    }
}
