//! Measures the disagreement between two computations of the same numbers.

use std::collections::BTreeMap;
use std::fmt;

use harness_core::claims::Measured;
use harness_core::manifest::NativeArithmetic;
use harness_core::{Outcome, Run};
use harness_report::{Report, Summary};

/// Numbers by a description of each, such as `loss at step 100`.
pub(super) type Numbers = BTreeMap<String, f64>;

/// The largest disagreement between committed and fresh numbers.
#[derive(Clone, Debug, Default)]
pub(crate) struct Gap {
    /// The difference as a multiple of the tolerated one.
    excess: f64,
    /// The number that differs, with both values; empty if all are equal.
    text: String,
}

impl Gap {
    /// Finds the number that comes closest to the tolerance, or exceeds it most. Without a tolerance, it finds the
    /// largest relative difference.
    pub(super) fn between(
        committed: &Numbers,
        fresh: &Numbers,
        tolerance: Option<NativeArithmetic>,
    ) -> Self {
        if let Some(name) = fresh.keys().find(|name| !committed.contains_key(*name)) {
            return Self::intolerable(format!("{name} is not in the report"));
        }

        let (relative, absolute) = tolerance.map_or((1.0, 0.0), |t| (t.relative, t.absolute));
        let mut largest = Self::default();
        for (name, &before) in committed {
            let Some(&now) = fresh.get(name) else {
                return Self::intolerable(format!("{name} is only in the report"));
            };
            let difference = (now - before).abs();
            if difference == 0.0
                || now.to_bits() == before.to_bits()
                || now.is_nan() && before.is_nan()
            {
                continue;
            }
            if !difference.is_finite() {
                return Self::intolerable(format!("{name} is {now:?} instead of {before:?}"));
            }

            let scale = now.abs().max(before.abs());
            let excess = difference / (absolute + relative * scale);
            if excess > largest.excess {
                let text = format!(
                    "{name} is {now:?} instead of {before:?} (difference {difference:.1e}, relative {:.1e})",
                    difference / scale
                );
                largest = Self { excess, text };
            }
        }
        largest
    }

    /// Compares the numbers of claims, figures and tables.
    pub(crate) fn of_reports(
        committed: &Report,
        fresh: &Report,
        tolerance: Option<NativeArithmetic>,
    ) -> Self {
        Self::between(&of_report(committed), &of_report(fresh), tolerance)
    }

    /// Creates a disagreement that no tolerance covers.
    pub(super) const fn intolerable(text: String) -> Self {
        Self {
            excess: f64::INFINITY,
            text,
        }
    }

    pub(crate) fn is_tolerated(&self) -> bool {
        self.excess <= 1.0
    }

    pub(crate) const fn is_zero(&self) -> bool {
        self.text.is_empty()
    }

    /// Returns the larger of two gaps.
    pub(crate) fn max(self, other: Self) -> Self {
        if other.excess > self.excess {
            other
        } else {
            self
        }
    }
}

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.text.as_str() {
            "" => f.write_str("the compared numbers are equal"),
            text => f.write_str(text),
        }
    }
}

/// Returns a run's scalars, three points of each curve, and the step at which it ended early.
pub(super) fn of_run(run: &Run) -> Numbers {
    let mut numbers = run.records.scalars.clone();
    for (metric, curve) in &run.records.curves {
        let count = curve.steps.len();
        let chosen = [count / 4, count / 2, count.saturating_sub(1)];
        let points = curve.points().enumerate();
        for (_, (step, value)) in points.filter(|(index, _)| chosen.contains(index)) {
            numbers.insert(format!("{metric} at step {step}"), value);
        }
    }

    let outcome = format!("the outcome `{}`", run.outcome.name());
    match run.outcome {
        Outcome::Done => None,
        Outcome::Skipped { .. } | Outcome::Failed { .. } => numbers.insert(outcome, 0.0),
        Outcome::Diverged { step }
        | Outcome::Converged { step }
        | Outcome::OutOfBudget { step } => {
            numbers.insert(format!("the step of {outcome}"), step as f64)
        }
    };
    numbers
}

