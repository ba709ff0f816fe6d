//! Convergence at any learning rate, its linear rate, and the effective learning rate.

use bn_gd_ols::PAPER;
use bn_gd_ols::descent::{Normalised, Plain};
use bn_gd_ols::problem::{Problem, direction, scaled};
use harness_numerics::random::unit;
use harness_testkit::Cells;
use libm::{log, log10, pow};

use super::trace::{normalised, plain, rates, steps, trace};

/// Returns the first replicate whose fully random problem is cheap.
fn small_replicate() -> Cells {
    (0..1000)
        .map(|replicate| Cells::new(&PAPER).with_replicate(replicate))
        .find(|cells| {
            let problem = Problem::any(None, None, &mut cells.stream("problem"));
            problem.target.len() <= 8 && (6.0..12.0).contains(&problem.condition())
        })
        .expect("a small problem")
}

#[test]
fn the_worst_learning_rate_decides_the_excess_and_the_budget_used() {
    let cells = small_replicate();
    let mut rng = cells.stream("problem");
    let problem = Problem::any(None, None, &mut rng);
    let scale_rate = 0.2 * pow(4.0, unit(&mut rng));

    for method in ["normalised", "held", "one-rate", "plain"] {
        let (mut excesses, mut fractions) = (Vec::new(), Vec::new());
        for eta in rates(-2, 4, 1) {
            let predicted = problem.condition() * (1.0 + 1.0 / eta + eta / problem.omega(1.0));
            let budget = (20.0 * predicted).ceil() as usize + 2400;
            let limit = if method == "normalised" {
                budget
            } else {
                budget.min(20_000)
            };
            let start = |scale_rate| Normalised::new(&problem, 1.0, problem.rate(eta), scale_rate);
            let trace = match method {
                "plain" => trace(&mut plain(&problem, eta), 1e-8, limit),
                "one-rate" => trace(&mut start(eta), 1e-8, limit),
                _ => trace(&mut start(scale_rate).held(method == "held"), 1e-8, limit),
            };
            excesses.push(trace[trace.len() - 1]);
            fractions.push((trace.len() - 1) as f64 / budget as f64);
        }

        // A maximum hides most learning rates, so each must be an end of some range.
        for (below, above) in [
            (0, 0),
            (1, 0),
            (2, 0),
            (0, 1),
            (0, 2),
            (0, 3),
            (0, 4),
            (2, 3),
        ] {
            let max = |values: &[f64]| {
                values[2 - below..=2 + above]
                    .iter()
                    .copied()
                    .fold(0.0, f64::max)
            };
            let range = format!("decades-below={below} decades-above={above}");
            let axes = format!("method={method} scale-rate-least=0.2 scale-rate-most=0.8 {range}");
            let run = cells.run("any-rate", &axes, &[]);
            run.assert("worst-excess", log10(max(&excesses)));
            run.assert("budget-used", max(&fractions));
        }
    }
}

#[test]
fn optional_axes_replace_the_drawn_problem() {
    let cells = Cells::new(&PAPER);
    let outlier = Problem::outlier(3, 12.0, 0.4, &mut cells.stream("problem"));

    // The first two numbers are the replaced dimension and condition number.
    let mut rng = cells.stream("problem");
    let [_, _, exponent] = [(); 3].map(|()| unit(&mut rng));
    let [target, start] = [(); 2].map(|()| {
        let drawn = direction(3, &mut rng);
        scaled(drawn, pow(10.0, 2.0 * unit(&mut rng) - 1.0))
    });
    let fixed = Problem {
        eigenvalues: vec![1.0, pow(12.0, exponent), 12.0],
        target,
        start,
    };

    for (problem, shape) in [(fixed, ""), (outlier, " outlier-share=0.4")] {
        let axes = format!(
            "method=normalised scale-rate-least=1 scale-rate-most=1 decades-below=0 decades-above=0 \
             dimension=3 condition=12{shape}"
        );
        let excesses = trace(&mut normalised(&problem, 1.0, 1.0), 1e-8, 100_000);
        cells
            .run("any-rate", &axes, &[])
            .assert("worst-excess", log10(excesses[excesses.len() - 1]));
    }
}

#[test]
fn a_run_of_millions_of_steps_ends_at_its_target() {
    let axes = "method=normalised scale-rate-least=1.5 scale-rate-most=1.5 decades-below=5 decades-above=0";
    let run = small_replicate()
        .with_tolerance(0.0, 1e-4)
        .run("any-rate", axes, &[]);

    run.assert("worst-excess", -8.0);
    // The budget exceeds 20κ/η, and κ is at least 6.
    assert!(run.value("budget-used") * 20.0 * 6.0 / 1e-5 > 1e6);
}

