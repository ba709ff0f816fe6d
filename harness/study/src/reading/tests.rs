//! Tests of the verdicts that whole logs give.

mod generated;
mod generator;

use harness_core::claims::{Finding, Verdict, judge_at, measure};
use harness_core::{Axes, Cell, Outcome, Run, RunTable, Size, manifest};
use harness_study_core::StudyPlugin;

use super::*;

/// Noise for three seeds of two methods.
const NOISE: [[f64; 3]; 2] = [[0.012, -0.007, 0.003], [-0.004, 0.009, -0.013]];

/// Returns a manifest that claims "a beats b" at a step, at the best loss and at the end.
fn manifest_text(keys: &str, step: u64) -> String {
    let claim = "[[claim]]\ntest = 'a beats b'";
    format!(
        "schema = 2\npaper.title = 'Study'\n[study]\ncommand = 'cat {{method}}{{seed}}'\nseeds = [0, 1, 2]\n\
         axes.method = ['a', 'b']\nmetrics = {{ acc = 'higher', val_loss = 'lower' }}\n{keys}\n\
         {claim}\nat.step = {step}\n{claim}\nat.best = 'val_loss'\n{claim}\n"
    )
}

/// Reads the logs of both methods, and returns the findings and the warnings.
fn judge(text: &str, logs: &[String]) -> Result<(Vec<Finding>, Vec<String>), String> {
    let study = harness_study_core::study(text).unwrap();
    let patterns = Patterns::new(&study, &[])?;
    let mut runs = Vec::new();
    let mut notes = Vec::new();
    for (index, log) in logs.iter().enumerate() {
        let output = patterns.read(log.as_bytes())?;
        let mut found = Vec::new();
        for metric in &study.metrics {
            found.push((
                "",
                &*output,
                output.curve(&query(&study, &metric.column, &[]))?.unwrap(),
            ));
        }

        let reading = Reading::new(&study, found);
        notes.extend_from_slice(&reading.notes);
        let cell = Cell {
            paper: "study".into(),
            experiment: Study::EXPERIMENT.into(),
            axes: Axes::new().with("method", ["a", "b"][index / 3]),
            replicate: index as u32 % 3,
        };
        runs.push(Run {
            cell,
            outcome: Outcome::Done,
            records: reading.into_records(&study),
        });
    }

    let manifest = manifest::parse_with("study/paper.toml", text, &[&StudyPlugin]).unwrap();
    let rows = measure(&manifest, &[], Size::Quick, &RunTable::new(runs));
    Ok((judge_at(&manifest, Size::Quick, &rows), notes))
}

/// Judges the claims on one log for each method. `;` ends a line, and `~` stands for digits that depend on the seed.
fn findings(text: &str, templates: [&str; 2]) -> Vec<Finding> {
    let digits = [".012", ".027", ".003", ".004", ".009", ".033"];
    let logs: Vec<String> = (0..6)
        .map(|run| {
            templates[run / 3]
                .replace('~', digits[run])
                .replace(';', "\n")
        })
        .collect();
    judge(text, &logs).unwrap().0
}

#[track_caller]
fn assert_withheld(finding: &Finding, cause: &str) {
    assert!(
        finding.verdict == Verdict::Inconclusive && finding.cause.contains(cause),
        "{finding:?}"
    );
}

const FOOTERS: [&str; 2] = [
    "step 1;acc 2~ val_loss 3;step 2;acc 8~ val_loss 2;step 3;acc 9~ val_loss 1;step 4",
    "step 1;acc 5~ val_loss 3;step 2;acc 6~ val_loss 2;step 3;acc 7~ val_loss 1;step 4",
];

