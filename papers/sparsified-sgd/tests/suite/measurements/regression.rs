//! The experiments on ridge regression: `ball`, `corollary-1`, `level` and `regression-withheld`.

use std::f64::consts::E;

use harness_numerics::random::{standard_normal, uniform_below};
use harness_numerics::spectrum::symmetric_eigenvalues;
use rand_chacha::ChaCha8Rng;

use super::naive_sgd::{Sgd, random_shards};
use super::residuals::Trace;
use super::vector::{add, distance, dot, gaussian, max, mean, norm, normalise, scale};
use super::{cells, stream};

/// f(x) = (1/2m)‖Ax − b‖² + (λ/2)‖x‖².
struct Ridge {
    a: Vec<Vec<f64>>,
    b: Vec<f64>,
    lambda: f64,
}

impl Ridge {
    fn draw([m, n]: [usize; 2], noise: f64, lambda: f64, rng: &mut ChaCha8Rng) -> Self {
        let a: Vec<_> = (0..m).map(|_| normalise(&gaussian(n, rng))).collect();
        let signal = gaussian(n, rng);
        let b = a
            .iter()
            .map(|row| dot(row, &signal) + noise * standard_normal(rng))
            .collect();
        Self { a, b, lambda }
    }

    fn value(&self, x: &[f64]) -> f64 {
        let errors: Vec<f64> = self
            .a
            .iter()
            .zip(&self.b)
            .map(|(a, b)| dot(a, x) - b)
            .collect();
        0.5 * (dot(&errors, &errors) / errors.len() as f64 + self.lambda * dot(x, x))
    }

    fn gradient(&self, x: &[f64], rows: &[u32]) -> Vec<f64> {
        let mut sum = scale(self.lambda, x);
        for &row in rows {
            let a = &self.a[row as usize];
            sum = add(
                &sum,
                (dot(a, x) - self.b[row as usize]) / rows.len() as f64,
                a,
            );
        }
        sum
    }

    fn full_gradient(&self, x: &[f64]) -> Vec<f64> {
        let rows: Vec<u32> = (0..self.b.len() as u32).collect();
        self.gradient(x, &rows)
    }

    fn minimiser(&self) -> Vec<f64> {
        let mut x = vec![0.0; self.a[0].len()];
        while norm(&self.full_gradient(&x)) > 1e-13 {
            x = add(&x, -1.0, &self.full_gradient(&x));
        }
        x
    }

    /// Returns the smallest eigenvalue of the Hessian, whose column j is ∇f(x* + eⱼ).
    fn strong_convexity(&self) -> f64 {
        let minimiser = self.minimiser();
        let mut hessian = Vec::new();
        for j in 0..minimiser.len() {
            let mut x = minimiser.clone();
            x[j] += 1.0;
            hessian.extend(self.full_gradient(&x));
        }
        let eigenvalues =
            symmetric_eigenvalues(&hessian, minimiser.len()).expect("a square matrix");
        eigenvalues.into_iter().fold(f64::INFINITY, f64::min)
    }

    /// Returns the mean squared norm of the gradient over all batches that three nodes can draw.
    fn second_moment(&self, x: &[f64], shards: &[Vec<u32>]) -> f64 {
        let mut squares = Vec::new();
        for &i in &shards[0] {
            for &j in &shards[1] {
                for &k in &shards[2] {
                    let g = self.gradient(x, &[i, j, k]);
                    squares.push(dot(&g, &g));
                }
            }
        }
        mean(&squares)
    }
}

#[test]
fn balls_and_the_steps_to_reach_them_follow_from_the_problem() {
    let rng = &mut stream("instance", "");
    let n = 7 + uniform_below(rng, 7) as usize;
    let problem = Ridge::draw([16 * n, n], 0.3, 0.05, rng);
    let shards = random_shards(16 * n, 3);
    let minimiser = problem.minimiser();
    let start = add(
        &minimiser,
        3.0,
        &normalise(&gaussian(n, &mut stream("start", ""))),
    );
    let c = problem.strong_convexity();
    let moment = problem.second_moment(&start, &shards);

    let cells = cells();
    // The paper's C′ = 2(n/K)·γ(1 + γ) at ξ = 0 (Section 4).
    let half = n.div_ceil(2) as f64 / n as f64;
    let gamma = (1.0 - half).sqrt();
    let radius = moment.sqrt() * 2.0 * gamma * (1.0 + gamma) / half / c;
    let metrics = cells.run(
        "corollary-1",
        "smallest=7 largest=13 nodes=3 percent=50",
        &[],
    );
    metrics.assert("radius", radius / 3.0);

    for precision in [2, 9, 40] {
        for (kept, k) in [("one", 1), ("quarter", (n + 2) / 4)] {
            let epsilon = 1.0 / f64::from(precision);
            let alpha = c * epsilon / moment;
            let budget = 2.0 * libm::log(E * 9.0 / epsilon) / (alpha * c);

            // Without error feedback, random-k needs most of the budget, or more.
            for method in ["dense", "topk-ef", "randk-ef", "randk-noef"] {
                let mut sgd = Sgd::new(&start, &shards, method, k);
                let steps = (1..=budget.ceil() as u32).find(|_| {
                    sgd.step(alpha, &mut |v, rows| problem.gradient(v, rows));
                    distance(&sgd.v, &minimiser) <= epsilon.sqrt()
                });
                assert!(steps.is_some() || method == "randk-noef");

                let axes = format!(
                    "smallest=7 largest=13 nodes=3 method={method} kept={kept} \
                     precision={precision} rule=dense"
                );
                let metrics = cells.run("plain-ball", &axes, &[]);
                metrics.assert("steps", steps.map_or(f64::INFINITY, f64::from));
            }
        }
    }
}

