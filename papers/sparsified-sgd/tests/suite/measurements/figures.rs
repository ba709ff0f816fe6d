//! The paper's figures, its Theorem 2 and the counterexample to its Lemma 1.

use std::f64::consts::{LN_2, SQRT_2};

use harness_numerics::normal::normal_vector;
use harness_numerics::random::{select_front, shuffle, uniform_below};
use harness_numerics::statistics::median;
use harness_testkit::Cells;

use super::logistic::{Logistic, sign};
use super::naive_sgd::{keep, top_k};
use super::tables::{cancer_problem, nonconvex_gradient};
use super::vector::{add, distance, dot, max, mean, norm, normalise, scale};
use super::{cells, first_rows, stream};

const AXES: &str = "batch=2 epoch-steps=2 epoch-step-size=0.4 step-decay=3 percent=30";

type Gradient<'a> = &'a mut dyn FnMut(usize, &[f64]) -> Vec<f64>;

/// Algorithm 1 on eight nodes. Returns v after each step, and the ξ of equation 8 in that step.
fn algorithm_1(n: usize, k: usize, alphas: &[f64], g: Gradient<'_>) -> (Vec<Vec<f64>>, Vec<f64>) {
    algorithm_1_with(n, k, alphas, g, |a| top_k(a, k))
}

/// Like [`algorithm_1`], but the nodes send the entries that `select` keeps.
fn algorithm_1_with(
    n: usize,
    k: usize,
    alphas: &[f64],
    g: Gradient<'_>,
    mut select: impl FnMut(&[f64]) -> Vec<f64>,
) -> (Vec<Vec<f64>>, Vec<f64>) {
    let average = |all: &[Vec<f64>]| all.iter().fold(vec![0.0; n], |sum, x| add(&sum, 0.125, x));
    let (mut v, mut residuals) = (vec![0.0; n], vec![vec![0.0; n]; 8]);
    let (mut iterates, mut xi) = (Vec::new(), Vec::new());
    for &alpha in alphas {
        let gradients = (0..8).map(|p| g(p, &v)).collect::<Vec<_>>();
        let inputs = (0..8)
            .map(|p| add(&residuals[p], alpha, &gradients[p]))
            .collect::<Vec<_>>();
        let sent = inputs.iter().map(|a| select(a)).collect::<Vec<_>>();
        residuals = (0..8)
            .map(|p| add(&inputs[p], -1.0, &sent[p]))
            .collect::<Vec<_>>();
        v = add(&v, -1.0, &average(&sent));
        iterates.push(v.clone());
        let gap = distance(&top_k(&average(&inputs), k), &average(&sent));
        xi.push(gap / alpha / norm(&average(&gradients)));
    }
    (iterates, xi)
}

/// Checks all figures over three epochs of two steps, with 3 of 12 entries. `batches` restarts the gradients.
fn check_figures<G: FnMut(usize, &[f64]) -> Vec<f64>>(
    cells: &Cells,
    task: &str,
    batches: impl Fn() -> G,
    loss: impl Fn(&[f64]) -> f64,
) {
    let axes = format!("{task} {AXES}");
    let alphas = [0.0, 0.0, 1.0, 1.0, SQRT_2, SQRT_2].map(|root| 0.2 / (1.0 + 3.0 * root));
    let (iterates, xi) = algorithm_1(12, 3, &alphas, &mut batches());
    let run = |runner| cells.run(runner, &format!("{axes} error-feedback=true"), &[1, 3]);
    for (epoch, step) in [(1, 1), (3, 5)] {
        run("figure-1").assert_at(epoch, "xi", mean(&xi[step - 1..=step]));
        run("figure-3").assert_at(epoch, "loss", loss(&iterates[step]));
        run("figure-3-optimised").assert_at(epoch, "loss", loss(&iterates[step]));
    }
    let control = |runner| cells.run(runner, &format!("{axes} error-feedback=false"), &[3]);
    let expected = control("figure-3-optimised").value_at(3, "loss");
    control("figure-3").assert_at(3, "loss", expected);

    let (mut gradient, mut errors) = (batches(), Vec::new());
    algorithm_1(12, 12, &alphas, &mut |p, v| {
        let g = gradient(p, v);
        errors.push(distance(&g, &top_k(&g, 3)) / norm(&g));
        g
    });
    let metrics = cells.run("figure-2", &format!("{axes} epochs=3"), &[]);
    metrics.assert("withheld", median(&[errors[0], errors[16], errors[32]]));
}