#[test]
fn an_unclear_step_withholds_only_the_verdicts_that_depend_on_it() {
    let found = findings(&manifest_text("", 2), FOOTERS);
    assert_withheld(
        &found[0],
        "`acc 2.012` may belong to `step 1` above it or to `step 2` below it",
    );
    for finding in &found[1..] {
        assert_eq!(
            (finding.verdict, finding.reason().as_str()),
            (Verdict::Reproduced, "")
        );
    }

    // At this step, both readings give the same difference, unless one value changes.
    let found = findings(&manifest_text("", 3), FOOTERS);
    assert_eq!(
        (found[0].verdict, found[0].note().as_str()),
        (Verdict::Reproduced, "")
    );
    let other = FOOTERS[1].replace("acc 7~", "acc 6~");
    let found = findings(&manifest_text("", 3), [FOOTERS[0], &other]);
    assert_eq!(found[0].verdict, Verdict::Reproduced);
    assert!(
        found[0]
            .note()
            .contains("changes the numbers but not the verdict")
    );

    // Only one reading has this step.
    let found = findings(&manifest_text("", 4), FOOTERS);
    assert_withheld(&found[0], "`step-line = \"below\"`");
    assert!(!found[0].has_failed);
}

#[test]
fn a_longer_claim_is_audited_too() {
    let claim = "[[claim]]\nid = 'C4'\nsays = 'A ratio.'\nexperiment = 'runs'\nestimand = 'mean'\nall = [{ \
                 ratio = 'acc', at.step = 2, numerator.method = 'a', denominator.method = 'b', above = 1 }]";
    let ratio = |keys| findings(&(manifest_text(keys, 2) + claim), FOOTERS).remove(3);
    assert_withheld(&ratio(""), "may belong to");
    assert_eq!(ratio("step-line = 'above'").verdict, Verdict::Reproduced);
    assert_eq!(
        ratio("step-line.acc = 'below'").verdict,
        Verdict::NotReproduced
    );
}

#[test]
fn numbered_values_do_not_pass_for_steps() {
    let counted = "step 2 acc 5~ val_loss 2;step 4 acc 6~ val_loss 1";
    let logs = ["acc 1~ val_loss 2;acc 9~ val_loss 1", counted];
    let found = findings(&manifest_text("", 2), logs);
    assert_withheld(&found[0], "has no counter");
    assert_eq!(
        findings(&manifest_text("step-line = 'none'", 2), logs)[0].verdict,
        Verdict::Reproduced
    );

    let always_ahead = ["acc 8~ val_loss 2;acc 9~ val_loss 1", counted];
    assert_eq!(
        findings(&manifest_text("", 2), always_ahead)[0].verdict,
        Verdict::Reproduced
    );
}

#[test]
fn metrics_without_a_counter_are_paired_only_if_they_are_equally_many() {
    let logs = [
        "acc 1~;acc 9~ val_loss 1;acc 2~ val_loss 2",
        "acc 4~;acc 5~ val_loss 1;acc 6~ val_loss 2",
    ];
    assert_withheld(
        &findings(&manifest_text("", 2), logs)[1],
        "a different number of times",
    );
}

#[test]
fn a_constant_is_no_counter_even_if_the_study_names_it() {
    let logs = [
        "epoch=2;acc 1~ val_loss 1;acc 9~ val_loss 2",
        "epoch=2;acc 5~ val_loss 1;acc 6~ val_loss 2",
    ];
    let found = findings(&manifest_text("step = 'epoch'", 2), logs);
    assert_withheld(&found[0], "`epoch` does not change");
    assert_eq!(found[1].verdict, Verdict::NotReproduced);
}

#[test]
fn fractional_epochs_are_not_mistaken_for_their_ranks() {
    let logs = [
        "epoch 0.5 acc 9~ val_loss 3;epoch 1 acc 1~ val_loss 2;epoch 1.5 acc 2~ val_loss 1",
        "epoch 0.5 acc 4~ val_loss 3;epoch 1 acc 5~ val_loss 2;epoch 1.5 acc 6~ val_loss 1",
    ];
    assert_withheld(
        &findings(&manifest_text("", 1), logs)[0],
        "`step-line = \"same\"`",
    );
    assert_eq!(
        findings(&manifest_text("step-line = 'same'", 1), logs)[0].verdict,
        Verdict::NotReproduced
    );
}

