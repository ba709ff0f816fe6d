//! The rule for repeated figures, against cases whose results another implementation has computed.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use harness_core::Axes;
use harness_core::interpolation::Scales;
use harness_core::manifest::{PublishedPoint, PublishedPoints, Tolerance};
use harness_core::published::hints::{Hint, hints};
use harness_core::published::rule::{Curve, Design, Outcome, RunCurve, Untested, judge, summarise};

/// Our runs by series and replicate.
type Runs = BTreeMap<Axes, BTreeMap<String, RunCurve>>;

/// Returns the fields of a fixture's rows, without its header.
fn rows(name: &str) -> Vec<Vec<String>> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/suite/figure_rule");
    let text = fs::read_to_string(folder.join(name)).expect(name);
    let fields = |line: &str| line.split(',').map(str::to_owned).collect();
    text.lines().skip(1).map(fields).collect()
}

fn number(text: &str) -> f64 {
    text.parse().expect(text)
}

fn curve(published: PublishedPoints, design: Design, runs: &Runs) -> Curve {
    let mut ours = Vec::new();
    for (series, points) in published.series() {
        let positions: Vec<f64> = points.iter().map(|(x, _)| *x).collect();
        let runs: Vec<RunCurve> = runs[series].values().cloned().collect();
        ours.extend(summarise(&published, &positions, design, &runs));
    }
    Curve {
        published,
        ours,
        averaged: 1,
        reading_error: None,
    }
}

/// Reads a fixture, whose columns are the series, the replicate or `published`, x, y and an optional error bar.
fn fixture(name: &str, options: &str) -> Curve {
    let options = options
        .split_whitespace()
        .filter_map(|it| it.split_once('='));
    let options: BTreeMap<&str, f64> = options.map(|(key, value)| (key, number(value))).collect();
    let is_set = |key| options.contains_key(key);

    let (mut points, mut runs) = (Vec::new(), Runs::new());
    for row in rows(name) {
        let series = Axes::new().with("series", row[0].as_str());
        let (x, y) = (number(&row[2]), number(&row[3]));
        if row[1] == "published" {
            let error = row.get(4).map_or(0.0, |bar| number(bar));
            points.push(PublishedPoint {
                series,
                x,
                y,
                error,
            });
        } else {
            let run = runs.entry(series).or_default().entry(row[1].clone());
            run.or_default().points.push((x, y));
        }
    }

    let published = PublishedPoints {
        scales: Scales {
            x_log: is_set("x_log"),
            y_log: is_set("y_log"),
        },
        points,
        ..PublishedPoints::default()
    };
    let design = Design {
        has_exact_positions: is_set("x_error"),
        is_over_settings: is_set("x_is_axis"),
        is_deterministic: is_set("deterministic"),
    };
    let relative = options.get("y_share").copied().map(Tolerance::Relative);
    Curve {
        averaged: options.get("averaged").map_or(1, |count| *count as u32),
        reading_error: relative.or(options.get("y_error").copied().map(Tolerance::Absolute)),
        ..curve(published, design, &runs)
    }
}

#[test]
fn every_case_has_the_reference_outcome_gap_and_width() {
    let cases = rows("expected.csv");
    assert_eq!(cases.len(), 25);
    for case in cases {
        let judgement = judge(&[fixture(&case[0], &case[1])]);
        let outcome = format!("{:?}", judgement.outcome).to_lowercase();
        assert_eq!(outcome, case[2], "{case:?}");
        for (found, expected) in [(judgement.gap, &case[3]), (judgement.width, &case[4])] {
            let expected = number(expected);
            let is_equal = found.total_cmp(&expected).is_eq() || (found - expected).abs() < 1e-6;
            assert!(is_equal, "{case:?}: {found}");
        }
    }
}

/// Compares points with deterministic runs.
fn compared(scales: Scales, points: &[(f64, f64)], runs: Vec<RunCurve>) -> Curve {
    let point = |&(x, y): &(f64, f64)| PublishedPoint {
        series: Axes::new(),
        x,
        y,
        error: 0.0,
    };
    let published = PublishedPoints {
        scales,
        points: points.iter().map(point).collect(),
        ..PublishedPoints::default()
    };
    let design = Design {
        is_deterministic: true,
        ..Design::default()
    };
    let runs = runs
        .into_iter()
        .enumerate()
        .map(|(index, run)| (index.to_string(), run));
    curve(
        published,
        design,
        &Runs::from([(Axes::new(), runs.collect())]),
    )
}

