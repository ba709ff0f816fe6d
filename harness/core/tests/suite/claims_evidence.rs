//! Evidence for a verdict: the deciding part, whether each test can fail, and the result of doing nothing.

use crate::claims::*;
use harness_core::claims::{
    Claim, Comparison, Control, Controlled, Criterion, Estimand, Finding, Idle, Kind, Measured,
    RowKind, Statistic, Test, is_same, judge_at, problems,
};
use harness_core::manifest::{Declared, Manifest};
use harness_core::{Axes, Cell, Size};

/// Returns a second test, which reads metric `y`.
fn other(criterion: Criterion) -> Test {
    Test {
        name: "u".into(),
        statistic: Statistic::Value(reading("y")),
        ..test(criterion, Estimand::Mean)
    }
}

fn two(x: f64, y: f64) -> impl Fn(&Cell) -> Made {
    move |cell| {
        let numbers = [("x", x), ("y", y)];
        scalars(&numbers.map(|(name, centre)| (name, around(cell, 10, centre, 0.01))))
    }
}

/// Returns the deciding test, under the criteria `x` ≤ 1 and `y` ≤ 1000.
fn decides(lead: Option<&str>, x: f64, y: f64) -> String {
    let tests = vec![test(at_most(1.0), Estimand::Mean), other(at_most(1e3))];
    let claim = Claim {
        lead: lead.map(str::to_owned),
        ..claim(tests, Vec::new())
    };
    let finding = found(&manifest(10, vec![claim.clone()]), two(x, y));
    let part = finding.deciding(&claim).expect("there are parts");
    part.test.clone()
}

#[test]
fn the_part_that_decides_is_not_the_closest_across_units() {
    // The relative margin is 1/2 for `x` and 1/100 for `y`, although the absolute margin of `y` is larger.
    assert_eq!(decides(None, 0.5, 990.0), "u");
    assert_eq!(decides(None, 0.995, 500.0), "t");
    assert_eq!(decides(Some("t"), 0.5, 990.0), "t");
    // A missed or undecided part takes precedence over the lead test.
    assert_eq!(decides(Some("t"), 0.5, 2000.0), "u");
    assert_eq!(decides(Some("u"), 1.0, 500.0), "t");
    assert_eq!(decides(None, 1.0, 2000.0), "u");
}

/// Evaluates the claim that `x` and `y` are at most 1, under a control that changes only `x`.
fn controlled(change: impl Fn(&mut Claim)) -> (Claim, Finding) {
    let each = Test {
        select: select(&[("method", "a".into())]),
        each: vec!["n".into()],
        ..test(at_most(1.0), Estimand::Mean)
    };
    let mut claim = claim(vec![each, other(at_most(1.0))], vec![control()]);
    change(&mut claim);
    let manifest = manifest(10, vec![claim.clone()]);
    let finding = found(&manifest, |cell| {
        let broken = method(cell) == "b" && n(cell) > 1.0;
        two(if broken { 2.0 } else { 0.0 }, 0.0)(cell)
    });
    (claim, finding)
}

#[test]
fn a_control_counts_for_the_tests_that_it_makes_miss() {
    let by = Controlled::By {
        control: "other method",
        missed: 2,
        parts: 3,
    };
    let not = |reason| Controlled::Not { reason };
    let assert_is = |change: &dyn Fn(&mut Claim), size, expected: [Controlled<'_>; 2]| {
        let (claim, finding) = controlled(change);
        let tests = finding.tests(&claim, size);
        let found: Vec<_> = tests.iter().map(|test| test.controlled).collect();
        assert_eq!(found, expected);
    };
    assert_is(&|_| {}, Size::Quick, [by, not(None)]);
    let because = |claim: &mut Claim| claim.tests[1].uncontrolled = Some("a floor".into());
    assert_is(&because, Size::Quick, [by, not(Some("a floor"))]);
    let at_paper = |claim: &mut Claim| claim.controls[0].sizes = vec![Size::Paper];
    assert_is(&at_paper, Size::Quick, [Controlled::NotJudged; 2]);
    assert_is(&at_paper, Size::Paper, [by, not(None)]);
    let for_x = |claim: &mut Claim| claim.controls[0].tests = vec!["t".into()];
    assert_is(&for_x, Size::Quick, [by, not(None)]);
}

