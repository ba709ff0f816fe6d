//! Statements, and the answer that is computed from them.

use harness_core::claims::Verdict::{
    Inconclusive as OPEN, NotReproduced as FAIL, Reproduced as PASS, Untested as ABSENT,
};
use harness_core::claims::{
    Conclusion, Confirmation, Evidence, Finding, FullSizeReport, FullSizeStatement, Holds, Kind,
    Measured, Measurement, RowKind, Verdict, judge_at,
};
use harness_core::manifest::{Manifest, evidence, leave_untested, override_axis, parse};
use harness_core::{Axes, Paper, Size, Value};

const TESTS: &str =
    r#"all = [{ name = "x", experiment = "e", metric = "x", estimand = "mean", at-most = 1 }]"#;

/// Three statements with the claims C0, C1 and C2. C3 is in none.
fn text(edits: &[(&str, &str)]) -> String {
    let claims = [0, 1, 2, 3]
        .map(|id| format!("[[claim]]\nsays = \"It is small.\"\nid = \"C{id}\"\n{TESTS}\n"));
    let text = r#"
schema = 2
paper = { title = "Small", scope = { as-published = "All of it." } }
experiment = [{ name = "e", replicates = 4, axes = { n = 1 }, scalars = { x = "x" } }]
statement = [
  { says = "A.", claims = "C0", setting = "authors", central = true },
  { says = "B.", claims = "C1", setting = "authors" },
  { says = "C.", claims = "C2", setting = "authors" },
]
"#;
    edits
        .iter()
        .fold(text.to_owned() + &claims.concat(), |text, (old, new)| {
            assert!(text.contains(old), "{old}");
            text.replacen(old, new, 1)
        })
}

fn manifest(edits: &[(&str, &str)]) -> Manifest {
    parse("small.toml", &text(edits)).unwrap_or_else(|problems| panic!("{problems}"))
}

/// Adds keys to the claim of the central statement.
fn central_claim_with(keys: &str) -> Manifest {
    manifest(&[("id = \"C0\"", &format!("id = \"C0\"\n{keys}"))])
}

fn findings(verdicts: [Verdict; 4]) -> [Finding; 4] {
    [0, 1, 2, 3].map(|id| Finding {
        claim: format!("C{id}"),
        verdict: verdicts[id],
        ..Finding::default()
    })
}

fn conclude(manifest: &Manifest, verdicts: [Verdict; 4]) -> Conclusion {
    Conclusion::new(
        manifest,
        &Evidence::default(),
        &findings(verdicts),
        Size::Paper,
    )
}

/// Concludes a quick run, given the verdicts of the committed full-size report.
fn conclude_quick(manifest: &Manifest, quick: &[Finding], full: [Verdict; 4]) -> Conclusion {
    let rows = conclude(manifest, full).statements.into_iter();
    let statements = rows.map(|row| FullSizeStatement {
        verdict: row.verdict,
        is_partial: row.is_partial,
        is_retest_open: row.is_retest_open,
        runs: row.runs,
        measured: "numbers".to_owned(),
        ..FullSizeStatement::default()
    });
    let evidence = Evidence {
        full_size: Some(FullSizeReport {
            statements: statements.collect(),
            ..FullSizeReport::default()
        }),
        ..Evidence::default()
    };
    Conclusion::new(manifest, &evidence, quick, Size::Quick)
}

