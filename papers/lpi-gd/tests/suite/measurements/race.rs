//! The oracle calls of the deterministic methods in the experiment `race`.

use harness_numerics::random::uniform_below;
use harness_testkit::Metrics;
use lpi_gd::fast::optimisers::{Method, Rule};
use lpi_gd::method::accelerations::catalyst;

use super::problems::Problem;
use super::replacements::{Weighted, coreset, equally_weighted, nodes, nodes_with_mean_labels};
use super::{cells, stream};
use crate::{after_steps, on_columns};

/// Returns the m of the standard grid.
fn standard_size(target: f64) -> usize {
    (12.0 / target.sqrt().sqrt().sqrt()).ceil() as usize
}

/// Returns whether the error is evaluated after this step: at first always, later about every 1 %.
fn is_evaluated(step: u64) -> bool {
    step.is_multiple_of((step / 100).max(1))
}

/// Counts the steps along the gradient of `points` until the true loss is within `target`.
fn steps_to(problem: &Problem, points: &[Weighted], rule: Rule, target: f64) -> f64 {
    let surrogate = problem.surrogate(points);
    let mut method = Method::new(rule, problem.constants, surrogate.origin().len());
    for step in 1..100_000 {
        method.step(|theta, out| out.copy_from_slice(&surrogate.gradient(theta)));
        if is_evaluated(step) && problem.gap(method.iterate()) <= target {
            return step as f64;
        }
    }
    panic!("{rule:?} does not reach {target}");
}

#[track_caller]
fn assert_cost(metrics: &Metrics, steps: f64, points: usize) {
    metrics.assert("points", points as f64);
    metrics.assert("iterations", steps);
    metrics.assert("calls", steps * points as f64);
    metrics.assert("spent", steps * points as f64);
}

/// Asserts the metrics of a method that reaches the target on replacement points.
#[track_caller]
fn assert_descent(
    metrics: &Metrics,
    problem: &Problem,
    points: &[Weighted],
    rule: Rule,
    target: f64,
) {
    // A floor is a difference of two losses, so its rounding error is absolute.
    let floor = metrics.records.scalars["floor"] * target;
    harness_testkit::near(&[floor], &[problem.floor(points)], 1e-5 * floor + 1e-13);
    assert_cost(
        metrics,
        steps_to(problem, points, rule, target),
        points.len(),
    );
}

/// The targets are out of order, because they share one run.
#[test]
fn exact_gradients_cost_one_call_for_each_distinct_sample() {
    for problem in [
        Problem::line("varied", 150.0),
        Problem::line("rough", 30.0),
        Problem::photograph(),
    ] {
        for (method, rule) in [("gd", Rule::Gd), ("agd", Rule::Agd), ("stm", Rule::Stm)] {
            for target in [1e-5, 1e-8, 1e-3] {
                let steps = steps_to(&problem, &problem.data, rule, target);
                assert_cost(&problem.race(method, target, ""), steps, problem.distinct);
            }
        }
    }
}

#[test]
fn interpolated_gradients_cost_one_call_for_each_node() {
    for problem in [
        Problem::line("varied", 100.0),
        Problem::line("fitted", 30.0),
        Problem::clusters(),
        Problem::plane(),
    ] {
        let dimension = problem.data[0].0.len();
        for (target, degree) in [(1e-4, 3), (1e-4, 2), (1e-5, 3)] {
            let points = nodes(&problem.data, dimension, standard_size(target), degree);
            for (method, rule) in [
                ("lpi-gd", Rule::Gd),
                ("lpi-agd", Rule::Agd),
                ("lpi-stm", Rule::Stm),
                ("lpi-ragd", Rule::Ragd),
            ] {
                let metrics = problem.race(method, target, &format!("degree={degree}"));
                assert_descent(&metrics, &problem, &points, rule, target);
            }
        }
    }
}