#[test]
fn a_main_claim_must_explain_an_uncontrolled_test() {
    let told = |kind, reason: Option<&str>, size| {
        let change = |claim: &mut Claim| {
            claim.kind = kind;
            claim.tests[1].uncontrolled = reason.map(str::to_owned);
        };
        let (claim, finding) = controlled(change);
        problems(&manifest(10, vec![claim]), &[finding], size)
    };
    assert_eq!(
        told(Kind::Headline, None, Size::Quick),
        ["C1: no control makes test `u` fail, and it gives no reason in `uncontrolled`"]
    );
    let nothing: [&str; 0] = [];
    assert_eq!(told(Kind::Headline, Some("a floor"), Size::Quick), nothing);
    assert_eq!(told(Kind::Secondary, None, Size::Quick), nothing);
    assert_eq!(told(Kind::Headline, None, Size::Smoke), nothing);
}

#[test]
fn a_control_that_a_report_does_not_hold_is_not_judged_and_no_error() {
    let new = Control {
        name: "new".into(),
        tests: vec!["u".into()],
        ..control()
    };
    let tests = vec![test(at_most(1.0), Estimand::Mean), other(at_most(1.0))];
    let claim = Claim {
        kind: Kind::Headline,
        ..claim(tests, vec![control(), new])
    };
    let manifest = manifest(10, vec![claim.clone()]);
    let mut rows = measured(&manifest, |cell| {
        let x = if method(cell) == "b" { 2.0 } else { 0.0 };
        two(x, x)(cell)
    });
    // Simulate a report written when the manifest had one control, for one test.
    rows.retain(|row| row.is_claim() || row.test == "t");
    let finding = &judge_at(&manifest, Size::Quick, &rows)[0];
    let tests = finding.tests(&claim, Size::Paper);
    assert!(matches!(tests[0].controlled, Controlled::By { .. }));
    assert_eq!(tests[1].controlled, Controlled::NotJudged);
    let nothing: [&str; 0] = [];
    assert_eq!(
        problems(&manifest, std::slice::from_ref(finding), Size::Paper),
        nothing
    );
}

/// Returns a main claim that `loss` ends at 0.1 or less, or stays below a decreasing `bound`.
fn falling(statistic: Statistic) -> Manifest {
    let mut cells = vec![("method", "a".into())];
    if !matches!(statistic, Statistic::Compare { .. }) {
        cells.push(("n", 1.into()));
    }
    let one = Test {
        select: select(&cells),
        statistic,
        uncontrolled: Some("none".into()),
        ..test(at_most(0.1), Estimand::Mean)
    };
    let claim = Claim {
        kind: Kind::Headline,
        ..claim(vec![one], Vec::new())
    };
    let mut manifest = manifest(3, vec![claim]);
    manifest.experiments[0].metrics = Declared {
        scalars: Vec::new(),
        curves: vec!["bound".into(), "loss".into()],
    };
    manifest
}

fn loss_from(start: f64) -> impl Fn(&Cell) -> Made {
    let loss = move |step| if step == 0 { start } else { 0.05 };
    let bound = |step| 1.0 / (1.0 + step as f64);
    move |_| curves(&[0, 1, 50], &[("loss", &loss), ("bound", &bound)])
}

#[test]
fn a_test_must_not_be_met_by_doing_nothing() {
    let value = || Statistic::Value(reading("loss"));
    let below = || Statistic::Bound {
        metric: "loss".into(),
        bound: "bound".into(),
        upper: true,
        window: (0.0, 1.0),
        combine: harness_core::claims::Combine::Only,
    };
    let over = || Statistic::Compare {
        reading: reading("loss"),
        numerator: Axes::new().with("n", 1),
        denominators: vec![Axes::new().with("n", 10)],
        larger_is_better: false,
        comparison: Comparison::Difference,
    };
    let nothing: &[&str] = &[];
    let empty: &[&str] = &["C1: doing nothing meets all of its tests of curves"];
    let ended = || Statistic::Value(reading("outcome:done"));
    for (statistic, start, expected, told) in [
        (value(), 1.0, Idle::NotMet, nothing),
        (value(), 0.05, Idle::Met, empty),
        // The bound keeps decreasing while the method does nothing.
        (below(), 1.0, Idle::NotMet, nothing),
        (below(), 0.01, Idle::Met, empty),
        // Either side of a comparison may be the one that does nothing.
        (over(), 1.0, Idle::NotMet, nothing),
        (over(), 0.05, Idle::Met, empty),
        (ended(), 1.0, Idle::NoStart, nothing),
    ] {
        let manifest = falling(statistic);
        let finding = found(&manifest, loss_from(start));
        let tests = finding.tests(&manifest.claims[0], Size::Quick);
        assert_eq!(tests[0].idle, expected);
        assert_eq!(problems(&manifest, &[finding], Size::Quick), told);
    }
}

