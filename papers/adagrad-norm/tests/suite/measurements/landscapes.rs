//! The random non-convex problems, against their documented distributions and formulae.

use std::f64::consts::{FRAC_1_SQRT_2, TAU};

use adagrad_norm::landscapes::{Ripple, Robust, Tail};
use adagrad_norm::methods::Problem;
use harness_numerics::kernels::{axpy, dot, norm, squared_norm};
use harness_numerics::random::{standard_normal, uniform, uniform_below, unit};
use harness_numerics::spectrum::largest_singular_value;
use harness_testkit::near;
use libm::{cos, hypot, log, log1p, pow, sin};
use rand::Rng;

use super::{max, mean, normals};
use crate::seeded_rng;

fn with_norm(length: f64, x: &[f64]) -> Vec<f64> {
    x.iter().map(|entry| entry * length / norm(x)).collect()
}

fn padded(mut x: Vec<f64>) -> Vec<f64> {
    x.resize(x.len().next_multiple_of(8), 0.0);
    x
}

fn finite_differences(f: impl Fn(&[f64]) -> f64, point: &[f64]) -> Vec<f64> {
    let moved = |index: usize, change: f64| {
        let mut x = point.to_vec();
        x[index] += change;
        f(&x)
    };
    (0..point.len())
        .map(|index| (moved(index, 1e-5) - moved(index, -1e-5)) / 2e-5)
        .collect()
}

#[test]
fn rippled_valleys_have_their_documented_weights_start_and_constants() {
    for seed in 0..8 {
        let ripple = Ripple::draw(&mut seeded_rng(seed));
        let rng = &mut seeded_rng(seed);
        let d = 10 + uniform_below(rng, 31) as usize;
        let raw: Vec<_> = (0..d).map(|_| 1.0 + unit(rng)).collect();
        let h = padded(raw.iter().map(|h| h / max(raw.clone()) / 2.6).collect());
        let start = padded(with_norm(pow(10.0, unit(rng)), &normals(rng, d)));
        let skew = padded(with_norm(1.0, &normals(rng, d)));
        assert_eq!(ripple.dimension, d);
        near(&ripple.weights, &h, 1e-12);
        near(&ripple.start, &start, 1e-12);
        near(&ripple.skew, &skew, 1e-12);

        let psi = |u: &f64| hypot(1.0, *u) - 1.0 + 0.1 * (1.0 - cos(4.0 * u));
        let f = |x: &[f64]| dot(&h, &x.iter().map(psi).collect::<Vec<_>>());
        let mut gradient = start.clone();
        let seen = ripple
            .noisy(0.0, seeded_rng(0))
            .sample(0, &start, &mut gradient);
        near(&gradient, &finite_differences(f, &start), 1e-8);
        near(
            &seen.exact.unwrap(),
            &[f(&start), squared_norm(&gradient)],
            1e-12,
        );

        let variances: Vec<_> = skew.iter().map(|v| 0.5 / d as f64 + 0.5 * v * v).collect();
        let facts = ripple.facts();
        near(&[facts.gap, facts.smoothness], &[f(&start), 1.0], 1e-12);
        near(&[ripple.largest_square().sqrt()], &[1.4 * norm(&h)], 1e-12);
        near(
            &[ripple.noise_curvature()],
            &[2.6 * dot(&h, &variances)],
            1e-12,
        );
    }
}

