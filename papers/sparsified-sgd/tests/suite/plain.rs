//! The optimised forms against `method::plain`.

use faer::{Col, Mat};
use harness_testkit::near;
use sparsified_sgd::PAPER;
use sparsified_sgd::fast::cluster::Cluster;
use sparsified_sgd::fast::compressors::Method;
use sparsified_sgd::method::plain::{keep_top_k, top_k_signs, train, train_with};
use sparsified_sgd::method::{ErrorFeedback, TopK, TopKSigns};
use sparsified_sgd::problems::documents::text_like;
use sparsified_sgd::problems::gradients::Gradients;
use sparsified_sgd::problems::logistic::SparseLogistic;
use sparsified_sgd::problems::partition::cut;
use sparsified_sgd::problems::regression::Regression;

use super::{normals, stream};

const DIMENSION: usize = 20;
const NODES: usize = 4;
const STEPS: usize = 60;

fn step_size(step: usize) -> f64 {
    2.0 / (1 + step) as f64
}

/// Returns a regression with one row per node, so that sampling has no effect.
fn problem() -> Regression {
    Regression::drawn(DIMENSION, NODES, 0.1, 0.05, &mut stream(2))
}

fn gradient(mut problem: &Regression, node: usize, point: &[f64]) -> Vec<f64> {
    let mut gradient = vec![0.0; DIMENSION];
    problem.add_gradient(point, &[node as u32], 1.0, &mut gradient);
    gradient
}

fn to_vec(x: &Col<f64>) -> Vec<f64> {
    x.iter().copied().collect()
}

fn plain(problem: &Regression, kept: usize) -> Vec<f64> {
    let g = |node, v: &Col<f64>| Col::from_iter(gradient(problem, node, &to_vec(v)));
    to_vec(&train(
        Col::zeros(DIMENSION),
        NODES,
        kept,
        STEPS,
        step_size,
        g,
    ))
}

#[test]
fn every_line_of_the_pseudocode_is_quoted() {
    let source = include_str!("../../src/method/plain.rs");
    let (_, rest) = PAPER
        .manifest
        .split_once("pseudocode = '''\n")
        .expect("pseudo-code");
    let lines = rest.lines().take_while(|line| *line != "'''");
    for (number, line) in (1..).zip(lines) {
        let code = line.split('#').next().unwrap_or_default();
        let words: Vec<&str> = code.split_whitespace().collect();
        let comment = format!("// {number}: {}\n", words.join(" "));
        assert!(source.contains(&comment), "missing: {comment}");
    }
}

#[test]
fn two_steps_by_hand() {
    // The nodes send (3, 0) and (0, −2), and then (0, 4) and (0, −2).
    let g = |node: usize, _: &Col<f64>| Col::from_iter([[3.0, 2.0], [0.5, -2.0]][node]);
    let end = train(Col::zeros(2), 2, 1, 2, |_| 1.0, g);
    near(&to_vec(&end), &[-1.5, 0.0], 0.0);
    let kept = keep_top_k(&Col::from_iter([1.0, -2.0, 2.0]), 1);
    near(&to_vec(&kept), &[0.0, -2.0, 0.0], 0.0);
}

#[test]
fn the_cluster_agrees() {
    let (problem, partitions) = (problem(), cut(&[0, 1, 2, 3], NODES));
    // Dense SGD has a step of its own, which equals top-k with all entries.
    for (method, kept) in [
        (Method::TopkEf, 1),
        (Method::TopkEf, 3),
        (Method::Dense, DIMENSION),
    ] {
        let (start, streams) = (vec![0.0; DIMENSION], |_: &str, _: &str| Ok(stream(0)));
        let mut cluster =
            Cluster::new(start, &partitions, method, kept, &streams).expect("streams");
        for step in 0..STEPS {
            cluster.step(&mut &problem, step_size(step));
        }
        near(&cluster.parameters, &plain(&problem, kept), 1e-12);
    }
}

