//! Tests against closed forms and published numbers, of invalid grid points, and of statistics on synthetic runs.

mod demo;
mod measurements;
mod method;
mod oracles;
mod own_tables;
mod plain;
mod reference;
mod vectors;

use harness_cell::{Axes, Outcome};
use harness_testkit::one::{point, refuses_nonsense, run};
use harness_testkit::synthetic;
use mspd::PAPER;

#[test]
fn no_axis_takes_nonsense() {
    let counts: &[f64] = &[-1.0, 0.0, 2.5, 1e300, 10_000_000_000.0];
    refuses_nonsense(
        &PAPER,
        &[
            ("nodes", &[-1.0, 0.0, 1.0, 16.5, 1e300, 10_000_000.0]),
            ("pairs", counts),
            ("dimension", counts),
            ("coordinates", counts),
            ("inner", counts),
            ("local-steps", counts),
            ("time", counts),
            ("walls", counts),
            ("horizon", counts),
            ("samples", counts),
            ("descent-steps", counts),
            ("trials", counts),
            ("delay", &[-1.0, -0.5, 1e300, f64::INFINITY]),
            ("epsilon", &[-1.0, 0.0, 1e-310, 1e-5, f64::INFINITY]),
            ("radius", &[-1.0, 0.0, 1e300, f64::INFINITY]),
        ],
    );
}

fn refuse(experiment: &str, axes: &[(&str, &str)]) -> String {
    let runs = if experiment == "hard" {
        "reach"
    } else {
        experiment
    };
    let runner = PAPER.runner(runs).expect("bound");
    let error = (runner.validate)(&point(&PAPER, experiment, axes), None);
    error.expect_err("impossible").to_string()
}

#[test]
fn networks_that_cannot_be_are_refused() {
    let message = refuse("equal-time", &[("graph", "grid"), ("nodes", "15")]);
    assert_eq!(
        message,
        "axis `nodes`: a grid has a square number of nodes, not 15; change `nodes` or `graph`"
    );
    let message = refuse("equal-time", &[("graph", "ring")]);
    assert!(message.starts_with("axis `graph`") && message.contains("cycle"));
    let message = refuse("equal-time", &[("graph", "file:no/such")]);
    assert!(message.starts_with("axis `graph`: no/such: "), "{message}");
    let message = refuse("hard", &[("nodes", "10")]);
    assert!(message.contains("multiple of 3"), "{message}");
}

#[test]
fn the_largest_coordinate_is_taken_of_those_that_there_are() {
    let runner = PAPER.runner("smoothing").expect("bound");
    let axes = point(&PAPER, "accuracy", &[("dimension", "16")]).with("coordinates", 17.0);
    let error = (runner.validate)(&axes, None).expect_err("impossible");
    assert_eq!(error.axis.as_deref(), Some("coordinates"));
    // Coordinates that the function does not feel change nothing for a subgradient method.
    let rounds = |dimension| {
        let axes = [
            ("method", "subgradient"),
            ("coordinates", "16"),
            ("dimension", dimension),
        ];
        run(&PAPER, "fixed-accuracy", &axes).records.scalars["rounds"] as u64
    };
    assert_eq!([rounds("16"), rounds("64")], [16, 16]);
}

#[test]
fn the_number_of_nodes_is_that_of_the_file() {
    let _notes = harness_testkit::capture_file_notes();
    let folder = harness_testkit::tempfile::tempdir().expect("a folder");
    let path = folder.path().join("cycle.txt");
    // A byte-order mark is no part of the first node's name.
    std::fs::write(&path, "\u{feff}1 2\n2 3\n3 4\n4 5\n5 6\n6 1\n").expect("written");
    let graph = format!("file:{}", path.display());
    let wrong = "axis `nodes`: the file's network has 6 nodes, not 144; change `nodes` or `graph`";
    assert_eq!(
        refuse("equal-time", &[("graph", &graph), ("nodes", "144")]),
        wrong
    );
    let message = refuse("hard", &[("graph", &graph), ("nodes", "9")]);
    assert!(message.contains("has 6 nodes, not 9"), "{message}");
    for experiment in ["equal-time", "hard"] {
        let run = run(&PAPER, experiment, &[("graph", &graph), ("nodes", "6")]);
        assert_eq!(run.outcome, Outcome::Done);
    }
}

