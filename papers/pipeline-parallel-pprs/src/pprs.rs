//! Pipeline parallel random smoothing (PPRS) and its simulated running time. Without noise, PPRS is
//! Nesterov's accelerated gradient method (NAG). Without momentum as well, it is (sub)gradient
//! descent. Numbered comments quote the pseudo-code of the paper's page.
//!
//! A function is split by layer across Δ stages. A stage processes one example, forward or
//! backward, per tick, and a new example can enter at every tick.

use harness_numerics::kernels::vectorised_call;
use harness_numerics::real::Real;
use kit_optimisers::Nesterov;

/// The state of PPRS.
#[derive(Clone, Debug)]
pub struct Pprs<T = f64> {
    /// The step size η.
    pub step_size: T,
    /// The smoothing radius γ: the standard deviation of the perturbation in each coordinate.
    pub(crate) radius: T,
    momentum: Momentum,
    /// The point `y_t` around which subgradients are sampled.
    query: Vec<T>,
    /// The Nesterov state, which holds `x_t`.
    iterates: Nesterov<T>,
    perturbed: Vec<T>,
    gradient: Vec<T>,
}

impl<T: Real> Pprs<T> {
    /// Performs one sweep. `noise` holds K standard normal vectors, one per point in the pipeline.
    /// If it is empty, only y itself is evaluated.
    pub fn step(&mut self, objective: &mut impl Objective<T>, noise: &[T]) {
        // 4: G ← mean of ∇f(y + γ·ξₖ)
        self.gradient.fill(T::ZERO);
        if noise.is_empty() {
            objective.add_subgradient(&self.query, T::ONE, &mut self.gradient);
        }
        let directions = noise.chunks_exact(self.query.len());
        let weight = T::from_f64(1.0 / directions.len() as f64);
        for direction in directions {
            vectorised_call(
                #[inline(always)]
                || {
                    let pairs = self.query.iter().zip(direction);
                    for (perturbed, (y, noise)) in self.perturbed.iter_mut().zip(pairs) {
                        *perturbed = *y + self.radius * *noise;
                    }
                },
            );
            objective.add_subgradient(&self.perturbed, weight, &mut self.gradient);
        }

        // 6: λ′ ← (1 + √(1 + 4λ²)) / 2
        let momentum = T::from_f64(self.momentum.advance());

        // 5: x′ ← y − η·G
        // 7: y ← x′ + ((λ − 1) / λ′)·(x′ − x)
        // 8: x ← x′
        vectorised_call(
            #[inline(always)]
            || {
                self.iterates
                    .step(self.step_size, momentum, &mut self.query, &self.gradient);
            },
        );
    }

    /// Starts at `x_0 = y_0`.
    pub fn new(start: &[T], step_size: T, radius: T, momentum: Momentum) -> Self {
        Self {
            step_size,
            radius,
            momentum,
            query: start.to_vec(),
            iterates: Nesterov::new(start),
            perturbed: start.to_vec(),
            gradient: start.to_vec(),
        }
    }

    /// Returns the current iterate `x_t`.
    pub fn point(&self) -> &[T] {
        &self.iterates.point
    }
}

/// A subgradient oracle.
pub trait Objective<T = f64> {
    /// Computes sum ← sum + weight · g, where g is a subgradient at `point`.
    fn add_subgradient(&mut self, point: &[T], weight: T, sum: &mut [T]);
}

/// The schedule of the momentum μ.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Momentum {
    /// A constant momentum. 0 gives gradient descent.
    Constant(f64),
    /// `(λ_t − 1)/λ_{t+1}` with `λ_{t+1} = (1 + √(1 + 4λ_t²))/2`. The field holds `λ_t`.
    Growing(f64),
}

impl Momentum {
    /// The increasing schedule, starting from `λ_1 = 1`.
    pub const GROWING: Self = Self::Growing(1.0);

    /// Returns μ for this step and advances the schedule.
    pub fn advance(&mut self) -> f64 {
        match self {
            Self::Constant(momentum) => *momentum,
            Self::Growing(lambda) => {
                let next = 0.5 * (1.0 + (1.0 + 4.0 * *lambda * *lambda).sqrt());
                let momentum = (*lambda - 1.0) / next;
                *lambda = next;
                momentum
            }
        }
    }
}

/// The parameters of PPRS for T sweeps.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Plan {
    /// The number of sweeps T.
    pub sweeps: u64,
    /// The number of points per sweep, K = ⌈(T + 1)/√d⌉.
    pub copies: u64,
    /// The step size η = d^(−¼)/(L(T + 1)).
    pub step_size: f64,
    /// The smoothing radius γ = d^(−¼)/(T + 1).
    pub radius: f64,
}

impl Plan {
    /// Computes the parameters for an L-Lipschitz function of d variables with a minimiser within
    /// distance 1 of the start.
    pub fn new(sweeps: u64, dimension: usize, lipschitz: f64) -> Self {
        let root = (dimension as f64).sqrt();
        let next = (sweeps + 1) as f64;
        let radius = 1.0 / (root.sqrt() * next);
        Self {
            sweeps,
            copies: (next / root).ceil() as u64,
            step_size: radius / lipschitz,
            radius,
        }
    }

    /// Returns the longest plan that fits in `budget` ticks, or a single sweep if none does.
    pub fn within(budget: u64, stages: u64, dimension: usize, lipschitz: f64) -> Self {
        let fitting_plans = (1..)
            .map(|sweeps| Self::new(sweeps, dimension, lipschitz))
            .take_while(|plan| plan.sweeps * sweep_ticks(plan.copies, stages) <= budget);
        fitting_plans
            .last()
            .unwrap_or_else(|| Self::new(1, dimension, lipschitz))
    }
}

/// Returns the ticks of one forward and backward sweep: 2(examples + Δ − 1).
pub const fn sweep_ticks(examples: u64, stages: u64) -> u64 {
    2 * (examples + stages - 1)
}

/// Like [`sweep_ticks`], but simulates every example at every stage.
pub fn simulated_ticks(examples: u64, stages: usize) -> u64 {
    let mut free_from = vec![0; stages];
    // Simulate the forward pass, then the backward pass with the stages reversed.
    for _ in 0..2 {
        for _ in 0..examples {
            let mut arrival = 0;
            for stage_free_from in &mut free_from {
                arrival = u64::max(arrival, *stage_free_from) + 1;
                *stage_free_from = arrival;
            }
        }
        free_from.reverse();
    }
    free_from.into_iter().max().unwrap_or(0)
}
