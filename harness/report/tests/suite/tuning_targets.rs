//! The warnings about tuning and estimands where a claim reads a target, on curves that are formulas.

use harness_core::manifest::parse_with;
use harness_core::run::{Curve, Records};
use harness_core::{Cell, Outcome, Run, RunTable, Size, Value, grid};
use harness_report::{Context, Origin, PaperReport, Results, tuning_warnings};
use harness_study_core::StudyPlugin;

const PAPER: &str = r#"[[experiment]]
name = "runs"
axes = { method = ["new", "old"], lr = [0.001, 0.01, 0.1], steps = 40 }
tune = "lr"
tune-on = "loss"
replicates = 8
record = { every = 1 }
metrics = { loss = "the loss" }
[[claim]]
id = "C1"
says = "The new method is faster."
experiment = "runs"
estimand = "median"
all = [{ ratio = "needed", numerator.method = "new", denominator.method = "old", below = 1 }]"#;

const STUDY: &str = r#"[study]
command = "train {method} {lr} {seed}"
axes = { method = ["new", "old"], lr = [0.001, 0.01, 0.1] }
replicates = 8
step = "epoch"
metrics = { loss = "lower" }
[[claim]]
test = "new beats old on needed"
tune = "lr"
confirm = 0"#;

/// Returns the baseline's loss from the step size, the last digit of the replicate and the step. The run has converged
/// at the first step without one.
type Loss = fn(f64, u32, u64) -> Option<f64>;

/// Returns a loss that drops from 1 to its floor at a step.
const fn drop_at(arrival: u64, floor: f64, step: u64) -> f64 {
    if step < arrival { 1.0 } else { floor }
}

/// Simulates a run. The new method reaches the level after 10 steps at every step size.
fn run(cell: Cell, old: Loss) -> Run {
    let lr = cell
        .axes
        .get("lr")
        .and_then(Value::as_f64)
        .expect("a number");
    let is_new = cell.axes.get("method") == Some(&"new".into());
    let digit = cell.replicate % 8;
    let loss = |step| {
        if is_new {
            Some(drop_at(10, 0.05, step))
        } else {
            old(lr, digit, step)
        }
    };
    let noise = 1.0 + 1e-3 * f64::from(digit);
    let values: Vec<f64> = (1..=40).map_while(loss).map(|it| it * noise).collect();

    let step = values.len() as u64 + 1;
    let curve = Curve {
        steps: (1..step).collect(),
        values,
    };
    Run {
        cell,
        outcome: if step > 40 {
            Outcome::Done
        } else {
            Outcome::Converged { step }
        },
        records: Records {
            curves: [("loss".to_owned(), curve)].into(),
            ..Records::default()
        },
    }
}

/// Returns the verdict followed by the warnings and the concern that withholds it, and the first page.
fn check(body: &str, old: Loss) -> (String, String) {
    let target = "targets.needed = { metric = 'loss', at-most = 0.1 }";
    let text = format!("schema = 2\npaper.title = 'Tuned'\n{target}\n{body}\n");
    let manifest = parse_with("tuned/paper.toml", &text, &[&StudyPlugin])
        .unwrap_or_else(|problems| panic!("{problems}"));
    let target = &manifest.experiments[0].targets[0];
    let runs = grid::cells(&manifest, Size::Quick).into_iter().map(|cell| {
        let mut run = run(cell, old);
        target
            .derive(&run.outcome, &mut run.records)
            .expect("a cost");
        run
    });
    let runs = RunTable::new(runs.collect());
    let results = Results::measure(
        &manifest,
        &PaperReport,
        &[],
        Size::Quick,
        &runs,
        &Context::default(),
    );

    let mut lines = tuning_warnings(&manifest, Size::Quick, &results.report, &results.claims);
    let finding = &results.claims[0];
    lines.insert(0, finding.verdict.name().to_owned());
    lines.extend(finding.raised.map(|_| finding.cause.clone()));
    let files = results.render(&PaperReport, &Origin::committed("tuned", Size::Quick), None);
    let page =
        String::from_utf8_lossy(&files.expect("the templates fit")["README.md"]).into_owned();
    (lines.join(". "), page)
}

