//! Reference values of the fact sheet, closed forms and identities.

mod measurements;
mod reference;

use harness_numerics::kernels::squared_norm;
use harness_testkit::near;
use harness_testkit::one::{point, refuses_nonsense};
use libm::{exp, expm1, sin};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use sa_solver::PAPER;
use sa_solver::adams::{Adams, Prediction, Sde};
use sa_solver::denoisers::{Denoiser, Gaussians, sine};
use sa_solver::methods::{Method, Sampler, SolverVariant};
use sa_solver::mixture::{Component, Mixture, wasserstein};
use sa_solver::schedule::{Grid, LAST, at_time, noise, signal};

fn adams(level: f64, prediction: Prediction, predictor: usize, corrector: usize) -> Adams {
    Adams {
        sde: Sde::new(level),
        prediction,
        predictor,
        corrector,
        full_order: false,
        few_steps: false,
    }
}

fn sampler(method: Method, level: f64) -> Sampler {
    Sampler {
        method,
        sde: Sde::new(level),
        prediction: Prediction::Data,
        full_order: false,
        mode: SolverVariant::Plain,
    }
}

fn two_modes() -> Mixture {
    let component = |(weight, mean, deviation)| Component {
        weight,
        mean,
        deviation,
    };
    Mixture([(0.4, -1.0, 0.3), (0.6, 1.2, 0.5)].map(component).to_vec())
}

fn no_noise(_: &mut [f64]) {
    panic!("there is no noise without noise");
}

// ── Reference values, made by other code ─────────────────────────────────────────────────────────

#[test]
fn coefficients_have_their_reference_values() {
    let adams = adams(1.0, Prediction::Data, 2, 0);
    let weights = [1, 0].map(|index| adams.coefficient(&[-0.5, 0.0], index, [0.0, 0.5]));
    near(&weights, &[0.855_019_64, -0.314_544_15], 1e-8);
}

#[test]
fn grids_have_their_reference_values() {
    let times = [1.0, 0.5, 1e-3].map(at_time);
    near(&times, &[-5.024_978_4, -1.227_567_7, 4.557_714_9], 1e-7);
    let time = [-5.02498, -2.83610, -1.23030, 0.04340, 4.55771];
    near(&Grid::Time.points(4), &time, 1e-5);
    let karras = [-5.02460, -3.58057, -1.75912, 0.70966, 4.55760];
    near(&Grid::Karras.points(4), &karras, 1e-5);
}

#[test]
fn solvers_have_their_reference_values() {
    let mixture = two_modes();
    let mut out = [0.0; 2];
    mixture.denoise(0.0, &[0.7, -1.3], &mut out);
    near(&out, &[0.947_326_42, -0.992_906_09], 1e-8);
    let grid: Vec<f64> = (0..=10).map(|n| -2.0 + 0.5 * f64::from(n)).collect();
    for (predictor, corrector, expected) in [
        (1, 0, [1.216_234_99, -1.149_046_66]),
        (3, 4, [1.285_398_85, -1.224_008_57]),
    ] {
        let mut x = [0.7, -1.3];
        let adams = adams(0.0, Prediction::Data, predictor, corrector);
        adams.solve(&grid, &mixture, &mut no_noise, &mut x);
        near(&x, &expected, 1e-8);
    }
    for (order, expected) in [
        (2, [1.306_469_28, -1.242_505_59]),
        (3, [1.289_981_03, -1.224_320_18]),
    ] {
        let mut x = [0.7, -1.3];
        sa_solver::methods::dpm_multistep(order, &grid, &mixture, &mut x);
        near(&x, &expected, 1e-8);
    }
}