#[test]
fn level_is_the_late_excess_loss_and_price_its_increase_over_dense_sgd() {
    let problem = Ridge::draw([160, 10], 0.5, 0.05, &mut stream("instance", ""));
    let minimiser = problem.minimiser();
    let level = |method, alpha| {
        let mut sgd = Sgd::new(&minimiser, &random_shards(160, 3), method, 2);
        let mut gaps = Vec::new();
        for step in 1..=60 {
            sgd.step(alpha, &mut |v, rows| problem.gradient(v, rows));
            if step >= 15 && step % 5 == 0 {
                gaps.push(problem.value(&sgd.v) - problem.value(&minimiser));
            }
        }
        mean(&gaps)
    };

    let cells = cells();
    for alpha in [0.3, 0.7] {
        for method in [
            "topk-ef",
            "topk-noef",
            "randk-ef",
            "randk-unbiased",
            "cyclic-ef",
        ] {
            let axes = format!(
                "dimension=10 nodes=3 horizon=60 sparsity=4 step-size={alpha} method={method}"
            );
            let metrics = cells.run("level", &axes, &[]);
            metrics.assert("level", level(method, alpha));
            metrics.assert("price", level(method, alpha) / level("dense", alpha) - 1.0);
        }
    }
}

const RESIDUAL_AXES: &str = "dimension=14 nodes=3 sparsity=4 step-size=0.3";

/// Returns the problem and the initial state for [`RESIDUAL_AXES`].
fn start_at_minimiser(method: &'static str) -> (Ridge, Sgd) {
    let problem = Ridge::draw([112, 14], 0.1, 1e-3, &mut stream("instance", ""));
    let sgd = Sgd::new(&problem.minimiser(), &random_shards(112, 3), method, 3);
    (problem, sgd)
}

#[test]
fn residuals_and_their_bound_follow_from_the_iterates() {
    for method in ["topk-ef", "topk-noef", "randk-ef", "cyclic-ef"] {
        let axes = format!("{RESIDUAL_AXES} method={method}");
        let metrics = cells().run("regression-withheld", &axes, &[10, 40]);
        let (problem, sgd) = start_at_minimiser(method);
        let trace = Trace::record(sgd, &[0.3; 40], 1, &mut |v, rows| problem.gradient(v, rows));
        trace.assert_matches(&metrics, [10, 40]);

        let gamma = (11.0_f64 / 14.0).sqrt();
        let bound = |t: usize| -> f64 {
            (0..=t)
                .map(|s| {
                    libm::pow(gamma, (t - s) as f64) * (gamma + trace.xi[s]) * trace.update_norms[s]
                })
                .sum()
        };
        let ratios: Vec<f64> = (0..40).map(|t| trace.distances[t] / bound(t)).collect();
        metrics.assert("tightness", max(&ratios));
        assert!(metrics.records.scalars["identity-gap"] < 1e-12);
    }
}

#[test]
fn a_dropped_entry_is_not_delayed_beyond_its_own_step() {
    let axes = format!("{RESIDUAL_AXES} method=topk-noef");
    let metrics = cells().run("regression-withheld", &axes, &[40]);
    metrics.assert("oldest", 3.0 / 14.0);
}

#[test]
fn delays_and_disorder_follow_from_the_messages() {
    for method in ["topk-ef", "randk-ef", "cyclic-ef"] {
        let (problem, mut sgd) = start_at_minimiser(method);
        let mut last_sent = [[0; 14]; 3];
        let mut longest_delay = 0;
        let mut disorder = 0.0_f64;
        for step in 1..=40 {
            sgd.step(0.3, &mut |v, rows| problem.gradient(v, rows));
            for (node, last_sent) in sgd.nodes.iter().zip(&mut last_sent) {
                let withheld = max(&node.residual).max(max(&scale(-1.0, &node.residual)));
                for (sent, last_sent) in node.sent.iter().zip(last_sent) {
                    longest_delay = longest_delay.max(step - *last_sent);
                    if *sent != 0.0 {
                        *last_sent = step;
                        disorder = disorder.max(withheld / sent.abs());
                    }
                }
            }
        }

        let axes = format!("{RESIDUAL_AXES} method={method}");
        let metrics = cells().run("regression-withheld", &axes, &[40]);
        metrics.assert("oldest", f64::from(longest_delay) * 3.0 / 14.0);
        metrics.assert("disorder", disorder);
    }
}
