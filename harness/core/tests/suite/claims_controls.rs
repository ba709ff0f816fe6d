//! Controls: what they substitute, when they count, and what makes a run an error.

use crate::claims::*;
use harness_core::claims::{
    Control, Estimand, Finding, Measured, RowKind, Statistic, Test, Verdict, judge_at, problems,
};
use harness_core::run::Records;
use harness_core::{Axes, Cell, Outcome, Size};

fn finding_with(control: Control, make: impl Fn(&Cell) -> Made) -> Finding {
    let test = test(at_most(1.0), Estimand::Mean);
    found(&manifest(10, vec![claim(vec![test], vec![control])]), make)
}

fn control_with(make: impl Fn(&Cell) -> Made) -> Finding {
    finding_with(control(), make).controls.remove(0).1
}

/// The claim's own cells pass; those of the control are around `centre`.
fn broken_to(centre: f64) -> impl Fn(&Cell) -> Made {
    move |cell| {
        let centre = if method(cell) == "b" { centre } else { 0.0 };
        scalars(&[("x", around(cell, 10, centre, 0.2))])
    }
}

/// The claim's own cells pass; those of the control have this outcome.
fn ending(outcome: &Outcome) -> impl Fn(&Cell) -> Made + '_ {
    move |cell| {
        let (done, records) = scalars(&[("x", 0.5)]);
        (
            if method(cell) == "b" {
                outcome.clone()
            } else {
                done
            },
            records,
        )
    }
}

#[test]
fn a_control_fails_survives_or_is_undecided_as_the_claim_under_it() {
    for (centre, verdict) in [
        (2.0, Verdict::NotReproduced),
        (0.0, Verdict::Reproduced),
        (1.0, Verdict::Inconclusive),
    ] {
        let control = control_with(broken_to(centre));
        assert_eq!(control.verdict, verdict);
        assert!((control.parts[0].estimate - centre).abs() < 1e-12);
    }
}

#[test]
fn a_control_counts_only_if_its_cells_ended_done_or_diverged() {
    let diverged = control_with(ending(&Outcome::Diverged { step: 3 }));
    assert_eq!(diverged.verdict, Verdict::NotReproduced);
    let spent = control_with(ending(&Outcome::OutOfBudget { step: 3 }));
    assert_eq!(spent.verdict, Verdict::Untested);
    assert_eq!(
        spent.reason(),
        "out-of-budget at step 3: p/e method=b n=1 replicate=0"
    );
    let skipped = control_with(ending(&Outcome::Skipped {
        reason: "no data".into(),
    }));
    assert_eq!(skipped.verdict, Verdict::Untested);
    let failed = control_with(ending(&Outcome::Failed {
        message: "a bug".into(),
    }));
    assert_eq!(failed.verdict, Verdict::Untested);
    assert!(failed.reason().starts_with("failed: "));
}

#[test]
fn one_cell_out_of_budget_spoils_a_control_even_beside_diverged_ones() {
    let control = control_with(|cell| {
        let outcome = match (method(cell), cell.replicate) {
            ("b", 7) => Outcome::OutOfBudget { step: 3 },
            ("b", _) => Outcome::Diverged { step: 3 },
            _ => Outcome::Done,
        };
        (outcome, scalars(&[("x", 0.5)]).1)
    });
    assert_eq!(control.verdict, Verdict::Untested);
}

#[test]
fn where_outcomes_are_read_out_of_budget_is_the_predicted_failure() {
    let reaches = Test {
        statistic: Statistic::Value(reading("outcome:done")),
        ..test(at_least(1.0), Estimand::Surely)
    };
    let manifest = manifest(10, vec![claim(vec![reaches], vec![control()])]);
    let finding = found(&manifest, ending(&Outcome::OutOfBudget { step: 3 }));
    assert_verdict(&finding, Verdict::Reproduced);
    assert_eq!(finding.controls[0].1.verdict, Verdict::NotReproduced);
}

#[test]
fn a_control_changes_the_runs_and_not_the_labels() {
    // The claim compares a with b; under the control the cells of b at n = 10 alone are replaced
    // by those of a new n, which is not in the grid.
    let compare = Test {
        select: select(&[("n", 10.into())]),
        statistic: Statistic::Compare {
            reading: reading("x"),
            numerator: Axes::new().with("method", "a"),
            denominators: vec![Axes::new().with("method", "b")],
            larger_is_better: false,
            comparison: harness_core::claims::Comparison::Difference,
        },
        ..test(at_most(1.0), Estimand::Mean)
    };
    let replaced = Control {
        name: "other n".into(),
        set: Axes::new().with("n", 1000),
        select: select(&[("method", "b".into())]),
        ..control()
    };
    let manifest = manifest(3, vec![claim(vec![compare], vec![replaced])]);
    let rows = measured(&manifest, |cell| {
        let offset = if method(cell) == "a" { 1e6 } else { 0.0 };
        scalars(&[("x", offset + n(cell) + 0.25 * f64::from(cell.replicate))])
    });
    let numbers: Vec<(&RowKind, u32, &Measured)> = rows
        .iter()
        .map(|row| (&row.kind, row.replicate, &row.value))
        .collect();
    let own = Measured::Number(1e6);
    let other = Measured::Number(1e6 + 10.0 - 1000.0);
    let name = &RowKind::Control("other n".into());
    assert_eq!(
        numbers,
        [
            (&RowKind::Claim, 0, &own),
            (&RowKind::Claim, 1, &own),
            (&RowKind::Claim, 2, &own),
            (name, 0, &other),
            (name, 1, &other),
            (name, 2, &other),
        ]
    );
}