#[track_caller]
fn assert_has(text: &str, phrases: &[&str]) {
    assert!(
        text.starts_with(phrases[0]) && phrases.iter().all(|it| text.contains(it)),
        "{text}"
    );
}

fn on_target(body: &str) -> String {
    body.replace("tune-on = \"loss\"", "tune-on = \"needed\"")
}

#[test]
fn a_baseline_that_was_tuned_for_another_metric_is_named_if_that_decides() {
    // The largest step size arrives first, but the middle one ends lowest.
    fn old(fastest: u64, lr: f64, step: u64) -> f64 {
        match lr {
            0.1 => drop_at(fastest, 0.09, step),
            0.01 => drop_at(30, 0.01, step),
            _ => drop_at(35, 0.09, step),
        }
    }
    let study = STUDY.replace("replicates", "tune-on = \"loss\"\nreplicates");
    for body in [PAPER, &study] {
        let (text, _) = check(body, |lr, _, step| Some(old(5, lr, step)));
        let fact = "tuned on `loss`, but C1 reads `needed`";
        assert_has(
            &text,
            &[
                "reproduced",
                fact,
                "`lr=0.1` for `method=old`",
                "`tune-on = \"needed\"`",
            ],
        );
        let (text, _) = check(&on_target(body), |lr, _, step| Some(old(5, lr, step)));
        assert_has(&text, &["not reproduced"]);
        let (text, _) = check(body, |lr, _, step| Some(old(25, lr, step)));
        assert!(
            text.starts_with("reproduced") && !text.contains(fact),
            "{text}"
        );
    }

    // Here the claim reads the final loss of a baseline that was tuned for speed.
    let body = on_target(PAPER).replace("ratio = \"needed\"", "ratio = \"loss\"");
    let (text, _) = check(&body, |lr, _, step| Some(old(5, lr, step)));
    assert_has(
        &text,
        &[
            "reproduced",
            "but C1 reads `loss`",
            "add `lr = 0.01` to the claim's `denominator`",
        ],
    );
}

#[test]
fn a_missing_cost_does_not_hide_the_edge_of_the_grid() {
    const EDGE: [&str; 3] = [
        "inconclusive",
        "edge of its grid",
        "add 1 and 10 for `method=old`",
    ];
    for body in [PAPER, &on_target(PAPER), STUDY] {
        let (text, _) = check(body, |lr, _, step| Some(libm::exp(-0.5 * lr * step as f64)));
        assert_has(&text, &EDGE);
        let (text, _) = check(body, |_, _, _| Some(1.0));
        assert!(!text.contains("edge"), "{text}");
    }

    // One run of the best setting never arrives, so the mean is infinite.
    let (text, _) = check(STUDY, |lr, digit, step| {
        Some(drop_at(
            if lr > 0.05 && digit > 0 { 30 } else { 99 },
            0.05,
            step,
        ))
    });
    assert_has(&text, &EDGE);
}

#[test]
fn a_candidate_that_converged_after_its_last_value_is_named() {
    let body = PAPER.replace("ratio = \"needed\"", "ratio = \"loss\"");
    let (text, _) = check(&body, |lr, _, step| {
        (lr < 0.05 || step < 3).then_some(drop_at(30, 0.09, step))
    });
    assert_has(
        &text,
        &[
            "reproduced",
            "stopped as converged",
            "`lr=0.1` for `method=old`",
        ],
    );
}

#[test]
fn a_mean_of_ratios_that_decides_withholds_the_verdict() {
    // Six ratios of 2.5 and two of 0.25.
    let old: Loss = |_, digit, step| Some(drop_at(if digit < 2 { 40 } else { 4 }, 0.05, step));
    let body = on_target(PAPER).replace("below", "above");
    let (text, _) = check(&body.replace("median", "mean"), old);
    let accept = "accept = \"mean-of-ratios\"";
    assert_has(&text, &["inconclusive", "geometric mean", accept]);
    let accepted = format!("{}\n{accept}", body.replace("median", "mean"));
    assert_has(&check(&accepted, old).0, &["reproduced"]);
    assert!(!check(&body, old).0.contains("mean of ratios"));
}
