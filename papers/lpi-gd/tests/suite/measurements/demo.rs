//! The errors and the oracle calls of the experiment `demo`.

use harness_numerics::dense::solve_positive_definite;
use harness_numerics::spectrum::symmetric_eigenvalues;
use lpi_gd::fast::optimisers::{Method, Rule};
use lpi_gd::method::accelerations::catalyst;

use super::objective::{add, dot};
use super::problems::{SAMPLES, draw_points};
use super::replacements::{Weighted, equally_weighted, nodes};
use super::{cells, stream};
use crate::{after_steps, on_columns};

fn features(x: &[f64]) -> Vec<f64> {
    (0..10)
        .map(|j| libm::cos(f64::from(j) * (0.5 * x[0] + 1.0)))
        .collect()
}

fn error(x: &[f64], theta: &[f64]) -> f64 {
    dot(&features(x), theta) - libm::sin(6.0 * x[0])
}

fn loss(points: &[Weighted], mu: f64, theta: &[f64]) -> f64 {
    let squares = points
        .iter()
        .map(|(x, weight)| weight * libm::pow(error(x, theta), 2.0));
    0.5 * (squares.sum::<f64>() + mu * dot(theta, theta))
}

fn gradient(points: &[Weighted], mu: f64, theta: &[f64]) -> Vec<f64> {
    let mut sum = add(&[0.0; 10], mu, theta);
    for (x, weight) in points {
        sum = add(&sum, weight * error(x, theta), &features(x));
    }
    sum
}

fn hessian(points: &[Weighted], mu: f64) -> Vec<f64> {
    let at_origin = gradient(points, mu, &[0.0; 10]);
    let mut columns = Vec::new();
    for j in 0..10 {
        let mut theta = [0.0; 10];
        theta[j] = 1.0;
        columns.extend(add(&gradient(points, mu, &theta), -1.0, &at_origin));
    }
    columns
}

#[test]
fn calls_are_counted_until_the_error_stays_within_the_accuracy() {
    for sigma in [40.0, 200.0, 1000.0] {
        assert_metrics(sigma);
    }
}

fn assert_metrics(sigma: f64) {
    let data = equally_weighted(&draw_points(1, 0, &mut stream("points", "")));
    let curvature = symmetric_eigenvalues(&hessian(&data, 0.0), 10).expect("a square matrix")[9];
    let mu = curvature / (sigma - 1.0);
    let l = curvature + mu;
    let mut minimiser = add(&[0.0; 10], -1.0, &gradient(&data, mu, &[0.0; 10]));
    assert!(solve_positive_definite(&hessian(&data, mu), &mut minimiser));
    let minimum = loss(&data, mu, &minimiser);

    for (method, points) in [("exact", &data), ("interpolated", &nodes(&data, 1, 45, 3))] {
        let run = |acceleration: &str| {
            let axes = format!(
                "method={method} acceleration={acceleration} condition={sigma} grid=45 \
                 samples={SAMPLES}"
            );
            cells().run("demo", &axes, &[9, 300])
        };
        for (acceleration, rule) in [
            ("none", Rule::Gd),
            ("nesterov", Rule::Agd),
            ("similar-triangles", Rule::Stm),
        ] {
            let mut optimiser = Method::new(rule, [l, mu], 10);
            let mut gaps = Vec::new();
            for _ in 0..=300 {
                gaps.push(loss(&data, mu, optimiser.iterate()) - minimum);
                optimiser.step(|theta, out| out.copy_from_slice(&gradient(points, mu, theta)));
            }
            let last_miss = gaps
                .iter()
                .rposition(|gap| *gap > 1e-6)
                .expect("the start misses");
            let steps = if last_miss < 300 {
                (last_miss + 1) as f64
            } else {
                f64::INFINITY
            };

            let metrics = run(acceleration);
            metrics.assert_at(9, "error", gaps[9]);
            metrics.assert_at(9, "calls", (9 * points.len()) as f64);
            metrics.assert("calls-to-accuracy", steps * points.len() as f64);
        }

        let g = on_columns(|z| gradient(points, mu, z));
        let theta = after_steps(catalyst(g, 10, [l, mu], l - 2.0 * mu, None), 10, 9);
        run("catalyst").assert_at(9, "error", loss(&data, mu, &theta) - minimum);
    }
}
