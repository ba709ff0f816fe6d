//! The experiments on diagonal linear networks, against a naive descent in double precision.

use harness_numerics::kernels::{norm, squared_norm, transposed_vector};
use harness_numerics::random::uniform;
use harness_testkit::{Metrics, near};
use libm::sqrt;
use mtl_finetuning_feature_reuse::diagonal::{Descent, Samples, Trained, Weights, pretrained};
use mtl_finetuning_feature_reuse::penalty::{
    Finetuning, least_joint_norm, min_l1_on_support, readout_only,
};
use mtl_finetuning_feature_reuse::tasks::{Counts, Tasks};

use super::{cells, scaled, squared_distance};
use crate::{SMALL, residuals};

const AXES: &str =
    "inputs=13 samples=5 pretrained-features=8 few-features=4 features=few common=0.75";
const D: usize = 13;
const ZERO: [f64; D] = [0.0; D];

fn tasks_with(main: usize, common: usize) -> Tasks {
    let counts = Counts {
        dimension: D,
        auxiliary: 8,
        main,
        common,
    };
    Tasks::draw(counts, 5, &mut cells().stream("tasks")).expect("the inputs are finite")
}

fn tasks() -> Tasks {
    tasks_with(4, 3)
}

/// Returns the tasks of the comparisons with minimisers, whose auxiliary coefficients differ in magnitude.
fn uneven_tasks() -> Tasks {
    let mut tasks = tasks();
    let rng = &mut cells().substream("tasks", "sizes");
    tasks
        .auxiliary
        .iter_mut()
        .for_each(|a| *a *= uniform(rng, 0.3, 2.0));
    tasks
}

fn run(runner: &str, axes: &str, tolerance: f64) -> Metrics {
    cells()
        .with_tolerance(tolerance, 0.0)
        .run(runner, &format!("{AXES} {axes}"), &[])
}

/// Minimises `main_weight`·‖Xβ − y‖²/n + ‖α − a‖², using only the settings of `descent`.
fn descend(
    descent: Descent,
    samples: &Samples,
    start: &[Weights],
    a: &[f64],
    main_weight: f64,
) -> Trained {
    let n = samples.targets.len() as f64;
    let mut weights = start.to_vec();
    let mut velocities = [[0.0; 6]; D];
    let mut auxiliary_loss = f64::INFINITY;
    let mut steps = 0;
    loop {
        let solution: Vec<f64> = weights.iter().map(|w| w[0] * w[2] - w[1] * w[3]).collect();
        let residuals = residuals(samples, &solution);
        let loss = squared_norm(&residuals) / n;
        let fits =
            loss < descent.tolerance && auxiliary_loss <= descent.tolerance * squared_norm(a);
        if fits || steps == descent.most_steps {
            return Trained {
                solution,
                steps,
                loss,
            };
        }

        let mut correlations = ZERO;
        transposed_vector(&samples.inputs, &residuals, &mut correlations);
        auxiliary_loss = 0.0;
        for d in 0..D {
            let [wp, wm, vp, vm, up, um] = weights[d];
            let p = main_weight * correlations[d] / n;
            let q = wp * up - wm * um - a[d];
            auxiliary_loss += q * q;

            let half_gradient = [
                p * vp + q * up,
                -p * vm - q * um,
                p * wp,
                -p * wm,
                q * wp,
                -q * wm,
            ];
            for k in 0..6 {
                velocities[d][k] *= descent.momentum;
                velocities[d][k] += 2.0 * half_gradient[k] + descent.decay * weights[d][k];
                weights[d][k] -= descent.step_size * velocities[d][k];
            }
        }
        steps += 1;
    }
}

/// Returns weights with reset readouts, all multiplied by s.
fn restart(auxiliary: &[f64], s: f64, first_layer: fn(f64) -> [f64; 2]) -> Vec<Weights> {
    auxiliary
        .iter()
        .map(|a| {
            let [plus, minus] = first_layer(*a);
            [plus, minus, SMALL, SMALL, 0.0, 0.0].map(|w| s * w)
        })
        .collect()
}

fn assert_solution(metrics: &Metrics, tasks: &Tasks, solution: &[f64]) {
    metrics.assert("error", squared_distance(solution, &tasks.main));

    let reused = (0..D).filter(|d| tasks.auxiliary[*d].abs() > 0.0);
    let reused: f64 = reused.map(|d| solution[d] * solution[d]).sum();
    metrics.assert("reused", reused / squared_norm(solution));
}

/// The cell trains in single precision, so it may stop a few steps earlier or later.
fn assert_learns(axes: &str, expected: &Trained) {
    let metrics = run("learn", axes, 1e-3);
    assert_solution(&metrics, &tasks(), &expected.solution);
    metrics.assert("steps", expected.steps as f64);
    near(&[metrics.value("loss")], &[expected.loss], 1e-8);
}

#[test]
fn single_task_learning_descends_from_small_weights_until_it_fits() {
    let samples = tasks().samples;
    let descent = Descent::new(1.0 / samples.curvature, 1e-6, 200_000);
    let expected = descend(
        descent,
        &samples,
        &restart(&ZERO, 1.0, |_| [SMALL; 2]),
        &ZERO,
        1.0,
    );

    assert_learns("method=single-task strength=0.3", &expected);
    // Deviation V5: an auxiliary task this weak is ignored.
    assert_learns("method=multi-task strength=0.1", &expected);
}

