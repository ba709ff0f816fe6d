//! The training loop of the authors' MNIST scripts.

use std::mem::take;

use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::unit;
use harness_numerics::real::Real;
use kit_optimisers::{Adam, Betas};
use rand::Rng;
use serde::{Deserialize, Serialize};

use super::batch::Batch;
use super::layer::{Penalty, zeros};
use super::network::Network;
use super::sparse::{NEGLIGIBLE, flushed};
use crate::posterior::Posterior;

const LEARNING_RATE: f64 = 1e-3;
const BETAS: Betas = Betas {
    keep: [0.95, 0.999],
    take: [0.05, 0.001],
};

/// Parameters with Adam's state, in a form that a snapshot can hold.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Trained<T> {
    pub(super) values: Vec<T>,
    moments: (Vec<T>, Vec<T>),
    steps: u64,
}

impl<T: Real> Trained<T> {
    pub(super) fn new(values: Vec<T>) -> Self {
        let zeros = vec![T::ZERO; values.len()];
        Self {
            values,
            moments: (zeros.clone(), zeros),
            steps: 0,
        }
    }

    pub(super) const fn is_trained(&self) -> bool {
        self.steps > 0
    }

    fn take_optimiser(&mut self, learning_rate: f64) -> Adam<T> {
        Adam::new(0, learning_rate, BETAS, 1e-8).resumed(self.steps, take(&mut self.moments))
    }

    fn store_optimiser(&mut self, adam: Adam<T>) {
        self.steps = adam.steps();
        self.moments = (adam.first, adam.second);
    }
}

impl Trained<f32> {
    /// Zeroes values that would decay into slow subnormal numbers during the next epoch.
    fn flush(&mut self) {
        let (first, second) = &mut self.moments;
        for (values, limit) in [
            (&mut self.values, NEGLIGIBLE),
            (first, 1e-18),
            (second, 1e-34),
        ] {
            for value in values {
                *value = flushed(*value, limit);
            }
        }
    }
}

/// Returns the initial noise parameters: μ = 0 for all units, followed by s = −5 for all units.
pub(super) fn initial_noise(units: usize) -> Trained<f64> {
    Trained::new([vec![0.0; units], vec![-5.0; units]].concat())
}

/// The interval to which the authors clip μ and s. The gradient is zero outside it.
const LIMITS: [f64; 2] = [-20.0, 5.0];

#[inline]
fn posterior(location: f64, log_deviation: f64) -> Posterior {
    Posterior {
        location: location.clamp(LIMITS[0], LIMITS[1]),
        log_deviation: log_deviation.clamp(LIMITS[0], LIMITS[1]),
        low: -20.0,
    }
}

/// Iterates over the units' posteriors.
pub(super) fn posteriors(noise: &[f64]) -> impl Iterator<Item = Posterior> {
    let (locations, deviations) = noise.split_at(noise.len() / 2);
    locations
        .iter()
        .zip(deviations)
        .map(|(mu, s)| posterior(*mu, *s))
}

/// Turns uniform samples into factors θ, and writes the derivatives of ln θ and of the KL
/// divergence with respect to the noise parameters.
fn draw(noise: &[f64], factors: &mut [f64], of_factor: &mut [f64], of_divergence: &mut [f64]) {
    let units = factors.len();
    let (locations, deviations) = noise.split_at(units);
    let (factor_mu, factor_s) = of_factor.split_at_mut(units);
    let (divergence_mu, divergence_s) = of_divergence.split_at_mut(units);

    vectorised_call(
        #[inline(always)]
        || {
            // Slicing to equal lengths lets the compiler remove the bounds checks in the loop.
            let factors = &mut factors[..units];
            let locations = &locations[..units];
            let deviations = &deviations[..units];
            let (factor_mu, factor_s) = (&mut factor_mu[..units], &mut factor_s[..units]);
            let (divergence_mu, divergence_s) =
                (&mut divergence_mu[..units], &mut divergence_s[..units]);

            for unit in 0..units {
                let posterior = posterior(locations[unit], deviations[unit]);
                (factors[unit], [factor_mu[unit], factor_s[unit]]) = posterior.draw(factors[unit]);
                [divergence_mu[unit], divergence_s[unit]] = posterior.divergence_slopes();
            }
        },
    );
}