#[test]
fn texts_that_the_page_would_not_show_get_a_warning_but_stay_valid() {
    let warnings = |old: &str, new: &str| {
        manifest(&[(old, new)]);
        let paper = Paper {
            slug: "small",
            manifest: text(&[(old, new)]).leak(),
            experiments: &[],
            checks: &[],
        };
        let problems = evidence(&paper, "small.toml", &[]).err();
        problems.map_or_else(String::new, |problems| problems.to_string())
    };
    for (keys, expected) in [
        ("intro = 'It is {C0.x}.'", "`intro` takes no references"),
        (
            "summary = 'It is `{e/n}`.'",
            "`summary` takes no references",
        ),
        ("try = 'Vary it.'", "`try` appears only on the short page"),
        (
            "method-heading = 'A'",
            "`method-heading` appears only on the short page",
        ),
        (
            "why = 'So.', method-heading = 'A'",
            "heads an empty section",
        ),
        (
            r#"trust = "Rely on:\n\n- a\n- b""#,
            "`trust` is shown as one paragraph, so its list",
        ),
        (r#"found = "Run\n~~~\na\n~~~""#, "its fenced block becomes"),
        (r#"result = "A\n\n## B""#, "its heading becomes"),
        (
            r#"against-baseline = "[A][a]\n\n[a]: https://a.org""#,
            "its link definition becomes",
        ),
        (r#"trust = "One\n<div> line.\n\n    Two [a](b).""#, ""),
        (r"why = '$\phantom{a}$'", r"no formula that has `\phantom`"),
        (
            r"formula = { latex = '\vphantom{a}', says = 'A.' }",
            r"`\vphantom`",
        ),
        (
            r"intro = 'L^{1/2} \phantom', why = '{C0.x}', try = 'Vary it.'",
            "",
        ),
    ] {
        let found = warnings("paper = {", &format!("paper = {{ {keys},"));
        assert!(
            found.contains(expected) && found.is_empty() == expected.is_empty(),
            "{keys}: {found}"
        );
    }
    assert!(warnings("All of it.", "{C0.x}").contains("`as-published` takes no references"));
}

#[test]
fn a_changed_grid_keeps_no_text_that_quotes_numbers() {
    for key in ["found", "result", "why", "discussion", "try"] {
        let paper = format!("paper = {{ {key} = \"It gave {{C0.x}}.\",");
        let mut manifest = manifest(&[("paper = {", &paper)]);
        assert_eq!(manifest.paper.explanation.passages().len(), 1);

        let values = vec![Value::parse("2")];
        override_axis(&mut manifest, Size::Smoke, "e", "n", values).unwrap();
        let passages = manifest.paper.explanation.passages();
        assert!(passages.is_empty(), "{key}");
    }
}

#[test]
fn the_first_matching_rule_applies_whatever_the_kinds() {
    let mut manifest = manifest(&[]);
    // A failed self-test withholds a Yes, which has a test of its own.
    for kind in [Kind::Headline, Kind::Secondary, Kind::Finding] {
        manifest
            .claims
            .iter_mut()
            .for_each(|claim| claim.kind = kind);
        for ([a, b, c], expected) in [
            ([ABSENT, FAIL, PASS], Holds::NotTestedAsPublished),
            ([FAIL, PASS, PASS], Holds::No),
            ([OPEN, FAIL, PASS], Holds::Partly),
            ([PASS, OPEN, PASS], Holds::Undecided),
            ([PASS, ABSENT, ABSENT], Holds::Undecided),
            ([PASS, PASS, ABSENT], Holds::YesOnSmallerProblems),
            ([PASS, PASS, PASS], Holds::Yes),
        ] {
            assert_eq!(conclude(&manifest, [a, b, c, FAIL]).answer, expected);
        }
    }
}

#[test]
fn a_quick_run_does_not_keep_a_failure_whose_successor_ran_at_full_size() {
    let manifest = manifest(&[
        ("claims = \"C1\"", "claims = [\"C1\", \"C2\"]"),
        ("id = \"C1\"", "id = \"C1\"\nsuperseded-by = \"C3\""),
        ("id = \"C2\"", "id = \"C2\"\nwithdrawn = \"It diverged.\""),
    ]);
    let full = [PASS, FAIL, PASS, PASS];
    assert_eq!(conclude(&manifest, full).statements[1].verdict, ABSENT);
    for (successor, expected) in [(ABSENT, ABSENT), (FAIL, FAIL)] {
        let quick = conclude_quick(&manifest, &findings([PASS, FAIL, PASS, successor]), full);
        assert_eq!(quick.statements[1].verdict, expected);
    }
}

#[test]
fn the_answer_carries_its_setting_and_count() {
    let manifest = manifest(&[("\"C1\", setting = \"authors\"", "\"C1\"")]);
    let ours = conclude(&manifest, [PASS, FAIL, ABSENT, PASS]);
    assert_eq!(ours.headline(), "Partly, in our setting");
    assert_eq!(
        ours.statement_counts().as_deref(),
        Some("1 of 3 statements held, 1 failed, 1 not tested")
    );
    assert_eq!(
        conclude(&manifest, [PASS, FAIL, FAIL, PASS]).headline(),
        "Partly, in the authors’ setting"
    );
    assert_eq!(
        conclude(&manifest, [PASS; 4]).answer,
        Holds::YesOnSmallerProblems
    );
}

#[test]
fn a_failure_stands_until_its_successor_passes() {
    let successor = ("id = \"C0\"", "id = \"C0\"\nsuperseded-by = \"C3\"");
    let unlisted = ("claims = \"C0\"", "claims = \"C3\"");
    for manifest in [manifest(&[successor]), manifest(&[successor, unlisted])] {
        let answers = [PASS, OPEN, ABSENT, FAIL]
            .map(|next| conclude(&manifest, [FAIL, PASS, PASS, next]).answer);
        assert_eq!(answers, [Holds::Yes, Holds::No, Holds::No, Holds::No]);
    }
}

#[test]
fn removing_the_tests_of_a_failed_claim_keeps_the_failure() {
    let manifest = manifest(&[(
        TESTS,
        "untested = \"Too hard.\"\nreclassified = \"It failed.\"",
    )]);
    assert_eq!(
        conclude(&manifest, [ABSENT, PASS, PASS, PASS]).answer,
        Holds::No
    );
}

#[test]
fn a_withdrawn_run_is_no_evidence_either_way() {
    let withdrawn = central_claim_with("withdrawn = \"It diverged.\"");
    let replaced = central_claim_with("withdrawn = \"It diverged.\"\nsuperseded-by = \"C3\"");
    for own in [PASS, FAIL] {
        assert_eq!(
            conclude(&withdrawn, [own, PASS, PASS, PASS]).answer,
            Holds::NotTestedAsPublished
        );
        assert_eq!(
            conclude(&replaced, [own, PASS, PASS, OPEN]).answer,
            Holds::Undecided
        );
    }
}

#[test]
fn a_detached_claim_decides_nothing_but_is_counted() {
    let alone = central_claim_with("detached = \"Our variant.\"");
    let succeeded = central_claim_with("detached = \"Our variant.\"\nsuperseded-by = \"C3\"");
    for own in [PASS, FAIL] {
        let conclusion = conclude(&alone, [own, PASS, PASS, PASS]);
        assert_eq!(conclusion.answer, Holds::NotTestedAsPublished);
        assert!(
            conclusion
                .changes()
                .is_some_and(|text| text.contains("1 detached"))
        );
        assert_eq!(
            conclude(&succeeded, [own, PASS, PASS, OPEN]).answer,
            Holds::Undecided
        );
    }
}

#[test]
fn a_claim_that_did_not_run_prevents_a_plain_yes() {
    let manifest = manifest(&[("claims = \"C0\"", "claims = [\"C0\", \"C3\"]")]);
    let conclusion = conclude(&manifest, [PASS, PASS, PASS, ABSENT]);
    assert!(conclusion.statements[0].is_partial);
    assert_eq!(conclusion.answer, Holds::YesOnSmallerProblems);
}

/// Makes the second statement rest on C1 and C3, with these phrases. Its experiment has `n = 2` only at full size.
fn with_phrases(measured: &str) -> Manifest {
    let statement = format!("claims = [\"C1\", \"C3\"], measured = {measured}");
    let grid = r#"axes = { n = { smoke = 1, paper = 2 } }, tables = [{ id = "t", title = "T", metrics = ["x"] }]"#;
    manifest(&[("claims = \"C1\"", &statement), ("axes = { n = 1 }", grid)])
}

/// Judges a run in which only C1 was measured, with this value in every replicate.
fn only_c1(manifest: &Manifest, value: f64) -> Vec<Finding> {
    let rows = [0, 1, 2, 3].map(|replicate| Measurement {
        claim: "C1".into(),
        test: "x".into(),
        group: Axes::new(),
        kind: RowKind::Claim,
        replicate,
        value: Measured::Number(value),
    });
    judge_at(manifest, Size::Quick, &rows)
}

#[test]
fn a_statement_holds_at_a_smaller_size_only_with_one_of_its_numbers() {
    for (measured, at_quick) in [
        (r#"["{C3.x}"]"#, ABSENT),
        (r#"["{C1.x / C3.x}"]"#, ABSENT),
        (r#"["{e/x[n=2]}"]"#, ABSENT),
        (r#"["{e/x[n=1]}"]"#, PASS),
        (r#"["{C3.x}", "{C1.x}"]"#, PASS),
        ("[]", PASS),
    ] {
        let manifest = with_phrases(measured);
        let findings = only_c1(&manifest, 0.5);
        let verdicts = [Size::Quick, Size::Paper].map(|size| {
            Conclusion::new(&manifest, &Evidence::default(), &findings, size).statements[1].verdict
        });
        assert_eq!(verdicts, [at_quick, PASS], "{measured}");
    }
}

#[test]
fn a_statement_without_its_numbers_can_still_fail_or_quote_the_full_size() {
    let manifest = with_phrases(r#"["{C3.x}"]"#);

    let failed = Conclusion::new(
        &manifest,
        &Evidence::default(),
        &only_c1(&manifest, 2.0),
        Size::Quick,
    );
    assert_eq!(failed.statements[1].verdict, FAIL);

    let quoted = conclude_quick(&manifest, &only_c1(&manifest, 0.5), [PASS; 4]);
    assert_eq!(quoted.statements[1].verdict, PASS);
    assert!(quoted.statements[1].at_full_size.is_some());
}

#[test]
fn a_superseded_failure_does_not_return_at_a_smaller_size() {
    let manifest = central_claim_with("superseded-by = \"C3\"");
    let full = [FAIL, PASS, PASS, PASS];
    for successor in [ABSENT, OPEN] {
        let quick = findings([FAIL, PASS, PASS, successor]);
        let conclusion = conclude_quick(&manifest, &quick, full);
        assert_eq!(conclusion.answer, Holds::Yes);
        assert_eq!(
            conclusion.statement_counts().as_deref(),
            Some("3 of 3 statements held (including results from the full-size report)")
        );
        assert_eq!(
            conclusion.statements[0].at_full_size.as_deref(),
            Some("numbers")
        );
        assert!(manifest.contradictions(&quick, &findings(full)).is_empty());
    }
}

#[test]
fn the_full_size_also_decides_against_a_statement() {
    let manifest = manifest(&[("claims = \"C0\"", "claims = [\"C0\", \"C3\"]")]);
    let quick = findings([PASS, PASS, PASS, ABSENT]);
    for (deciding, answer) in [(FAIL, Holds::No), (OPEN, Holds::Undecided)] {
        let full = [PASS, PASS, PASS, deciding];
        assert_eq!(conclude_quick(&manifest, &quick, full).answer, answer);
        assert!(manifest.contradictions(&quick, &findings(full)).is_empty());
    }
}

#[test]
fn a_committed_result_hides_no_failure_of_this_run() {
    let manifest = manifest(&[]);
    let mut quick = findings([FAIL, PASS, PASS, PASS]);
    assert_eq!(
        conclude_quick(&manifest, &quick, [PASS; 4]).answer,
        Holds::No
    );
    (quick[0].verdict, quick[0].has_failed) = (ABSENT, true);
    assert_eq!(
        conclude_quick(&manifest, &quick, [PASS; 4]).answer,
        Holds::NotTestedAsPublished
    );
}

#[test]
fn opposite_results_need_an_explanation() {
    let (held, failed) = (findings([PASS; 4]), findings([PASS, FAIL, PASS, PASS]));
    let explained = manifest(&[("\"B.\"", "\"B.\", size-note = \"Too short.\"")]);
    for (quick, full) in [(&held, &failed), (&failed, &held)] {
        let problems = manifest(&[]).contradictions(quick, full);
        assert!(
            matches!(&problems[..], [only] if only.contains("“B”")),
            "{problems:?}"
        );
        assert!(explained.contradictions(quick, full).is_empty());
    }
    assert_eq!(
        conclude_quick(&explained, &failed, [PASS; 4]).answer,
        Holds::Yes
    );
}

/// Concludes a full-size run, given the verdicts of the confirmation.
fn conclude_twice(manifest: &Manifest, first: [Verdict; 4], second: [Verdict; 4]) -> Conclusion {
    let verdicts = findings(second).map(|finding| (finding.claim, finding.verdict));
    let evidence = Evidence {
        confirmation: Some(Confirmation {
            verdicts: verdicts.into(),
            ..Confirmation::default()
        }),
        ..Evidence::default()
    };
    Conclusion::new(manifest, &evidence, &findings(first), Size::Paper)
}

#[test]
fn a_statement_on_which_two_runs_disagree_is_inconclusive() {
    for first in [PASS, FAIL, OPEN] {
        for second in [PASS, FAIL, OPEN] {
            let runs = [first, second].map(|verdict| [verdict, PASS, PASS, PASS]);
            let conclusion = conclude_twice(&manifest(&[]), runs[0], runs[1]);
            let expected = if first == second { first } else { OPEN };
            assert_eq!(conclusion.statements[0].verdict, expected);
        }
    }
}

#[test]
fn an_incomplete_confirmation_can_confirm_only_a_failure() {
    let two_claims = manifest(&[("claims = \"C0\"", "claims = [\"C0\", \"C3\"]")]);
    let partial = conclude_twice(&two_claims, [PASS; 4], [PASS, PASS, PASS, ABSENT]);
    assert_eq!(partial.statements[0].runs, None);
    let sentence = partial
        .confirmation()
        .expect("two statements were repeated");
    assert!(sentence.ends_with("2 of 3 tested statements; it has not yet covered the other 1."));

    let (first, second) = ([FAIL, PASS, PASS, PASS], [FAIL, PASS, PASS, ABSENT]);
    let failed = conclude_twice(&two_claims, first, second);
    assert_eq!(failed.statements[0].runs, Some([FAIL, FAIL]));
    // A successor that has not run could still lift the failure.
    let superseded = central_claim_with("superseded-by = \"C3\"");
    let open = conclude_twice(&superseded, first, second);
    assert_eq!((open.answer, open.statements[0].runs), (Holds::Yes, None));
}

#[test]
fn a_failure_says_whether_it_only_awaits_its_successor() {
    let superseded = central_claim_with("superseded-by = \"C3\"");
    let runs = |successor| [FAIL, PASS, PASS, successor];
    let is_open = |conclusion: Conclusion| conclusion.statements[0].is_retest_open;
    for (successor, expected) in [(OPEN, true), (FAIL, false), (PASS, false), (ABSENT, false)] {
        assert_eq!(is_open(conclude(&superseded, runs(successor))), expected);
    }
    assert!(!is_open(conclude(&manifest(&[]), runs(OPEN))));
    assert!(!is_open(conclude_twice(
        &superseded,
        runs(OPEN),
        runs(FAIL)
    )));
}

#[test]
fn a_failed_claim_outside_the_statements_needs_a_reason() {
    let keys = "id = \"C3\"\nreclassified = \"Hard.\"\ndetached = \"It is our question.\"";
    let conclusion = conclude(
        &manifest(&[("id = \"C3\"", keys)]),
        [PASS, PASS, PASS, FAIL],
    );
    assert_eq!(conclusion.detached, ["C3"]);
}

#[test]
fn a_changed_or_restricted_manifest_has_no_statements() {
    let (mut changed, mut restricted) = (manifest(&[]), manifest(&[]));
    leave_untested(&mut changed, Size::Paper);
    restricted.claims.truncate(1);
    for manifest in [changed, restricted] {
        assert_eq!(conclude(&manifest, [PASS; 4]).statements, []);
    }
}

#[test]
fn mistakes_are_named() {
    let long = format!("pseudocode = \"{}\", title", "x\\n".repeat(11));
    for (old, new, message) in [
        (", central = true", "", "0 statements are central"),
        ("claims = \"C1\"", "claims = \"C9\"", "unknown claim `C9`"),
        ("claims = \"C1\", ", "", "either claims or a reason"),
        ("\"B.\"", "\"B.\", measured = \"{C1.y}\"", "has no test `y`"),
        (
            "id = \"C3\"",
            "id = \"C3\"\nsuperseded-by = \"C3\"",
            "its own successor",
        ),
        (
            "id = \"C3\"",
            "id = \"C3\"\nreclassified = \"Hard.\"",
            "is in no statement",
        ),
        ("title", &long, "has 11 lines"),
    ] {
        let problems = parse("small.toml", &text(&[(old, new)])).expect_err(message);
        assert!(problems.to_string().contains(message), "{problems}");
    }
}

#[test]
fn a_substitute_decides_no_central_statement() {
    let manifest = manifest(&[("as-published", "not-run")]);
    for own in [PASS, OPEN, FAIL, ABSENT] {
        let conclusion = conclude(&manifest, [own, PASS, PASS, PASS]);
        assert_eq!(conclusion.answer, Holds::NotTestedAsPublished);
        assert_eq!(
            conclusion.statement_counts().as_deref(),
            Some("2 of 3 statements held, 1 not tested")
        );
        let note = (own == FAIL).then_some("Our substitute for the main result failed.");
        assert_eq!(conclusion.central_note(), note);
        assert_eq!(conclusion.failures(), "");
    }
}

#[test]
fn a_failed_self_test_withholds_a_yes() {
    let manifest = manifest(&[("id = \"C3\"", "id = \"C3\"\nkind = \"self-test\"")]);
    let answer = |verdicts| conclude(&manifest, verdicts).answer;
    assert_eq!(answer([PASS; 4]), Holds::Yes);
    assert_eq!(answer([PASS, PASS, PASS, FAIL]), Holds::Undecided);
    assert_eq!(answer([FAIL, PASS, PASS, FAIL]), Holds::No);
}
