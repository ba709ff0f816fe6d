//! Tests against closed forms and naive implementations, and of invalid axis values.

mod demo;
mod descent;
mod geometry;
mod measurements;
mod method;
mod plain;
mod reference;
mod solvers;
mod vectors;

use harness_core::grid;
use harness_core::manifest::read;
use harness_core::{Outcome, Size};
use harness_testkit::one::{continues, point, refuses_nonsense, run};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use sgd_max_margin::PAPER;
use sgd_max_margin::problems::data::{Change, Instance};
use sgd_max_margin::problems::losses::Loss;
use sgd_max_margin::problems::separator::Rows;

const LOSSES: [Loss; 8] = [
    Loss::Logistic,
    Loss::Sigmoid,
    Loss::SmoothExponential,
    Loss::Exponential,
    Loss::Probit,
    Loss::PolynomialTail,
    Loss::GaussianTail,
    Loss::Squared,
];

fn seeded_rng(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

/// Whether two numbers agree to a relative tolerance.
fn close(a: f64, b: f64, relative: f64) -> bool {
    (a - b).abs() <= relative * b.abs()
}

/// Whether two vectors agree, relative to the length of the second.
fn vectors_close(a: &[f64], b: &[f64], relative: f64) -> bool {
    let length = b.iter().map(|b| b * b).sum::<f64>().sqrt();
    a.len() == b.len() && sgd_max_margin::problems::theory::distance(a, b) <= relative * length
}

/// Eight points in the plane: σ = 8.0809256697, w̃ and paths are known.
fn fixed() -> Instance {
    let values = vec![
        -1.0, 3.0, 1.5, 0.5, 2.5, 1.5, 1.8, 2.4, 2.3, 2.1, 2.2, 2.4, 2.7, 2.1, 2.0, 3.0,
    ];
    let rows = Rows {
        dimension: 2,
        values,
    };
    Instance::new(rows, Change::None, &mut seeded_rng(0)).expect("separable")
}

#[test]
fn the_last_batch_takes_the_remaining_rows() {
    let loss = |sampler, batch| {
        let axes = [
            ("sampler", sampler),
            ("batch", batch),
            ("step-factor", "1e-6"),
            ("epochs", "1"),
        ];
        let run = run(&PAPER, "real-data", &axes);
        let last = run.records.curves["loss"].values.last().copied();
        150.0 * std::f64::consts::LN_2 - last.expect("one epoch is recorded")
    };
    // To first order in the step, an epoch over all 150 rows is a step of gradient descent.
    let ratio = loss("cyclic", "100") / loss("full-batch", "1");
    assert!((ratio - 1.0).abs() < 1e-4, "{ratio}");
}

#[test]
fn axes_take_no_nonsense() {
    const POSITIVE: &[f64] = &[0.0, -1.0, 1e-310];
    const COUNT: &[f64] = &[0.0, -1.0, 2.5, 1e300];
    refuses_nonsense(
        &PAPER,
        &[
            ("batch", &[0.0, -1.0, 2.5, 1e300]),
            ("channels", COUNT),
            ("dimension", &[1.0, -1.0, 2.5, 65.0]),
            ("epochs", COUNT),
            ("images", COUNT),
            ("label-noise", &[-0.1, 1.5]),
            ("learning-rate", POSITIVE),
            ("momentum", &[-0.1, 1.5]),
            ("rows", &[2.0, -1.0, 8.5, 1e300]),
            ("scale", &[0.0, -1.0, 1e300]),
            ("start", &[-1.0, f64::INFINITY]),
            ("step", POSITIVE),
            ("step-factor", POSITIVE),
            ("time", COUNT),
            ("weight-decay", &[-0.1, f64::INFINITY]),
        ],
    );
}

#[test]
fn axes_that_do_not_go_together_are_refused() {
    for (experiment, axes, says) in [
        ("rates", "dimension=8", "rows`: must exceed `dimension`"),
        ("rates", "data=gaussian", "rows`: this value of `data` has"),
        (
            "gaussian",
            "data=planted",
            "rows`: this value of `data` requires",
        ),
        ("figure-3", "batch=3", "batch`: must divide"),
        ("batch-size", "batch=5", "batch`: 5 does not divide"),
        ("network", "sampler=adverse", "sampler`: the adverse"),
        ("real-data", "divided=true", "divided`: such steps take"),
    ] {
        let axes: Vec<_> = axes
            .split(' ')
            .filter_map(|axis| axis.split_once('='))
            .collect();
        let manifest = read(&PAPER).expect("a valid manifest");
        let spec = manifest.experiment(experiment).expect("declared");
        let runner = PAPER.runner(&spec.runs).expect("bound");
        let refusal = (runner.validate)(&point(&PAPER, experiment, &axes), spec.schedule_axis());
        let text = refusal.expect_err("they do not go together").to_string();
        assert!(text.starts_with(&format!("axis `{says}")), "{text}");
    }
}

/// A cell that is stopped and continued from its snapshot has the bits of one that was not.
#[test]
fn stopping_and_continuing_changes_nothing() {
    let manifest = read(&PAPER).expect("a valid manifest");
    for name in ["rates", "batch-size", "network", "real-data"] {
        let spec = manifest.experiment(name).expect("declared");
        for point in grid::points(spec, Size::Smoke).iter().step_by(3) {
            continues(&PAPER, name, point, 4, 3);
        }
    }
}

/// Non-separable data must not meet the criteria for separable data.
#[test]
fn contradicted_data_meet_nothing() {
    let axes = [("change", "contradicted"), ("sampler", "full-batch")];
    let run = run(&PAPER, "rates", &axes);
    assert_eq!(run.outcome, Outcome::Done);
    let last = |metric: &str| *run.records.curves[metric].values.last().expect("recorded");
    assert!(last("constant-error") > 1.0 && last("increment-error") > 0.1);
    assert!(last("loss") > 0.5, "its infimum is positive");
}

/// Ten rows with both labels cost 20 ln 2 whatever the weights are.
#[test]
fn a_network_fits_what_can_be_fitted() {
    let loss = |contradictions: &str| {
        let axes = [("epochs", "200"), ("contradictions", contradictions)];
        let run = run(&PAPER, "network", &axes);
        *run.records.curves["loss"].values.last().expect("recorded")
    };
    let minimum = 20.0 * std::f64::consts::LN_2;
    assert!(loss("0") < minimum && loss("10") >= minimum);
}

/// Late in a run the loss is 1/γ² over the sum of all steps, which is about 2s√E for decaying ones.
#[test]
fn a_decaying_step_costs_the_root_of_the_epochs() {
    let loss = |schedule: &str| {
        let axes = [
            ("data", "planted"),
            ("rows", "8"),
            ("sampler", "with-replacement"),
            ("epochs", "40000"),
            ("step-factor", "10"),
            ("schedule", schedule),
        ];
        let run = run(&PAPER, "gaussian", &axes);
        *run.records.curves["loss"].values.last().expect("recorded")
    };
    assert!(close(loss("decaying") / loss("constant"), 100.0, 0.2));
}
