//! The excess loss on quadratics at the best step size, and its dependence on the noise level.

use std::collections::BTreeSet;

use dp_fl_normalisation::PAPER;
use harness_numerics::statistics::median;
use harness_testkit::synthetic::{run_with_scalars, statistic};
use harness_testkit::{Cells, near};
use libm::exp2;

use super::federation::{Federation, Rule, doubling, mean, noise};
use super::problem::{Problem, SHAPE};
use crate::epsilon;

#[test]
fn the_gap_is_the_mean_over_the_noise_draws_at_the_best_step_size() {
    let cells = Cells::new(&PAPER);
    let problem = Problem::draw(&cells, "even", 3.0).with_local_steps(3);
    let [n, d] = problem.shape();
    let unit = median(&problem.update_norms(&problem.optimum()));
    let level = epsilon(6.0).level(n, d);
    let noise = noise(&cells, Some(epsilon(6.0)), n, [2, 5, d]);
    let reaches = doubling(3.0 / 32.0, 7);

    for (method, threshold, medians) in [
        ("normalise", "16", 1.0),
        ("clip", "1.7", 1.7),
        ("clip", "noise-level", level),
    ] {
        let bound = medians * unit;
        let best = problem.best(Rule { method, bound }, &reaches, &noise);
        let clipped = mean(&best.ends, |w| {
            mean(&problem.update_norms(w), |norm| f64::from(*norm > bound))
        });
        assert!((1..6).contains(&best.index));
        assert!(threshold == "noise-level" || (0.1..0.9).contains(&clipped));

        // Step sizes run in groups of eight. Longer grids move the best one through every position of a group.
        for least in -14..=-5 {
            let axes = format!(
                "{SHAPE} family=even distance=3 local-steps=3 method={method} threshold={threshold} \
                 epsilon=6 rounds=5 draws=2 least-reach={least} most-reach=1"
            );
            let metrics = cells.run("tuned", &axes, &[]);
            metrics.assert("gap", best.loss);
            metrics.assert("reach", reaches[best.index] / 3.0);
            metrics.assert("clipped", clipped);
            metrics.assert("level", level);
        }
    }
}

#[test]
fn uneven_problems_draw_their_shape_and_measure_the_threshold_at_the_start() {
    let mut sizes = BTreeSet::new();
    for replicate in 0..8 {
        let cells = Cells::new(&PAPER).with_replicate(replicate);
        let different = Problem::draw(&cells, "uneven", 1.0);
        let common = different.with_common_minimiser();
        let [n, d] = common.shape();
        sizes.extend([n, d, common.local_steps]);

        let bound = 0.9 * median(&common.update_norms(&common.start()));
        let noise = noise(&cells, Some(epsilon(4.0)), n, [1, 2, d]);
        for (minimisers, problem) in [("common", common), ("different", different)] {
            let best = problem.best(
                Rule {
                    method: "clip",
                    bound,
                },
                &[0.25, 0.5, 1.0],
                &noise,
            );
            let axes = format!(
                "{SHAPE} family=uneven minimisers={minimisers} method=clip threshold=0.9 \
                 epsilon=4 rounds=2 draws=1 least-reach=-2 most-reach=0"
            );
            cells.run("tuned", &axes, &[]).assert("gap", best.loss);
        }
    }
    assert_eq!(sizes, BTreeSet::from([21, 42, 3, 6, 12, 1, 5, 20]));
}

#[test]
fn the_grid_extends_to_the_power_of_two_nearest_to_a_large_threshold() {
    // Near a common minimiser the updates are far below the threshold, so the longest step is the best.
    let cells = Cells::new(&PAPER);
    let different = Problem::draw(&cells, "even", 0.02).with_local_steps(2);
    let unit = median(&different.update_norms(&different.optimum()));
    let problem = different.with_common_minimiser();
    let [n, d] = problem.shape();
    let noise = noise(&cells, None, n, [1, 3, d]);

    for (threshold, longest) in [(0.8, 2.0), (5.0, 4.0), (6.0, 8.0)] {
        let axes = format!(
            "{SHAPE} family=even minimisers=common distance=0.02 local-steps=2 method=clip \
             threshold={threshold} epsilon=infinite rounds=3 draws=2 least-reach=-3 most-reach=1"
        );
        let metrics = cells.run("tuned", &axes, &[]);
        let rule = Rule {
            method: "clip",
            bound: threshold * unit,
        };
        metrics.assert("reach", longest);
        metrics.assert("gap", problem.best(rule, &[0.02 * longest], &noise).loss);
    }
}

#[test]
fn overwhelming_noise_selects_the_shortest_step_even_at_a_half_integer_exponent() {
    for (method, least) in [("normalise", -3.0), ("clip", -3.0), ("clip", -2.5)] {
        let axes = format!(
            "{SHAPE} family=even method={method} threshold=4 epsilon=0.01 rounds=3 draws=2 \
             least-reach={least} most-reach=1"
        );
        Cells::new(&PAPER)
            .run("tuned", &axes, &[])
            .assert("reach", exp2(least));
    }
}

#[test]
fn the_power_of_noise_is_the_least_squares_slope_on_logarithmic_axes() {
    // The centred x are ±0.5 and ±1.5, so the slope is (1.5 × 7 + 0.5 × 1)/5.
    let runs = [(-1.0, -2.0), (-2.0, -4.0), (-3.0, -5.0), (-4.0, -9.0)]
        .map(|(x, y)| run_with_scalars("", &[("level", exp2(x)), ("gap", exp2(y))]));
    near(&[statistic(&PAPER, "power-of-noise", &runs)], &[2.2], 1e-12);
}
