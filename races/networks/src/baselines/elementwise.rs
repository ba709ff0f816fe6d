//! Nesterov momentum, Lion and schedule-free AdamW.

use kit_race::{Settings, Stop};
use optimisers::Oracle;

use super::{BETA_2, EPSILON, Schedule, WARM_UP, clipping_factor, iterate, momentum};

/// SGD with Nesterov momentum in PyTorch's form, and gradient clipping.
pub fn nesterov(oracle: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    let schedule = Schedule::new(oracle, settings, WARM_UP);
    let beta = momentum(settings);
    let mut velocity = vec![0.0; oracle.start().len()];

    iterate(
        oracle,
        #[inline(always)]
        |t, x, gradient| {
            let rate = schedule.at(t);
            let clip = clipping_factor(gradient);
            for ((x, v), g) in x.iter_mut().zip(&mut velocity).zip(gradient) {
                *v = beta * *v + clip * g;
                *x -= rate * (clip * g + beta * *v);
            }
        },
    )
}

/// Lion (Chen et al. 2023) with β₂ = `momentum` and β₁ = β₂², which is the sign of Nesterov's direction.
///
/// The default β₂ = 0.99 is too slow for a few hundred steps.
pub fn lion(oracle: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    let schedule = Schedule::new(oracle, settings, WARM_UP);
    let beta = momentum(settings);
    let mut average = vec![0.0; oracle.start().len()];

    iterate(
        oracle,
        #[inline(always)]
        |t, x, gradient| {
            let rate = schedule.at(t);
            for ((x, m), g) in x.iter_mut().zip(&mut average).zip(gradient) {
                let direction = beta * beta * *m + (1.0 - beta * beta) * g;
                *x -= rate * (f64::from(direction > 0.0) - f64::from(direction < 0.0));
                *m = beta * *m + (1.0 - beta) * g;
            }
        },
    )
}

/// Schedule-free AdamW (Defazio et al. 2024) with β = `momentum` and β₂ = 0.99, which does not decay its rate.
///
/// The iterate z takes `RMSProp` steps, and x is its mean weighted by the squared rates. Gradients are
/// evaluated at y = βx + (1 − β)z, and the answer is x.
pub fn schedule_free(oracle: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    let schedule = Schedule::new(oracle, settings, WARM_UP);
    let beta = momentum(settings);

    let mut x = oracle.start();
    let mut z = oracle.start();
    let mut second_moment = vec![0.0; x.len()];
    let mut beta_2_power = 1.0;
    let mut total_weight = 0.0;

    iterate(
        oracle,
        #[inline(always)]
        |t, y, gradient| {
            let rate = schedule.warmed_up(t);
            beta_2_power *= BETA_2;
            total_weight += rate * rate;
            let weight = rate * rate / total_weight;
            let correction = 1.0 / (1.0 - beta_2_power);

            let state = x.iter_mut().zip(&mut z).zip(&mut second_moment);
            for (((x, z), v), (y, g)) in state.zip(y.iter_mut().zip(gradient)) {
                *v = BETA_2 * *v + (1.0 - BETA_2) * g * g;
                *z -= rate * g / ((*v * correction).sqrt() + EPSILON);
                *x += weight * (*z - *x);
                *y = beta * *x + (1.0 - beta) * *z;
            }
        },
    )?;
    Ok(x)
}