#[test]
fn gaussian_data_get_their_reference_variances() {
    let data = Gaussians(vec![0.25]);
    let variances = |sampler: Sampler| data.variances(&sampler, Grid::Lambda, 16)[0];
    near(
        &variances(sampler(Method::P1, 1.0)),
        &[0.14579, 0.250_082_48],
        1e-4,
    );
    for (method, expected) in [(Method::EulerMaruyama, 0.29009), (Method::P3C4, 0.27820)] {
        near(&variances(sampler(method, 1.0))[..1], &[expected], 1e-4);
    }
    let mut of_noise = sampler(Method::P1, 1.0);
    of_noise.prediction = Prediction::Noise;
    near(&variances(of_noise)[..1], &[0.26808], 1e-4);
}

#[test]
fn samples_have_their_reference_distances() {
    let mixture = two_modes();
    let end = mixture.noisy(LAST).quantiles(1000);
    for (method, steps, expected) in [
        (Method::P3C4, 10, 0.0334),
        (Method::P3C4, 20, 0.0056),
        (Method::P1, 10, 0.1821),
        (Method::Nothing, 10, 0.4294),
    ] {
        let mut x = Mixture::standard_normal().quantiles(1000);
        let sampler = sampler(method, 0.0);
        sampler.sample(Grid::Lambda, steps, &mixture, &mut no_noise, &mut x);
        let distance = wasserstein(&mut x, &end);
        near(&[distance / expected], &[1.0], 0.01);
    }
}

// ── Closed forms ─────────────────────────────────────────────────────────────────────────────────

/// Knows the data, which are all 0.7: coefficients of 1 and of three random numbers.
struct Constant;

impl Denoiser for Constant {
    fn denoise(&self, _lambda: f64, _x: &[f64], out: &mut [f64]) {
        out.copy_from_slice(&[0.7, 0.0, 0.0, 0.0]);
    }
}

#[test]
fn steps_with_a_constant_denoiser_are_exact() {
    let grid = [-1.0, 0.2, 0.5];
    for level in [0.0, 0.3, 1.0, 1.7] {
        for (predictor, corrector) in [(1, 0), (2, 0), (2, 3)] {
            let mut x = [0.7 * signal(grid[0]), noise(grid[0]), 0.0, 0.0];
            let mut step = 1;
            let mut rng = |draws: &mut [f64]| {
                step += 1;
                draws.fill(0.0);
                draws[step] = 1.0;
            };
            let adams = adams(level, Prediction::Data, predictor, corrector);
            adams.solve(&grid, &Constant, &mut rng, &mut x);
            let expected = [0.7 * signal(0.5), noise(0.5) * noise(0.5)];
            near(&[x[0], squared_norm(&x[1..])], &expected, 1e-12);
        }
    }
}

#[test]
fn coefficients_add_up_to_the_integral_of_one() {
    for level in [0.0, 0.5, 1.0, 1.5] {
        let adams = adams(level, Prediction::Data, 4, 0);
        let nodes = [-0.9, -0.5, 0.1, 0.4];
        for used in 1..=4 {
            let nodes = &nodes[4 - used..];
            let weights = (0..used).map(|index| adams.coefficient(nodes, index, [0.1, 0.4]));
            let expected = -signal(0.4) * expm1(-0.3 * (1.0 + level * level));
            near(&[weights.sum()], &[expected], 1e-12);
        }
    }
}

/// Ho, Jain and Abbeel's posterior step with the denoised data, and Song, Meng and Ermon's.
#[test]
fn one_evaluation_gives_ancestral_sampling_and_ddim() {
    let (mixture, [s, t], x) = (two_modes(), [-0.4, 0.3], 0.9);
    let mut data = [0.0];
    mixture.denoise(s, &[x], &mut data);
    // Squared signals, and the variance of the forward step back from t to s.
    let (before, after) = (signal(s) * signal(s), signal(t) * signal(t));
    let forward = 1.0 - before / after;
    let mean = after.sqrt() * forward / (1.0 - before) * data[0]
        + (before / after).sqrt() * (1.0 - after) / (1.0 - before) * x;
    let deviation = ((1.0 - after) / (1.0 - before) * forward).sqrt();
    let draw = -0.8;
    let noise = (x - before.sqrt() * data[0]) / (1.0 - before).sqrt();
    let ddim = after.sqrt() * data[0] + (1.0 - after).sqrt() * noise;
    for (level, expected) in [(1.0, mean + deviation * draw), (0.0, ddim)] {
        let mut x = [x];
        let adams = adams(level, Prediction::Data, 1, 0);
        adams.solve(&[s, t], &mixture, &mut |draws| draws.fill(draw), &mut x);
        near(&x, &[expected], 1e-12);
    }
}

