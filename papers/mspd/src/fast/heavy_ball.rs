//! Decentralised subgradient descent that steps before it gossips, with heavy-ball momentum.

use harness_numerics::kernels::vectorised_call;

use crate::fast::gossip::Gossip;
use crate::fast::iterates::{Iterates, project};
use crate::problems::LocalFunctions;

/// The iteration X ← Q·Z + β·(X − previous X), where Z is X after ℓ projected subgradient steps at
/// every node. The momentum β accelerates both the descent and the gossip, and sends nothing.
#[derive(Debug)]
pub(crate) struct HeavyBall<'a, P> {
    problem: &'a P,
    averaging: &'a Gossip,
    local: u64,
    momentum: f64,
    pub(crate) iterates: Iterates,
    previous: Vec<f64>,
    stepped: Vec<f64>,
    averaged: Vec<f64>,
    subgradient: Vec<f64>,
}

impl<'a, P: LocalFunctions> HeavyBall<'a, P> {
    /// Creates the method with ℓ = `local`. Q must be an [averaging](Gossip::averaging) matrix.
    pub(crate) fn new(problem: &'a P, averaging: &'a Gossip, local: u64, momentum: f64) -> Self {
        let iterates = Iterates::zeros(problem.nodes(), problem.dimension());
        Self {
            problem,
            averaging,
            local,
            momentum,
            previous: iterates.last.clone(),
            stepped: iterates.last.clone(),
            averaged: iterates.last.clone(),
            subgradient: vec![0.0; problem.dimension()],
            iterates,
        }
    }

    /// Runs one iteration.
    pub(crate) fn step(&mut self, size: f64) {
        let dimension = self.problem.dimension();
        let radius = self.problem.radius();

        // Z ← X after the local steps
        self.stepped.copy_from_slice(&self.iterates.last);
        vectorised_call(
            #[inline(always)]
            || {
                for (node, row) in self.stepped.chunks_exact_mut(dimension).enumerate() {
                    for _ in 0..self.local {
                        self.problem.descend(node, row, size, &mut self.subgradient);
                        project(row, radius);
                    }
                }
            },
        );

        // X ← Q·Z + β·(X − previous X)
        self.averaging.apply(&self.stepped, &mut self.averaged);
        vectorised_call(
            #[inline(always)]
            || {
                let entries = self.iterates.last.iter_mut().zip(&mut self.previous);
                for ((x, previous), averaged) in entries.zip(&self.averaged) {
                    (*x, *previous) = (averaged + self.momentum * (*x - *previous), *x);
                }
                for row in self.iterates.last.chunks_exact_mut(dimension) {
                    project(row, radius);
                }
                self.iterates.record();
            },
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Two nodes with the linear functions −3x and x.
    struct Linear;

    impl LocalFunctions for Linear {
        fn nodes(&self) -> usize {
            2
        }

        fn dimension(&self) -> usize {
            1
        }

        fn value(&self, node: usize, x: &[f64]) -> f64 {
            [-3.0, 1.0][node] * x[0]
        }

        fn subgradient(&self, node: usize, _x: &[f64], out: &mut [f64]) {
            out[0] = self.value(node, &[1.0]);
        }

        fn lipschitz(&self, node: usize) -> f64 {
            self.value(node, &[1.0]).abs()
        }

        fn optimum(&self) -> f64 {
            -1.0
        }
    }

    #[test]
    fn over_relaxation_keeps_the_mean_and_overshoots_it() {
        let mut relaxed = [0.0; 2];
        Gossip::exact(2)
            .over_relaxed(1.5)
            .apply(&[0.0, 4.0], &mut relaxed);
        harness_testkit::near(&relaxed, &[3.0, 1.0], 1e-15);
    }

    #[test]
    fn exact_averaging_gives_the_heavy_ball_method_on_the_mean() {
        let averaging = Gossip::exact(2);
        let mut method = HeavyBall::new(&Linear, &averaging, 2, 0.5);
        // Two local steps move the mean by 0.02, and the momentum adds half of the previous move.
        for expected in [0.02, 0.05, 0.085] {
            method.step(0.01);
            harness_testkit::near(&method.iterates.last, &[expected; 2], 1e-15);
        }
    }
}