#[test]
fn finetuning_multiplies_the_weights_by_the_root_of_the_strength() {
    let Tasks {
        auxiliary, samples, ..
    } = tasks();
    for (strength, s, step) in [(0.04, 0.2, 1.0), (4.0, 2.0, 0.25)] {
        let start = restart(&auxiliary, s, |a| pretrained(a, SMALL));
        let descent = Descent::new(step / samples.curvature, 1e-6, 200_000);
        let expected = descend(descent, &samples, &start, &ZERO, 1.0);
        assert_learns(&format!("method=finetuned strength={strength}"), &expected);
    }
}

#[test]
fn multi_task_learning_weights_the_tasks_equally_or_by_their_samples() {
    let Tasks {
        auxiliary, samples, ..
    } = tasks();
    // The step size is the inverse curvature. That of the auxiliary loss is 2, and large coefficients raise both.
    let growth = 2.0 * 3.0 / sqrt(8.0);
    for (method, strength, main_weight, curvature) in [
        ("multi-task", 0.15, 1.0, samples.curvature),
        ("multi-task", 3.0, 1.0, samples.curvature * growth),
        ("multi-task-pooled", 0.7, 5.0 / 1024.0, 2.0),
    ] {
        let descent = Descent::new(1.0 / curvature, 1e-6, 60_000);
        let a = scaled(&auxiliary, strength);
        let expected = descend(descent, &samples, &[[SMALL; 6]; D], &a, main_weight);
        assert_learns(&format!("method={method} strength={strength}"), &expected);
    }
}

#[test]
fn multi_task_learning_waits_for_the_auxiliary_task_until_its_step_limit() {
    let metrics = run("learn", "method=multi-task-pooled strength=0.00001", 0.0);
    assert!(metrics.value("loss") < 1e-6);
    metrics.assert("steps", 60_000.0);
}

#[test]
fn each_direct_baseline_uses_its_own_solver() {
    for (features, tasks) in [("few", tasks()), ("all", tasks_with(8, 6))] {
        let Tasks {
            auxiliary, samples, ..
        } = &tasks;
        for (method, solution) in [
            ("readout-only", readout_only(samples, auxiliary, SMALL)),
            ("single-task-readout", readout_only(samples, &ZERO, SMALL)),
            ("least-norm", least_joint_norm(samples, &ZERO)),
            (
                "least-norm-pretrained",
                min_l1_on_support(samples, auxiliary),
            ),
            (
                "least-joint-norm",
                least_joint_norm(samples, &scaled(auxiliary, 0.3)),
            ),
        ] {
            let axes = format!("features={features} method={method} strength=0.3");
            assert_solution(&run("learn", &axes, 1e-9), &tasks, &solution);
        }
    }
}

fn relative_distance(trained: &Trained, minimiser: &[f64]) -> f64 {
    sqrt(squared_distance(&trained.solution, minimiser)) / norm(minimiser)
}

#[test]
fn finetuning_is_compared_with_our_penalty_or_that_of_the_plotting_code() {
    let Tasks {
        auxiliary, samples, ..
    } = uneven_tasks();
    let s = 0.4;
    let released = restart(&auxiliary, s, |a| pretrained(a, SMALL));
    let symmetric = restart(&auxiliary, s, |a| [sqrt(a.abs()); 2]);
    let plotted = Finetuning {
        k: auxiliary.iter().map(|a| 0.08 * (a.abs() + 1e-6)).collect(),
        h: ZERO.to_vec(),
    };
    let mut tripled = Finetuning::new(&released);
    tripled.k = scaled(&tripled.k, 3.0);

    for (axes, start, penalty, is_right) in [
        ("factor=1", &released, &Finetuning::new(&released), true),
        ("factor=3", &released, &tripled, false),
        ("factor=1 symmetric=true", &symmetric, &plotted, true),
        ("factor=1 symmetric=false", &released, &plotted, false),
    ] {
        let descent = Descent::new(0.3 / samples.curvature, 1e-12, 400_000);
        let trained = descend(descent, &samples, start, &ZERO, 1.0);
        let distance = relative_distance(&trained, &penalty.minimiser(&samples));
        assert_eq!(distance < 0.01, is_right, "{axes}: {distance}");

        let metrics = run("minimise", &format!("scaling={s} step=0.3 {axes}"), 1e-7);
        metrics.assert("distance", distance);
        metrics.assert("steps", trained.steps as f64);
    }
}

#[test]
fn multi_task_learning_with_momentum_is_compared_with_the_minimum_joint_norm() {
    let Tasks {
        auxiliary, samples, ..
    } = uneven_tasks();
    let minimiser = least_joint_norm(&samples, &auxiliary);
    let largest = auxiliary.iter().map(|a| a.abs()).fold(0.0, f64::max);
    assert!(
        largest > 0.5,
        "the largest coefficient must limit the step size"
    );

    for (decay, steps) in [(0.03, 4000), (0.0, 40_000)] {
        let step_size = 0.25 / (samples.curvature * largest);
        let descent = Descent {
            momentum: 0.9,
            decay,
            ..Descent::new(step_size, 1e-28, steps)
        };
        let trained = descend(descent, &samples, &[[SMALL; 6]; D], &auxiliary, 1.0);

        let metrics = run("decay", &format!("weight-decay={decay}"), 1e-9);
        metrics.assert("distance", relative_distance(&trained, &minimiser));
    }
}
