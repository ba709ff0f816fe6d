//! The random mixtures, the grids and the errors of the denoiser.

use std::f64::consts::{SQRT_2, TAU};

use harness_numerics::kernels::norm;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::uniform;
use harness_testkit::near;
use harness_testkit::statrs::distribution::{ContinuousCDF, Normal};
use libm::{exp, sin};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use sa_solver::denoisers::{Erroneous, Errors};
use sa_solver::mixture::Mixture;
use sa_solver::schedule::{Grid, noise};

use super::samplers::denoised;
use crate::two_modes;

#[test]
fn a_random_mixture_is_its_standardised_draws() {
    let mut rng = ChaCha8Rng::seed_from_u64(3);
    let mixture = Mixture::draw(5, [0.2, 0.7], &mut rng.clone());
    let ranges = [(0.5, 1.5), (-1.5, 1.5), (0.2, 0.7)];
    let draws = [(); 5].map(|()| ranges.map(|(low, high)| uniform(&mut rng, low, high)));

    let total: f64 = draws.iter().map(|[w, ..]| w).sum();
    let centre: f64 = draws.iter().map(|[w, m, _]| w * m / total).sum();
    let square: f64 = draws.iter().map(|[w, m, s]| w * (m * m + s * s)).sum();
    let scale = (square / total - centre * centre).sqrt();

    assert_eq!(mixture.0.len(), 5);
    for (component, [w, m, s]) in mixture.0.iter().zip(draws) {
        let found = [component.weight, component.mean, component.deviation];
        near(&found, &[w / total, (m - centre) / scale, s / scale], 1e-12);
    }
}

#[test]
fn the_diffusion_shrinks_each_component_and_adds_noise() {
    let lambda = 0.7;
    let added = 1.0 / (1.0 + exp(2.0 * lambda));
    let diffused = |mean: f64, variance: f64| {
        let variance = (1.0 - added) * variance + added;
        Normal::new((1.0 - added).sqrt() * mean, variance.sqrt()).unwrap()
    };

    for x in [-1.4, 0.2, 1.9] {
        let [found, _] = two_modes().noisy(lambda).distribution(x);
        let expected = 0.4 * diffused(-1.0, 0.09).cdf(x) + 0.6 * diffused(1.2, 0.25).cdf(x);
        near(&[found], &[expected], 1e-9);
    }
}

#[test]
fn both_modes_share_the_uniform_grids() {
    let expected = [-5.0246, -2.62905, -0.2335, 2.16205, 4.5576];
    near(&Grid::Lambda.points(4), &expected, 1e-12);
    near(&Grid::Lambda.released_points(4), &expected, 1e-12);
    near(&Grid::Time.released_points(4), &Grid::Time.points(4), 0.0);
}

#[test]
fn the_denoiser_errs_by_four_waves_within_its_range() {
    let (mixture, x) = (two_modes(), [-1.7, 0.3, 2.2]);
    let seeded = || ChaCha8Rng::seed_from_u64(4);
    let mut rng = seeded();
    let sizes = normal_vector(&mut rng, 1.0, 4);
    let ranges = [(0.3, 2.0), (-0.5, 0.5), (0.0, TAU)];
    let waves = [(); 4].map(|()| ranges.map(|(low, high)| uniform(&mut rng, low, high)));

    for (errors, amplitudes) in [
        (Errors::None, [0.0; 4]),
        (Errors::Early, [0.3, 0.3, 0.0, 0.0]),
        (Errors::Late, [0.0, 0.0, 0.3, 0.3]),
        (Errors::All, [0.3; 4]),
    ] {
        let denoiser = Erroneous::draw(&mixture, errors, &mut seeded());
        for (lambda, amplitude) in [-3.0, -0.01, 0.0, 1.5].into_iter().zip(amplitudes) {
            let scale = amplitude * noise(lambda) * SQRT_2 / norm(&sizes);
            let mut expected = denoised(&mixture, lambda, &x);
            for (c, [w, p, f]) in sizes.iter().zip(waves) {
                for (expected, x) in expected.iter_mut().zip(x) {
                    *expected += scale * c * sin(w * x + p * lambda + f);
                }
            }
            near(&denoised(&denoiser, lambda, &x), &expected, 1e-8);
        }
    }
}