/// Returns a run that halves its value at each of these steps.
fn halving(steps: std::ops::RangeInclusive<u8>) -> RunCurve {
    let point = |step| (f64::from(step), 1.0 / f64::from(1_u32 << step));
    RunCurve {
        points: steps.map(point).collect(),
        has_diverged: false,
    }
}

const LOG: Scales = Scales {
    x_log: true,
    y_log: true,
};

#[test]
fn step_zero_on_a_logarithmic_axis_is_tested_only_if_it_was_recorded() {
    let points = [(0.0, 1.0), (1.0, 0.5), (4.0, 0.0625)];
    let outcome = |run| judge(&[compared(LOG, &points, vec![run])]).outcome;
    assert_eq!(outcome(halving(0..=4)), Outcome::Matched);
    assert_eq!(outcome(halving(1..=4)), Outcome::Untested);

    let wrong = [(0.0, 2.0), (1.0, 0.5), (4.0, 0.0625)];
    assert_eq!(
        judge(&[compared(LOG, &wrong, vec![halving(0..=4)])]).outcome,
        Outcome::Missed
    );
}

#[test]
fn a_run_that_ends_early_leaves_a_point_untested_unless_it_diverged() {
    let points = [(1.0, 0.5), (8.0, 1.0 / 256.0)];
    let gap = |has_diverged| {
        let run = RunCurve {
            has_diverged,
            ..halving(1..=4)
        };
        judge(&[compared(LOG, &points, vec![run])]).curves[0][1].gap
    };
    assert_eq!(gap(false), Err(Untested::Beyond));
    assert_eq!(gap(true), Ok(f64::INFINITY));
}

#[test]
fn an_untested_curve_hides_no_miss_of_another() {
    let short = compared(LOG, &[(1.0, 0.5), (20.0, 1e-6)], vec![halving(1..=4)]);
    let wrong = compared(LOG, &[(1.0, 0.5), (4.0, 0.5)], vec![halving(1..=4)]);
    assert_eq!(judge(&[short, wrong]).outcome, Outcome::Missed);
}

#[test]
fn hints_name_a_factor_or_a_shift_only_if_it_explains_every_point() {
    let hints_for = |value: fn(f64) -> f64| {
        let points = [1.0, 2.0, 3.0, 5.0].map(|x| (x, value(x)));
        let run = RunCurve {
            points: (0..=8)
                .map(|x| (f64::from(x), 1.0 / f64::from(x + 1)))
                .collect(),
            has_diverged: false,
        };
        hints(
            &compared(Scales::default(), &points, vec![run]),
            points.len(),
        )
    };
    assert_eq!(hints_for(|x| 1.0 / (x + 1.0)), []);
    assert_eq!(hints_for(|x| 1.0 / x), [Hint::Shift(1.0)]);
    assert_eq!(hints_for(|x| 1.0 / (x + 2.0)), [Hint::Shift(-1.0)]);
    assert_eq!(hints_for(|x| 8.0 / (x + 1.0)), [Hint::Factor(0.125)]);
    assert_eq!(hints_for(|x| x), []);
}

#[test]
fn curves_that_cross_differ_by_no_constant_factor() {
    let has_factor = |ratios: [f64; 4]| {
        let points = [1_u32, 2, 3, 4].map(|x| {
            (
                f64::from(x),
                1.0 / f64::from(1_u32 << x) / ratios[x as usize - 1],
            )
        });
        let mut curve = compared(LOG, &points, vec![halving(1..=4)]);
        curve.reading_error = Some(Tolerance::Factor(2.0));
        let hints = hints(&curve, points.len());
        hints.iter().any(|hint| matches!(hint, Hint::Factor(_)))
    };
    assert!(has_factor([1.5, 1.5, 2.6, 1.1]));
    assert!(!has_factor([1.5, 1.5, 2.6, 0.9]));
}
