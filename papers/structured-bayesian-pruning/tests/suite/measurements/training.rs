//! The training loop and the updates of the noise, on which the tests of the digits rely.

use harness_numerics::elementary::{exp, ln};
use harness_numerics::normal::fill_inverted;
use harness_numerics::random::unit;
use harness_testkit::near;
use harness_testkit::statrs::distribution::{ContinuousCDF, Normal};
use kit_optimisers::{Adam, Betas};
use kit_training::{Batches, Examples, Training};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use structured_bayesian_pruning::noise::{Factors, Noise, UnitNoise, WeightNoise};
use structured_bayesian_pruning::posterior::Posterior;
use structured_bayesian_pruning::pruning::relu_network;
use structured_bayesian_pruning::training::Task;

use super::units::Network;
use crate::{posterior, unit_noise, weights};

/// The authors' decay rates of Adam.
pub(super) const BETAS: Betas = Betas {
    keep: [0.95, 0.999],
    take: [0.05, 0.001],
};

fn generators() -> [ChaCha8Rng; 2] {
    [5, 6].map(ChaCha8Rng::seed_from_u64)
}

/// Compares steps 2 to 8 of 8 with Adam in double precision. Returns the noise of both.
fn assert_trains<N: Noise + Clone>(task: &Task, mut noise: N) -> [N; 2] {
    let mut expected = weights(task);
    let mut trained = expected.clone();
    let mut trained_noise = noise.clone();
    task.train(&mut trained, &mut trained_noise, 2..=8, &mut generators());

    let [batches, draws] = &mut generators();
    let mut oracle = Training::new(
        &task.network,
        Examples::from(&task.images),
        Batches::of_epochs(40, 16),
    );
    let mut adam = Adam::new(expected.len(), 0.0, BETAS, 1e-8);
    for factor in [1.0, 1.0, 1.0, 0.8, 0.6, 0.4, 0.2] {
        let mut noisy = expected.clone();
        noise.add_to(&mut noisy, draws);
        let mut gradient = oracle.gradient(&noisy, batches).to_vec();
        noise.learn(&expected, &noisy, &mut gradient, factor);

        adam.set_step_size(0.01 * factor);
        adam.begin();
        adam.update_as_printed(0, &mut expected, &gradient);
    }
    near(&trained, &expected, 1e-6);
    [trained_noise, noise]
}

#[test]
fn weights_and_noise_share_a_schedule_that_decays_in_the_second_half() {
    let task = Task::random(&[5, 4, 3, 2], 40, 8);
    let [found, expected] = assert_trains(&task, unit_noise(&task));
    near(&found.parameters, &expected.parameters, 1e-5);
    let [found, expected] = assert_trains(&task, WeightNoise::new(&task.network, 0.01, 0.2));
    near(&found.log_variances, &expected.log_variances, 1e-5);
}

#[test]
fn a_mask_applies_to_the_weights_and_to_their_gradient() {
    let mut mask = Factors::of_kept(&relu_network(&[2, 2]), &[false, true]);
    let mut noisy = [3.0; 6];
    let mut gradient = [5.0; 6];
    mask.add_to(&mut noisy, &mut generators()[0]);
    mask.learn(&[3.0; 6], &noisy, &mut gradient, 0.5);
    near(&noisy, &[0.0, 0.0, 3.0, 3.0, 3.0, 3.0], 0.0);
    near(&gradient, &[0.0, 0.0, 5.0, 5.0, 5.0, 5.0], 0.0);
}

#[test]
fn each_unit_draws_a_factor_from_its_own_posterior() {
    let mut noise = UnitNoise::new(&relu_network(&[2, 3]), -3.0, 0.1, 0.2);
    near(&noise.parameters, &[0.0, 0.0, -5.0, -5.0], 0.0);

    noise.parameters = vec![-1.0, -2.0, 0.3, 0.6];
    let posteriors = [(-1.0, 0.3), (-2.0, 0.6)].map(|(location, log_deviation)| Posterior {
        location,
        log_deviation,
        low: -3.0,
    });
    assert_eq!(noise.posteriors().collect::<Vec<_>>(), posteriors);

    let mut noisy = [2.0; 9];
    noise.add_to(&mut noisy, &mut generators()[0]);
    let rng = &mut generators()[0];
    let expected = Network::new(&[2, 3], &[2.0; 9]).scaled(posteriors.map(|q| q.draw(unit(rng)).0));
    near(&noisy, &expected.parameters(), 1e-12);
}

