//! The steps and calls of the experiment `running-time`.

use super::objective::{Objective, add, dot};
use super::problems::{Problem, SAMPLES};
use super::replacements::nodes;

const TARGET: f64 = 1e-5;

/// Returns the Hessian's largest eigenvalue at the origin, by power iteration on differences of the gradient.
fn curvature(objective: &Objective) -> f64 {
    const LENGTH: f64 = 1e-5;
    let origin = objective.origin();
    let (mut vector, mut norm) = (vec![1.0; origin.len()], 1.0);
    for _ in 0..1000 {
        let moved = objective.gradient(&add(&origin, LENGTH / norm, &vector));
        vector = add(&moved, -1.0, &objective.gradient(&origin));
        norm = dot(&vector, &vector).sqrt();
    }
    norm / LENGTH
}

/// Counts the steps until Nesterov's method on `surrogate`, or the mean of its iterates with the weights t, arrives.
fn steps(problem: &Problem, surrogate: &Objective, momentum: f64, is_averaged: bool) -> f64 {
    let objective = problem.surrogate(&problem.data);
    let minimum = objective.value(&objective.minimiser());
    let step_size = 1.0 / curvature(&objective);

    let [mut theta, mut query, mut sum] = [0; 3].map(|_| objective.origin());
    for t in (1..10_000).map(f64::from) {
        let next = add(&query, -step_size, &surrogate.gradient(&query));
        query = add(&next, momentum, &add(&next, -1.0, &theta));
        theta = next;
        sum = add(&sum, t, &theta);
        let mean = add(&objective.origin(), 2.0 / (t * (t + 1.0)), &sum);
        if objective.value(if is_averaged { &mean } else { &theta }) - minimum <= TARGET {
            return t;
        }
    }
    panic!("the method never arrives");
}

#[test]
fn each_method_stops_at_its_first_step_within_the_target() {
    let problem = Problem::line("varied", 100.0);
    let run = |axes: &str| {
        let axes = format!("{axes} target={TARGET} step-size=1 max-steps=10000");
        let scalars = &problem.run("running-time", &axes).records.scalars;
        (scalars["iterations"], scalars["calls"])
    };

    // The samples fit into one batch, so SGD differs from the exact method only in its averaging.
    let exact = problem.surrogate(&problem.data);
    for (method, is_averaged) in [("agd", false), ("sgd", true)] {
        let expected = steps(&problem, &exact, 0.5, is_averaged);
        let found = run(&format!("method={method} momentum=0.5"));
        harness_testkit::near(
            &[found.0, found.1],
            &[expected, expected * SAMPLES as f64],
            0.0,
        );
    }

    let (iterations, calls) = run("method=lpi-gd degree=3");
    let grid = nodes(&problem.data, 1, (calls / iterations) as usize, 3);
    let expected = steps(&problem, &problem.surrogate(&grid), 0.0, false);
    harness_testkit::near(&[iterations], &[expected], 0.0);
}
