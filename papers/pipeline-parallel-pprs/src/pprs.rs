//! Pipeline parallel random smoothing (PPRS), and the simulated time that it takes. Without noise
//! it is Nesterov's accelerated gradient method (NAG), without momentum as well it is (sub)gradient
//! descent.
//!
//! A function is split by layer over Δ stages. A stage handles one example, forward or backward, in
//! one tick, and a new example can enter at every tick.

use std::array::from_fn;

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::kernels::vectorised_call;
use harness_numerics::real::Real;
use kit_optimisers::Nesterov;
use serde::Deserialize;

/// What the methods ask of a function.
pub trait Objective<T = f64> {
    /// sum ← sum + weight · g, where g is a subgradient at this point.
    fn add_subgradient(&mut self, point: &[T], weight: T, sum: &mut [T]);
}

/// The place of the largest value, the first of equal ones.
pub(crate) fn first_largest(values: &[f64]) -> usize {
    // Not `max`, which takes longer since it looks for what is no number.
    let larger = |largest: f64, value: &f64| if *value > largest { *value } else { largest };
    let (blocks, rest) = values.as_chunks::<16>();
    vectorised_call(
        #[inline(always)]
        || {
            let mut largest = [f64::NEG_INFINITY; 16];
            for block in blocks {
                for (largest, value) in largest.iter_mut().zip(block) {
                    *largest = larger(*largest, value);
                }
            }
            let largest: [f64; 4] = from_fn(|k| {
                larger(
                    larger(largest[k], &largest[k + 4]),
                    &larger(largest[k + 8], &largest[k + 12]),
                )
            });
            let largest = rest
                .iter()
                .fold(largest.iter().fold(f64::NEG_INFINITY, larger), larger);
            // Whole blocks are passed over without a branch for each value.
            let is_smaller =
                |block: &&[f64; 16]| block.iter().filter(|value| **value >= largest).count() == 0;
            let start = 16 * blocks.iter().take_while(is_smaller).count();
            let place = values[start..].iter().position(|value| *value >= largest);
            place.map_or(0, |place| start + place)
        },
    )
}

/// The subgradient of |x| that the problems here use: −1, 0 or 1.
#[inline]
pub(crate) fn sign<T: Real>(x: T) -> T {
    T::from_f64(f64::from(i8::from(x > T::ZERO) - i8::from(x < T::ZERO)))
}

/// μ of each step.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Momentum {
    /// Always the same; 0 is gradient descent.
    Constant(f64),
    /// `(λ_t − 1)/λ_{t+1}` with `λ_{t+1} = (1 + √(1 + 4λ_t²))/2`. Holds `λ_t`.
    Growing(f64),
}

impl Momentum {
    /// From `λ_1 = 1`.
    pub const GROWING: Self = Self::Growing(1.0);

    /// μ of this step; moves on to the next one.
    pub fn advance(&mut self) -> f64 {
        match self {
            Self::Constant(momentum) => *momentum,
            Self::Growing(lambda) => {
                let next = 0.5 * (1.0 + (1.0 + 4.0 * *lambda * *lambda).sqrt());
                (std::mem::replace(lambda, next) - 1.0) / next
            }
        }
    }
}

/// A run of PPRS.
#[derive(Clone, Debug)]
pub struct Pprs<T = f64> {
    /// η.
    pub step_size: T,
    /// γ, the length of a perturbation in each coordinate.
    radius: T,
    momentum: Momentum,
    /// `y_t`, around which gradients are taken.
    query: Vec<T>,
    /// Holds `x_t`.
    iterates: Nesterov<T>,
    perturbed: Vec<T>,
    gradient: Vec<T>,
}

impl<T: Real> Pprs<T> {
    /// At `x_0 = y_0`.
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

    /// `x_t`.
    pub fn point(&self) -> &[T] {
        &self.iterates.point
    }

    /// One sweep. `noise` holds K vectors of standard normal numbers, one for each point that
    /// enters the pipeline; if it is empty, y itself is the only one.
    pub fn step(&mut self, objective: &mut impl Objective<T>, noise: &[T]) {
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
        let momentum = T::from_f64(self.momentum.advance());
        vectorised_call(
            #[inline(always)]
            || {
                let (query, gradient) = (&mut self.query, &self.gradient);
                self.iterates
                    .step(self.step_size, momentum, query, gradient);
            },
        );
    }
}

/// The parameters of PPRS for T sweeps.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Plan {
    /// T.
    pub sweeps: u64,
    /// K = ⌈(T + 1)/√d⌉, the points of a sweep.
    pub copies: u64,
    /// η = d^(−¼)/(L(T + 1)).
    pub step_size: f64,
    /// γ = d^(−¼)/(T + 1).
    pub radius: f64,
}

impl Plan {
    /// For an L-Lipschitz function of d variables with a minimiser at most 1 from the start.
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

    /// The longest one that ends within a budget of ticks; one sweep if none does.
    pub fn within(budget: u64, stages: u64, dimension: usize, lipschitz: f64) -> Self {
        let plan = |sweeps| Self::new(sweeps, dimension, lipschitz);
        let fits = |plan: &Self| plan.sweeps * sweep_ticks(plan.copies, stages) <= budget;
        let plans = (1..).map(plan).take_while(fits);
        plans.last().unwrap_or_else(|| plan(1))
    }
}

/// Ticks of a forward and a backward sweep with so many examples: 2(examples + Δ − 1).
pub const fn sweep_ticks(examples: u64, stages: u64) -> u64 {
    2 * (examples + stages - 1)
}

/// The same, found by following every example through every stage.
pub fn simulated_ticks(examples: u64, stages: usize) -> u64 {
    let mut free_from = vec![0; stages];
    // Forward and, with the order of the stages turned round, backward.
    for _ in 0..2 {
        for _ in 0..examples {
            free_from.iter_mut().fold(0, |arrival, free_from| {
                *free_from = arrival.max(*free_from) + 1;
                *free_from
            });
        }
        free_from.reverse();
    }
    free_from.into_iter().max().unwrap_or(0)
}

/// Does the formula agree with a schedule, and what does the pipeline gain?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Schedule {
    examples: BoundedInt<1, 10_000>,
    stages: BoundedInt<1, 10_000>,
}

impl Experiment for Schedule {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (examples, stages) = (*self.examples, *self.stages);
        let ticks = |examples| simulated_ticks(examples, stages as usize);
        let difference = |count| ticks(count).abs_diff(sweep_ticks(count, stages));
        let largest = (1..=examples).map(difference).max().unwrap_or(0) as f64;
        let speed_up = (examples * ticks(1)) as f64 / ticks(examples) as f64;
        cell.scalars(&[("difference", largest), ("speed-up", speed_up)])?;
        Ok(Outcome::Done)
    }
}
