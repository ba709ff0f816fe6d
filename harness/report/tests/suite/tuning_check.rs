//! The warnings about tuning, on losses that are formulas.

use harness_core::manifest::parse_with;
use harness_core::run::{Curve, Records};
use harness_core::{Cell, Outcome, Run, RunTable, Size, Value, grid};
use harness_report::{Context, Origin, PaperReport, Results, tuning_warnings};
use harness_study_core::StudyPlugin;
use libm::{exp, log10};

const RATIO: &str = r#"ratio = "loss", numerator = { method = "new" }, denominator = { method = "old" }, below = 1"#;
const WIDE: &str = "[0.003, 0.01, 0.03, 0.1, 0.3, 1, 3]";
const FAILED: f64 = -1.0;
const TOO_SLOW: f64 = -2.0;

fn paper(grid: &str, test: &str) -> String {
    format!(
        r#"[[experiment]]
name = "runs"
axes = {{ method = ["new", "old"], lr = {grid}, steps = 2 }}
tune = "lr"
tune-on = "loss"
replicates = 10
record = {{ every = 1 }}
metrics = {{ loss = "the loss", score = "ten over the loss" }}
[[claim]]
id = "C1"
says = "The new method is better."
experiment = "runs"
estimand = "median"
all = [{{ {test} }}]"#
    )
}

fn study(grid: &str) -> String {
    format!(
        r#"[study]
command = "train {{method}} {{lr}} {{seed}}"
axes = {{ method = ["new", "old"], lr = {grid} }}
replicates = 10
metrics = {{ loss = "lower", score = "higher" }}
[[claim]]
test = "new beats old"
tune = "lr"
confirm = 0"#
    )
}

/// Returns the loss from the step size, the last digit of the replicate and the step. It is NaN for a divergence.
type Loss = fn(f64, u32, u64) -> f64;

fn bowl(lr: f64, best: f64, minimum: f64) -> f64 {
    let distance = log10(lr / best);
    minimum * (1.0 + distance * distance)
}

/// Simulates a run, in which the new method has its minimum of 1 at 0.01.
fn run(cell: Cell, old: Loss) -> Run {
    let tuned = ["lr", "beta", "k"]
        .iter()
        .find_map(|name| cell.axes.get(name));
    let lr = tuned.and_then(Value::as_f64).expect("a number");
    let is_new = cell.axes.get("method") == Some(&"new".into());
    let digit = cell.replicate % 10;
    let noise = exp(0.002 * f64::from(if is_new { digit } else { digit * 7 % 10 }));
    let losses = [1, 2].map(|step| {
        if is_new {
            bowl(lr, 0.01, 1.0)
        } else {
            old(lr, digit, step)
        }
    });

    let outcome = match losses[1] {
        FAILED => Outcome::Failed {
            message: "no memory".to_owned(),
        },
        TOO_SLOW => Outcome::OutOfBudget { step: 2 },
        loss if loss.is_nan() => Outcome::Diverged { step: 2 },
        _ => Outcome::Done,
    };
    let mut records = Records::default();
    if outcome == Outcome::Done {
        let losses = losses.map(|loss| loss * noise);
        for (name, values) in [("loss", losses), ("score", losses.map(|loss| 10.0 / loss))] {
            let curve = Curve {
                steps: vec![1, 2],
                values: values.to_vec(),
            };
            records.curves.insert(name.to_owned(), curve);
        }
    }
    Run {
        cell,
        outcome,
        records,
    }
}

/// Returns the verdict, followed by the warnings and the concern that withholds it. The first page has the warnings too.
fn check(body: &str, old: Loss) -> String {
    let text = format!("schema = 2\npaper.title = \"Tuned\"\n{body}\n");
    let manifest = parse_with("tuned/paper.toml", &text, &[&StudyPlugin])
        .unwrap_or_else(|problems| panic!("{problems}"));
    let cells = grid::cells(&manifest, Size::Quick).into_iter();
    let runs = RunTable::new(cells.map(|cell| run(cell, old)).collect());
    let results = Results::measure(
        &manifest,
        &PaperReport,
        &[],
        Size::Quick,
        &runs,
        &Context::default(),
    );

    let mut lines = tuning_warnings(&manifest, Size::Quick, &results.report, &results.claims);
    let files = results
        .render(&PaperReport, &Origin::committed("tuned", Size::Quick), None)
        .expect("the templates fit");
    let page = String::from_utf8_lossy(&files["README.md"]);
    let page = page.replace("of [C1](claims/C1.md)", "of C1");
    let claims = String::from_utf8_lossy(&files["claims.json"]);
    let has_own = lines.iter().any(|warning| warning.contains("of C1"));
    assert!(!has_own || claims.contains("\"warnings\""), "{claims}");
    for warning in &lines {
        assert_eq!(
            page.matches(warning.as_str()).count(),
            1,
            "{warning}: {page}"
        );
    }
    let finding = &results.claims[0];
    lines.insert(0, finding.verdict.name().to_owned());
    lines.extend(finding.raised.map(|_| finding.cause.clone()));
    lines.join(". ")
}

