//! Every optimised form of SGD against the plain method.

use faer::{Col, Mat, RowRef};
use harness_numerics::random::{uniform, uniform_below};
use sgd_max_margin::PAPER;
use sgd_max_margin::fast::descent::Descent;
use sgd_max_margin::fast::epoch::{divided_step, epoch};
use sgd_max_margin::method::{Dataset, Loss, Sgd, plain};
use sgd_max_margin::problems::data::{Change, Instance, SETS, planted};
use sgd_max_margin::problems::sampler::{Order, Sampler};
use sgd_max_margin::problems::separator::Rows;
use sgd_max_margin::problems::theory::StepUnit;
use sgd_max_margin::supplementary::plane::Plane;

use crate::{LOSSES, close, fixed, seeded_rng, vectors_close};

/// Returns the rows y·x as samples with alternating labels.
fn samples(rows: &Rows) -> (Mat<f64>, Col<f64>) {
    let rows: Vec<&[f64]> = rows.each().collect();
    let y = Col::from_fn(rows.len(), |i| [1.0, -1.0][i % 2]);
    let x = Mat::from_fn(rows.len(), rows[0].len(), |i, j| y[i] * rows[i][j]);
    (x, y)
}

fn indices(order: &[u32]) -> Vec<usize> {
    order.iter().map(|index| *index as usize).collect()
}

/// Runs the plain epoch with the arguments of the optimised one, whose step size is η/B.
fn plain_epoch(rows: &Rows, loss: Loss, step: f64, batch: usize, order: &[u32], w: &mut [f64]) {
    let (eta, derivative) = (step * batch as f64, |margin| -loss.pull(margin));
    let ((x, y), start) = (samples(rows), w.iter().copied().collect());
    let end = plain::train_epoch(&x, &y, derivative, eta, batch, &indices(order), start);
    w.iter_mut().zip(end.iter()).for_each(|(w, end)| *w = *end);
}

#[test]
fn the_plain_method_quotes_every_line_of_the_pseudocode() {
    let (_, rest) = PAPER.manifest.split_once("pseudocode = '''\n").unwrap();
    let source = include_str!("../../src/method/plain.rs");
    for (number, line) in (1..).zip(rest.lines().take_while(|line| *line != "'''")) {
        let quote = format!("// {number}: {}\n", line.split('#').next().unwrap().trim());
        assert!(source.contains(&quote), "missing: {quote}");
    }
}

#[test]
fn the_library_agrees_for_every_batch_size() {
    let set = fixed();
    let (x, y) = samples(&set.rows);
    let inputs: Vec<f64> = x.row_iter().flat_map(RowRef::iter).copied().collect();
    let labels: Vec<bool> = y.iter().map(|y| *y > 0.0).collect();
    let data = Dataset::new(&inputs, &labels).expect("one row per label");
    for batch in 1..=labels.len() {
        let mut sgd = Sgd::default();
        sgd.batch = batch;
        let step = StepUnit::Practical.step(&set, sgd.loss, Order::Reshuffled, batch);
        let mut sampler = Sampler::new(Order::Reshuffled, 8, batch, seeded_rng(sgd.seed));
        let draw_epoch = || indices(sampler.next_epoch());
        let expected = plain::train(&x, &y, step * batch as f64, batch, 100, draw_epoch);
        let expected: Vec<f64> = expected.iter().copied().collect();
        assert!(
            vectors_close(&sgd.fit(&data, 100), &expected, 1e-12),
            "{batch}"
        );
    }
}

/// Small steps in up to four dimensions take the speculative kernel, single samples in up to 64
/// dimensions the look-ahead kernel, and the rest the general one.
#[test]
fn every_kernel_of_an_epoch_agrees() {
    let rng = &mut seeded_rng(3);
    for dimension in [1, 2, 3, 4, 5, 64, 65] {
        let values = (0..20 * dimension)
            .map(|_| uniform(rng, -1.0, 1.0))
            .collect();
        let rows = Rows { dimension, values };
        let order: Vec<u32> = (0..105).map(|_| uniform_below(rng, 20)).collect();
        for (batch, step) in [(1, 1e-5), (1, 0.3), (7, 0.05)] {
            let step = step / dimension as f64;
            for loss in LOSSES {
                let (mut found, mut expected) = (vec![0.01; dimension], vec![0.01; dimension]);
                epoch(&rows, loss, step, batch, &order, &mut found);
                plain_epoch(&rows, loss, step, batch, &order, &mut expected);
                let agrees = vectors_close(&found, &expected, 1e-11);
                assert!(agrees, "d = {dimension}, B = {batch}, s = {step}, {loss:?}");
            }
        }
    }
}

