//! The loss of a corpus at many points, eight in each pass over the documents.

use std::mem::take;

use harness_numerics::elementary::softplus_in_place;
use harness_numerics::kernels::{squared_norm, vectorised_call};

use crate::problems::logistic::SparseLogistic;

const LANES: usize = 8;

/// One value per point. It fills a cache line, so a term's weights take one memory access.
#[derive(Clone, Copy, Default)]
#[repr(align(64))]
struct Lanes([f64; LANES]);

/// A sequence of losses, with the bits of [`SparseLogistic::value`].
pub(crate) struct LossCurve<'a> {
    model: &'a SparseLogistic,
    /// The points that are not yet evaluated, by coordinate.
    points: Vec<Lanes>,
    /// Their squared norms.
    squared_norms: Vec<f64>,
    losses: Vec<f64>,
}

impl<'a> LossCurve<'a> {
    pub(crate) fn new(model: &'a SparseLogistic) -> Self {
        Self {
            model,
            points: vec![Lanes::default(); model.features.columns],
            squared_norms: Vec::new(),
            losses: Vec::new(),
        }
    }

    /// Appends the loss at `point`.
    pub(crate) fn push(&mut self, point: &[f64]) {
        let lane = self.squared_norms.len();
        for (lanes, value) in self.points.iter_mut().zip(point) {
            lanes.0[lane] = *value;
        }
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
        let (model, points) = (self.model, &self.points[..]);
        let mut losses = vec![[0.0; LANES]; model.labels.len()];
        vectorised_call(
            #[inline(always)]
            || {
                for (row, (losses, label)) in losses.iter_mut().zip(&model.labels).enumerate() {
                    let (products, label) = (dots(model.features.row(row), points), *label);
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
    let mut sums = [[0.0; LANES]; 4];
    for (column, value) in columns.iter().zip(values) {
        let (mut sum, point) = (sums[0], points[*column as usize].0);
        for lane in 0..LANES {
            sum[lane] += value * point[lane];
        }
        // Rotating the four sums keeps them in registers, which indexing them would not.
        sums = [sums[1], sums[2], sums[3], sum];
    }
    // An odd number of rotations has split the pairs.
    let [a, b, c, d] = sums;
    let [mut a, b, c, d] = if columns.len().is_multiple_of(2) {
        [a, b, c, d]
    } else {
        [d, a, b, c]
    };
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