#[track_caller]
fn assert_warns(text: &str, verdict: &str, cause: &str, remedy: &str) {
    assert!(
        text.starts_with(verdict) && text.contains(cause) && text.contains(remedy),
        "{text}"
    );
}

#[test]
fn an_edge_matters_only_if_a_wider_grid_could_overturn_the_verdict() {
    let narrow = "[0.001, 0.003, 0.01, 0.03]";
    let on_score = RATIO.replace("loss", "score").replace("below", "above");
    let across_tasks = study(narrow).replace(
        "{seed}\"\naxes = {",
        "{task} {seed}\"\ntasks = \"task\"\naxes = { task = [1, 2, 3, 4, 5, 6, 7],",
    );
    for body in [
        paper(narrow, RATIO),
        paper(narrow, &on_score),
        study(narrow),
        across_tasks,
    ] {
        let falling = check(&body, |lr, _, _| 0.1 / lr);
        assert_warns(
            &falling,
            "inconclusive",
            "edge of its grid",
            "add 0.09 and 0.3 for `method=old`, or add `accept = \"grid-edge\"`",
        );
        let accepted = format!("{body}\naccept = \"grid-edge\"");
        assert_eq!(check(&accepted, |lr, _, _| 0.1 / lr), "reproduced");
        assert_eq!(check(&body, |lr, _, _| 0.01 / lr), "not reproduced");
        assert_eq!(check(&body, |lr, _, _| 2.0 + 1e-5 / lr), "reproduced");
    }
}

#[test]
fn an_open_edge_of_the_losing_method_withholds_a_refutation() {
    let grid = "[0.001, 0.003, 0.01, 0.03]";
    for body in [
        paper(grid, &RATIO.replace("below", "above")),
        study(grid).replace("new beats old", "old beats new"),
    ] {
        let text = check(&body, |lr, _, _| 2000.0 * lr);
        assert_warns(
            &text,
            "inconclusive",
            "edge of its grid",
            "add 0.0001 and 0.0003",
        );
    }
}

#[test]
fn a_value_that_rare_divergence_ruled_out_is_named() {
    let old: Loss = |lr, digit, _| {
        if lr > 0.05 && digit == 3 {
            f64::NAN
        } else {
            bowl(lr, 1.0, 0.5)
        }
    };
    let body = paper(WIDE, RATIO);
    let remedy = "add `lr = 1` to the claim's `denominator` in the manifest.";
    assert_warns(
        &check(&body, old),
        "reproduced",
        "`lr=1` for `method=old`",
        remedy,
    );
    let named = body.replace("method = \"old\"", "method = \"old\", lr = 1");
    assert_eq!(check(&named, old), "not reproduced");

    let accept = "accept = \"diverged-runs\"";
    assert_warns(
        &check(&study(WIDE), old),
        "inconclusive",
        "ruled out",
        accept,
    );
    assert_eq!(
        check(&format!("{}\n{accept}", study(WIDE)), old),
        "not reproduced"
    );
}

#[test]
fn a_claim_about_an_earlier_step_is_checked_there() {
    let body = paper(WIDE, &format!("{RATIO}, at = {{ step = 1 }}"));
    let text = check(&body, |lr, _, step| {
        bowl(lr, if step == 1 { 1.0 } else { 0.01 }, 0.5)
    });
    assert_warns(
        &text,
        "reproduced",
        "reads `loss at step 1`",
        "`--set runs.steps=1`.",
    );
    assert_eq!(check(&body, |lr, _, _| bowl(lr, 0.01, 2.0)), "reproduced");
}

#[test]
fn a_coarse_grid_is_found_under_any_test() {
    let old: Loss = |lr, _, step| (lr / 0.03).max(0.03 / lr) / step as f64;
    for test in [
        r#"metric = "loss", at-most = 1"#,
        r#"metric = "score", at-least = 10"#,
        r#"metric = "loss", at-most = 1, estimand = "mean""#,
    ] {
        let test = format!("{test}, where = {{ method = \"old\" }}");
        let text = check(&paper("[0.0001, 0.001, 0.01, 0.1, 1, 10]", &test), old);
        assert_warns(&text, "not reproduced", "so coarse", "0.03");
        assert_eq!(check(&paper(WIDE, &test), old), "reproduced");
    }
}