#[test]
fn gradient_descent_in_the_plane_agrees() {
    let draw = |lane: usize| {
        let mut rows = fixed().rows;
        rows.values[15] -= 0.1 * lane as f64;
        Instance::new(rows, Change::None, &mut seeded_rng(4)).expect("separable")
    };
    let sets: Vec<Instance> = (0..SETS).map(draw).collect();
    let order: Vec<u32> = (0..8).collect();
    for loss in LOSSES {
        let mut plane = Plane::new(&sets, [0.01; SETS]);
        plane.advance(loss, 50);
        for (index, set) in sets.iter().enumerate() {
            let mut expected = [0.0; 2];
            for _ in 0..50 {
                plain_epoch(&set.rows, loss, 0.01, 8, &order, &mut expected);
            }
            assert!(
                vectors_close(&plane.of(index), &expected, 1e-12),
                "{loss:?}"
            );
        }
    }
}

fn eight(seed: u64, rows: [usize; 2]) -> Vec<Instance> {
    let set = |set: usize| {
        let rng = &mut seeded_rng(10 * seed + set as u64);
        let d = 2 + set % (rows[0] - 1);
        let rows = planted([d, d, rows[1]], [0.5, 2.0], rng);
        Instance::new(rows, Change::None, rng).expect("separable")
    };
    (0..SETS).map(set).collect()
}

#[test]
fn eight_datasets_at_once_agree() {
    let sets = eight(1, [6, 12]);
    let starts = sets.iter().map(|set| vec![0.3; set.rows.dimension]);
    let starts: Vec<Vec<f64>> = starts.collect();
    let steps = std::array::from_fn(|set| 0.02 + 0.001 * set as f64);
    for (order, batch) in [
        (Order::WithReplacement, 1),
        (Order::WithReplacement, 3),
        (Order::Skewed, 1),
        (Order::Reshuffled, 4),
        (Order::Cyclic, 1),
        (Order::Adverse, 1),
        (Order::FullBatch, 1),
    ] {
        for loss in LOSSES {
            let mut descent = Descent::new(&sets, starts.clone());
            let mut sampler = Sampler::new(order, 12, batch, seeded_rng(5));
            let mut again = sampler.clone();
            descent.advance(&mut sampler, loss, &steps, 50);
            let mut alone = starts.clone();
            for _ in 0..50 {
                let rows = again.next_epoch().to_vec();
                for (set, weights) in alone.iter_mut().enumerate() {
                    let mut rows = rows.clone();
                    if order == Order::Adverse {
                        let margins = sets[set].rows.margins(weights);
                        rows.sort_by(|a, b| margins[*b as usize].total_cmp(&margins[*a as usize]));
                    }
                    let batch = if order == Order::FullBatch { 12 } else { batch };
                    plain_epoch(&sets[set].rows, loss, steps[set], batch, &rows, weights);
                }
            }
            for (set, weights) in alone.iter().enumerate() {
                let found = descent.weights(set, &sets[set].rows);
                assert!(
                    vectors_close(&found, weights, 1e-10),
                    "{order:?} {batch} {loss:?} {set}"
                );
                let margins = sets[set].rows.margins(weights).into_iter();
                let total: f64 = margins.map(|u| loss.value(u)).sum();
                assert!(close(descent.loss(set, loss), total, 1e-9));
            }
        }
    }
}

#[test]
fn a_divided_step_is_one_on_the_exponential_loss_over_the_loss() {
    let set = fixed();
    let order: [u32; 8] = std::array::from_fn(|row| row as u32);
    let start = [0.3, -0.2];
    let margins = set.rows.margins(&start).into_iter();
    let total: f64 = margins.map(|u| Loss::Exponential.value(u)).sum();
    let (mut divided, mut plain) = (start, start);
    divided_step(&set.rows, 0.1, &mut [0.0; 8], &mut divided);
    plain_epoch(
        &set.rows,
        Loss::Exponential,
        0.1 / total,
        8,
        &order,
        &mut plain,
    );
    assert!(vectors_close(&divided, &plain, 1e-13));
    // Far out, where the loss itself is 0 in floating point, steps are as long as ever.
    let mut far = [1e4, 1e4];
    divided_step(&set.rows, 0.1, &mut [0.0; 8], &mut far);
    assert!(far[0] + far[1] > 2e4 + 0.1);
}