#[test]
fn the_plain_forms_need_as_many_calls_as_the_optimised_ones() {
    let problem = Problem::line("ill-conditioned", 300.0);
    for method in [
        "lpi-gd",
        "lpi-agd",
        "lpi-stm",
        "lpi-ragd",
        "lpi-catalyst",
        "lpi-tuned-catalyst",
    ] {
        for control in ["", "momentum-for=7"] {
            let axes = format!("method={method} target=1e-4 degree=3 grid-factor=25 {control}");
            let calls = problem.run("race", &axes).records.scalars["calls"];
            assert!(calls.is_finite(), "{axes}");
            problem.run("plain-race", &axes).assert("calls", calls);
        }
    }
}

#[test]
fn a_relative_target_is_a_fraction_of_the_initial_gap() {
    for sigma in [40.0, 3000.0] {
        let problem = Problem::line("ill-conditioned", sigma);
        let target = 1e-4 * problem.gap(&problem.mean.origin());
        // The grid follows the fraction: ⌈25 · 10^(1/2)⌉ = 80.
        let points = nodes(&problem.data, 1, 80, 3);
        let options = "relative=true grid-factor=25";
        for (method, rule) in [("lpi-gd", Rule::Gd), ("lpi-agd", Rule::Agd)] {
            assert_descent(
                &problem.race(method, 1e-4, options),
                &problem,
                &points,
                rule,
                target,
            );
        }

        let steps = steps_to(&problem, &problem.data, Rule::Agd, target);
        assert_cost(&problem.race("agd", 1e-4, options), steps, problem.distinct);
    }
}

#[test]
fn the_momentum_can_be_that_of_another_condition_number() {
    let mut problem = Problem::line("varied", 200.0);
    problem.constants[1] = problem.constants[0] / 7.0;
    let points = nodes(&problem.data, 1, standard_size(1e-5), 3);
    let metrics = problem.race("lpi-agd", 1e-5, "momentum-for=7");
    assert_descent(&metrics, &problem, &points, Rule::Agd, 1e-5);
}

#[test]
fn a_target_counts_only_if_the_floor_is_at_most_half_of_it() {
    let problem = Problem::line("varied", 30.0);
    let points = nodes(&problem.data, 1, 20, 3);
    let floor = problem.floor(&points);
    let race_on_20_nodes = |target: f64, grid: &str| {
        let factor = 19.3 * libm::pow(target, 0.125);
        problem.race(
            "lpi-agd",
            target,
            &format!("grid={grid} grid-factor={factor}"),
        )
    };
    assert_descent(
        &race_on_20_nodes(2.1 * floor, "rule"),
        &problem,
        &points,
        Rule::Agd,
        2.1 * floor,
    );
    assert_cost(&race_on_20_nodes(1.9 * floor, "rule"), f64::INFINITY, 20);
    // A search without success ends at the standard grid.
    assert_cost(&race_on_20_nodes(1e-3 * floor, "tuned"), f64::INFINITY, 20);
}

#[test]
fn catalyst_counts_all_inner_steps_and_is_tuned_over_eight_settings() {
    for sigma in [4.0, 30.0, 300.0] {
        let problem = Problem::line("varied", sigma);
        let [l, mu] = problem.constants;
        for target in [1e-4, 1e-5] {
            let points = nodes(&problem.data, 1, standard_size(target), 3);
            let surrogate = problem.surrogate(&points);
            let has_arrived = |factor: f64, inner_steps, steps| {
                let g = on_columns(|z| surrogate.gradient(z));
                let iterates = catalyst(g, 10, [l, mu], factor * (l - 2.0 * mu), inner_steps);
                let theta = after_steps(iterates, 10, steps);
                is_evaluated(steps) && problem.gap(&theta) <= target
            };

            let untuned = (1..1000).find(|&steps| has_arrived(1.0, None, steps));
            let tuned = (1..1000).find(|&steps| {
                [None, Some(1), Some(2), Some(4)]
                    .into_iter()
                    .any(|inner| has_arrived(1.0, inner, steps) || has_arrived(0.25, inner, steps))
            });
            for (method, steps) in [("lpi-catalyst", untuned), ("lpi-tuned-catalyst", tuned)] {
                let steps = steps.expect("Catalyst converges") as f64;
                assert_cost(&problem.race(method, target, ""), steps, points.len());
            }
        }
    }
}

