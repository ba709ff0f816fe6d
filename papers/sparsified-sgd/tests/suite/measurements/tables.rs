//! The experiments on tables with two classes: `stationary` and `equal-bits`.

use harness_numerics::random::uniform_below;

use super::logistic::{Logistic, draw_label, sign};
use super::naive_sgd::{Compressor, Sgd};
use super::vector::{add, deviation, dot, gaussian, mean, normalise};
use super::{cells, first_rows, stream};

/// Standardises the 30 features, appends `intercept`, and scales the rows to unit length.
pub(super) fn cancer_problem(table: &[Vec<f64>], intercept: &[f64]) -> Logistic {
    let mut rows = vec![Vec::new(); table.len()];
    for j in 0..30 {
        let column: Vec<f64> = table.iter().map(|row| row[j]).collect();
        for (row, x) in rows.iter_mut().zip(&column) {
            row.push((x - mean(&column)) / deviation(&column));
        }
    }
    Logistic {
        rows: rows
            .iter()
            .map(|row| normalise(&[row, intercept].concat()))
            .collect(),
        labels: table.iter().map(|row| sign(row[30] > 0.5)).collect(),
    }
}

fn random_problem() -> Logistic {
    let rng = &mut stream("instance", "");
    let n = 32 + uniform_below(rng, 65) as usize;
    let w = gaussian(n, rng);
    let rows: Vec<_> = (0..8 * n).map(|_| normalise(&gaussian(n, rng))).collect();
    let labels = rows
        .iter()
        .map(|row| draw_label(dot(row, &w), rng))
        .collect();
    Logistic { rows, labels }
}

/// Returns the gradient with the penalty 0.01 Σ x²/(1 + x²).
pub(super) fn nonconvex_gradient(problem: &Logistic, x: &[f64], rows: &[u32]) -> Vec<f64> {
    let penalty: Vec<f64> = x
        .iter()
        .map(|x| 2.0 * x / libm::pow(1.0 + x * x, 2.0))
        .collect();
    add(&problem.gradient(x, rows), 0.01, &penalty)
}

#[test]
fn the_squared_gradient_is_averaged_over_the_second_half_so_far() {
    let table = first_rows("breast-cancer", 100);
    let cells = cells().with_rows("breast-cancer", &table);
    for (data, problem) in [
        ("cancer", cancer_problem(&table, &[])),
        ("random", random_problem()),
    ] {
        let k = (problem.origin().len() + 15) / 30;
        for (method, schedule, decay) in [
            ("dense", "diminishing", 0.1),
            ("topk-ef", "diminishing", 0.1),
            ("topk-noef", "diminishing", 0.1),
            ("topk-ef", "constant", 0.0),
        ] {
            let mut sgd = Sgd::new(&problem.origin(), &problem.random_shards(), method, k);
            let mut squares = Vec::new();
            for t in 0..48 {
                let g = nonconvex_gradient(&problem, &sgd.v, &problem.all_rows());
                squares.push(dot(&g, &g));
                let alpha = 8.0 / (1.0 + decay * f64::from(t)).sqrt();
                sgd.step(alpha, &mut |v, rows| nonconvex_gradient(&problem, v, rows));
            }

            let axes = format!("data={data} method={method} step-sizes={schedule}");
            let metrics = cells.run("stationary", &axes, &[8, 30, 48]);
            assert_eq!(metrics.records.curves["squared-gradient"].steps, [30, 48]);
            metrics.assert_at(30, "squared-gradient", mean(&[squares[16], squares[24]]));
            metrics.assert_at(
                48,
                "squared-gradient",
                mean(&[squares[24], squares[32], squares[40]]),
            );
        }
    }
}

/// Six dense gradients of 31 entries take 5,952 bits. Top-3 sends 111 bits per round, so it takes 54
/// rounds and reads 108 rows. 1-bit SGD sends 95 bits per round, and compact top-3 sends 50.
#[test]
fn all_methods_get_the_same_bits_and_rows() {
    let table = first_rows("breast-cancer", 100);
    let cells = cells().with_rows("breast-cancer", &table);
    let problem = cancer_problem(&table, &[1.0]);
    let minimum = problem.value(&problem.minimiser());

    for (option, method, batches) in [
        ("method=topk-ef", "topk-ef", vec![2; 54]),
        ("method=dense", "dense", vec![18; 6]),
        (
            "method=onebit-ef",
            "onebit-ef",
            [vec![1; 18], vec![2; 45]].concat(),
        ),
        ("method=topk-ef compact=true", "signs-ef", vec![1; 108]),
    ] {
        let mut sgd = problem.sgd(&problem.origin(), &problem.random_shards(), method, 3);
        sgd.momentum = 0.6;
        let mut rows_read = 0.0;
        for &batch in &batches {
            let progress = f64::max(sgd.bits_up / 5952.0, rows_read / 108.0);
            sgd.batch = batch;
            sgd.step(3.0 * 0.4 * (1.0 - progress), &mut |v, rows| {
                problem.gradient(v, rows)
            });
            rows_read += batch as f64;
        }

        let axes = format!("{option} percent=10 step-size=3 budget=6 batch=2 momentum=0.6");
        let metrics = cells.run("equal-bits", &axes, &[]);
        metrics.assert("rounds", batches.len() as f64);
        metrics.assert("rows-read", 108.0);
        metrics.assert("excess-loss", problem.value(&sgd.v) - minimum);
    }
}

/// QSGD's messages vary in length. The first is estimated from a vector of ones.
#[test]
fn qsgd_spreads_its_rows_by_the_mean_length_of_its_messages() {
    let table = first_rows("breast-cancer", 100);
    let problem = cancer_problem(&table, &[1.0]);
    let mut sgd = problem.sgd(&problem.origin(), &problem.random_shards(), "qsgd-1", 3);
    let (_, mut length) = Compressor::new("qsgd-1", 3, 31, "probe").compress(&[1.0; 31]);

    let mut rows_left = 20 * 54;
    while sgd.bits_up < 5952.0 && rows_left > 0 {
        let bits_left = 5952.0 - sgd.bits_up;
        sgd.batch = (rows_left / (bits_left / length).ceil() as usize).max(1);
        let alpha = 3.0 * f64::min(bits_left / 5952.0, rows_left as f64 / 1080.0);
        sgd.step(alpha, &mut |v, rows| problem.gradient(v, rows));
        rows_left -= sgd.batch;
        length = sgd.bits_up / sgd.steps as f64;
    }

    let axes = "method=qsgd-1 percent=10 step-size=3 budget=6 batch=20";
    let metrics = cells()
        .with_rows("breast-cancer", &table)
        .run("equal-bits", axes, &[]);
    metrics.assert("rounds", sgd.steps as f64);
    metrics.assert(
        "excess-loss",
        problem.value(&sgd.v) - problem.value(&problem.minimiser()),
    );
}
