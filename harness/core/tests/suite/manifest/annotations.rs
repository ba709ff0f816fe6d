//! Optional keys, and the conclusion that is computed from them.

use harness_core::claims::{
    Conclusion, Evidence, Finding, Holds, Measured, Measurement, Reason, RowKind, Verdict,
    excuse_changed_grid, judge_at,
};
use harness_core::manifest::{
    Manifest, judge_apart, leave_untested, override_axis, parse, parse_documented,
};
use harness_core::{Axes, Size, Value};

/// A manifest with only the required keys.
const MINIMAL: &str = r#"
schema = 2
[paper]
title = "Small"
[defaults]
estimand = "mean"
[[experiment]]
name = "e"
replicates = 4
axes = { method = ["a", "b"], n = [1, 2] }
scalars = { x = "x" }
[[claim]]
id = "C1"
kind = "headline"
says = "One."
all = [{ name = "x", experiment = "e", metric = "x", combine = "max", at-most = 1 }]
[[claim]]
id = "C2"
kind = "headline"
says = "Two."
all = [{ name = "fit", experiment = "e", statistic = "fit", at-most = 1 }]
"#;

fn text(paper: &str, end: &str) -> String {
    MINIMAL.replace("[defaults]", &format!("{paper}\n[defaults]")) + end
}

fn with(paper: &str, end: &str) -> Manifest {
    parse("small.toml", &text(paper, end)).unwrap_or_else(|problems| panic!("{problems}"))
}

fn conclusion(manifest: &Manifest, verdicts: [Verdict; 2], size: Size) -> Conclusion {
    let finding = |(id, verdict): (&str, Verdict)| Finding {
        claim: id.to_owned(),
        verdict,
        ..Finding::default()
    };
    let findings: Vec<Finding> = ["C1", "C2"]
        .into_iter()
        .zip(verdicts)
        .map(finding)
        .collect();
    Conclusion::new(manifest, &Evidence::default(), &findings, size)
}

const PASS: [Verdict; 2] = [Verdict::Reproduced; 2];

#[test]
fn documentation_is_required_only_on_request() {
    let problems = parse_documented("small.toml", MINIMAL, &[]).expect_err("it is undocumented");
    let message = problems.to_string();
    let keys = "authors year venue summary basis coverage question source sheet tolerance";
    for key in keys.split(' ') {
        assert!(message.contains(&format!("missing key `{key}`")), "{key}");
    }
    assert!(message.contains("the claim has no control"));
}

#[test]
fn the_first_matching_rule_gives_the_answer() {
    use Verdict::{Inconclusive, NotReproduced, Reproduced, Untested};
    let own = "scope = { as-published = \"A.\" }";
    let small = "scope = { stand-ins = \"B.\" }";
    let other = "scope = { not-run = \"C.\" }";
    for (scope, verdicts, answer) in [
        (other, [NotReproduced; 2], "Not tested as published"),
        (other, PASS, "Not tested as published"),
        (own, [Untested; 2], "Not tested"),
        (own, [NotReproduced, Untested], "No"),
        (own, [NotReproduced, Inconclusive], "Partly"),
        (small, [Reproduced, NotReproduced], "Partly"),
        (own, [Reproduced, Inconclusive], "Undecided"),
        (small, PASS, "Yes, on smaller problems"),
        (own, [Reproduced, Untested], "Yes"),
        ("", PASS, "Yes, in these tests"),
    ] {
        let found = conclusion(&with(scope, ""), verdicts, Size::Quick);
        assert_eq!(found.answer.name(), answer, "{scope} {verdicts:?}");
    }
}

#[test]
fn the_scope_depends_on_size_grid_and_claims() {
    let scope = "scope = { stand-ins = \"A.\", as-published = \"B.\", from = \"paper\" }";
    let manifest = with(scope, "");
    let at = |manifest: &Manifest, size| {
        let found = conclusion(manifest, PASS, size);
        (found.answer, found.scope)
    };
    assert_eq!(
        at(&manifest, Size::Quick),
        (Holds::YesOnSmallerProblems, "A.".into())
    );
    assert_eq!(at(&manifest, Size::Paper), (Holds::Yes, "B.".into()));
    let late = with(
        "scope = { not-run = \"A.\", stand-ins = \"B.\", from = \"paper\" }",
        "",
    );
    assert_eq!(
        at(&late, Size::Quick),
        (Holds::NotTestedAsPublished, "A.".into())
    );
    assert_eq!(
        at(&late, Size::Paper),
        (Holds::YesOnSmallerProblems, "B.".into())
    );
    let unscoped = (Holds::YesInTheseTests, String::new());
    let mut varied = manifest.clone();
    override_axis(&mut varied, Size::Paper, "e", "n", vec![5.into(), 6.into()]).expect("an axis");
    assert_eq!(at(&varied, Size::Paper), unscoped);
    let mut subset = manifest;
    subset.claims.pop();
    assert_eq!(at(&subset, Size::Paper), unscoped);
}

