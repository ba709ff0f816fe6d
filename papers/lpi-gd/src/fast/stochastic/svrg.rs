//! The baseline SVRG, which reduces the variance of SGD with a full gradient at a snapshot.

pub(crate) mod tuning;

use harness_numerics::fused::sigmoid;
use harness_numerics::kernels::inlined::dot;
use harness_numerics::kernels::vectorised_call;
use rand_chacha::ChaCha8Rng;

use super::Terms;
use crate::problems::logistic::{Rows, Sum};

/// The step sizes of SVRG's tuning grid, in units of 1/L.
const STEP_SIZES: [f64; 4] = [1.0, 0.5, 0.25, 0.1];

/// The position of an SVRG run, which advances in chunks of steps.
#[derive(Clone, Copy, Debug)]
struct Progress {
    /// The number of steps between snapshots.
    length: u64,
    /// The number of steps since the last snapshot.
    since: u64,
    calls: u64,
}

impl Progress {
    /// Returns the number of steps in the next chunk: n/50, or fewer at the end of an epoch.
    fn chunk(self, terms: &Terms) -> u64 {
        let steps = (terms.rows.labels.len() as u64 / 50).max(1);
        steps.min(self.length - self.since)
    }

    /// Returns the position after the next chunk, including its snapshot if one is due.
    fn after_chunk(self, terms: &Terms) -> Self {
        let steps = self.chunk(terms);
        let snapshot = u64::from(self.since == 0) * terms.rows.labels.len() as u64;
        Self {
            length: self.length,
            since: (self.since + steps) % self.length,
            calls: self.calls + snapshot + 2 * steps,
        }
    }
}

/// SVRG from θ = 0, with the last iterate as the next snapshot. A snapshot costs n oracle calls and
/// a step costs two.
#[derive(Clone, Debug)]
pub struct Svrg {
    rng: ChaCha8Rng,
    step_size: f64,
    /// The strong convexity μ.
    convexity: f64,
    progress: Progress,
    theta: Vec<f64>,
    snapshot: Vec<f64>,
    /// The full gradient at the snapshot.
    gradient: Vec<f64>,
}

impl Svrg {
    /// Creates the tuning grid: epochs of 2σ, 8σ, n/2 and 2n steps, with the step sizes 1/L, 0.5/L,
    /// 0.25/L and 0.1/L.
    pub fn grid(rng: &ChaCha8Rng, rows: &Rows, constants: [f64; 2]) -> Vec<Self> {
        Self::grid_for(rng, [rows.labels.len(), rows.width], constants)
    }

    /// Like [`Svrg::grid`], given the numbers of rows and features.
    pub(crate) fn grid_for(
        rng: &ChaCha8Rng,
        [count, width]: [usize; 2],
        [smoothness, convexity]: [f64; 2],
    ) -> Vec<Self> {
        let sigma = smoothness / convexity;
        let n = count as f64;

        let mut runs = Vec::new();
        for length in [2.0 * sigma, 8.0 * sigma, 0.5 * n, 2.0 * n] {
            runs.extend(STEP_SIZES.map(|factor| Self {
                rng: rng.clone(),
                step_size: factor / smoothness,
                convexity,
                progress: Progress {
                    length: length.round() as u64,
                    since: 0,
                    calls: 0,
                },
                theta: vec![0.0; width],
                snapshot: vec![0.0; width],
                gradient: vec![0.0; width],
            }));
        }
        runs
    }

    /// Takes n/50 steps, or fewer at the end of an epoch, and returns the oracle calls and θ.
    /// `mean` must be the mean of `terms`.
    pub fn advance(&mut self, terms: &Terms, mean: &Sum) -> (u64, Vec<f64>) {
        if self.progress.since == 0 {
            self.snapshot.copy_from_slice(&self.theta);
            mean.gradient(&self.snapshot, &mut self.gradient);
        }

        let mut samples = Vec::new();
        terms.draw(&mut self.rng, self.progress.chunk(terms), &mut samples);
        vectorised_call(
            #[inline(always)]
            || {
                for row in &samples {
                    self.step(terms.features(*row, self.theta.len()));
                }
            },
        );

        self.progress = self.progress.after_chunk(terms);
        (self.progress.calls, self.theta.clone())
    }

    /// Sets θ ← θ − η (∇f(θ) − ∇f(snapshot) + full gradient), where f is the regularised logistic loss
    /// of one row. The label cancels in the difference.
    #[inline(always)]
    fn step(&mut self, row: &[f64]) {
        let here = sigmoid(dot(row, &self.theta));
        let difference = here - sigmoid(dot(row, &self.snapshot));
        let states = self.theta.iter_mut().zip(&self.snapshot);
        for ((theta, before), (full, feature)) in states.zip(self.gradient.iter().zip(row)) {
            let change = difference * feature + self.convexity * (*theta - before);
            *theta -= self.step_size * (change + full);
        }
    }
}