#[test]
fn a_scale_rate_above_two_diverges() {
    let axes = "method=normalised scale-rate-least=2.1 scale-rate-most=2.1 decades-below=1 decades-above=1";
    assert!(
        small_replicate()
            .run("any-rate", axes, &[])
            .value("worst-excess")
            > 0.0
    );
}

/// Returns the mean logarithm of the error's contraction, over the steps that start below 10⁻¹⁶.
fn late_decay(trace: &[f64]) -> f64 {
    let late = trace.windows(2).filter(|pair| pair[0] <= 1e-16);
    let logarithms: Vec<f64> = late.map(|pair| log((pair[1] / pair[0]).sqrt())).collect();
    logarithms.iter().sum::<f64>() / logarithms.len() as f64
}

#[test]
fn the_late_decay_is_compared_with_the_slowest_mode_at_the_final_effective_rate() {
    let cells = Cells::new(&PAPER).with_tolerance(1e-9, 1e-12);
    let problem = Problem::balanced(6, 15.0, &mut cells.stream("problem"));

    for (name, eta) in [
        ("normalised", 0.3),
        ("normalised", 3.0),
        ("normalised", 40.0),
        ("plain", 0.3),
    ] {
        let mut method = normalised(&problem, 1.0, eta);
        let mut decay = late_decay(&trace(&mut method, 1e-26, 100_000));
        let effective = problem.rate(eta) / method.squared_norm();
        if name == "plain" {
            decay = late_decay(&trace(&mut Plain::new(&problem, effective), 1e-26, 100_000));
        }
        let modes =
            (0..5).map(|index| (1.0 - effective * problem.projected_eigenvalue(index)).abs());
        let predicted = log(modes.fold(0.0, f64::max));

        let run = cells.run(
            "linear",
            &format!("method={name} dimension=6 condition=15 rate={eta}"),
            &[],
        );
        run.assert("decay", decay);
        run.assert("decay-predicted", predicted);
        run.assert("rate-error", ((decay - predicted) / predicted).abs());
    }
}

#[test]
fn a_run_that_does_not_converge_has_an_infinite_rate_error() {
    // On the plateau, the effective rate is above the stability limit of gradient descent.
    let run = Cells::new(&PAPER).run(
        "linear",
        "method=plain dimension=12 condition=100 rate=3",
        &[],
    );
    run.assert("rate-error", f64::INFINITY);
}

#[test]
fn effective_rates_are_measured_below_on_and_beyond_the_plateau() {
    let cells = Cells::new(&PAPER);
    let problem = Problem::dense(14, 12.0, &mut cells.stream("problem"));
    let omega = problem.omega(1.0);
    let [_, mu] = problem.projected_ends();
    // As |u| = |w₀| = 1, the effective η is the nominal one divided by |w|².
    let final_squared_norm = |eta, fraction, budget| {
        let mut method = normalised(&problem, 1.0, eta);
        trace(&mut method, fraction, budget);
        method.squared_norm()
    };
    let axes = "dimension=14 condition=12 small-rate=0.05";
    let run = cells.run("effective", &format!("method=normalised {axes}"), &[]);

    let squared_norm = final_squared_norm(0.05, 1e-8, 100_000);
    let error = problem.first_error();
    run.assert("kept", 1.0 / squared_norm);
    run.assert(
        "kept-growth",
        (squared_norm - 1.0) * 12.0 / (0.05 * problem.product(&error, &error)),
    );

    let mut plateau =
        [3.0, 10.0, 30.0].map(|eta| eta / final_squared_norm(eta, 1e-16, 60 * 12) * mu / 12.0);
    plateau.sort_by(f64::total_cmp);
    run.assert("plateau-least", plateau[0]);
    run.assert("plateau-largest", plateau[2]);

    let eta = 100.0 * omega;
    run.assert(
        "beyond",
        eta / final_squared_norm(eta, 0.0, 200) / (omega / eta),
    );
    let [fewer, more] = [10.0 * omega, eta].map(|eta| {
        steps(&mut normalised(&problem, 1.0, eta), 1e-8, 100_000).expect("it converges")
    });
    run.assert("growth", log10(more as f64 / fewer as f64));

    let held = cells.run("effective", &format!("method=held {axes}"), &[]);
    held.assert("plateau-least", 3.0 * mu / 12.0);
    held.assert("plateau-largest", 30.0 * mu / 12.0);
    held.assert("beyond", 1e4 * omega);
    held.assert("growth", f64::INFINITY);
}
