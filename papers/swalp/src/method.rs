//! SWALP on your own gradient: low-precision SGD whose iterates are averaged in full precision.
//!
#![doc = include_str!("../EXAMPLE.md")]

use harness_numerics::kernels::axpy;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use crate::descent::{Descent, LowPrecision, Mean};
pub use crate::rounding::Grid;
use crate::rounding::{Rounder, Rounding, Spacing};

/// Low-precision SGD with a warm-up and an average of its iterates.
#[derive(Clone, Debug)]
pub struct Swalp<D> {
    sgd: LowPrecision<D>,
    average: Mean,
    /// The remaining warm-up steps.
    warm_up: u64,
    cycle: u64,
    /// The steps since the average was last updated.
    phase: u64,
}

/// An SGD step with a constant step size along a user's gradient.
#[derive(Clone, Debug)]
pub struct Sgd<F> {
    gradient: F,
    step_size: f64,
    buffer: Vec<f64>,
}

impl<F: FnMut(&[f64], &mut [f64])> Descent for Sgd<F> {
    fn descend(&mut self, weights: &mut [f64]) {
        (self.gradient)(weights, &mut self.buffer);
        axpy(-self.step_size, &self.buffer, weights);
    }
}

impl<F: FnMut(&[f64], &mut [f64])> Swalp<Sgd<F>> {
    /// Starts at the grid point nearest to `start`. `gradient(weights, out)` must overwrite `out`
    /// with a stochastic gradient; `seed` seeds the stochastic rounding.
    ///
    /// # Panics
    /// If `start` is empty, or the grid's spacing is not a power of two from 10⁻¹⁸ to 1024.
    pub fn new(gradient: F, start: &[f64], step_size: f64, grid: Grid, seed: u64) -> Self {
        assert!(!start.is_empty(), "there must be at least one weight");
        if let Err(message) = Spacing::try_from(grid.spacing) {
            panic!("invalid grid spacing: {message}");
        }

        Self::around(LowPrecision {
            descent: Sgd {
                gradient,
                step_size,
                buffer: vec![0.0; start.len()],
            },
            weights: start.iter().map(|weight| grid.nearest(*weight)).collect(),
            grid,
            rounder: Rounder::new(Rounding::Stochastic, ChaCha8Rng::seed_from_u64(seed)),
        })
    }
}

impl<D: Descent> Swalp<D> {
    /// Adds averaging to a low-precision descent.
    pub(crate) fn around(sgd: LowPrecision<D>) -> Self {
        Self {
            average: Mean::new(sgd.weights.len()),
            sgd,
            warm_up: 0,
            cycle: 1,
            phase: 0,
        }
    }

    /// Leaves the next `steps` iterates out of the average. The default is 0.
    #[must_use]
    pub const fn with_warm_up(mut self, steps: u64) -> Self {
        self.warm_up = steps;
        self
    }

    /// Averages only one iterate in every `steps`. The default is 1.
    #[must_use]
    pub const fn with_cycle(mut self, steps: u64) -> Self {
        self.cycle = steps;
        self
    }

    /// Takes `steps` more steps.
    pub fn run(&mut self, steps: u64) {
        let warm_up = self.warm_up.min(steps);
        self.warm_up -= warm_up;
        self.sgd.steps(warm_up, |_| {});

        self.sgd.steps(
            steps - warm_up,
            #[inline(always)]
            |weights| {
                self.phase += 1;
                if self.phase >= self.cycle {
                    self.phase = 0;
                    self.average.add(weights);
                }
            },
        );
    }

    /// Returns the current low-precision iterate.
    pub fn weights(&self) -> &[f64] {
        &self.sgd.weights
    }

    /// Returns the full-precision average, or `None` if no iterate has been averaged yet.
    pub fn average(&self) -> Option<Vec<f64>> {
        (!self.average.is_empty()).then(|| self.average.value())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warm_up_and_cycle_select_the_averaged_iterates() {
        // Iterate t is exactly t.
        let swalp = Swalp::new(|_, out| out.fill(-1.0), &[0.0], 1.0, Grid::word(1.0, 8), 0);
        let mut swalp = swalp.with_warm_up(4).with_cycle(3);
        swalp.run(3);
        swalp.run(3);
        assert_eq!(swalp.average(), None);
        swalp.run(8);
        assert_eq!(swalp.average(), Some(vec![(7.0 + 10.0 + 13.0) / 3.0]));
    }
}