#[test]
fn coresets_and_random_subsets_get_the_standard_grid() {
    let problem = Problem::photograph();
    let target = 5e-4;
    let m = standard_size(target);
    let rng = &mut stream("draws", "subset");
    let subset: Vec<_> = (0..m * m)
        .map(|_| problem.data[uniform_below(rng, 400) as usize].0.clone())
        .collect();

    for (method, rule, points) in [
        ("coreset-agd", Rule::Agd, coreset(&problem.data, 2, m)),
        ("subset-gd", Rule::Gd, equally_weighted(&subset)),
        ("subset-agd", Rule::Agd, equally_weighted(&subset)),
    ] {
        assert_descent(
            &problem.race(method, target, ""),
            &problem,
            &points,
            rule,
            target,
        );
    }
}

#[test]
fn both_methods_get_their_coarsest_sufficient_grid_and_mean_labels() {
    let problem = Problem::photograph();
    let data = &problem.data;
    let sizes: Vec<usize> = (1..=14)
        .chain([16, 18, 20, 22, 25, 28, 32, 36, 41, 46, 52, 59, 67, 76, 86])
        .collect();

    for (method, coarsest) in [("lpi-agd", 5), ("coreset-agd", 1)] {
        for mean_labels in [false, true] {
            let replace = |m| match (method, mean_labels) {
                ("lpi-agd", false) => nodes(data, 2, m, 3),
                ("lpi-agd", true) => nodes_with_mean_labels(data, m, 3),
                (_, false) => coreset(data, 2, m),
                (_, true) => coreset(data, 1, m),
            };
            for target in [2e-2, 1e-3, 1e-4, 1e-5, 1e-6, 3e-7, 1e-7] {
                let finest = standard_size(target);
                let points = sizes
                    .iter()
                    .filter(|m| (coarsest..finest).contains(*m))
                    .map(|m| replace(*m))
                    .find(|points| problem.floor(points) <= target / 2.0)
                    .unwrap_or_else(|| replace(finest));
                let metrics = problem.race(
                    method,
                    target,
                    &format!("grid=tuned mean-labels={mean_labels}"),
                );
                assert_descent(&metrics, &problem, &points, Rule::Agd, target);
            }
        }
    }
}

#[test]
fn a_table_gets_one_grid_per_class_without_its_empty_nodes() {
    let class = |i: u32| f64::from(i % 3 == 1 && i > 20);
    let rows: Vec<_> = (0..60)
        .map(|i| vec![f64::from(3 * i) - 7.0, class(i)])
        .collect();
    let points = (0..60)
        .map(|i| vec![0.1 + 0.8 * f64::from(i) / 59.0, 0.1 + 0.8 * class(i)])
        .collect();
    let problem = Problem::new(
        cells().with_rows("breast-cancer", &rows),
        "table",
        points,
        "coordinate",
        30.0,
    );
    let m = standard_size(1e-4);

    let mut points = Vec::new();
    for label in [0.1, 0.9] {
        let mut members = problem.data.clone();
        members.retain(|(x, _)| (x[1] - label).abs() < 0.4);
        points.extend(
            nodes(&members, 1, m, 3)
                .into_iter()
                .map(|(y, weight)| (vec![y[0], label], weight)),
        );
    }
    points.retain(|(_, weight)| *weight != 0.0);
    let metrics = problem.race("lpi-agd", 1e-4, "");
    assert_descent(&metrics, &problem, &points, Rule::Agd, 1e-4);

    // A row has a weight for each node within q + 2 = 5 spacings.
    let mut weights = 0;
    for (x, _) in &problem.data {
        weights += (1..=m)
            .filter(|node| (*node as f64 - x[0] * m as f64).abs() < 5.0)
            .count();
    }
    metrics.assert("weights", weights as f64);
    problem.race("coreset-agd", 1e-4, "").assert("weights", 0.0);
}