#[test]
fn the_figures_on_the_regression_follow_algorithm_1() {
    let rng = &mut stream("instance", "");
    let entries = normal_vector(rng, 1.0, 40 * 12);
    let a = entries.chunks(12).collect::<Vec<_>>();
    let w = scale(224.6_f64.sqrt(), &normalise(&normal_vector(rng, 1.0, 12)));
    let noise = normal_vector(rng, 1.0, 40);
    let error = |i: usize, v: &[f64]| dot(a[i], v) - dot(a[i], &w) - noise[i];

    let batches = || {
        let (a, mut rng, mut calls) = (&a, stream("batch", ""), 0);
        let mut shards = (0..8)
            .map(|p| (5 * p..5 * p + 5).collect::<Vec<_>>())
            .collect::<Vec<_>>();
        move |p: usize, v: &[f64]| {
            let step = calls / 8 % 2;
            calls += 1;
            if step == 0 {
                shuffle(&mut rng, &mut shards[p]);
            }
            let rows = shards[p][3 - 2 * step..5 - 2 * step].iter();
            rows.fold(vec![0.0; 12], |g, &i| add(&g, error(i, v) / 2.0, a[i]))
        }
    };
    let loss = |v: &[f64]| (0..40).map(|i| error(i, v) * error(i, v) / 40.0).sum();
    let task = "task=synthetic rows=40 dimension=12";
    check_figures(&cells(), task, batches, loss);

    let (mut rng, mut indices) = (stream("compressor", ""), (0..12).collect::<Vec<_>>());
    let (iterates, _) = algorithm_1_with(12, 3, &[0.2; 2], &mut batches(), |a| {
        select_front(&mut rng, &mut indices, 3);
        keep(a, &indices[..3])
    });
    let axes = format!("{task} {AXES} error-feedback=true random-entries=true");
    let control = cells().run("figure-3", &axes, &[1]);
    control.assert_at(1, "loss", loss(&iterates[1]));
}

/// Two of the terms never occur. They count towards the density, although the run omits them.
#[test]
fn the_figures_on_documents_follow_algorithm_1() {
    let mut table = first_rows("breast-cancer", 30);
    for row in &mut table {
        row.drain(12..30);
        (row[0], row[3]) = (0.0, 0.0);
    }
    let problem = Logistic {
        rows: table.iter().map(|row| normalise(&row[..12])).collect(),
        labels: table.iter().map(|row| sign(row[12] > 0.5)).collect(),
    };

    let batches = || {
        let (problem, mut rng) = (&problem, stream("batch", ""));
        let mut orders = vec![problem.all_rows(); 8];
        move |p: usize, v: &[f64]| {
            select_front(&mut rng, &mut orders[p], 2);
            problem.gradient(v, &orders[p][..2])
        }
    };
    let loss = |v: &[f64]| problem.value(v) - dot(v, v) / 60.0;
    let cells = cells().with_rows("rcv1-sample", &table);
    check_figures(&cells, "task=rcv1", batches, loss);
}

#[test]
fn both_sides_of_theorem_2_follow_equation_14() {
    let table = first_rows("breast-cancer", 100);
    let problem = cancer_problem(&table, &[]);
    let alpha = (0..=20)
        .map(|t| libm::pow(f64::from(t + 1), -0.5))
        .collect::<Vec<_>>();
    let mut rng = stream("batch", "");
    let (iterates, xi) = algorithm_1(30, 18, &alpha[..20], &mut |_, v| {
        nonconvex_gradient(&problem, v, &[uniform_below(&mut rng, 100)])
    });
    let square = |x: f64| x * x;
    let gradient = |v| nonconvex_gradient(&problem, v, &problem.all_rows());
    let weighted = (1..=20).map(|t| alpha[t] * square(norm(&gradient(&iterates[t - 1]))));
    let total: f64 = alpha[1..].iter().sum();
    let left = weighted.sum::<f64>() / total;

    // Power iteration gives the largest eigenvalue of AᵀA/m.
    let product = |x: &[f64]| {
        let rows = problem.rows.iter();
        rows.fold(vec![0.0; 30], |sum, a| add(&sum, dot(a, x) / 100.0, a))
    };
    let eigenvector = (0..200).fold(vec![1.0; 30], |x, _| normalise(&product(&x)));
    let l = norm(&product(&eigenvector)) / 4.0 + 0.02;
    // The penalty's derivative 0.02·x/(1 + x²)² is largest at x = 1/√3.
    let m = 1.0 + 0.02 / 3.0_f64.sqrt() / square(4.0 / 3.0) * 30.0_f64.sqrt();
    let term = |t: usize, k: usize| libm::pow(0.8, k as f64) * square(alpha[t - k]) / alpha[t];
    let series = (1..=20)
        .map(|t| (1..=t).map(|k| term(t, k)).sum())
        .collect::<Vec<_>>();
    let delay = 4.0 * square(l * m * (1.0 + max(&xi) / 8.0 / 0.4_f64.sqrt())) * max(&series);
    let right = (4.0 * LN_2 + (2.0 * l * m * m + delay) * square(norm(&alpha[1..]))) / total;

    let cells = cells().with_rows("breast-cancer", &table);
    let metrics = cells.run("theorem-2", "percent=60 error-feedback=true", &[20]);
    metrics.assert_at(20, "weighted-gradient", left);
    metrics.assert_at(20, "bound", right);
    metrics.assert_at(20, "over-bound", left / right);
}

/// After two steps, v is still 0 and x is (0, −1000). `SHEET.md` derives the bounds.
#[test]
fn the_counterexample_to_lemma_1_has_the_values_derived_by_hand() {
    let metrics = cells().run("lemma-1", "copies=4", &[]);
    metrics.assert("largest-xi", 2.0);
    metrics.assert("over-lemma-1", 1000.0 / 816.942);
    metrics.assert("over-lemma-3", 1000.0 / 957.107);
    metrics.assert("over-corrected", 1000.0 / 2310.66);
}
