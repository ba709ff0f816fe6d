//! Stochastic gradient descent on a loss that is computed by a long loop. Numbered comments quote
//! the pseudo-code of the paper's page.

use harness_numerics::kernels::inlined::{axpy, dot};
/// The random number generator for the objective's data.
pub use rand_chacha::ChaCha8Rng as Random;
use serde::Deserialize;

use crate::telescope::{Costs, Sampling, Telescope, Tuner};

/// The compute between two tunings, in full loops.
const TUNING_INTERVAL: f64 = 5.0;

/// How the step size depends on the ratio of the estimator's second moment to the full loop's.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StepRule {
    /// It does not depend on it.
    #[default]
    Unscaled,
    /// It is multiplied by the ratio, as in equation 12, Algorithm 1 and the authors' code.
    Multiplied,
    /// It is divided by the ratio, as equations 8 and 13 require.
    Divided,
}

impl StepRule {
    pub(crate) fn factor(self, moment_ratio: f64) -> f64 {
        match self {
            Self::Unscaled => 1.0,
            Self::Multiplied => moment_ratio,
            Self::Divided => 1.0 / moment_ratio,
        }
    }
}

/// The state of SGD with randomized or fixed loop lengths.
#[derive(Clone, Debug)]
pub struct Descent<'a, O, const N: usize> {
    objective: &'a O,
    costs: Costs,
    /// η and d, where step k has size η/√(1 + d·k).
    pub step_sizes: [f64; 2],
    /// The norm to which gradient estimates are clipped.
    pub longest: f64,
    /// The type of telescope to tune before the first step and periodically afterwards, if any.
    pub tuned: Option<Sampling>,
    /// The rule whose factor multiplies each estimate, before clipping.
    pub step_rule: StepRule,
    step_factor: f64,
    /// Whether tuning uses [`Tuner::released_roulette`] instead of [`Tuner::best`].
    pub(crate) uses_roulette_tuner: bool,
    /// The initial value, lower bound and upper bound of each variable.
    ranges: [[f64; 3]; N],
    /// The current iterate.
    pub x: [f64; N],
    /// The number of steps taken.
    pub steps: u64,
    /// The number of steps whose gradient estimate was clipped.
    pub(crate) clipped_steps: u64,
    /// The total cost of all gradients so far.
    pub compute: f64,
    /// The gradient estimator.
    pub telescope: Telescope,
    tuner: Tuner,
    next_tuning: f64,
    /// The generators for the objective's data and for the telescope.
    rngs: [Random; 2],
    gradients: Vec<[f64; N]>,
}

impl<'a, const N: usize, O: Objective<N>> Descent<'a, O, N> {
    /// Takes a step. If the telescope is due for tuning, takes a full-loop step first.
    pub fn step(&mut self) {
        // 2: occasionally:
        if let Some(sampling) = self.tuned
            && self.compute >= self.next_tuning
        {
            self.tune(sampling);
        }

        // 6: draw a level n with probability qₙ
        let [data, draws] = &mut self.rngs;
        let term = self.telescope.draw(draws);

        // 7: g ← (Gₙ − Gₙ₋₁) / qₙ
        let gradients = &mut self.gradients[..term.levels.len()];
        self.objective
            .gradients(&self.x, &term.levels, data, gradients);
        let mut estimate = [0.0; N];
        for (weight, gradient) in term.weights.iter().zip(gradients) {
            axpy(self.step_factor * weight, gradient, &mut estimate);
        }
        self.compute += term.cost;

        // 8: x ← x − η·s·g
        self.apply_gradient(&estimate);
    }

    fn tune(&mut self, sampling: Sampling) {
        // 3: evaluate all levels, to estimate Dₙ
        let levels: Vec<usize> = (0..=self.costs.last).collect();
        let mut gradients = vec![[0.0; N]; levels.len()];
        self.objective
            .gradients(&self.x, &levels, &mut self.rngs[0], &mut gradients);
        self.tuner.look(&gradients);

        // 4: qₙ ∝ √(Dₙ / cₙ), on the levels that minimise Σ √(Dₙ·cₙ)
        self.telescope = if self.uses_roulette_tuner {
            self.tuner.released_roulette(&self.costs)
        } else {
            self.tuner.best(sampling, &self.costs)
        };

        // 5: s ← (Σ Dₙ / qₙ) / E‖full gradient‖²
        let moment_ratio = self.tuner.moment_ratio(&self.telescope, &self.costs);
        self.step_factor = self.step_rule.factor(moment_ratio);

        self.compute += self.costs.of(&levels);
        self.next_tuning = self.compute + TUNING_INTERVAL * self.costs.full();
        self.apply_gradient(&gradients[self.costs.last]);
    }

