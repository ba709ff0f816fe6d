//! The bias and the convergence of bounded updates on quadratics, without noise.

use std::iter::successors;

use dp_fl_normalisation::PAPER;
use harness_numerics::kernels::norm;
use harness_numerics::statistics::median;
use harness_testkit::Cells;

use super::federation::{Federation, Rule, add};
use super::problem::{Problem, SHAPE};

fn train(problem: &Problem, rule: Rule, beta: f64, rounds: u32) -> Vec<f64> {
    (0..rounds).fold(problem.start(), |w, _| problem.round(&w, rule, beta))
}

#[test]
fn the_bias_is_the_distance_from_the_limit_of_federated_averaging() {
    let cells = Cells::new(&PAPER);
    let problem = Problem::draw(&cells, "even", 1.5).with_local_steps(4);
    let (limit, optimum) = (problem.averaging_limit(), problem.optimum());
    let one_step = median(&problem.with_local_steps(1).update_norms(&optimum));
    let all_steps = median(&problem.update_norms(&limit));
    assert!(norm(&add(&limit, -1.0, &optimum)) > 1e-3);

    // The server's step size is 0.5, unless its step length βC would fall below 0.15 median norms.
    for (method, threshold, bound, beta) in [
        ("clip", "threshold=2 unit=one-step", 2.0 * one_step, 0.5),
        ("clip", "threshold=2 unit=all-steps", 2.0 * all_steps, 0.5),
        (
            "clip",
            "threshold=0.3 unit=one-step",
            0.3 * one_step,
            0.5 * all_steps / one_step,
        ),
        (
            "normalise",
            "threshold=2 unit=all-steps",
            2.0 * all_steps,
            0.5,
        ),
    ] {
        let w = train(&problem, Rule { method, bound }, beta, 6);
        let axes = format!(
            "{SHAPE} family=even distance=1.5 local-steps=4 method={method} {threshold} rounds=6"
        );
        let metrics = cells.run("bias", &axes, &[]);
        metrics.assert("distance", norm(&add(&w, -1.0, &limit)));
        metrics.assert("excess", problem.value(&w) - problem.value(&optimum));
    }
}

/// Counts the rounds to a thousandth of the initial excess loss, which is centred on the limit of federated averaging.
fn rounds_to_target(problem: &Problem, rule: Rule, budget: f64) -> Option<f64> {
    let (limit, optimum) = (problem.averaging_limit(), problem.optimum());
    let shift = add(&optimum, -1.0, &limit);
    let minimum = problem.value(&optimum);
    let excess = |w: &[f64]| problem.value(&add(w, 1.0, &shift)) - minimum;

    let start = add(&limit, 1.0, &problem.offset);
    let target = excess(&start) / 1000.0;
    let iterates = successors(Some(start), |w| Some(problem.round(w, rule, 1.0)));
    let rounds = iterates
        .take(budget.ceil() as usize + 1)
        .position(|w| excess(&w) <= target);
    rounds.map(|rounds| rounds as f64)
}

#[test]
fn rounds_are_compared_with_those_of_federated_averaging_plus_distance_over_threshold() {
    let cells = Cells::new(&PAPER);
    let different = Problem::draw(&cells, "uneven", 1.5).with_local_steps(2);
    let common = different.with_common_minimiser();
    let unit = median(&common.update_norms(&common.start()));

    for (problem, method, setting, medians, converges) in [
        (
            &common,
            "clip",
            "minimisers=common threshold=0.1",
            0.1,
            true,
        ),
        (
            &common,
            "clip",
            "minimisers=common threshold=0.1 factor=7",
            0.7,
            true,
        ),
        (
            &common,
            "normalise",
            "minimisers=common threshold=3",
            3.0,
            false,
        ),
        (&different, "clip", "threshold=0.2", 0.2, false),
        (&different, "clip", "threshold=30", 30.0, true),
    ] {
        let bound = medians * unit;
        let expected = rounds_to_target(problem, Rule::AVERAGING, 1000.0).unwrap() + 1.5 / bound;
        let budget = 4.0 * expected;
        let rounds = rounds_to_target(problem, Rule { method, bound }, budget);
        assert_eq!(rounds.is_some(), converges, "{setting}");

        let axes =
            format!("{SHAPE} family=uneven distance=1.5 local-steps=2 method={method} {setting}");
        let metrics = cells.run("rounds", &axes, &[]);
        let rounds = rounds.unwrap_or(10.0 * budget);
        metrics.assert("rounds", rounds);
        metrics.assert("over-expected", rounds / expected);
    }
}
