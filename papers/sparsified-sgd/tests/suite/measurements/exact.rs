//! The experiment `exact`, on a quadratic with exact gradients.

use harness_numerics::kernels::norm;
use harness_numerics::random::uniform;
use libm::pow;

use super::naive_sgd::top_k;
use super::vector::{add, gaussian, max, scale};
use super::{cells, stream};

/// Returns ‖v‖/‖x₀‖ after each step of top-k with error feedback, until it exceeds 10⁴.
///
/// Unstable runs amplify rounding errors, so the products have the experiment's order.
fn descend(n: usize, k: usize, alpha: f64, clipping: Option<f64>, steps: usize) -> Vec<f64> {
    let rng = &mut stream("start", "");
    let draws: Vec<f64> = (0..n).map(|_| uniform(rng, 0.3, 1.0)).collect();
    let curvatures = scale(1.0 / max(&draws), &draws);
    let mut v = gaussian(n, rng);
    let initial_norm = norm(&v);

    let mut residual = vec![0.0; n];
    let mut ratios = Vec::new();
    while ratios.len() < steps && norm(&v) < 1e4 * initial_norm {
        let gradient = |factor: f64| -> Vec<f64> {
            curvatures
                .iter()
                .zip(&v)
                .map(|(s, v)| factor * s * v)
                .collect()
        };
        let update = match clipping {
            None => gradient(alpha),
            Some(limit) => {
                let shrink = (limit * initial_norm / norm(&gradient(1.0))).min(1.0);
                scale(alpha * shrink, &gradient(1.0))
            }
        };

        let input = add(&residual, 1.0, &update);
        let sent = top_k(&input, k);
        residual = add(&input, -1.0, &sent);
        v = add(&v, -1.0, &sent);
        ratios.push(norm(&v) / initial_norm);
    }
    ratios
}

#[test]
fn limits_and_step_counts_come_from_searches_over_step_sizes() {
    for (method, sparsity, k) in [
        ("topk-ef", 4, 3),
        ("topk-ef", 6, 2),
        ("topk-ef", 12, 1),
        ("dense", 4, 12),
    ] {
        let budget = 400 * sparsity;
        let alpha = |multiple: f64| multiple / sparsity as f64;
        let steps_needed = |alpha| {
            let ratios = descend(12, k, alpha, None, budget);
            ratios
                .iter()
                .position(|ratio| *ratio <= 1e-3)
                .map(|index| index + 1)
        };
        let mut limit = alpha(0.5);
        while steps_needed(limit).is_some() {
            limit *= pow(2.0, 0.25);
        }
        let fewest = (-14..=1)
            .filter_map(|power| steps_needed(pow(2.0, f64::from(power) / 2.0)))
            .min()
            .expect("a run converges");

        // With 8.01, dense descent diverges too slowly for the ordinary budget. With 8.0023,
        // it grows too slowly to count as diverged at all.
        for (reaching, growing) in [
            (0.9, 9.0),
            (9.0, 8.01),
            (0.5, 8.0023),
            (0.02, 0.03),
            (0.07, 0.9),
        ] {
            let axes = format!(
                "dimension=12 sparsity={sparsity} method={method} reaching={reaching} \
                 growing={growing} clipping=0.07"
            );
            let metrics = cells().run("exact", &axes, &[]);
            metrics.assert("limit", limit);
            metrics.assert("fewest-steps", fewest as f64);
            metrics.assert(
                "reached",
                f64::from(steps_needed(alpha(reaching)).is_some()),
            );

            let unclipped = descend(12, k, alpha(growing), None, 10 * budget);
            let clipped = descend(12, k, alpha(growing), Some(0.07), budget);
            metrics.assert("grown", f64::from(max(&unclipped) >= 1e4));
            metrics.assert("clipped-norm", max(&clipped[budget / 2..]));
        }
    }
}

#[test]
fn the_search_includes_the_small_step_sizes_that_a_low_density_needs() {
    let counts = (-14..=1).filter_map(|power| {
        let ratios = descend(100, 1, pow(2.0, f64::from(power) / 2.0), None, 3000);
        ratios.iter().position(|ratio| *ratio <= 1e-3)
    });
    let fewest = 1 + counts.min().expect("a run converges");

    let axes = "dimension=100 sparsity=100 method=topk-ef reaching=0.9 growing=20 clipping=0.07";
    cells()
        .run("exact", axes, &[])
        .assert("fewest-steps", fewest as f64);
}