/// On documents, node t mod P adds P times the regulariser's gradient in step t. Without compression,
/// that equals adding it on every node.
#[test]
fn the_regulariser_on_one_node_per_step_agrees() {
    let (features, labels) = text_like(DIMENSION, NODES, 6.0, &mut stream(3));
    let mut rows = vec![vec![0.0; DIMENSION]; NODES];
    for (node, row) in rows.iter_mut().enumerate() {
        features.add_row(node, labels[node], row);
    }
    let yx = Mat::from_fn(DIMENSION, NODES, |term, node| rows[node][term]);
    let plain = |kept: usize, takes_turns: bool| -> Vec<f64> {
        let mut calls = 0;
        let g = |node: usize, v: &Col<f64>| {
            let step = calls / NODES;
            calls += 1;
            // The regulariser is ‖v‖²/(2m), and m = P here.
            let weight = match (takes_turns, node == step % NODES) {
                (false, _) => 1.0 / NODES as f64,
                (true, true) => 1.0,
                (true, false) => 0.0,
            };
            let margin: f64 = yx.col(node).transpose() * v;
            weight * v - yx.col(node) / (1.0 + libm::exp(margin))
        };
        let end = train(Col::zeros(DIMENSION), NODES, kept, STEPS, step_size, g);
        end.iter().copied().collect()
    };
    let (model, partitions) = (
        SparseLogistic { features, labels },
        cut(&[0, 1, 2, 3], NODES),
    );
    let fast = |method, kept| {
        let (start, streams) = (vec![0.0; DIMENSION], |_: &str, _: &str| Ok(stream(0)));
        let mut cluster =
            Cluster::new(start, &partitions, method, kept, &streams).expect("streams");
        (0..STEPS).for_each(|step| cluster.step(&mut &model, step_size(step)));
        cluster.parameters
    };
    for kept in [1, 3] {
        near(&fast(Method::TopkEf, kept), &plain(kept, true), 1e-12);
    }
    for method in [Method::Dense, Method::TopkEf] {
        near(&fast(method, DIMENSION), &plain(DIMENSION, false), 1e-12);
    }
    // With compression, the turns change what is sent, so the first comparison can tell them apart.
    let pairs = plain(1, true).into_iter().zip(plain(1, false));
    assert!(pairs.map(|(a, b)| (a - b).abs()).sum::<f64>() > 1e-3);
}

#[test]
fn the_library_agrees() {
    let (problem, mut point) = (problem(), vec![0.0; DIMENSION]);
    let mut workers = vec![ErrorFeedback::new(TopK::new(3), DIMENSION); NODES];
    for step in 0..STEPS {
        let before = point.clone();
        for (node, worker) in workers.iter_mut().enumerate() {
            let update = worker.compress(step_size(step), &gradient(&problem, node, &before));
            update.add_to(-1.0 / NODES as f64, &mut point);
        }
    }
    near(&point, &plain(&problem, 3), 1e-12);
}

/// The lengths reach each strategy of the selector, and rounding creates ties.
#[test]
fn selection_agrees() {
    for (length, kept) in [(7, 9), (100, 10), (5000, 2), (20_000, 400)] {
        let values = normals(length, 1).into_iter();
        let values: Vec<f64> = values.map(|value| (4.0 * value).round()).collect();
        let (mut worker, mut sent) = (
            ErrorFeedback::new(TopK::new(kept), length),
            vec![0.0; length],
        );
        worker.compress(1.0, &values).add_to(1.0, &mut sent);
        near(
            &sent,
            &to_vec(&keep_top_k(&Col::from_iter(values), kept)),
            0.0,
        );
    }
}

#[test]
fn top_k_signs_agree_and_keep_the_rounding_error() {
    let mut worker = ErrorFeedback::new(TopKSigns::new(2), 4);
    let update = worker.compress(1.0, &[1.0, -4.0, 0.5, 2.0]);
    // One magnitude, and twice a sign and a gap of log₂(4/2) + 1.44 bits.
    assert_eq!(update.bits(), 32 + 7);
    near(worker.residual(), &[1.0, -1.0, 0.5, -1.0], 0.0);

    let (problem, mut v) = (problem(), vec![0.0; DIMENSION]);
    let mut worker = ErrorFeedback::new(TopKSigns::new(3), DIMENSION);
    for step in 0..STEPS {
        let gradient = gradient(&problem, 0, &v);
        worker
            .compress(0.1 * step_size(step), &gradient)
            .add_to(-1.0, &mut v);
    }
    let g = |node, v: &Col<f64>| gradient(&problem, node, &to_vec(v)).into_iter().collect();
    let alpha = |step| 0.1 * step_size(step);
    let expected = train_with(
        Col::zeros(DIMENSION),
        1,
        |a| top_k_signs(a, 3),
        STEPS,
        alpha,
        g,
    );
    near(&v, &to_vec(&expected), 1e-10);
}