#[test]
fn a_budget_too_small_for_one_iteration_is_no_result() {
    for method in ["mspd", "chebyshev-descent"] {
        let slow = [
            ("method", method),
            ("delay", "10000"),
            ("descent-steps", "1"),
        ];
        let run = run(
            &PAPER,
            "equal-time",
            &[&slow[..], &[("graph", "path")]].concat(),
        );
        assert_eq!(run.outcome, Outcome::OutOfBudget { step: 0 }, "{method}");
        assert!(run.records.scalars.is_empty());
    }
}

/// A statistic of runs with these axes and scalars.
fn statistic(name: &str, runs: &[(Axes, Vec<(&str, f64)>)]) -> f64 {
    let run = |(axes, scalars): &(Axes, Vec<(&str, f64)>)| {
        let mut run = synthetic::run_with_scalars("", scalars);
        run.cell.axes = axes.clone();
        run
    };
    synthetic::statistic(&PAPER, name, &runs.iter().map(run).collect::<Vec<_>>())
}

#[test]
fn statistics_know_the_laws_that_they_look_for() {
    let names = [
        "time-0", "time-3", "time-10", "time-30", "time-100", "time-300",
    ];
    let of_model = |wrong: f64| {
        let run = |x: f64, gap: f64, factor: f64| {
            let time = |name: &&'static str| {
                let delay: f64 = name[5..].parse().expect("a number");
                let time = 0.9 * x * x + 0.8 * x * delay / gap.sqrt();
                (*name, factor * time)
            };
            let mut scalars: Vec<_> = names.iter().map(time).collect();
            scalars.extend([("inverse-accuracy", x), ("gap", gap)]);
            (Axes::new().with("pairs", x), scalars)
        };
        let runs = [
            run(30.0, 0.03, 1.0),
            run(50.0, 0.01, wrong),
            run(70.0, 0.03, 1.0),
        ];
        statistic("model-factor", &runs)
    };
    assert!((of_model(1.0) - 1.0).abs() < 1e-12);
    assert!(of_model(4.0) > 1.4 && of_model(f64::INFINITY).is_infinite());

    let price = |k: i32, graph: &str, time: f64| {
        let axes = Axes::new().with("pairs", k).with("graph", graph);
        (axes, vec![("time-10", time)])
    };
    let runs = [price(1, "path", 30.0), price(1, "complete", 10.0)];
    let runs = [
        &runs[..],
        &[price(3, "path", 80.0), price(3, "complete", 40.0)],
    ]
    .concat();
    assert!((statistic("price-fall", &runs) - 2.0 / 3.0).abs() < 1e-12);

    // D rounds of one subgradient: at Δτ = 100 the slope is nearly ½.
    let rounds = |dimension: f64| {
        let scalars = [
            ("rounds", dimension),
            ("rounds-per-dimension", 1.0),
            ("inverse-accuracy", 2.0 * dimension.sqrt()),
            ("samples", 1.0),
        ];
        (Axes::new().with("dimension", dimension), scalars.to_vec())
    };
    let slope = statistic("time-in-dimension", &[16.0, 256.0].map(rounds));
    assert!((slope - 0.479).abs() < 0.001, "{slope}");
    let twice = statistic("time-in-inverse-accuracy", &[16.0, 256.0].map(rounds));
    assert!((twice - 2.0 * slope).abs() < 1e-12, "{twice}");
    // What cannot be told from one value is no number, and so meets nothing.
    assert!(statistic("time-in-dimension", &[rounds(16.0)]).is_nan());
    assert!(statistic("price-fall", &runs[..2]).is_nan());
}
