//! The poster's neuron, with its gradient and its rescaling in closed form.

use harness_testkit::Cells;
use path_conditioned_training::PAPER;

use super::mean;

#[test]
fn the_neuron_descends_from_its_rescaled_start() {
    let inputs = include_str!("../../../src/one_neuron_inputs.txt").split_whitespace();
    let inputs: Vec<f64> = inputs.map(|x| x.parse().unwrap()).collect();
    let average = |f: &dyn Fn(f64) -> f64| mean(&inputs.iter().map(|x| f(*x)).collect::<Vec<_>>());
    let cells = Cells::new(&PAPER).with_tolerance(1e-4, 0.0);

    // PathCond makes u² equal to v² + w², so λ⁴ = 1/20 for the start (4, −2, 1).
    for (method, lambda) in [("original", 1.0), ("path-cond", libm::pow(20.0, -0.25))] {
        let axes = format!("method={method} start=3 step-size=0.02");
        let metrics = cells.run("one-neuron", &axes, &[1, 2, 3]);
        let [mut v, mut w, mut u] = [4.0 * lambda, -2.0 * lambda, 1.0 / lambda];
        for step in 1..=3 {
            let error = |x: f64| u * (v * x + w).max(0.0) - x.max(0.0);
            let active = |x: f64| 2.0 * error(x) * f64::from(v * x + w > 0.0);
            let (slope, offset) = (average(&|x| active(x) * x), average(&active));
            [v, w, u] = [
                v - 0.02 * u * slope,
                w - 0.02 * u * offset,
                u - 0.02 * (v * slope + w * offset),
            ];

            let square = |x: f64| libm::pow(u * (v * x + w).max(0.0) - x.max(0.0), 2.0);
            metrics.assert_at(step, "loss", average(&square));
        }
    }
}
