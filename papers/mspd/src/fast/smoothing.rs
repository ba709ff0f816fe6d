//! Distributed randomised smoothing (DRS, Algorithm 1).
//!
//! DRS is accelerated dual averaging (Duchi, Bartlett and Wainwright, arXiv:1103.4296) with
//! subgradients at randomly perturbed points.

use harness_numerics::kernels::{inlined::axpy, vectorised_call};
use harness_numerics::normal::fill_inverted;
use rand::Rng;

use crate::fast::iterates::project;
use crate::problems::LocalFunctions;
use crate::problems::errors::suboptimality;

/// The state of DRS for R = `L_g` = 1.
#[derive(Clone, Debug)]
pub struct RandomisedSmoothing<'a, P> {
    problem: &'a P,
    /// The number of perturbations per round, `K_s`.
    samples: f64,
    /// The initial smoothing radius u/α.
    radius: f64,
    /// The momentum weight α, which decays like 2/t.
    alpha: f64,
    /// The iterate x, to which the guarantee applies.
    pub point: Vec<f64>,
    /// The dual-averaging point z.
    anchor: Vec<f64>,
    /// The query point y.
    query: Vec<f64>,
    /// The weighted gradient sum G = Σ ḡ/α.
    gradients: Vec<f64>,
    /// One round's perturbations Z, shared by all nodes; zeros without smoothing.
    draws: Vec<f64>,
    perturbed: Vec<f64>,
    subgradient: Vec<f64>,
    mean: Vec<f64>,
    /// The number of completed rounds t.
    pub rounds: u64,
}

impl<'a, P: LocalFunctions> RandomisedSmoothing<'a, P> {
    /// Starts the method at 0. The paper's smoothing radius is d^−¼. With a radius of 0 all samples
    /// coincide, so only one is evaluated.
    pub fn new(problem: &'a P, samples: u64, radius: f64) -> Self {
        let zeros = || vec![0.0; problem.dimension()];
        let points = if radius > 0.0 { samples as usize } else { 1 };
        Self {
            problem,
            samples: samples as f64,
            radius,
            alpha: 1.0,
            point: zeros(),
            anchor: zeros(),
            query: zeros(),
            gradients: zeros(),
            draws: vec![0.0; points * problem.dimension()],
            perturbed: zeros(),
            subgradient: zeros(),
            mean: zeros(),
            rounds: 0,
        }
    }

    /// Runs one round: a broadcast, `K_s` subgradients at every node, and a reduction.
    pub fn step(&mut self, rng: &mut impl Rng) {
        if self.radius > 0.0 {
            fill_inverted(rng, &mut self.draws);
        }
        vectorised_call(
            #[inline(always)]
            || self.average(),
        );

        let alpha = self.alpha;
        axpy(1.0 / alpha, &self.mean, &mut self.gradients);
        self.alpha = 2.0 / (1.0 + (1.0 + 4.0 / (alpha * alpha)).sqrt());

        // z ← the projection of −ηG, for η = α/(2(d^¼ + √((t + 2)/K_s))) with the new α
        let fourth_root = (self.point.len() as f64).sqrt().sqrt();
        let noise_term = ((self.rounds + 2) as f64 / self.samples).sqrt();
        let size = self.alpha / (2.0 * (fourth_root + noise_term));
        self.anchor.fill(0.0);
        axpy(-size, &self.gradients, &mut self.anchor);
        project(&mut self.anchor, 1.0);

        for (x, z) in self.point.iter_mut().zip(&self.anchor) {
            *x = (1.0 - alpha) * *x + alpha * z;
        }
        self.rounds += 1;
    }

    /// Computes ḡ, the mean of all nodes' subgradients at the points y + uZ, where y = (1 − α)x +
    /// αz.
    #[inline(always)]
    #[expect(clippy::inline_always, reason = "compiled for wider vectors by `step`")]
    fn average(&mut self) {
        let alpha = self.alpha;
        for ((y, x), z) in self.query.iter_mut().zip(&self.point).zip(&self.anchor) {
            *y = (1.0 - alpha) * x + alpha * z;
        }

        self.mean.fill(0.0);
        let points = self.draws.chunks_exact(self.point.len());
        let weight = 1.0 / (points.len() * self.problem.nodes()) as f64;
        for draw in points {
            self.perturbed.copy_from_slice(&self.query);
            axpy(self.radius * alpha, draw, &mut self.perturbed);
            for node in 0..self.problem.nodes() {
                self.problem
                    .subgradient(node, &self.perturbed, &mut self.subgradient);
                axpy(weight, &self.subgradient, &mut self.mean);
            }
        }
    }

    /// Returns the suboptimality f̄(x) − f*.
    pub fn error(&self) -> f64 {
        suboptimality(self.problem, &self.point)
    }
}