#[test]
fn measurements_missing_from_an_old_report_are_not_judged() {
    let manifest = falling(Statistic::Value(reading("loss")));
    let mut rows = measured(&manifest, loss_from(0.05));
    let idle = rows.iter().filter(|row| row.kind == RowKind::DoingNothing);
    assert_eq!(idle.count(), 1);
    rows.retain(harness_core::claims::Measurement::is_claim);
    let finding = &judge_at(&manifest, Size::Quick, &rows)[0];
    assert_eq!(
        finding.tests(&manifest.claims[0], Size::Paper)[0].idle,
        Idle::NotRead
    );
    let nothing: [&str; 0] = [];
    assert_eq!(
        problems(&manifest, std::slice::from_ref(finding), Size::Paper),
        nothing
    );
}

#[test]
fn only_the_same_numbers_are_as_at_quick() {
    let manifest = manifest(
        3,
        vec![claim(vec![test(at_most(1.0), Estimand::Mean)], Vec::new())],
    );
    let fixed = measured(&manifest, |_| scalars(&[("x", 0.5)]));
    let drawn = measured(&manifest, |cell| {
        scalars(&[("x", f64::from(cell.replicate))])
    });
    assert!(is_same("C1", &fixed, &fixed));
    assert!(!is_same("C1", &fixed, &drawn));
    assert!(!is_same("C2", &fixed, &fixed), "nothing is no sameness");
    let mut controlled = fixed.clone();
    controlled.extend(fixed.iter().map(|row| harness_core::claims::Measurement {
        kind: RowKind::Control("other".into()),
        group: Axes::new(),
        value: Measured::Number(7.0),
        ..row.clone()
    }));
    assert!(is_same("C1", &fixed, &controlled), "controls do not matter");
}

#[test]
fn a_control_is_not_credited_with_what_the_claim_misses_itself() {
    let tests = vec![test(at_most(1.0), Estimand::Mean), other(at_most(1.0))];
    let claim = claim(tests, vec![control()]);
    let manifest = manifest(10, vec![claim.clone()]);
    let finding = found(&manifest, |cell| {
        let x = if method(cell) == "b" { 2.0 } else { 0.0 };
        two(x, 2.0)(cell)
    });
    let tests = finding.tests(&claim, Size::Quick);
    assert!(matches!(tests[0].controlled, Controlled::By { .. }));
    assert_eq!(tests[1].controlled, Controlled::Not { reason: None });
}

#[test]
fn a_broken_method_is_not_blamed_on_the_controls() {
    let told = |known: Option<&str>, method_a: fn(u32) -> f64, method_b: fn(u32) -> f64| {
        let control = Control {
            finding: known.map(str::to_owned),
            ..control()
        };
        let claim = Claim {
            kind: Kind::Headline,
            ..claim(vec![test(at_most(1.0), Estimand::Mean)], vec![control])
        };
        let manifest = manifest(10, vec![claim]);
        let finding = found(&manifest, |cell| {
            let value = if method(cell) == "b" {
                method_b
            } else {
                method_a
            };
            scalars(&[("x", value(cell.replicate))])
        });
        problems(&manifest, &[finding], Size::Quick).len()
    };
    let met = |_| 0.0;
    let missed = |_| 2.0;
    let undecided = |replicate| f64::from(replicate % 2) * 2.0;

    assert_eq!(told(None, missed, missed), 0);
    assert_eq!(told(None, undecided, undecided), 0);
    assert_eq!(told(None, missed, met), 0);
    assert_eq!(told(Some("It holds."), missed, missed), 0);
    // A claim that holds must still be able to fail.
    assert_eq!(told(None, met, met), 2);
}
