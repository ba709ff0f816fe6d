//! The loss of a corpus at many points, eight in each pass over the documents.

use std::array::from_fn;
use std::mem::take;

use harness_numerics::elementary::softplus_in_place;
use harness_numerics::kernels::{prefetch, squared_norm, vectorised_call};

use crate::problems::logistic::SparseLogistic;

const LANES: usize = 8;
/// The number of rows by which the loading of weights precedes their use.
const AHEAD: usize = 1;

/// One value per point. It fills a cache line, so a term's weights take one memory access.
#[derive(Clone, Copy, Default)]
#[repr(align(64))]
struct Lanes([f64; LANES]);

/// A sequence of losses, with the bits of [`SparseLogistic::value`].
pub(crate) struct LossCurve<'a> {
    model: &'a SparseLogistic,
    /// The points that are not yet evaluated.
    pending: [Vec<f64>; LANES],
    /// The same points by coordinate, while they are evaluated.
    points: Vec<Lanes>,
    /// Their squared norms.
    squared_norms: Vec<f64>,
    losses: Vec<f64>,
}

impl<'a> LossCurve<'a> {
    pub(crate) fn new(model: &'a SparseLogistic) -> Self {
        Self {
            model,
            pending: from_fn(|_| vec![0.0; model.features.columns]),
            points: vec![Lanes::default(); model.features.columns],
            squared_norms: Vec::new(),
            losses: Vec::new(),
        }
    }

    /// Appends the loss at `point`.
    pub(crate) fn push(&mut self, point: &[f64]) {
        self.pending[self.squared_norms.len()].copy_from_slice(point);
        self.squared_norms.push(squared_norm(point));
        if self.squared_norms.len() == LANES {
            self.evaluate();
        }
    }

    /// Returns the losses in order.
    pub(crate) fn finish(mut self) -> Vec<f64> {
        if !self.squared_norms.is_empty() {
            self.evaluate();
        }
        self.losses
    }

    fn evaluate(&mut self) {
        for (index, lanes) in self.points.iter_mut().enumerate() {
            lanes.0 = from_fn(|lane| self.pending[lane][index]);
        }

        let model = self.model;
        let points = &self.points[..];
        let mut losses = vec![[0.0; LANES]; model.labels.len()];
        vectorised_call(
            #[inline(always)]
            || {
                for (row, (losses, label)) in losses.iter_mut().zip(&model.labels).enumerate() {
                    if row + AHEAD < model.labels.len() {
                        for column in model.features.row(row + AHEAD).0 {
                            prefetch(&points[*column as usize..][..1]);
                        }
                    }
                    let products = dots(model.features.row(row), points);
                    let label = *label;
                    for lane in 0..LANES {
                        losses[lane] = -(label * products[lane]);
                    }
                }
            },
        );

        softplus_in_place(losses.as_flattened_mut());
        for (lane, squared_norm) in take(&mut self.squared_norms).into_iter().enumerate() {
            let sum: f64 = losses.iter().map(|losses| losses[lane]).sum();
            self.losses
                .push(model.row_weight() * (sum + 0.5 * squared_norm));
        }
    }
}

/// Returns a row's product with each point, summed as in [`Csr::dot`](crate::problems::documents::Csr::dot).
#[expect(
    clippy::inline_always,
    reason = "must be inlined into code that is compiled for wider vectors"
)]
#[inline(always)]
fn dots((columns, values): (&[u32], &[f64]), points: &[Lanes]) -> [f64; LANES] {
    let add = |sum: &mut [f64; LANES], column: u32, value: f64| {
        let point = points[column as usize].0;
        for lane in 0..LANES {
            sum[lane] += value * point[lane];
        }
    };

    let (column_blocks, columns) = columns.as_chunks::<4>();
    let (value_blocks, values) = values.as_chunks::<4>();
    let mut sums = [[0.0; LANES]; 4];
    for (columns, values) in column_blocks.iter().zip(value_blocks) {
        for index in 0..4 {
            add(&mut sums[index], columns[index], values[index]);
        }
    }

    let [mut a, mut b, mut c, d] = sums;
    for (index, sum) in [&mut a, &mut b, &mut c].into_iter().enumerate() {
        if let (Some(column), Some(value)) = (columns.get(index), values.get(index)) {
            add(sum, *column, *value);
        }
    }

    for lane in 0..LANES {
        a[lane] = (a[lane] + b[lane]) + (c[lane] + d[lane]);
    }
    a
}

#[cfg(test)]
mod tests {
    use harness_numerics::normal::normal_vector;
    use harness_testkit::near;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::problems::documents::text_like;

    #[test]
    fn losses_have_the_bits_of_single_evaluations() {
        let rng = &mut ChaCha8Rng::seed_from_u64(1);
        // With few rows, the sum of their losses does not hide a rounding error.
        for (rows, count) in [(2, 0), (2, 8), (2, 101), (3, 101), (4, 101), (50, 19)] {
            let (features, labels) = text_like(300, rows, 12.0, rng);
            let model = SparseLogistic { features, labels };
            let mut curve = LossCurve::new(&model);
            let mut expected = Vec::new();
            for _ in 0..count {
                let point = normal_vector(rng, 0.1, 300);
                curve.push(&point);
                expected.push(model.value(&point));
            }
            near(&curve.finish(), &expected, 0.0);
        }
    }
}
