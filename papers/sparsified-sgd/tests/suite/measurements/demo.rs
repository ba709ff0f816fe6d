//! The loss and the bits of the demo's baseline. Other tests compare the demo's top-k with it.

use harness_numerics::random::{shuffle, uniform_below};

use super::vector::{add, dot, mean, scale, softmax};
use super::{cells, first_rows, stream};

fn inputs(row: &[f64]) -> Vec<f64> {
    [scale(1.0 / 16.0, &row[..64]), vec![1.0]].concat()
}

fn probabilities(weights: &[Vec<f64>], row: &[f64]) -> Vec<f64> {
    let scores: Vec<f64> = weights.iter().map(|w| dot(w, &inputs(row))).collect();
    softmax(&scores)
}

#[test]
fn dense_sgd_is_softmax_regression_with_one_batch_from_each_node() {
    let mut rows = first_rows("digits", 60);
    let axes = "method=dense density=0.1 nodes=3 error-feedback=true step-size=0.7";
    let metrics = cells().with_rows("digits", &rows).run("demo", axes, &[5]);

    shuffle(&mut stream("split", ""), &mut rows);
    let rng = &mut stream("batch", "");
    let mut weights = vec![vec![0.0; 65]; 10];
    for _ in 0..5 {
        let before = weights.clone();
        for shard in rows.chunks(20) {
            for _ in 0..8 {
                let row = &shard[uniform_below(rng, 20) as usize];
                let mut errors = probabilities(&before, row);
                errors[row[64] as usize] -= 1.0;
                for (w, error) in weights.iter_mut().zip(errors) {
                    *w = add(w, -0.7 * error / 24.0, &inputs(row));
                }
            }
        }
    }

    let losses: Vec<f64> = rows
        .iter()
        .map(|row| -libm::log(probabilities(&weights, row)[row[64] as usize]))
        .collect();
    metrics.assert_at(5, "loss", mean(&losses));
    metrics.assert_at(5, "megabits", 5.0 * 650.0 * 32.0 / 1e6);
}
