//! The built-in optimisers. Each tunes only its learning rate: with so few trials, tuning the
//! momentum too scored lower than a good fixed value.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::kernels::vectorised_call;
use kit_optimisers::{AdaGradNorm, Adam, Average, Betas, descend};
use kit_race::{Baseline, Parameter, Settings, Stop};

pub use crate::muon::muon;
use crate::oracle::{MethodFn, Oracle};

/// Adam's ε, which is added to the denominator of its step.
const EPSILON: f64 = 1e-8;

/// Adam's β₁ = 0.7 and β₂ = 0.95. The defaults, 0.9 and 0.999, adapt too slowly for short runs.
const BETAS: Betas = Betas {
    keep: [0.7, 0.95],
    take: [0.3, 0.05],
};

/// A built-in optimiser with its search range.
#[derive(Debug)]
pub struct Optimiser {
    /// The value of the `method` axis.
    pub name: &'static str,
    /// The hyperparameters to tune.
    pub tune: [Parameter; 1],
    /// The algorithm.
    pub method: MethodFn,
}

impl Optimiser {
    const fn new(name: &'static str, method: MethodFn, low: f64, high: f64) -> Self {
        Self {
            name,
            tune: [Parameter::log("rate", low, high)],
            method,
        }
    }
}

impl Baseline for Optimiser {
    // Each range extends beyond the best rates of all problems. On the quadratic, that of AdaGrad-Norm grows with the budget.
    const ALL: &'static [Self] = &[
        Self::new("adagrad-norm", adagrad_norm, 0.5, 5e5),
        Self::new("adam", adam, 2e-3, 40.0),
        Self::new("averaged-sgd", averaged_sgd, 4e-3, 10.0),
        Self::new("muon", muon, 2e-3, 40.0),
        Self::new("nesterov", nesterov, 5e-3, 2.0),
        Self::new("schedule-free", schedule_free, 4e-3, 15.0),
    ];

    fn name(&self) -> &'static str {
        self.name
    }

    fn parameters(&self) -> &[Parameter] {
        &self.tune
    }
}

/// Spends the budget on `update(t, x, gradient)` for t = 0, 1, …, and returns the last x.
#[inline(always)]
fn iterate(
    problem: &mut dyn Oracle,
    mut update: impl FnMut(u64, &mut [f64], &[f64]),
) -> Result<Vec<f64>, Stop> {
    let mut x = problem.start();
    let mut gradient = problem.start();
    for t in 0..problem.budget() {
        problem.gradient(&x, &mut gradient)?;
        vectorised_call(
            #[inline(always)]
            || update(t, &mut x, &gradient),
        );
    }
    Ok(x)
}

/// Like [`iterate`], but returns the mean of the last quarter of the iterates.
#[inline(always)]
pub(crate) fn iterate_and_average(
    problem: &mut dyn Oracle,
    mut update: impl FnMut(u64, &mut [f64], &[f64]),
) -> Result<Vec<f64>, Stop> {
    let first = problem.budget() - problem.budget().div_ceil(4);
    let mut average = Average::new(problem.start().len());
    iterate(
        problem,
        #[inline(always)]
        |t, x, gradient| {
            update(t, x, gradient);
            if t >= first {
                average.add(x, 1.0);
            }
        },
    )?;
    Ok(average.mean)
}

/// Returns the factor of step t in a linear warm-up over `steps` steps.
pub(crate) fn warm_up(t: u64, steps: u64) -> f64 {
    ((t + 1) as f64 / steps as f64).min(1.0)
}

/// Returns Adam's learning rate: a warm-up over a tenth of the budget, times a linear decay to 0.
pub(crate) fn adam_schedule(
    problem: &dyn Oracle,
    settings: &Settings<'_>,
) -> impl Fn(u64) -> f64 + use<> {
    let rate = settings["rate"];
    let budget = problem.budget();
    move |t| rate * warm_up(t, budget.div_ceil(10)) * (1.0 - t as f64 / budget as f64)
}

