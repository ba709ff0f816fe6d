//! The runner `rates`, against paths that are followed one at a time.

use std::collections::BTreeSet;

use harness_numerics::kernels::{dot, norm};
use harness_numerics::normal::{fill_inverted, normal_vector};
use harness_numerics::random::unit;
use harness_testkit::{Cells, near};
use online_altmin::PAPER;
use online_altmin::rank_one::Problem;
use rand_chacha::ChaCha8Rng;

use crate::seeded_rng;

const LAMBDA: f64 = 0.25;
const PATHS: usize = 3;

/// Returns x + a·y.
fn add(x: &[f64], a: f64, y: &[f64]) -> Vec<f64> {
    x.iter().zip(y).map(|(x, y)| x + a * y).collect()
}

/// Draws a standard normal vector for every path, and returns that of one.
fn normal(size: usize, path: usize, rng: &mut ChaCha8Rng) -> Vec<f64> {
    let mut draws = vec![0.0; size * PATHS];
    fill_inverted(rng, &mut draws);
    draws.chunks(PATHS).map(|row| row[path]).collect()
}

/// Takes a gradient step in u and then in v, on ½‖y − u(v·x)‖² + ½λ(‖u‖² + ‖v‖²) for a new example.
fn step(problem: &Problem, point: &[f64], eta: f64, path: usize, rng: &mut ChaCha8Rng) -> Vec<f64> {
    let (u, v) = point.split_at(problem.left[0].len());
    let x = normal(v.len(), path, rng);
    let mut y: Vec<f64> = normal(u.len(), path, rng).iter().map(|z| 0.5 * z).collect();
    for i in 0..2 {
        y = add(
            &y,
            problem.strengths[i] * dot(&problem.right[i], &x),
            &problem.left[i],
        );
    }

    let shrink = |w: &[f64]| add(w, -eta * LAMBDA, w);
    let residual = |u: &[f64]| add(&y, -dot(v, &x), u);
    let u = add(&shrink(u), eta * dot(v, &x), &residual(u));
    let v = add(&shrink(v), eta * dot(&u, &residual(&u)), &x);
    [u, v].concat()
}

#[test]
fn the_squared_distance_is_a_mean_over_paths_under_each_schedule() {
    for (replicate, (near, index, schedule)) in (0..).zip([
        ("minimiser", 0, "inverse"),
        ("minimiser", 0, "inverse-root"),
        ("minimiser", 0, "constant"),
        ("saddle", 1, "inverse"),
    ]) {
        let cells = Cells::new(&PAPER).with_replicate(replicate);
        let rng = &mut cells.stream("problems");
        let problem = Problem::random(11, rng);
        let centre = problem.stationary(index);
        let radius = 0.3 * norm(&centre[..problem.left[0].len()]);

        // All schedules decay from 1/20, on the time scale 20c = 30/ξ.
        let decay = |t: f64| 1.0 + t * problem.least_curvature() / 30.0;
        let step_size = |t: f64| match schedule {
            "inverse" => 0.05 / decay(t),
            "inverse-root" => 0.05 / decay(t).sqrt(),
            _ => 0.05 / decay(40.0 / 16.0),
        };

        let mut expected = [0.0; 41];
        for path in 0..PATHS {
            let direction = normal_vector(rng, 1.0, centre.len());
            let mut point = add(&centre, radius / norm(&direction), &direction);
            let examples = &mut cells.stream("examples");
            for (t, mean) in expected.iter_mut().enumerate().skip(1) {
                point = step(&problem, &point, step_size(t as f64), path, examples);
                let error = add(&point, -1.0, &centre);
                *mean += dot(&error, &error) / PATHS as f64;
            }
        }

        let axes = format!("near={near} step-sizes={schedule} most=11 paths={PATHS}");
        let metrics = cells.run("rates", &axes, &[0, 7, 40]);
        metrics.assert_at(0, "squared-distance", radius * radius);
        metrics.assert_at(7, "squared-distance", expected[7]);
        metrics.assert_at(40, "squared-distance", expected[40]);
    }
}

#[test]
fn problems_have_the_stated_spectrum_and_dimensions() {
    let mut shapes = BTreeSet::new();
    for seed in 0..100 {
        let problem = Problem::random(5, &mut seeded_rng(seed));
        let second = 0.3 + 0.3 * unit(&mut seeded_rng(seed));
        near(&problem.strengths, &[1.0, second], 1e-12);
        near(
            &[problem.least_curvature()],
            &[1.0 - second.max(0.5)],
            1e-12,
        );

        for [a, b] in [&problem.left, &problem.right] {
            near(&[dot(a, a), dot(a, b), dot(b, b)], &[1.0, 0.0, 1.0], 1e-12);
        }
        shapes.insert([problem.left[0].len(), problem.right[0].len()]);
    }
    assert_eq!(
        shapes,
        (3..=5).flat_map(|m| [[m, 3], [m, 4], [m, 5]]).collect()
    );
}