#[test]
fn runs_that_are_counted_in_different_units_are_not_compared() {
    let logs = [
        "epoch 1 step 2 acc 1~ val_loss 2;epoch 2 step 4 acc 9~ val_loss 1",
        "epoch 1 acc 5~ val_loss 2;epoch 2 acc 6~ val_loss 1",
    ];
    assert_withheld(
        &findings(&manifest_text("", 2), logs)[0],
        "`step = \"epoch\"`",
    );
    assert_eq!(
        findings(&manifest_text("step = 'epoch'", 2), logs)[0].verdict,
        Verdict::Reproduced
    );
}

#[test]
fn each_metric_has_the_counter_of_its_own_line() {
    // `a` is ahead in the second epoch, and behind in the first, which ends at step 2.
    let logs = [
        "epoch 1 step 1 val_loss 4;epoch 1 step 2 val_loss 3;epoch 1 acc 1~;\
         epoch 2 step 3 val_loss 2;epoch 2 step 4 val_loss 1;epoch 2 acc 9~",
        "epoch 1 step 1 val_loss 4;epoch 1 step 2 val_loss 3;epoch 1 acc 5~;\
         epoch 2 step 3 val_loss 2;epoch 2 step 4 val_loss 1;epoch 2 acc 6~",
    ];
    let found = findings(&manifest_text("", 2), logs);
    assert_eq!(found[0].verdict, Verdict::Reproduced);
    assert_withheld(&found[1], "by different counters");
    assert_eq!(
        findings(&manifest_text("step = 'epoch'", 2), logs)[1].verdict,
        Verdict::Reproduced
    );
}

#[test]
fn runs_that_differ_in_unit_or_decimal_sign_are_not_compared() {
    let text = manifest_text("", 1);
    for (logs, cause) in [
        (["acc 850~ ms val_loss 1", "acc 1~ s val_loss 1"], "`ms`"),
        (["acc 900~MB val_loss 1", "acc 1~GB val_loss 1"], "`MB`"),
        (["acc 91~% val_loss 1", "acc 0~ val_loss 1"], "no unit"),
    ] {
        assert_withheld(&findings(&text, logs)[2], cause);
    }
    for logs in [
        ["acc 9~ sec val_loss 1", "acc 1~s val_loss 1"],
        ["acc 9~ saved val_loss 1", "acc 1~ val_loss 1"],
    ] {
        assert_eq!(findings(&text, logs)[2].verdict, Verdict::Reproduced);
    }
}

#[test]
fn an_ambiguous_comma_withholds_only_the_verdicts_that_depend_on_it() {
    let claim = "[[claim]]\ntest = 'a beats b by 50'";
    let judged = |keys: &str, numbers: [&str; 6]| {
        let logs = numbers.map(|number| format!("acc {number} val_loss 1"));
        judge(&(manifest_text(keys, 1) + claim), &logs).unwrap().0
    };

    let mixed = ["1,051", "1,062", "1,049", "0,951", "0,943", "0,958"];
    assert_withheld(&judged("", mixed)[3], "`decimal = \"comma\"`");
    assert_eq!(
        judged("decimal = 'comma'", mixed)[3].verdict,
        Verdict::NotReproduced
    );

    let either = ["2,051", "2,062", "2,049", "1,951", "1,943", "1,958"];
    assert_eq!(judged("", either)[2].verdict, Verdict::Reproduced);
    assert_withheld(&judged("", either)[3], "`decimal = \"point\"`");
    assert_eq!(
        judged("decimal = 'point'", either)[3].verdict,
        Verdict::Reproduced
    );

    let grouped = ["1,051", "1,062", "1,049", "951", "943", "958"];
    assert_eq!(judged("", grouped)[3].verdict, Verdict::Reproduced);
}

#[test]
fn an_unfamiliar_counter_must_be_named_before_a_step_is_read() {
    let logs = [
        "tick 2 acc 1~ val_loss 2;tick 4 acc 9~ val_loss 1",
        "tick 2 acc 5~ val_loss 2;tick 4 acc 6~ val_loss 1",
    ];
    let found = findings(&manifest_text("", 2), logs);
    assert_withheld(&found[0], "`tick` is not recognised");
    assert_eq!(found[2].verdict, Verdict::Reproduced);
    let found = findings(&manifest_text("step = 'tick'", 2), logs);
    assert_eq!(found[0].verdict, Verdict::NotReproduced);
}
