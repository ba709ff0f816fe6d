//! The speed-up over tuned gradient descent, and the window of fast learning rates.

use bn_gd_ols::PAPER;
use bn_gd_ols::descent::{Adaptive, Product, Step, tuned};
use bn_gd_ols::problem::Problem;
use harness_testkit::synthetic::{run_with_scalars, statistic};
use harness_testkit::{Cells, near};
use libm::{atanh, exp10, log, log10};

use super::trace::{normalised, plain, rates, steps, trace};

/// Returns the fewest steps to the excess loss `target`, over 121 learning rates.
fn fewest_steps<S: Step>(target: f64, start: impl Fn(f64) -> S) -> f64 {
    let mut fewest = 5000;
    for eta in rates(-1, 5, 20) {
        let initial = start(eta).step();
        fewest = steps(&mut start(eta), target / initial, fewest).unwrap_or(fewest);
    }
    fewest as f64
}

#[test]
fn the_speed_up_compares_tuned_methods_at_the_same_excess_loss() {
    let mut speed_ups = Vec::new();
    for (replicate, method, fraction, start_scale) in [
        (0, "normalised", 0.03, 0.7),
        (1, "normalised", 0.1, 0.01),
        (2, "normalised", 0.3, 5.0),
        (3, "product", 0.3, 0.7),
    ] {
        let cells = Cells::new(&PAPER).with_replicate(replicate);
        let problem = Problem::outlier(7, 60.0, fraction, &mut cells.stream("problem"));
        let loss_at_zero = problem.product(&problem.target, &problem.target) / 2.0;
        let target = 1e-12 * loss_at_zero;

        let steps = if method == "product" {
            fewest_steps(target, |eta| Product::new(&problem, eta / 30.0))
        } else {
            fewest_steps(target, |eta| normalised(&problem, start_scale, eta))
        };
        let speed_up = tuned(&problem, target).expect("it converges") as f64 / steps;
        // ln((κ − 1)/(κ + 1)) = −2 atanh(1/κ).
        let [smallest, largest] = problem.projected_ends();
        let predicted = atanh(smallest / largest) / atanh(1.0 / 60.0);

        let axes = format!("method={method} outlier-share={fraction} start-scale={start_scale}");
        let run = cells.run("outlier", &format!("dimension=7 condition=60 {axes}"), &[]);
        run.assert("speed-up", speed_up);
        run.assert("predicted", predicted);
        run.assert("relative-speed-up", speed_up / predicted);
        speed_ups.push(speed_up);
    }
    assert!(
        speed_ups.iter().any(|x| *x < 1.0) && speed_ups.iter().any(|x| *x > 1.0),
        "{speed_ups:?}"
    );
}

#[test]
fn the_ceiling_is_the_largest_effective_rate_over_its_stability_limit() {
    let cells = Cells::new(&PAPER);
    let problem = Problem::outlier(7, 300.0, 0.3, &mut cells.stream("problem"));
    let [_, mu] = problem.projected_ends();
    let effective = rates(-3, 5, 10).map(|eta| {
        let mut method = normalised(&problem, 0.8, eta);
        trace(&mut method, 0.0, 1000);
        eta / method.squared_norm()
    });
    let largest = effective.fold(0.0, f64::max);

    let axes = "method=normalised dimension=7 condition=300 outlier-share=0.3 start-scale=0.8";
    let run = cells.run("outlier", axes, &[]);
    run.assert("ceiling", largest * mu / 300.0);
    run.assert(
        "relative-ceiling",
        2.0 * largest / problem.omega(1.0).sqrt(),
    );
}

#[test]
fn the_gain_slope_regresses_the_measured_on_the_predicted_speed_up() {
    // The binary logarithms are (1, 0), (2, 3) and (6, 3), which are not collinear.
    let mut runs = [(4.0, 8.0), (2.0, 1.0), (64.0, 8.0)].map(|(predicted, measured)| {
        run_with_scalars("", &[("predicted", predicted), ("speed-up", measured)])
    });
    near(
        &[statistic(&PAPER, "gain-slope", &runs)],
        &[6.0 / 14.0],
        1e-12,
    );

    runs[0].records.scalars.remove("speed-up");
    assert!(statistic(&PAPER, "gain-slope", &runs).is_nan());
}

const PER_DECADE: i32 = 7;

/// Returns the metrics of one problem.
fn window_metrics(problem: &Problem, method: &str, start_scale: f64) -> [(&'static str, f64); 8] {
    let error = problem.first_error();
    let tuned =
        tuned(problem, 1e-10 * problem.product(&error, &error) / 2.0).expect("it converges");
    // One grid serves all methods, so a cell's shorter grids must lose no fast rate.
    let fast_runs = |method: &str| -> Vec<usize> {
        let steps = |method: &mut dyn Step| steps(method, 1e-10, 4 * tuned as usize);
        rates(-1, 8, PER_DECADE)
            .filter_map(|eta| match method {
                "plain" => steps(&mut plain(problem, eta)),
                "adaptive" => steps(&mut Adaptive::new(problem, eta)),
                _ => steps(&mut normalised(problem, start_scale, eta).held(method == "held")),
            })
            .collect()
    };

    let fast = fast_runs(method);
    let fewest = *fast.iter().min().expect("a fast run");
    let window = fast.len() as f64 / f64::from(PER_DECADE);
    let plain_window = fast_runs("plain").len() as f64 / f64::from(PER_DECADE);
    let formula = log10(16.0 * problem.omega(start_scale));
    let [smallest, largest] = problem.projected_ends();
    [
        ("window", window),
        ("window-in-e-folds", log(exp10(window))),
        ("plain-window", plain_window),
        ("gain", window - plain_window),
        ("formula", formula),
        ("off-formula", window - formula),
        ("relative-steps", fewest as f64 / tuned as f64),
        (
            "projected-condition",
            largest / (smallest * problem.condition()),
        ),
    ]
}

#[test]
fn a_window_counts_the_rates_within_four_times_the_steps_of_tuned_descent() {
    for (replicate, method, start, fraction, start_scale) in [
        (0, "normalised", "random", 0.0, 0.3),
        (2, "normalised", "short", 0.1, 0.8),
        (3, "held", "random", 0.0, 0.8),
        (4, "adaptive", "random", 0.0, 0.8),
    ] {
        let cells = Cells::new(&PAPER).with_replicate(replicate);
        let draws = ["draw=0", "draw=1", "draw=2"].map(|draw| {
            let mut rng = cells.substream("problem", draw);
            let problem = match start {
                "short" => Problem::outlier(7, 12.0, fraction, &mut rng).start_times(0.1),
                _ => Problem::dense(7, 12.0, &mut rng),
            };
            window_metrics(&problem, method, start_scale)
        });

        let size = format!("dimension=7 condition=12 draws=3 per-decade={PER_DECADE}");
        let axes = format!(
            "method={method} start={start} outlier-share={fraction} start-scale={start_scale}"
        );
        let run = cells.run("windows", &format!("{size} {axes}"), &[1, 2, 3]);
        for (index, (metric, _)) in draws[0].iter().enumerate() {
            run.assert(
                metric,
                draws.iter().map(|draw| draw[index].1).sum::<f64>() / 3.0,
            );
        }
    }
}
