//! Iterations beyond a network's last layer, on the sparse problems.

use d_ladmm::layer::Layer;
use d_ladmm::training::{Family, Loss};

use super::solvers::output;
use super::sparse::{FOREIGN, LIKE_TRAINING, STEPS, Task};

#[test]
fn continuing_a_network_equals_a_longer_network() {
    // With many columns the initial s is small, so a few updates can lengthen the step by a third.
    let matched = |task: &Task| task.network(3, STEPS, (Family::Matched, Loss::Objective), 0.02);
    let needs_shortening = |task: &Task| {
        let last = &matched(task)[2];
        task.problem.curvature(&last.theta1, &last.b1) / 0.5 > 1.31
    };
    let task = (0..40)
        .map(|replicate| Task::new(replicate, 150))
        .find(needs_shortening)
        .expect("a last layer whose step is too long");

    let problem = &task.problem;
    let (free, ladmm) = (task.free(3, STEPS), task.ladmm(3, &[1.0, 0.75]));
    let matched = matched(&task);

    let curvature = |layer: &Layer<f32>| problem.curvature(&layer.theta1, &layer.b1) / 0.5;
    let mut shortened = matched[2].clone();
    let factor = 1.3 / curvature(&shortened);
    for entry in shortened.matrix.iter_mut().chain(&mut shortened.theta1) {
        *entry *= factor as f32;
    }

    for (case, network, repeated) in [
        ("method=free then=last-layer", &free, &free[2..]),
        ("method=free then=more-ladmm", &free, &ladmm),
        ("method=matched then=all-layers", &matched, &matched),
        ("method=matched then=last-layer", &matched, &[shortened]),
    ] {
        for (data, distribution) in [("like-training", LIKE_TRAINING), ("foreign", FOREIGN)] {
            let x = task.draw(
                6,
                distribution,
                &mut task.cells.substream("problems", "onward"),
            );
            let excess = |layers: &[Layer<f32>]| task.excess(&x, &output(problem, &x, layers));
            let mut layers = network.clone();
            layers.extend((0..7).map(|k| repeated[k % repeated.len()].clone()));

            let axes = format!("{case} data={data} layers=3 few-problems=6");
            let metrics = task.run("onward", &axes, &[2, 7]);
            metrics.assert_at(2, "excess", excess(&layers[..2]));
            metrics.assert_at(7, "excess", excess(&layers[..7]));
            metrics.assert("over-law", 7.0 * excess(&layers) / (3.0 * excess(&ladmm)));
            if case.ends_with("all-layers") {
                metrics.assert(
                    "curvature",
                    matched.iter().map(curvature).fold(0.0, f64::max),
                );
            }
        }
    }
}
