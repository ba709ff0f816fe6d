//! Decentralised projected subgradient descent, the baseline for MSPD.

use harness_numerics::kernels::axpy;

use crate::fast::iterates::{Iterates, blend, project};
use crate::fast::mixing::{Mixing, Polynomial, averaging_weight};
use crate::fast::primal_dual::iterations_within;
use crate::problems::oracle::Oracle;

/// The settings of decentralised subgradient descent.
///
/// Each iteration averages the nodes' iterates by gossip and then takes projected subgradient steps
/// at every node. The first subgradient is evaluated before the gossip, so plain gossip with one
/// local step is the classical method of Nedić and Ozdaglar.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SubgradientDescent {
    /// The gossip in each iteration.
    pub mixing: Mixing,
    /// The number of iterations.
    pub iterations: u64,
    /// The number of subgradient steps in each iteration, at least 1.
    pub local_steps: u64,
}

impl SubgradientDescent {
    /// Creates a schedule with a given number of iterations.
    pub const fn new(mixing: Mixing, iterations: u64, local_steps: u64) -> Self {
        Self {
            mixing,
            iterations,
            local_steps,
        }
    }

    /// Returns the longest schedule that fits in a time budget. A subgradient takes one unit of time
    /// and a communication round takes `delay`.
    pub fn within(
        oracle: &impl Oracle,
        mixing: Mixing,
        local_steps: u64,
        time: f64,
        delay: f64,
    ) -> Self {
        let duration = mixing.rounds(oracle.eigengap()) as f64 * delay + local_steps as f64;
        Self::new(mixing, iterations_within(time, duration), local_steps)
    }

    /// Runs the method from 0. Iteration t = 0, 1, … has the step size `step_size(t)` · `R/L_ℓ`.
    ///
    /// # Panics
    /// If `local_steps` is 0.
    pub fn run(&self, oracle: &mut impl Oracle, step_size: impl Fn(u64) -> f64) -> Iterates {
        assert!(self.local_steps > 0, "`local_steps` must be at least 1");
        let dimension = oracle.dimension();
        let radius = oracle.radius();
        let mut polynomial = Polynomial::new(self.mixing, oracle.eigengap(), 1.0);
        let weight = averaging_weight(polynomial.root_gap, polynomial.largest);

        let mut iterates = Iterates::zeros(oracle.nodes(), dimension);
        let mut averaged = iterates.last.clone();
        let mut subgradients = iterates.last.clone();
        for t in 0..self.iterations {
            let size = radius / oracle.lipschitz() * step_size(t);
            let x = &mut iterates.last;
            polynomial.apply(|x, out| oracle.gossip(x, out), x, &mut averaged);
            for (averaged, x) in averaged.iter_mut().zip(&*x) {
                *averaged = x + weight * *averaged;
            }

            for step in 0..self.local_steps {
                oracle.subgradients(x, &mut subgradients);
                if step == 0 {
                    blend(x, &averaged, [0.0, 1.0], size, &subgradients);
                } else {
                    axpy(-size, &subgradients, x);
                }
                for row in x.chunks_exact_mut(dimension) {
                    project(row, radius);
                }
            }
            iterates.record();
        }
        iterates
    }
}
