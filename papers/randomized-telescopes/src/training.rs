//! The training loops of Figure 1: Algorithm 1, and the authors' `run_experiment`.

use harness_numerics::kernels::inlined::{axpy, dot};
use libm::pow;

use crate::descent::{Objective, Random, StepRule};
use crate::greedy::{GreedyTuner, Model};
use crate::telescope::{Costs, Sampling, Telescope};

/// The reference step size, the tuning frequency K and the moving averages' weight α of Section 7.
const STEP_SIZE: f64 = 0.01;
const TUNING_INTERVAL: f64 = 5.0;
const DECAY: f64 = 0.9;

/// How a loop is trained.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// The estimator, or `None` for the deterministic one.
    pub model: Option<Model>,
    /// The last level H.
    pub horizon: usize,
    /// How the step size depends on the estimator.
    pub step_rule: StepRule,
    /// Whether to follow the authors' code instead of Algorithm 1.
    pub released: bool,
}

/// The state of training.
#[derive(Debug)]
pub struct Training<'a, O, const N: usize> {
    objective: &'a O,
    settings: Settings,
    /// The current iterate.
    pub x: [f64; N],
    /// The compute of the steps, and of tuning.
    step_compute: f64,
    tuning_compute: f64,
    tunings: f64,
    /// Moving averages of `‖G_j − G_i‖²`: one row for `G = 0`, then one for each i.
    squares: Vec<f64>,
    /// The norm to which the code clips each level's gradient.
    level_norm: f64,
    telescope: Telescope,
    step_factor: f64,
    /// The generators for the objective's data and for the telescope.
    rngs: [Random; 2],
    gradients: Vec<[f64; N]>,
}

/// Returns the compute of some levels. Level n costs 2ⁿ + 1.
fn cost(levels: &[usize]) -> f64 {
    levels.iter().map(|n| f64::from((1_u32 << n) + 1)).sum()
}

fn clip<const N: usize>(vector: [f64; N], norm: f64) -> [f64; N] {
    let factor = (norm / dot(&vector, &vector).sqrt()).min(1.0);
    vector.map(|entry| factor * entry)
}

impl<'a, const N: usize, O: Objective<N>> Training<'a, O, N> {
    /// Starts from `x`.
    pub fn new(objective: &'a O, settings: Settings, x: [f64; N], rngs: [Random; 2]) -> Self {
        let last = settings.horizon;
        Self {
            objective,
            settings,
            x,
            step_compute: 0.0,
            tuning_compute: 0.0,
            tunings: 0.0,
            squares: vec![0.0; (last + 2) * (last + 1)],
            level_norm: f64::INFINITY,
            telescope: Telescope::fixed(
                last,
                &Costs {
                    last,
                    nested: false,
                },
            ),
            step_factor: 1.0,
            rngs,
            gradients: vec![[0.0; N]; last + 1],
        }
    }

    /// Returns the compute that has been charged.
    pub fn compute(&self) -> f64 {
        self.step_compute + self.tuning_compute
    }

    /// Takes a step, after tuning if that is due.
    pub fn step(&mut self) {
        let Settings {
            model,
            horizon,
            released,
            ..
        } = self.settings;
        let full = cost(&[horizon]);
        let is_due = if released {
            self.step_compute >= self.tunings * (TUNING_INTERVAL * (full - 1.0) + 1.0)
        } else {
            model.is_some() && self.compute() >= self.tunings * TUNING_INTERVAL * full
        };
        if is_due {
            self.tune();
        }

        let [data, draws] = &mut self.rngs;
        let term = self.telescope.draw(draws);
        let gradients = &mut self.gradients[..term.levels.len()];
        self.objective
            .gradients(&self.x, &term.levels, data, gradients);
        let mut estimate = [0.0; N];
        for (weight, gradient) in term.weights.iter().zip(gradients) {
            axpy(
                self.step_factor * weight,
                &clip(*gradient, self.level_norm),
                &mut estimate,
            );
        }

        // Single sampling is charged for two levels, although the code evaluates all shorter ones too.
        let free = if model == Some(Model::SingleSample) {
            term.levels.len().saturating_sub(2)
        } else {
            0
        };
        self.step_compute += cost(&term.levels[free..]);
        self.descend(estimate);
    }

    /// Returns the norm to which the code clips estimates and differences.
    const fn max_norm(&self) -> f64 {
        if self.settings.released {
            1.0
        } else {
            f64::INFINITY
        }
    }

    fn descend(&mut self, estimate: [f64; N]) {
        axpy(-STEP_SIZE, &clip(estimate, self.max_norm()), &mut self.x);
    }

    fn tune(&mut self) {
        let Settings {
            model,
            horizon,
            released,
            ..
        } = self.settings;
        self.tunings += 1.0;
        let first = if model.is_some() { 0 } else { horizon };
        let levels: Vec<usize> = (first..=horizon).collect();
        self.objective.gradients(
            &self.x,
            &levels,
            &mut self.rngs[0],
            &mut self.gradients[first..],
        );
        let norm = dot(&self.gradients[horizon], &self.gradients[horizon])
            .sqrt()
            .min(1.0);
        for gradient in &mut self.gradients {
            *gradient = clip(*gradient, self.level_norm);
        }

        if let Some(model) = model {
            self.tuning_compute += cost(&levels);
            self.choose_telescope(model);
        }
        if released {
            // The code also takes a step here, which is free for a deterministic estimator.
            self.descend(self.gradients[horizon]);
            let previous = if self.level_norm.is_finite() {
                self.level_norm
            } else {
                norm
            };
            if norm > 0.0 {
                self.level_norm = DECAY * previous + (1.0 - DECAY) * norm;
            }
        }
    }

    /// Updates the moving averages, and derives the estimator and its step size from them.
    fn choose_telescope(&mut self, model: Model) {
        let (last, max_square) = (self.settings.horizon, self.max_norm() * self.max_norm());
        let rows = std::iter::once(&[0.0; N]).chain(&self.gradients);
        for (means, from) in self.squares.chunks_mut(last + 1).zip(rows) {
            for (mean, to) in means.iter_mut().zip(&self.gradients) {
                let square: f64 = from.iter().zip(to).map(|(a, b)| (a - b) * (a - b)).sum();
                *mean = DECAY * *mean + (1.0 - DECAY) * square.min(max_square);
            }
        }
        let total_weight = 1.0 - pow(DECAY, self.tunings);
        let squares: Vec<f64> = self
            .squares
            .iter()
            .map(|mean| mean / total_weight)
            .collect();

        let tuner = GreedyTuner {
            model,
            last,
            squares: &squares,
            cost: &cost,
        };
        let (kept_levels, masses) = tuner.tune();
        self.step_factor = self
            .settings
            .step_rule
            .factor(tuner.moment_ratio(&kept_levels));
        let sampling = match (model, self.settings.released) {
            (Model::SingleSample, false) => Sampling::SingleSample,
            (Model::SingleSample, true) => Sampling::ReleasedSingleSample,
            _ => Sampling::Roulette,
        };
        self.telescope = Telescope::new(
            sampling,
            &kept_levels,
            &masses,
            &Costs {
                last,
                nested: false,
            },
        );
    }
}