#[test]
fn predicted_data_need_less_new_noise_than_predicted_noise() {
    for level in [0.1, 0.5, 1.0, 2.0] {
        for step in [0.01, 0.1, 1.0, 3.0] {
            let [of_data, of_noise] = [Prediction::Data, Prediction::Noise]
                .map(|prediction| adams(level, prediction, 1, 0).factors(-1.0, step - 1.0)[1]);
            assert!(0.0 < of_data && of_data < of_noise);
        }
    }
}

// ── Second implementations ───────────────────────────────────────────────────────────────────────

#[test]
fn denoisers_agree_with_the_definition() {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    for count in [1, 4, 8] {
        let mixture = Mixture::draw(count, [0.1, 0.4], &mut rng);
        let x: Vec<f64> = (0..21).map(|index| 0.3 * f64::from(index - 10)).collect();
        let mut out = x.clone();
        let data: Vec<[f64; 2]> = (-8000..8000)
            .map(|index| f64::from(index) * 1e-3)
            .map(|y| [y, mixture.distribution(y)[1]])
            .collect();
        for lambda in [-5.0, -1.0, 0.0, 1.0] {
            mixture.denoise(lambda, &x, &mut out);
            let (signal, noise) = (signal(lambda), noise(lambda));
            // The mean over data y on a fine grid, weighted by their density and that of x.
            let expected = x.iter().map(|x| {
                let (mut total, mut sum) = (0.0, 0.0);
                for [y, density] in &data {
                    let z = (x - signal * y) / noise;
                    let weight = density * exp(-0.5 * z * z);
                    total += weight;
                    sum += weight * y;
                }
                sum / total
            });
            near(&out, &expected.collect::<Vec<_>>(), 1e-9);
        }
    }
}

#[test]
fn quantiles_invert_the_distribution() {
    let mut rng = ChaCha8Rng::seed_from_u64(2);
    for _ in 0..20 {
        let mixture = Mixture::draw(8, [0.05, 0.3], &mut rng).noisy(LAST);
        let quantiles = mixture.quantiles(50);
        assert!(quantiles.is_sorted());
        let probabilities = quantiles.iter().map(|x| mixture.distribution(*x)[0]);
        let expected: Vec<f64> = (0..50).map(|i| (f64::from(i) + 0.5) / 50.0).collect();
        near(&probabilities.collect::<Vec<_>>(), &expected, 1e-11);
    }
}

#[test]
fn the_fast_sine_is_a_sine() {
    for index in -5000..5000 {
        let x = f64::from(index) * 0.037;
        near(&[sine(x)], &[sin(x)], 1e-9);
    }
}

// ── Experiments ──────────────────────────────────────────────────────────────────────────────────

#[test]
fn nonsense_is_refused_by_name() {
    refuses_nonsense(
        &PAPER,
        &[
            ("particles", &[0.0, 1.5, 1e7]),
            ("noise-level", &[-1.0, f64::INFINITY]),
            ("reference-steps", &[0.0, 1e6]),
            ("steps", &[0.0, 2.5, 1e6]),
            ("error-draws", &[0.0, 101.0]),
        ],
    );
    let runner = PAPER.runner("path-error").expect("the code has it");
    let uneven = point(&PAPER, "orders", &[("steps", "100")]);
    let refusal = (runner.validate)(&uneven, None).expect_err("128 steps cannot be joined to 100");
    assert_eq!(refusal.axis.as_deref(), Some("steps"));
}