/// Collects the numbers of a report's measurements, figures and tables, each keyed by a
/// description of where it appears.
fn of_report(report: &Report) -> Numbers {
    let mut numbers = Numbers::new();
    for row in &report.measurements {
        let control = row.kind.name().map(|name| format!("control `{name}`"));
        let parts = [
            format!("`{}` of claim {}", row.test, row.claim),
            control.unwrap_or_default(),
            row.group.to_string(),
            format!("replicate {}", row.replicate),
        ];
        let name = listed(&parts);
        match row.value {
            Measured::Number(value) => numbers.insert(name, value),
            _ => numbers.insert(format!("the lack of a number for {name}"), 0.0),
        };
    }

    for (stem, rows) in &report.figures {
        for (line, row) in (2..).zip(rows) {
            let labels = listed(&[&row.panel, &row.series, &row.metric]);
            let place = format!("figures/{stem}.csv:{line} ({labels})");
            numbers.insert(format!("x in {place}"), row.x);
            numbers.extend(of_summary(&place, &row.y));
        }
    }

    for (stem, table) in &report.tables {
        for row in &table.rows {
            let labels = listed(&[&row.axes.to_string(), &row.metric]);
            numbers.extend(of_summary(&format!("tables/{stem}.csv ({labels})"), &row.y));
        }
    }

    for row in &report.bands {
        let labels = listed(&[&row.curve, &row.definition, &row.series.to_string()]);
        numbers.insert(format!("x = {} in bands.csv ({labels})", row.x), row.x);
    }
    numbers
}

fn of_summary(place: &str, summary: &Summary) -> [(String, f64); 3] {
    let Summary {
        n,
        median,
        low,
        high,
    } = *summary;
    [("median", median), ("low end", low), ("high end", high)]
        .map(|(name, value)| (format!("the {name} of {n} runs in {place}"), value))
}

fn listed(parts: &[impl AsRef<str>]) -> String {
    let parts = parts.iter().map(AsRef::<str>::as_ref);
    let parts: Vec<&str> = parts.filter(|part| !part.is_empty()).collect();
    parts.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn gap(before: f64, now: f64) -> Gap {
        let numbers = |x| Numbers::from([("x".to_owned(), x), ("y".to_owned(), 5.0)]);
        let tolerance = NativeArithmetic {
            relative: 1e-6,
            absolute: 1e-12,
        };
        Gap::between(&numbers(before), &numbers(now), Some(tolerance))
    }

    #[test]
    fn the_tolerance_is_absolute_near_zero_and_relative_elsewhere() {
        let (infinity, nan) = (f64::INFINITY, f64::NAN);
        for (before, now) in [(1e9, 1e9 + 900.0), (1e-16, -5e-13)] {
            assert!(gap(before, now).is_tolerated(), "{before} {now}");
        }
        for (before, now) in [(0.0, -0.0), (infinity, infinity), (nan, -nan)] {
            assert!(gap(before, now).is_zero(), "{before} {now}");
        }
        let far = [
            (1e9, 1e9 + 1100.0),
            (0.0, 2e-12),
            (1.0, nan),
            (1.0, infinity),
            (infinity, -infinity),
        ];
        for (before, now) in far {
            assert!(!gap(before, now).is_tolerated() && !gap(now, before).is_tolerated());
        }
        assert_eq!(
            gap(4.0, 3.0).to_string(),
            "x is 3.0 instead of 4.0 (difference 1.0e0, relative 2.5e-1)"
        );
    }

    #[test]
    fn a_missing_number_is_never_tolerated() {
        let (one, none) = (Numbers::from([("x".to_owned(), 0.0)]), Numbers::new());
        assert!(!Gap::between(&one, &none, None).is_tolerated());
        assert!(!Gap::between(&none, &one, None).is_tolerated());
    }
}