#[test]
fn half_of_the_noise_is_uniform_on_a_sphere_and_half_is_skewed() {
    let ripple = Ripple::draw(&mut seeded_rng(3));
    let (x, width) = (&ripple.start, ripple.start.len());
    assert!(ripple.dimension < width);
    let mut exact_gradient = x.clone();
    let exact = ripple.gradient(x, &mut exact_gradient, &mut x.clone());

    let mut problem = ripple.noisy(0.7, seeded_rng(4));
    near(&problem.start(), x, 0.0);
    let rng = &mut seeded_rng(4);
    for block in 0..10 {
        // The Box–Muller transform gives the normal numbers of 32 steps at once.
        let mut z: Vec<_> = (0..32 * width)
            .map(|_| (f64::from(rng.next_u32()) + 0.5) / pow(2.0, 32.0))
            .collect();
        let (first, second) = z.split_at_mut(16 * width);
        for (a, b) in first.iter_mut().zip(second) {
            [*a, *b] = [sin(TAU * *b), cos(TAU * *b)].map(|wave| wave * (-2.0 * log(*a)).sqrt());
        }

        for (step, z) in (32 * block..).zip(z.chunks(width)) {
            let kappa = if unit(rng) < 0.1 { 3.0 } else { -1.0 / 3.0 };
            let mut expected = exact_gradient.clone();
            axpy(
                0.7,
                &with_norm(FRAC_1_SQRT_2, &z[..ripple.dimension]),
                &mut expected,
            );
            axpy(0.7 * FRAC_1_SQRT_2 * kappa, &ripple.skew, &mut expected);

            let mut gradient = x.clone();
            let seen = problem.sample(step, x, &mut gradient);
            near(&gradient, &expected, 1e-10);
            near(&[seen.square], &[squared_norm(&expected)], 1e-10);
            near(&seen.exact.unwrap(), &exact, 0.0);
        }
    }
}

#[test]
fn regression_with_outliers_has_unit_smoothness_and_samples_one_row() {
    for seed in 0..4 {
        let mut robust = Robust::draw(45, &mut seeded_rng(seed), seeded_rng(9)).unwrap();
        let rng = &mut seeded_rng(seed);
        let d = 5 + uniform_below(rng, 16) as usize;
        let solution = with_norm(3.0, &normals(rng, d));
        let (mut rows, mut targets) = (Vec::new(), Vec::new());
        for _ in 0..45 {
            let row = normals(rng, d);
            let outlier = if unit(rng) < 0.3 {
                uniform(rng, 2.0, 6.0)
            } else {
                0.0
            };
            targets.push(dot(&row, &solution) + outlier + standard_normal(rng) / 2.0);
            rows.push(row);
        }

        let singular_value = largest_singular_value(&rows.concat(), 45, d).unwrap();
        let smoothness = singular_value * singular_value / 45.0 + 0.1;
        let loss = |row: usize, x: &[f64]| {
            let r = dot(&rows[row], x) - targets[row];
            let penalty: f64 = x.iter().map(|x| hypot(1.0, *x) - 1.0).sum();
            (log1p(r * r / 2.0) + 0.1 * penalty) / smoothness
        };
        let f = |x: &[f64]| mean(&(0..45).map(|row| loss(row, x)).collect::<Vec<_>>());

        let x = padded(normals(rng, d));
        let exact = [f(&x), squared_norm(&finite_differences(f, &x))];
        near(&robust.start(), &padded(vec![0.0; d]), 0.0);
        let row_rng = &mut seeded_rng(9);
        for step in 0..6 {
            let row = uniform_below(row_rng, 45) as usize;
            let mut gradient = x.clone();
            let seen = robust.sample(step, &x, &mut gradient);
            near(&gradient, &finite_differences(|x| loss(row, x), &x), 1e-6);
            near(&[seen.square], &[squared_norm(&gradient)], 1e-12);
            near(&seen.exact.unwrap(), &exact, 1e-6);
        }
    }
}

#[test]
fn the_tail_starts_at_its_width_and_has_the_gradient_of_its_formula() {
    let mut tail = Tail::draw(&mut seeded_rng(1));
    let rng = &mut seeded_rng(1);
    let (p, w) = (0.15 + 0.2 * unit(rng), pow(4.0, unit(rng)));
    let f = |x: &[f64]| w * w / p * pow(hypot(1.0, x[0] / w), -p);
    near(&tail.start(), &[w], 1e-12);
    near(
        &[tail.facts().gap, tail.facts().smoothness],
        &[f(&[w]), 1.0],
        1e-12,
    );

    let mut gradient = [0.0];
    let seen = tail.sample(0, &[7.0], &mut gradient);
    near(&gradient, &finite_differences(f, &[7.0]), 1e-8);
    near(&[seen.square], &[squared_norm(&gradient)], 1e-12);
    near(&seen.exact.unwrap(), &[f(&[7.0]), seen.square], 1e-12);
}
