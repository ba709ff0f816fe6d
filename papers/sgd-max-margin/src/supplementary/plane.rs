//! Gradient descent on two-dimensional data.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::kernels::vectorised_call;

use crate::fast::descent::each;
use crate::problems::data::{Eight, Instance, SETS};
use crate::problems::losses::{Loss, with_pull};

/// Gradient descent on eight two-dimensional datasets in SIMD lanes.
#[derive(Clone, Debug)]
pub struct Plane {
    rows: Vec<[Eight; 2]>,
    steps: Eight,
    /// The weights w, by coordinate and dataset.
    pub weights: [Eight; 2],
}

impl Plane {
    /// Starts from w = 0 with one step size per dataset.
    pub fn new(sets: &[Instance], steps: Eight) -> Self {
        let row = |row: usize| {
            [0, 1].map(|axis| std::array::from_fn(|set| sets[set].rows.row(row)[axis]))
        };
        Self {
            rows: (0..sets[0].rows.count()).map(row).collect(),
            steps,
            weights: [[0.0; SETS]; 2],
        }
    }

    /// Takes `count` steps.
    pub fn advance(&mut self, loss: Loss, count: u64) {
        with_pull!(loss, pull => vectorised_call(
            #[inline(always)]
            || self.run(count, pull),
        ));
    }

    #[inline(always)]
    fn run(&mut self, count: u64, pull: impl Fn(f64) -> f64 + Copy) {
        for _ in 0..count {
            // The negative gradient −∇L.
            let mut direction = [[0.0; SETS]; 2];
            let [w, v] = self.weights;
            for [x, y] in &self.rows {
                let (x, y, [a, b]) = (*x, *y, direction);
                let coefficient: Eight = each(|set| pull(x[set] * w[set] + y[set] * v[set]));
                direction = [
                    each(|set| a[set] + coefficient[set] * x[set]),
                    each(|set| b[set] + coefficient[set] * y[set]),
                ];
            }

            for (weights, direction) in self.weights.iter_mut().zip(direction) {
                let old = *weights;
                *weights = each(|set| old[set] + direction[set] * self.steps[set]);
            }
        }
    }

    /// Returns the weights of one dataset.
    pub fn of(&self, set: usize) -> Vec<f64> {
        self.weights.iter().map(|weights| weights[set]).collect()
    }
}
