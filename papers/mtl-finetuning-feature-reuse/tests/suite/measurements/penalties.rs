//! The minimisers and orders of the linear penalties, and the range of strengths in which finetuning wins.

use harness_numerics::dense::solve_square;
use harness_numerics::kernels::{dot, transposed_vector};
use harness_numerics::random::uniform;
use harness_testkit::near;
use harness_testkit::synthetic::{run_with_scalars, statistic};
use libm::{asinh, exp, exp10, hypot, log, log10, sqrt};
use mtl_finetuning_feature_reuse::PAPER;
use mtl_finetuning_feature_reuse::diagonal::{Samples, pretrained};
use mtl_finetuning_feature_reuse::penalty::{
    Finetuning, finetuning_order, least_joint_norm, measured, min_l1_on_support, multi_task_order,
    readout_only,
};

use super::cells;
use crate::{residuals, tasks};

/// A convex penalty is minimal on Xβ = y if its gradient lies in the span of the samples.
fn assert_optimal(samples: &Samples, solution: &[f64], derivative: impl Fn(usize, f64) -> f64) {
    near(
        &residuals(samples, solution),
        &vec![0.0; samples.targets.len()],
        1e-9,
    );

    let gradient: Vec<f64> = solution
        .iter()
        .enumerate()
        .map(|(d, beta)| derivative(d, *beta))
        .collect();
    let rows = || samples.inputs.chunks(solution.len());
    let mut gram: Vec<f64> = rows().flat_map(|x| rows().map(|y| dot(x, y))).collect();
    let mut nu: Vec<f64> = rows().map(|x| dot(x, &gradient)).collect();
    assert!(solve_square(&mut gram, &mut nu));

    let mut projection = vec![0.0; solution.len()];
    transposed_vector(&samples.inputs, &nu, &mut projection);
    near(&gradient, &projection, 1e-7);
}

#[test]
fn the_minimisers_satisfy_their_optimality_conditions() {
    let samples = tasks(14, 5).samples;
    let a: Vec<f64> = (0..14).map(|d| 0.1 * f64::from(d) - 0.45).collect();

    assert_optimal(&samples, &least_joint_norm(&samples, &a), |d, beta| {
        beta / hypot(beta, a[d])
    });

    // After pretraining, w₊² + w₋² = √(a² + 4g⁴).
    let g = 0.3;
    assert_optimal(&samples, &readout_only(&samples, &a, g), |d, beta| {
        beta / hypot(a[d], 2.0 * g * g)
    });

    let penalty = Finetuning {
        k: a.iter().map(|a| a * a).collect(),
        h: a,
    };
    assert_optimal(&samples, &penalty.minimiser(&samples), |d, beta| {
        asinh(beta / (2.0 * penalty.k[d])) - penalty.h[d]
    });
}

#[test]
fn a_feature_that_was_not_pretrained_costs_a_hundred_times_as_much() {
    for (x, expected) in [(90.0, [2.0, 0.0]), (110.0, [0.0, 2.0 / 110.0])] {
        let samples = Samples {
            inputs: vec![1.0, x],
            targets: vec![2.0],
            curvature: f64::NAN,
        };
        near(&min_l1_on_support(&samples, &[-0.4, 0.0]), &expected, 1e-4);
    }
}

#[test]
fn the_measured_penalty_is_the_increase_of_the_formula_since_the_start() {
    for (a, beta, readout) in [(0.2, 1.3, 1e-4), (1.7, 0.3, 0.03), (1e-5, 0.4, 1e-4)] {
        let [plus, minus] = pretrained(a, 1e-4);
        let Finetuning { k, h } = Finetuning::new(&[[plus, minus, readout, readout, 0.0, 0.0]]);
        let formula = |b: f64| b * (asinh(b / (2.0 * k[0])) - h[0]) - hypot(b, 2.0 * k[0]);

        let expected = formula(beta) - formula((plus - minus) * readout);
        near(&[measured(a, beta, readout)[0] / expected], &[1.0], 6e-4);
    }
}

/// A large readout breaks the conservation law, so the gap is not zero.
#[test]
fn the_orders_are_logarithmic_derivatives_of_the_measured_penalty() {
    let beta = exp10(uniform(&mut cells().stream("targets"), -1.0, 0.5));
    for ratio in [0.001, 3.0] {
        let penalty = |shift: f64| measured(ratio * beta * exp(shift), beta, 0.03);
        let [value, derivative] = penalty(0.0);
        let order = derivative / (value / beta);
        let dependence = (log(penalty(0.02)[0]) - log(penalty(-0.02)[0])) / 0.04;

        let metrics = cells().with_tolerance(0.0, 1e-8).run(
            "order",
            &format!("ratio={ratio} readout=0.03"),
            &[],
        );
        metrics.assert("order", order);
        metrics.assert("dependence", dependence);
        metrics.assert("gap", (1.0 - order - dependence).abs());
    }
}

#[test]
fn with_a_small_readout_the_orders_follow_their_formulas() {
    let metrics = cells()
        .with_tolerance(0.0, 1e-3)
        .run("order", "ratio=3 readout=0.000001", &[]);
    metrics.assert("order", finetuning_order(3.0));
    metrics.assert("dependence", 1.0 - finetuning_order(3.0));
    metrics.assert("finetuning-formula", finetuning_order(3.0));
    metrics.assert("multi-task-formula", multi_task_order(3.0));

    let excess = metrics.value("order") + metrics.value("dependence") - 1.0;
    near(&[metrics.value("gap")], &[excess.abs()], 1e-12);

    // The multi-task order is 1 + t at the ratio t/√(1 − t²). The other range is the fact sheet's.
    let ratio = |t: f64| t / sqrt(1.0 - t * t);
    metrics.assert("multi-task-decades", log10(ratio(0.4) / ratio(0.1)));
    metrics.assert("finetuning-decades", 3.373);
}

#[test]
fn each_strength_at_which_only_finetuning_wins_adds_half_a_decade() {
    let methods = [
        "finetuned",
        "multi-task",
        "least-joint-norm",
        "single-task",
        "least-norm",
        "readout-only",
    ];
    let mut runs = Vec::new();
    let mut expected = 0.0;
    for (strength, errors, decades) in [
        (0.01, [0.375, 0.38, 0.6, 0.9, 0.5, 0.7], 0.5),
        (0.03, [0.38, 0.6, 0.6, 0.5, 0.9, 0.7], 0.0),
        (0.1, [0.1, 0.375, 0.6, 0.9, 0.7, 0.5], 0.0),
        (0.3, [0.4, 0.6, 0.2, 0.9, 0.7, 0.5], -0.5),
        (1.0, [0.7, 0.8, 0.9, 1.2, 1.0, 1.1], 0.5),
    ] {
        for (method, error) in methods.iter().zip(errors) {
            let axes = format!("method={method} strength={strength}");
            runs.push(run_with_scalars(&axes, &[("error", error)]));
        }
        expected += decades;
        near(&[statistic(&PAPER, "range", &runs)], &[expected], 0.0);
    }
}