/// Returns the factor on the learning rate in `epoch`, counted from 0: constant for half of the
/// `epochs`, then falling linearly.
pub(super) fn schedule(epoch: u64, epochs: u64) -> f64 {
    ((epochs - epoch) as f64 / (epochs - epochs / 2) as f64).min(1.0)
}

/// The term that is added to N times the mean cross-entropy.
pub(super) enum Regulariser<'a, R> {
    /// A penalty on the weights, without noise.
    Weights(Penalty),
    /// The weighted KL divergence of the noise, which is drawn once per batch.
    Divergence {
        weight: f64,
        noise: &'a mut Trained<f64>,
        rng: R,
    },
}

/// Trains for one epoch, with `rate_factor` times the authors' learning rate.
pub(super) fn train_epoch(
    network: &mut Network,
    batches: &[Batch],
    weights: &mut Trained<f32>,
    regulariser: Regulariser<'_, impl Rng>,
    rate_factor: f64,
) {
    let images: usize = batches.iter().map(|batch| batch.labels.len()).sum();
    let mut aligned = zeros(weights.values.len());
    let parameters = aligned.as_flattened_mut();
    parameters.copy_from_slice(&weights.values);

    let learning_rate = rate_factor * LEARNING_RATE;
    let mut adam = weights.take_optimiser(learning_rate);
    let mut step = |network: &mut Network, factors: &[f64], batch: &Batch, penalty| {
        adam.begin();
        network.gradient(
            parameters,
            factors,
            batch,
            images as f32,
            penalty,
            #[inline(always)]
            |offset, parameters, gradient| adam.update(offset, parameters, gradient),
        );
    };

    match regulariser {
        Regulariser::Weights(penalty) => {
            let factors = vec![1.0; network.units()];
            for batch in batches {
                step(network, &factors, batch, penalty);
            }
        }
        Regulariser::Divergence { weight, noise, rng } => {
            train_noise(network, batches, noise, weight, learning_rate, rng, step);
        }
    }

    weights.values.copy_from_slice(parameters);
    weights.store_optimiser(adam);
    weights.flush();
}

/// Trains the noise for one epoch. `step_weights` updates the weights under each batch's factors.
fn train_noise(
    network: &mut Network,
    batches: &[Batch],
    noise: &mut Trained<f64>,
    divergence_weight: f64,
    learning_rate: f64,
    mut rng: impl Rng,
    mut step_weights: impl FnMut(&mut Network, &[f64], &Batch, Penalty),
) {
    let units = network.units();
    let mut factors = vec![1.0; units];
    let mut factor_gradient = vec![0.0; units];
    let mut derivatives = vec![0.0; 2 * units];
    let mut gradient = vec![0.0; 2 * units];
    let mut adam = noise.take_optimiser(learning_rate);

    for batch in batches {
        factors.fill_with(|| unit(&mut rng));
        draw(&noise.values, &mut factors, &mut derivatives, &mut gradient);
        step_weights(network, &factors, batch, Penalty::None);

        // `gradient` holds that of the KL divergence. The chain rule through ln θ adds the loss's.
        network.factor_gradient(&mut factor_gradient);
        for (index, outer) in factor_gradient.iter().chain(&factor_gradient).enumerate() {
            let sum = outer * derivatives[index] + divergence_weight * gradient[index];
            let is_free = (LIMITS[0]..=LIMITS[1]).contains(&noise.values[index]);
            gradient[index] = if is_free { sum } else { 0.0 };
        }

        adam.begin();
        vectorised_call(
            #[inline(always)]
            || adam.update(0, &mut noise.values, &gradient),
        );
    }
    noise.store_optimiser(adam);
}