#[test]
fn a_lost_grid_is_moved_away_from_its_failure() {
    let body = paper("[0.003, 0.01, 0.03]", RATIO);
    let slow = check(&body, |_, _, _| TOO_SLOW);
    assert_warns(
        &slow,
        "",
        "ran out of budget",
        "try 0.09 and 0.3 for `method=old`.",
    );
    let both = check(
        &body,
        |lr, _, _| if lr > 0.02 { f64::NAN } else { TOO_SLOW },
    );
    assert_warns(
        &both,
        "",
        "diverged or ran out",
        "try 0.017 for `method=old`.",
    );
    for body in [body, study("[0.003, 0.01, 0.03]")] {
        let text = check(&body, |_, _, _| f64::NAN);
        assert_warns(
            &text,
            "",
            "diverged at every `lr`",
            "try 0.0003 and 0.0009 for `method=old`.",
        );
    }
}

#[test]
fn a_failed_pilot_and_an_idle_combine_are_not_silent() {
    let text = check(
        &paper(WIDE, RATIO),
        |lr, _, _| if lr > 2.0 { FAILED } else { 2.0 },
    );
    assert_warns(
        &text,
        "untested",
        "leave out `method=old`",
        "remove `lr=3`.",
    );

    let worst = r#"metric = "loss", combine = "max", at-most = 2, where = { method = "new" }"#;
    let values = format!("lr = {WIDE}");
    assert_warns(
        &check(&paper(WIDE, worst), |_, _, _| 2.0),
        "reproduced",
        "has no effect",
        &values,
    );
    let named = worst.replace("\"new\"", &format!("\"new\", {values}"));
    assert_eq!(check(&paper(WIDE, &named), |_, _, _| 2.0), "not reproduced");
}

#[test]
fn only_zero_or_a_declared_limit_ends_an_axis() {
    let rising: Loss = |lr, _, _| 1.5 * lr;
    let falling: Loss = |lr, _, _| 1.5 / (lr + 0.01);
    let cases = [
        ("[1, 10, 100]", rising, "at-least = 1"),
        ("[1, 2, 4]", rising, "at-least = 1"),
        ("[0.01, 0.1, 1]", falling, "at-most = 1"),
        ("[0, 0.01, 0.1, 1]", falling, "at-most = 1"),
    ];
    for (grid, old, range) in cases {
        // The old method alone is at an edge.
        let own = "metric = \"loss\", where = { method = \"old\" }, above = 1";
        let study = study(grid).replace("new beats old", "old reaches 1");
        for (body, name) in [paper(grid, own), study]
            .into_iter()
            .flat_map(|body| ["lr", "beta", "k"].map(|name| (body.clone(), name)))
        {
            let body = body.replace("lr", name);
            let entry = format!("{{ name = \"{name}\", {range} }}");
            let text = check(&body, old);
            assert_warns(
                &text,
                "inconclusive",
                "edge of its grid",
                &format!("write it as `{entry}` in `tune`"),
            );

            let declared = body.replace(&format!("tune = \"{name}\""), &format!("tune = {entry}"));
            let text = check(&declared, old);
            assert!(
                !text.contains("C1") && !text.starts_with("inconclusive"),
                "{text}"
            );
        }
    }
}

#[test]
fn a_linear_grid_is_widened_several_times_over() {
    let text = check(&study("[0.001, 0.002, 0.003, 0.004, 0.005]"), |lr, _, _| {
        0.1 / lr
    });
    assert_warns(
        &text,
        "inconclusive",
        "edge of its grid",
        "add 0.01 and 0.04 for `method=old`,",
    );
}

#[test]
fn an_axis_of_integers_needs_nothing_between_them() {
    let old: Loss = |lr, _, _| {
        if lr > 2.0 {
            f64::NAN
        } else {
            3.0 / (lr * lr * lr)
        }
    };
    let body = paper(
        "[1, 2, 3]",
        "metric = \"loss\", where = { method = \"old\" }, above = 0.3",
    );
    let entry = "{ name = \"lr\", whole = true }";
    assert_warns(&check(&body, old), "reproduced", "add 2.4 for", entry);
    let declared = check(
        &body.replace("tune = \"lr\"", &format!("tune = [{entry}]")),
        old,
    );
    assert!(!declared.contains("C1"), "{declared}");
}

#[test]
fn a_comparison_of_rounding_errors_is_untested() {
    let native = |tolerance: &str, test: &str| {
        let body = paper(WIDE, test);
        let body = format!(
            "paper.native-arithmetic = {{ relative = 1e-9, absolute = {tolerance} }}\n{body}"
        );
        check(&body, |lr, _, _| bowl(lr, 0.01, 2.0))
    };
    // The losses are about 1 and 2.
    let difference = RATIO
        .replace("ratio", "difference")
        .replace("below = 1", "below = 0");
    for test in [RATIO, &RATIO.replace("below", "above"), &difference] {
        assert!(native("3", test).starts_with("untested"), "{test}");
        assert!(!native("1.5", test).starts_with("untested"), "{test}");
    }
    let agreement = difference.replace("below = 0", "within = [-5, 5]");
    assert!(native("3", &agreement).starts_with("reproduced"));
}
