//! The runners `test`, `solve` and `picture`, which estimate the flow of single frames.

use deq_fixed_point::network::Network;
use deq_fixed_point::solvers::{Rule, Solver};
use deq_fixed_point::training::{Block, Gradient, Method};

use super::{
    INFERENCE_ITERATIONS, PIXELS, RECURRENT_UPDATES, UPDATES, cells, eleven_frames, flow, iterate,
    optimal_error, run, squared_distance, total_error, trained, trained_with,
};

#[test]
fn each_method_has_its_error_its_cost_and_its_intended_depth() {
    let groups = eleven_frames(&mut cells().stream("test"));

    // A differentiated step costs three passes, and any other step one.
    for (name, method, updates, passes, stored, depth) in [
        (
            "deq",
            Method::Deq,
            UPDATES,
            15 + 3 * 3,
            3.0,
            INFERENCE_ITERATIONS,
        ),
        (
            "one-step",
            Method::OneStep,
            UPDATES,
            21 + 3,
            1.0,
            INFERENCE_ITERATIONS,
        ),
        (
            "corrections",
            Method::Corrections,
            UPDATES,
            6 * (3 + 3),
            1.0,
            INFERENCE_ITERATIONS,
        ),
        (
            "exact",
            Method::Exact,
            UPDATES,
            2 * 18 + 3,
            1.0,
            INFERENCE_ITERATIONS,
        ),
        ("rnn-12", Method::Rnn12, RECURRENT_UPDATES, 12 * 3, 12.0, 12),
        ("rnn-3", Method::Rnn3, UPDATES, 3 * 3, 3.0, 3),
    ] {
        let network = trained(method, updates);
        let error = |steps| {
            let errors = groups.iter().map(|frames| {
                let state = iterate(&network, frames, &network.state(PIXELS), steps);
                total_error(frames, &flow(&network, &state))
            });
            errors.sum::<f64>() / optimal_error(&groups)
        };

        // No intended depth is a checkpoint.
        let checkpoints = [0, 2, 5, 30];
        let metrics = run(
            "test",
            &format!("method={name} solver=plain test-frames=11"),
            &checkpoints,
        );
        for step in checkpoints {
            let error = error(step as usize);
            metrics.assert_at(step, "error", error);
            metrics.assert_at(step, "avoidable-error", error - 1.0);
        }
        metrics.assert("running-on", error(30) / error(depth));
        metrics.assert("stored-states", stored);
        metrics.assert("passes", (updates * passes) as f64);
        assert_eq!(method.evaluations(18), depth);
    }
}

#[test]
fn the_longer_baselines_get_the_passes_of_deq() {
    let groups = eleven_frames(&mut cells().stream("test"));
    let discounted = (0..24).rev().map(|k| libm::pow(0.8, f64::from(k)));

    // DEQ has 21 × 24 = 504 passes. An update costs 24 × 3 = 72, or 21 + 3 × 3 = 30.
    for (name, free, losses, updates, passes) in [
        ("rnn-24", 0, discounted.collect(), 7, 504.0),
        ("truncated-24", 21, vec![0.0, 0.0, 1.0], 16, 480.0),
    ] {
        let stored = losses.len() as f64;
        let network = trained_with(Gradient::Steps(vec![Block { free, losses }]), updates);
        let error = |steps| {
            let errors = groups.iter().map(|frames| {
                let state = iterate(&network, frames, &network.state(PIXELS), steps);
                total_error(frames, &flow(&network, &state))
            });
            errors.sum::<f64>() / optimal_error(&groups)
        };

        let axes = format!("method={name} solver=plain test-frames=11");
        let metrics = run("test", &axes, &[0, 30]);
        metrics.assert_at(30, "error", error(30));
        metrics.assert("running-on", error(30) / error(24));
        metrics.assert("stored-states", stored);
        metrics.assert("passes", passes);
    }
}

/// One evaluation f(z) on one frame.
#[derive(Clone, Copy)]
struct Evaluation {
    /// ‖f(z) − z‖/‖f(z)‖.
    residual: f64,
    /// The frame's contribution to the relative error of all frames.
    error: f64,
}