/// Creates Adam's state. The caller sets the learning rate of each step.
pub(crate) fn adam_state(problem: &dyn Oracle) -> Adam<f64> {
    Adam::new(problem.start().len(), 0.0, BETAS, EPSILON)
}

/// AdaGrad-Norm (Ward, Wu and Bottou 2019), with the initial accumulator b₀ = 0.
///
/// It warms up over the first quarter of the budget, and returns the mean of the last quarter of
/// the iterates.
pub fn adagrad_norm(problem: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    let rate = settings["rate"];
    let warm_up_steps = problem.budget().div_ceil(4);
    let mut state = AdaGradNorm::new(rate, 0.0);

    iterate_and_average(
        problem,
        #[inline(always)]
        |t, x, gradient| {
            state.step_size = rate * warm_up(t, warm_up_steps);
            state.step(x, gradient);
        },
    )
}

/// SGD with a constant learning rate; returns the mean of the last quarter of the iterates.
pub fn averaged_sgd(problem: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    let rate = settings["rate"];
    iterate_and_average(
        problem,
        #[inline(always)]
        |_, x, gradient| descend(rate, x, gradient),
    )
}

/// SGD with Nesterov momentum 0.9 in PyTorch's form.
///
/// Over the last quarter of the budget, the learning rate decays linearly to 0 and the iterates are
/// averaged.
pub fn nesterov(problem: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    const MOMENTUM: f64 = 0.9;
    let rate = settings["rate"];
    let budget = problem.budget() as f64;
    let mut velocity = vec![0.0; problem.start().len()];

    iterate_and_average(
        problem,
        #[inline(always)]
        |t, x, gradient| {
            let rate = rate * (4.0 * (1.0 - t as f64 / budget)).min(1.0);
            for ((x, v), g) in x.iter_mut().zip(&mut velocity).zip(gradient) {
                *v = MOMENTUM * *v + g;
                *x -= rate * (g + MOMENTUM * *v);
            }
        },
    )
}

/// Adam (Kingma and Ba 2015) with β₁ = 0.7, β₂ = 0.95, warm-up and linear decay; returns the mean of
/// the last quarter of the iterates.
pub fn adam(problem: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    let rate = adam_schedule(problem, settings);
    let mut state = adam_state(problem);
    iterate_and_average(
        problem,
        #[inline(always)]
        |t, x, gradient| {
            state.set_step_size(rate(t));
            state.begin();
            state.update(0, x, gradient);
        },
    )
}

/// Schedule-free Adam (Defazio et al. 2024) with β = 0.85 and β₂ = 0.98, and a warm-up over a tenth
/// of the budget.
///
/// The iterate z takes `RMSProp` steps, and x is its mean weighted by the squared learning rates.
/// Gradients are evaluated at y = βx + (1 − β)z, and the answer is x.
pub fn schedule_free(problem: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    const BETA: f64 = 0.85;
    const BETA_2: f64 = 0.98;
    let rate = settings["rate"];
    let warm_up_steps = problem.budget().div_ceil(10);

    let mut x = problem.start();
    let mut z = problem.start();
    let mut second_moment = vec![0.0; x.len()];
    let mut beta_2_power = 1.0;
    let mut total_weight = 0.0;

    iterate(
        problem,
        #[inline(always)]
        |t, y, gradient| {
            let factor = warm_up(t, warm_up_steps);
            total_weight += factor * factor;
            beta_2_power *= BETA_2;
            let rate = rate * factor;
            let weight = factor * factor / total_weight;
            let correction = 1.0 / (1.0 - beta_2_power);

            let state = x.iter_mut().zip(&mut z).zip(&mut second_moment);
            for (((x, z), v), (y, g)) in state.zip(y.iter_mut().zip(gradient)) {
                *v = BETA_2 * *v + (1.0 - BETA_2) * g * g;
                *z -= rate * g / ((*v * correction).sqrt() + EPSILON);
                *x += weight * (*z - *x);
                *y = BETA * *x + (1.0 - BETA) * *z;
            }
        },
    )?;
    Ok(x)
}