    /// Takes a step along the clipped estimate, and projects x onto its bounds.
    fn apply_gradient(&mut self, estimate: &[f64; N]) {
        let [initial_step_size, decay] = self.step_sizes;
        let length = dot(estimate, estimate).sqrt();
        let factor = (self.longest / length).min(1.0) / (1.0 + decay * self.steps as f64).sqrt();
        axpy(-initial_step_size * factor, estimate, &mut self.x);
        for (x, [_, low, high]) in self.x.iter_mut().zip(self.ranges) {
            *x = x.clamp(low, high);
        }

        self.steps += 1;
        self.clipped_steps += u64::from(length > self.longest);
    }

    /// Creates the initial state, with a default step size of 1.
    pub fn new(
        objective: &'a O,
        costs: Costs,
        ranges: [[f64; 3]; N],
        telescope: Telescope,
        rngs: [Random; 2],
    ) -> Self {
        Self {
            objective,
            costs,
            step_sizes: [1.0, 0.0],
            longest: f64::INFINITY,
            tuned: None,
            step_rule: StepRule::Unscaled,
            step_factor: 1.0,
            uses_roulette_tuner: false,
            ranges,
            x: ranges.map(|[start, ..]| start),
            steps: 0,
            clipped_steps: 0,
            compute: 0.0,
            telescope,
            tuner: Tuner::default(),
            next_tuning: 0.0,
            rngs,
            gradients: vec![[0.0; N]; costs.last + 1],
        }
    }
}

/// An objective in N variables, defined by a long loop or a limit that shorter loops approximate.
pub trait Objective<const N: usize> {
    /// Computes the gradients at the given ascending `levels`, all on the same random data.
    fn gradients(&self, x: &[f64; N], levels: &[usize], data: &mut Random, out: &mut [[f64; N]]);

    /// Returns the loss used to evaluate x.
    fn loss(&self, x: &[f64; N]) -> f64;
}

/// Returns one of the 64 random signs in `bits`: the cheapest noise with mean 0 and variance 1.
#[inline(always)]
#[expect(clippy::inline_always, reason = "compiled for wider vectors")]
pub fn sign(bits: u64, index: usize) -> f64 {
    f64::from_bits(1.0_f64.to_bits() | (bits << index) & (1 << 63))
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::{Costs, Descent, Objective, Random, Telescope};

    /// The loss x²/2.
    struct Parabola;

    impl Objective<1> for Parabola {
        fn gradients(&self, x: &[f64; 1], _: &[usize], _: &mut Random, out: &mut [[f64; 1]]) {
            out.fill(*x);
        }

        fn loss(&self, [x]: &[f64; 1]) -> f64 {
            0.5 * x * x
        }
    }

    #[test]
    fn only_gradients_beyond_the_norm_are_clipped() {
        let costs = Costs {
            last: 0,
            nested: true,
        };
        // With clipping, the iterates are 2, 1.5, 1, 0.5 and 0.25.
        for (longest, clipped_steps, end) in [(1.0, 2, 0.25), (f64::INFINITY, 0, 0.125)] {
            let (telescope, rngs) = (
                Telescope::fixed(0, &costs),
                [0, 1].map(Random::seed_from_u64),
            );
            let mut descent = Descent::new(&Parabola, costs, [[2.0, -9.0, 9.0]], telescope, rngs);
            (descent.step_sizes, descent.longest) = ([0.5, 0.0], longest);
            (0..4).for_each(|_| descent.step());
            assert_eq!(descent.clipped_steps, clipped_steps);
            assert!((descent.x[0] - end).abs() < 1e-12);
        }
    }
}