/// The number of evaluations that a solver gets.
const BUDGET: usize = 15;

/// Returns each test frame's evaluations, observed from inside the function that the solver calls.
fn histories(network: &Network<f32>, rule: Rule) -> Vec<Vec<Evaluation>> {
    let groups = eleven_frames(&mut cells().stream("test"));
    let optimum = optimal_error(&groups);
    let zero = network.state(PIXELS);

    let mut histories = vec![Vec::new(); 11];
    for (frames, histories) in groups.iter().zip(histories.chunks_mut(8)) {
        let mut solver = Solver::new(rule, zero.len());
        for _ in 0..BUDGET {
            solver.evaluate(|z, next| {
                network.step(frames, z, next);
                let estimate = flow(network, next);
                for (frame, history) in histories.iter_mut().enumerate() {
                    let change = squared_distance(next, z, frame);
                    history.push(Evaluation {
                        residual: (change / squared_distance(next, &zero, frame)).sqrt(),
                        error: squared_distance(&estimate, &frames.flow, frame) / optimum,
                    });
                }
            });
        }
    }
    histories
}

fn best(history: &[Evaluation]) -> Evaluation {
    *history
        .iter()
        .min_by(|a, b| a.residual.total_cmp(&b.residual))
        .expect("an evaluation")
}

/// Returns each frame's smallest residual within some evaluations, in ascending order.
fn sorted_residuals(histories: &[Vec<Evaluation>], evaluations: usize) -> Vec<f64> {
    let mut residuals: Vec<f64> = histories
        .iter()
        .map(|history| best(&history[..evaluations]).residual)
        .collect();
    residuals.sort_by(f64::total_cmp);
    residuals
}

#[test]
fn each_frame_keeps_its_best_iterate_and_stops_at_the_tolerance() {
    let network = trained(Method::Deq, UPDATES);
    let checkpoints: Vec<u64> = (1..=BUDGET as u64).collect();
    for (name, rule) in [
        ("plain", Rule::Plain),
        ("anderson", Rule::Anderson),
        ("anderson-fixed-ridge", Rule::AndersonFixedRidge),
        ("broyden", Rule::Broyden),
    ] {
        let histories = histories(&network, rule);
        let error = |count: usize| {
            histories
                .iter()
                .map(|history| best(&history[..count]).error)
                .sum::<f64>()
        };
        if rule == Rule::Plain {
            let last_error: f64 = histories.iter().map(|history| history[11].error).sum();
            assert!(
                (last_error / error(12) - 1.0).abs() > 1e-4,
                "the last iterate is the best"
            );
        }

        // Four frames reach this tolerance by the sixth evaluation. With plain iteration, some never do.
        let early = sorted_residuals(&histories, 6);
        let tolerance = f64::midpoint(early[3], early[4]);
        assert!(early[3] < early[4]);
        assert!(rule != Rule::Plain || sorted_residuals(&histories, BUDGET)[10] > tolerance);

        let mut needed = 0;
        let mut solved_error = 0.0;
        for history in &histories {
            let solved = history
                .iter()
                .position(|evaluation| evaluation.residual <= tolerance);
            let count = solved.map_or(BUDGET, |index| index + 1);
            needed += count;
            solved_error += best(&history[..count]).error;
        }
        assert!(
            (solved_error / error(BUDGET) - 1.0).abs() > 1e-4,
            "{name}: stopping has no effect"
        );

        let axes = format!("method=deq solver={name} solved-frames=11 tolerance={tolerance}");
        let metrics = run("solve", &axes, &checkpoints);
        metrics.assert("evaluations-needed", needed as f64 / 11.0);
        metrics.assert("solved-error", solved_error);
        metrics.assert("early-error", error(12));
        for &step in &checkpoints {
            metrics.assert_at(
                step,
                "residual",
                sorted_residuals(&histories, step as usize)[5],
            );
        }

        // In `test`, only plain iteration returns its last iterate.
        if rule != Rule::Plain {
            let metrics = run(
                "test",
                &format!("method=deq solver={name} test-frames=11"),
                &checkpoints,
            );
            for &step in &checkpoints {
                metrics.assert_at(step, "error", error(step as usize));
            }
        }
    }
}