#[test]
fn counts_mark_revised_claims() {
    let manifest = with(
        "",
        "revised = { change = \"Looser.\", earlier-result = \"2\" }",
    );
    assert_eq!(manifest.claims[1].revisions[0].earlier_result, "2");
    let found = conclusion(
        &manifest,
        [Verdict::Inconclusive, Verdict::Reproduced],
        Size::Quick,
    );
    assert_eq!(
        found.main.to_string(),
        "1 of 2 reproduced, 1 inconclusive (1 revised after first results)"
    );
}

#[test]
fn invalid_annotations_are_refused() {
    let row = |ours: &str| {
        format!("[[published]]\nwhat = \"x\"\nsource = \"s\"\nvalue = \"1\"\nours = \"{ours}\"")
    };
    assert_eq!(with("", &row("{C1.x}")).published[0].ours.0.len(), 1);
    for (text, message) in [
        (text("scope = {}", ""), "exactly one scope"),
        (
            text("scope = { stand-ins = \"A\", as-published = \"B\" }", ""),
            "exactly one scope",
        ),
        (text("", &row("0.9")), "refers to no measurement"),
        (text("", &row("{C9.x}")), "unknown claim"),
        (
            text("", "revised = { earlier-result = \"2\" }"),
            "missing key `change`",
        ),
        (
            MINIMAL.replace("replicates", "looks = 9\nreplicates"),
            "from 1 to 8",
        ),
    ] {
        let problems = parse("small.toml", &text).expect_err(message).to_string();
        assert!(problems.contains(message), "{problems}");
    }
}

#[test]
fn a_custom_statistic_is_untested_without_its_cells() {
    let own = with("", "");
    let untested = |axis: &str, values: Vec<Value>| {
        let mut varied = own.clone();
        override_axis(&mut varied, Size::Quick, "e", axis, values).expect("an axis");
        judge_apart(&own, &mut varied, Size::Quick);
        leave_untested(&mut varied, Size::Quick);
        assert_eq!(varied.claims[0].untested, None);
        varied.claims.remove(1).untested.unwrap_or_default()
    };
    assert_eq!(
        untested("n", vec![7.into()]),
        "`fit` needs two numbers on axis `n`"
    );
    assert_eq!(
        untested("method", vec!["a".into()]),
        "`fit` needs cells with method = b"
    );
    assert_eq!(untested("n", vec![7.into(), 8.into()]), "");

    let verdict = |reason: &str| {
        let row = |replicate| Measurement {
            claim: "C2".into(),
            test: "fit".into(),
            group: Axes::new(),
            kind: RowKind::Claim,
            replicate,
            value: Measured::Worst(Reason::parse(reason)),
        };
        let mut rows = [0, 1, 2, 3].map(row);
        excuse_changed_grid(&own, &mut rows);
        judge_at(&own, Size::Quick, &rows)[1].verdict
    };
    assert_eq!(
        verdict("not a number: check `fit` over 2 cells"),
        Verdict::Untested
    );
    assert_eq!(verdict("diverged at step 3"), Verdict::NotReproduced);
}

#[test]
fn both_words_for_a_direction_are_accepted() {
    for (word, is_higher) in [
        ("lower", false),
        ("smaller", false),
        ("higher", true),
        ("larger", true),
    ] {
        let metric = format!("x = {{ says = \"x\", better = \"{word}\" }} }}");
        let text = text("", "[[claim]]\ntest = \"a beats b\"").replace("x = \"x\" }", &metric);
        let manifest = parse("small.toml", &text).unwrap_or_else(|problems| panic!("{problems}"));
        assert_eq!(
            manifest.claims[2].tests[0].criterion.holds(1.0),
            is_higher,
            "{word}"
        );
    }
}
