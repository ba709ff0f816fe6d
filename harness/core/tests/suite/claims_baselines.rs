//! Comparisons with the best of several baselines, and experiments whose data need a larger size.

use std::collections::BTreeMap;

use harness_core::claims::{Combine, Comparison, Estimand, Measured, Statistic, Test, Verdict};
use harness_core::manifest::Manifest;
use harness_core::{Axes, Cell, Outcome, Size, grid};

use crate::claims::*;

/// n = 10 against the better of n = 1 and n = 100, all of method `a`.
fn against_the_best(larger_is_better: bool, comparison: Comparison) -> Manifest {
    let side = |n: i32| Axes::new().with("n", n);
    let baselines = Test {
        select: select(&[("method", "a".into())]),
        statistic: Statistic::Compare {
            reading: reading("x"),
            numerator: side(10),
            denominators: vec![side(1), side(100)],
            larger_is_better,
            comparison,
        },
        ..test(at_least(0.0), Estimand::Surely)
    };
    manifest(1, vec![claim(vec![baselines], Vec::new())])
}

/// Returns the statistic when n = 10 gives 6 and the baselines give these values. Infinity marks a diverged
/// baseline.
fn number(manifest: &Manifest, small: f64, large: f64) -> Measured {
    let made = |cell: &Cell| {
        let x = match n(cell) as i64 {
            1 => small,
            100 => large,
            _ => 6.0,
        };
        let outcome = if x.is_finite() {
            Outcome::Done
        } else {
            Outcome::Diverged { step: 1 }
        };
        (outcome, scalars(&[("x", x)]).1)
    };
    measured(manifest, made).remove(0).value
}

#[test]
fn the_best_baseline_counts() {
    let smaller = against_the_best(false, Comparison::Ratio);
    assert_eq!(number(&smaller, 2.0, 3.0), Measured::Number(3.0));
    assert_eq!(number(&smaller, 3.0, 2.0), Measured::Number(3.0));
    let larger = against_the_best(true, Comparison::Difference);
    assert_eq!(number(&larger, 2.0, 3.0), Measured::Number(3.0));
    assert_eq!(number(&larger, 5.0, 3.0), Measured::Number(1.0));
}

#[test]
fn a_diverged_baseline_is_not_the_best() {
    let infinite = f64::INFINITY;
    let smaller = against_the_best(false, Comparison::Ratio);
    assert_eq!(number(&smaller, infinite, 2.0), Measured::Number(3.0));
    assert_eq!(number(&smaller, infinite, infinite), Measured::Number(0.0));
    let larger = against_the_best(true, Comparison::Difference);
    assert_eq!(number(&larger, infinite, 2.0), Measured::Number(4.0));
}

#[test]
fn one_diverged_setting_does_not_remove_its_baseline() {
    // Each side now has the settings a and b, and the stronger baseline diverges at b.
    let made = |cell: &Cell| match (n(cell) as i64, method(cell)) {
        (1, "b") => (Outcome::Diverged { step: 1 }, scalars(&[]).1),
        _ => scalars(&[("x", n(cell))]),
    };
    let value = |combine, baselines| {
        let mut manifest = against_the_best(false, Comparison::Ratio);
        let test = &mut manifest.claims[0].tests[0];
        test.select = select(&[]);
        if let Statistic::Compare {
            reading,
            denominators,
            ..
        } = &mut test.statistic
        {
            reading.combine = combine;
            denominators.truncate(baselines);
        }
        measured(&manifest, made).remove(0).value
    };

    for baselines in [1, 2] {
        assert_eq!(value(Combine::Min, baselines), Measured::Number(10.0));
        assert!(matches!(
            value(Combine::Mean, baselines),
            Measured::Worst(_)
        ));
    }
}

#[test]
fn an_experiment_waits_for_its_data() {
    let plain = test(at_least(0.0), Estimand::Surely);
    let mut manifest = manifest(2, vec![claim(vec![plain], vec![control()])]);
    manifest.experiments[0].datasets = vec!["images".into()];
    manifest.experiments[0].later = BTreeMap::from([("images".into(), Size::Paper)]);
    assert_eq!(grid::cells(&manifest, Size::Quick), []);
    assert!(!grid::cells(&manifest, Size::Paper).is_empty());
    let finding = found(&manifest, |_| scalars(&[("x", 1.0)]));
    assert_verdict(&finding, Verdict::Untested);
    assert!(
        finding.reason().starts_with(
            "it needs `--size full` and the dataset `images`; `cargo reproduce data fetch images`"
        ),
        "{}",
        finding.reason()
    );
}
