//! Test vectors for the Python package's `reproduce.methods`, whose tests read the snapshot.

use harness_tools::insta::assert_snapshot;
use sgd_max_margin::fast::epoch::epoch;
use sgd_max_margin::method::{Dataset, Loss, Sgd};
use sgd_max_margin::problems::data::{Change, Instance};
use sgd_max_margin::problems::sampler::{Order, Sampler};
use sgd_max_margin::problems::separator::{Rows, separate};
use sgd_max_margin::problems::theory::{StepUnit, limit};

use super::{seeded_rng, vectors_close};

#[test]
fn the_experiments_epochs_give_the_shared_vectors() {
    let inputs: Vec<f64> = (0..30).map(|i| f64::from(i * i % 31 - 12) / 8.0).collect();
    let labels: Vec<bool> = inputs.chunks(3).map(|x| x[0] + 0.3 * x[1] > x[2]).collect();
    let signed = |i: usize| if labels[i / 3] { inputs[i] } else { -inputs[i] };
    let rows = Rows {
        dimension: 3,
        values: (0..30).map(signed).collect(),
    };
    let set = Instance::new(rows, Change::None, &mut seeded_rng(0)).expect("separable");
    let train = |order| {
        let step = StepUnit::Practical.step(&set, Loss::Logistic, order, 3);
        let (mut sampler, mut weights) = (Sampler::new(order, 10, 3, seeded_rng(0)), [0.0; 3]);
        for _ in 0..50 {
            for batch in sampler.next_epoch().chunks(3) {
                epoch(
                    &set.rows,
                    Loss::Logistic,
                    step,
                    batch.len(),
                    batch,
                    &mut weights,
                );
            }
        }
        weights
    };
    let data = Dataset::new(&inputs, &labels).expect("one row per label");
    let mut sgd = Sgd::default();
    sgd.batch = 3;
    assert!(vectors_close(
        &sgd.fit(&data, 50),
        &train(Order::Reshuffled),
        1e-12
    ));

    // NumPy shuffles differently, so the shared run is cyclic.
    let weights = train(Order::Cyclic);
    let svm = separate(&set.rows).expect("separable").weights;
    let library = data.max_margin_weights().expect("separable");
    assert!(vectors_close(&library, &svm, 1e-12));
    let (angle, margin) = (set.place(&weights).angle, data.margin(&weights));
    let orders = [Order::Cyclic, Order::WithReplacement, Order::FullBatch];
    let limits = orders.map(|order| limit(&set, Loss::Logistic, order, 3));
    let vectors = format!(
        "inputs = {inputs:?}\nlabels = {labels:?}\nsvm = {svm:?}\nweights = {weights:?}\n\
         angle = {angle}\nmargin = {margin}\nlimits = {limits:?}"
    );
    assert_snapshot!("cyclic", vectors);
}