/// The reference values have a = −20, where the terms of the lower bound vanish.
#[test]
fn draws_and_moments_respect_a_lower_bound_that_matters() {
    for sigma in [0.8, 2.5] {
        let q = Posterior {
            low: -3.0,
            ..posterior(-2.0, sigma)
        };
        let normal = Normal::new(-2.0, sigma).expect("a distribution");
        for u in [0.001, 0.3, 0.999] {
            let (factor, derivatives) = q.draw(u);
            near(
                &[normal.cdf(ln(factor))],
                &[(1.0 - u) * normal.cdf(-3.0) + u * normal.cdf(0.0)],
                1e-9,
            );

            let shifted = |mu: f64, s: f64| {
                ln(Posterior {
                    location: q.location + mu,
                    log_deviation: q.log_deviation + s,
                    ..q
                }
                .draw(u)
                .0)
            };
            let differences = [(1e-4, 0.0), (0.0, 1e-4)]
                .map(|(mu, s)| (shifted(mu, s) - shifted(-mu, -s)) / 2e-4);
            near(&derivatives, &differences, 1e-6);
        }

        let factors = (0..10_000).map(|i| q.draw((f64::from(i) + 0.5) / 1e4).0);
        let mean = factors.clone().sum::<f64>() / 1e4;
        let variance = factors.map(|x| (x - mean) * (x - mean)).sum::<f64>() / 1e4;
        near(
            &[q.mean(), q.signal_to_noise()],
            &[mean, mean / variance.sqrt()],
            1e-5,
        );
    }
}

#[test]
fn each_weight_starts_with_normal_noise_of_log_variance_minus_eight() {
    let mut noisy = [2.0; 9];
    WeightNoise::new(&relu_network(&[2, 3]), 0.1, 0.2).add_to(&mut noisy, &mut generators()[0]);

    // The last three parameters are biases.
    let mut draws = [0.0; 9];
    fill_inverted(&mut generators()[0], &mut draws[..6]);
    near(&noisy, &draws.map(|z| 2.0 + exp(-4.0) * z), 1e-12);
}

/// Adam's first step has the length of its learning rate. The larger rate reaches every limit.
#[test]
fn noise_parameters_take_clipped_adam_steps() {
    let network = relu_network(&[2, 1]);
    let learn = |noise: &mut dyn Noise, derivative: f64| {
        let mut noisy = [2.0; 3];
        noise.add_to(&mut noisy, &mut generators()[0]);
        noise.learn(&[2.0; 3], &noisy, &mut [derivative; 3], 0.5);
    };

    for (rate, derivative) in [(0.2, 1e4), (100.0, 1e4), (100.0, -1e4)] {
        let step = |start: f64, gradient: f64| start - 0.5 * rate * gradient.signum();

        let mut noise = UnitNoise::new(&network, -7.0, 0.01, rate);
        learn(&mut noise, derivative);
        let location = step(0.0, noise.gradient[1]).clamp(-7.0, 0.0);
        let deviation = step(-5.0, noise.gradient[3]).clamp(-8.0, 5.0);
        near(
            &[noise.parameters[1], noise.parameters[3]],
            &[location, deviation],
            1e-6,
        );

        let mut noise = WeightNoise::new(&network, 0.01, rate);
        learn(&mut noise, derivative);
        near(
            &[noise.log_variances[1]],
            &[step(-8.0, noise.gradient[1]).clamp(-20.0, 4.0)],
            1e-6,
        );
    }
}

#[test]
fn a_weight_is_removed_from_a_log_ratio_of_three() {
    let mut noise = WeightNoise::new(&relu_network(&[2, 1, 1]), 0.1, 0.2);
    noise.log_variances = [2.99, 3.01, 9.0, 3.01, 9.0]
        .map(|ratio| ratio + ln(1e-6))
        .to_vec();

    // The third and fifth parameters are biases.
    let mut weights = [-0.001; 5];
    noise.remove_noisy(&mut weights);
    near(&weights, &[-0.001, 0.0, -0.001, 0.0, -0.001], 0.0);
}
