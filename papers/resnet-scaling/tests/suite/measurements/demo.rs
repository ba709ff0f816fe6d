//! The demo, against direct calls of the plain form.

use faer::Mat;
use harness_numerics::random::{standard_normal, uniform};
use resnet_scaling::method::plain::{Batch, ResNet, synthetic_batch};

use super::cell::TestCell;
use super::formulas::{PowerLaw, mean};

fn batches(cell: &TestCell, width: usize) -> Vec<Batch> {
    let rng = &mut cell.stream("data");
    (0..32)
        .map(|_| synthetic_batch(&Mat::from_fn(32, width, |_, _| uniform(rng, -1.0, 1.0))))
        .collect()
}

#[test]
fn the_demo_reports_the_networks_that_it_trains() {
    for activation in ["tanh", "relu", "identity"] {
        let axes =
            format!("activation={activation} max-depth=13 learning-rate=0.004 epochs=2 width=4");
        let cell = TestCell::run("demo", &axes);
        cell.assert_steps(&[3, 6, 13]);

        let batches = batches(&cell, 4);
        let mut deltas = Vec::new();
        let mut max_norms = Vec::new();
        for depth in [3, 6, 13] {
            let rng = &mut cell.substream("init", &format!("depth={depth}"));
            let mut network = ResNet::new(depth, 4, || standard_normal(rng));
            network.learning_rate = 0.004;
            match activation {
                "relu" => network.activation = |z| [z.max(0.0), f64::from(z > 0.0)],
                "identity" => network.activation = |z| [z, 1.0],
                _ => {}
            }
            network.train(&batches, 2);

            let losses: Vec<f64> = batches
                .iter()
                .map(|[x, y]| (&network.forward(x)[depth] - y).squared_norm_l2() / (32.0 * 4.0))
                .collect();
            cell.assert_at(depth, "loss", mean(&losses));
            cell.assert_at(depth, "scale", network.delta.abs());

            let max_norm = network.a.iter().map(Mat::norm_l2).fold(0.0, f64::max);
            deltas.push((depth as f64, network.delta.abs()));
            max_norms.push((depth as f64, max_norm));
        }
        cell.assert("alpha", -PowerLaw::fit(&deltas).exponent);
        cell.assert("beta", -PowerLaw::fit(&max_norms).exponent);
    }
}
