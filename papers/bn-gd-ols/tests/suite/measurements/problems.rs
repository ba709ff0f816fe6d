//! The random problems, and the units in which learning rates are measured.

use bn_gd_ols::descent::{Product, Step};
use bn_gd_ols::problem::{Problem, contraction};
use harness_numerics::kernels::norm;
use harness_numerics::random::{standard_normal, uniform, unit};
use harness_testkit::near;
use libm::{exp10, log10};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use super::trace::normalised;

fn gaussian(dimension: usize, rng: &mut ChaCha8Rng) -> Vec<f64> {
    (0..dimension).map(|_| standard_normal(rng)).collect()
}

#[track_caller]
fn assert_vector(vector: &[f64], direction: &[f64], length: f64) {
    let expected: Vec<f64> = direction
        .iter()
        .map(|x| length * x / norm(direction))
        .collect();
    near(vector, &expected, 1e-12);
}

#[test]
fn a_dense_problem_has_a_geometric_spectrum_and_independent_unit_vectors() {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let problem = Problem::dense(4, 27.0, &mut rng.clone());

    near(&problem.eigenvalues, &[1.0, 3.0, 9.0, 27.0], 1e-12);
    assert_vector(&problem.target, &gaussian(4, &mut rng), 1.0);
    assert_vector(&problem.start, &gaussian(4, &mut rng), 1.0);
}

#[test]
fn an_outlier_carries_its_fraction_of_the_squared_norm() {
    let mut rng = ChaCha8Rng::seed_from_u64(2);
    let problem = Problem::outlier(4, 70.0, 0.36, &mut rng.clone());

    near(
        &problem.eigenvalues,
        &[1.0, f64::sqrt(10.0), 10.0, 70.0],
        1e-12,
    );
    assert_vector(&problem.target[..3], &gaussian(3, &mut rng), 0.8);
    near(&problem.target[3..], &[0.6], 1e-12);
    assert_vector(&problem.start, &gaussian(4, &mut rng), 1.0);
}

#[test]
fn a_balanced_solution_has_random_signs_and_magnitudes_within_a_factor_of_three() {
    let mut rng = ChaCha8Rng::seed_from_u64(3);
    let problem = Problem::balanced(7, 64.0, &mut rng.clone());
    let entries =
        [(); 7].map(|()| uniform(&mut rng, 1.0, 3.0) * uniform(&mut rng, -1.0, 1.0).signum());

    near(
        &problem.eigenvalues,
        &[1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0],
        1e-12,
    );
    assert_vector(&problem.target, &entries, 1.0);
    assert_vector(&problem.start, &gaussian(7, &mut rng), 1.0);
}

#[test]
fn a_fully_random_problem_has_log_uniform_sizes() {
    for seed in 0..8 {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let problem = Problem::any(None, None, &mut rng.clone());

        let dimension = exp10(uniform(&mut rng, log10(5.0), log10(50.0))).round() as usize;
        let decades = uniform(&mut rng, 0.5, 2.0);
        let mut eigenvalues = vec![1.0, exp10(decades)];
        eigenvalues.resize_with(dimension, || exp10(decades * unit(&mut rng)));
        eigenvalues.sort_by(f64::total_cmp);
        near(&problem.eigenvalues, &eigenvalues, 1e-11);

        for vector in [&problem.target, &problem.start] {
            let direction = gaussian(dimension, &mut rng);
            assert_vector(vector, &direction, exp10(uniform(&mut rng, -1.0, 1.0)));
        }
    }
}

/// Returns a problem with |u| = 3, |w₀| = 7 and κ = 5, in which no quantity is normalised to 1.
fn unnormalised() -> Problem {
    Problem {
        eigenvalues: vec![2.0, 3.0, 10.0],
        target: vec![2.0, -1.0, 2.0],
        start: vec![6.0, 2.0, -3.0],
    }
}

#[test]
fn a_shorter_start_keeps_its_direction() {
    near(
        &unnormalised().start_times(0.5).start,
        &[3.0, 1.0, -1.5],
        1e-12,
    );
}

#[test]
fn learning_rates_are_in_units_of_the_stability_limit() {
    let problem = unnormalised();
    let limit = 2.0 / 10.0;
    near(&[problem.rate(0.3)], &[0.3 * limit * 49.0 / 9.0], 1e-12);
    near(
        &[problem.effective_rate(problem.rate(0.3), 49.0)],
        &[0.3 * limit],
        1e-12,
    );
    near(
        &[problem.steps_scale(4.0, 8.0)],
        &[5.0 * (1.0 + 0.25 + 0.5)],
        1e-12,
    );
    near(
        &[0.1, 0.19].map(|rate| contraction(rate, [2.0, 10.0])),
        &[0.8, 0.9],
        1e-12,
    );
}

#[test]
fn the_first_step_raises_the_squared_norm_by_eta_squared_over_omega() {
    let problem = unnormalised();
    let mut method = normalised(&problem, 0.3, 6.0);
    method.step();
    near(
        &[method.squared_norm() / 49.0],
        &[1.0 + 36.0 / problem.omega(0.3)],
        1e-12,
    );

    let mut held = normalised(&problem, 0.3, 6.0).held(true);
    held.step();
    near(&[held.squared_norm()], &[49.0], 1e-12);
}

#[test]
fn the_product_baseline_follows_the_gradient_in_weights_and_scale() {
    let problem = unnormalised();
    let loss = |point: [f64; 4]| {
        let error = [0, 1, 2].map(|i| point[3] * point[i] - problem.target[i]);
        problem.product(&error, &error) / 2.0
    };
    let c = problem.best_multiple();
    let mut point = [6.0 * c, 2.0 * c, -3.0 * c, 1.0];

    let mut method = Product::new(&problem, 0.02);
    for _ in 0..8 {
        near(&[method.step()], &[loss(point)], 1e-10);
        // The loss is quadratic in each coordinate, so central differences are exact.
        point = std::array::from_fn(|i| {
            let (mut above, mut below) = (point, point);
            above[i] += 0.5;
            below[i] -= 0.5;
            point[i] - 0.02 * (loss(above) - loss(below))
        });
    }
}
