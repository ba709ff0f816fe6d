//! Full-batch methods on two-dimensional data: gradient descent, momentum and Adam.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::kernels::vectorised_call;
use kit_optimisers::{Adam, Betas, HeavyBall};

use crate::fast::descent::each;
use crate::problems::data::{Eight, Instance, SETS};
use crate::problems::losses::{Loss, with_pull};

/// Adam's decay rates 0.9 and 0.999, with 1 − β computed as in the published algorithm.
const DECAY_RATES: Betas = Betas {
    keep: [0.9, 0.999],
    take: [1.0 - 0.9, 1.0 - 0.999],
};

/// The update rule.
#[derive(Clone, Debug)]
pub enum Method {
    /// v ← μv + s g, w ← w + v, which is gradient descent for μ = 0.
    HeavyBall(HeavyBall<f64>),
    /// w ← w + s m̂/(√v̂ + ε).
    Adam(Adam<f64>),
}

/// An optimiser that runs on eight two-dimensional datasets in SIMD lanes.
#[derive(Clone, Debug)]
pub struct Plane {
    rows: Vec<[Eight; 2]>,
    steps: Eight,
    /// The weights w, by coordinate and dataset.
    pub weights: [Eight; 2],
    method: Method,
}

impl Plane {
    /// Starts from w = 0 with one step size per dataset. Given an ε, the method is Adam and uses
    /// the first step size for all.
    pub fn new(sets: &[Instance], steps: Eight, momentum: f64, epsilon: Option<f64>) -> Self {
        let row = |row: usize| {
            [0, 1].map(|axis| std::array::from_fn(|set| sets[set].rows.row(row)[axis]))
        };
        // Both optimisers receive −∇L, so their step sizes are negated.
        let method = match epsilon {
            Some(epsilon) => Method::Adam(Adam::new(2 * SETS, -steps[0], DECAY_RATES, epsilon)),
            None => Method::HeavyBall(HeavyBall::new(2 * SETS, momentum)),
        };
        Self {
            rows: (0..sets[0].rows.count()).map(row).collect(),
            steps,
            weights: [[0.0; SETS]; 2],
            method,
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

            let weights = self.weights.as_flattened_mut();
            match &mut self.method {
                Method::HeavyBall(method) => {
                    for direction in &mut direction {
                        for (direction, step) in direction.iter_mut().zip(&self.steps) {
                            *direction *= step;
                        }
                    }
                    method.step(-1.0, weights, direction.as_flattened());
                }
                Method::Adam(method) => {
                    method.begin();
                    method.update_as_printed(0, weights, direction.as_flattened());
                }
            }
        }
    }

    /// Returns the weights of one dataset.
    pub fn of(&self, set: usize) -> Vec<f64> {
        self.weights.iter().map(|weights| weights[set]).collect()
    }
}