#[test]
fn a_slope_uses_the_original_values_of_an_axis_that_a_control_replaces() {
    let slope = Test {
        select: select(&[("method", "a".into())]),
        statistic: Statistic::SlopeOverAxis {
            reading: reading("x"),
            axis: "n".into(),
            x_log: true,
            y_log: true,
        },
        ..test(at_least(0.9), Estimand::Mean)
    };
    let frozen = Control {
        set: Axes::new().with("n", 10),
        ..control()
    };
    let manifest = manifest(3, vec![claim(vec![slope], vec![frozen])]);
    let finding = found(&manifest, |cell| scalars(&[("x", n(cell))]));
    assert!((finding.parts[0].estimate - 1.0).abs() < 1e-12);
    assert!(finding.controls[0].1.parts[0].estimate.abs() < 1e-12);
    assert_eq!(finding.controls[0].1.verdict, Verdict::NotReproduced);
}

#[test]
fn a_control_of_another_experiment_leaves_the_cells_unchanged() {
    let elsewhere = Control {
        experiment: Some("other".into()),
        ..control()
    };
    let finding = finding_with(elsewhere, broken_to(2.0));
    assert_eq!(finding.controls[0].1.verdict, Verdict::Reproduced);
}

#[test]
fn a_control_measured_in_other_replicates_does_not_count() {
    let test = test(at_most(1.0), Estimand::Mean);
    let manifest = manifest(10, vec![claim(vec![test], vec![control()])]);
    let mut rows = measured(&manifest, broken_to(2.0));
    assert_eq!(
        judge_at(&manifest, Size::Quick, &rows)[0].controls[0]
            .1
            .verdict,
        Verdict::NotReproduced
    );
    rows.pop();
    assert_eq!(
        judge_at(&manifest, Size::Quick, &rows)[0].controls[0]
            .1
            .verdict,
        Verdict::Untested
    );
}

fn told(control: Control, size: Size, make: impl Fn(&Cell) -> Made) -> Vec<String> {
    let test = test(at_most(1.0), Estimand::Mean);
    let manifest = manifest(10, vec![claim(vec![test], vec![control])]);
    let finding = found(&manifest, make);
    problems(&manifest, &[finding], size)
}

#[test]
fn what_makes_a_run_an_error_depends_on_the_size() {
    let recorded = || Control {
        finding: Some("not needed here".into()),
        ..control()
    };
    let nothing: [&str; 0] = [];
    for size in [Size::Quick, Size::Paper] {
        assert_eq!(told(control(), size, broken_to(2.0)), nothing);
        assert_eq!(told(recorded(), size, broken_to(0.0)), nothing);
        assert_eq!(
            told(control(), size, broken_to(0.0)),
            [
                "C1: control `other method` does not break the claim, which is vacuous without a `finding` that says so"
            ]
        );
        assert_eq!(
            told(recorded(), size, broken_to(2.0)),
            [
                "C1: control `other method` breaks the claim, but its `finding` says that it does not"
            ]
        );
    }
    assert_eq!(told(control(), Size::Smoke, broken_to(0.0)), nothing);
    assert_eq!(told(control(), Size::Quick, broken_to(0.95)), nothing);
    let undecided = told(control(), Size::Paper, broken_to(0.95));
    assert!(
        undecided[0].contains("undecided; about") && undecided.len() == 1,
        "{undecided:?}"
    );
    let spent = Outcome::OutOfBudget { step: 3 };
    assert_eq!(told(control(), Size::Quick, ending(&spent)), nothing);
    assert!(told(control(), Size::Paper, ending(&spent))[0].contains("could not be judged"));
    let failed = Outcome::Failed {
        message: "a bug".into(),
    };
    for size in Size::ALL {
        assert_blames_the_bug(&told(control(), size, ending(&failed)));
    }
}

#[track_caller]
fn assert_blames_the_bug(problems: &[String]) {
    let is_blamed = |text: &str| text.starts_with("C1 cannot be judged") && text.contains("a bug");
    assert!(
        matches!(problems, [only] if is_blamed(only)),
        "{problems:?}"
    );
}

#[test]
fn failed_cells_and_broken_determinism_are_errors_at_every_size() {
    let deterministic = test(at_most(9.0), Estimand::Deterministic);
    let manifest = manifest(3, vec![claim(vec![deterministic], Vec::new())]);
    let by_replicate = |cell: &Cell| scalars(&[("x", f64::from(cell.replicate))]);
    for size in Size::ALL {
        let finding = found(&manifest, by_replicate);
        assert_eq!(
            problems(&manifest, &[finding], size),
            ["C1: test `t` is declared deterministic, but its replicates range from 0 to 2"]
        );
        let failed = |_: &Cell| {
            (
                Outcome::Failed {
                    message: "a bug".into(),
                },
                Records::default(),
            )
        };
        let finding = found(&manifest, failed);
        assert_blames_the_bug(&problems(&manifest, &[finding], size));
    }
}
