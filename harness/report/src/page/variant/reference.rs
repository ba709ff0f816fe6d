//! Puts the numbers of a variant beside those of the paper's own report.

use std::collections::BTreeMap;

use harness_core::axes::Axes;
use harness_core::claims::{Claim, Estimand, Finding, Part, PartState, Verdict};
use harness_core::grid;
use harness_core::manifest::{ExperimentSpec, Figure, FigureX, Manifest};
use harness_formats::summaries::{FigureKind, FigureRow, Summary};

use super::Table;
use crate::frames::row_axes;
use crate::number::significant;
use crate::page::text::{self, symbol, verdict_word};
use crate::page::words::measured_and_criterion;
use crate::results::{Results, file_stem};

/// The header of the column with the reference's numbers.
pub(super) const REFERENCE: &str = "Reference run";

fn median(summary: &Summary) -> String {
    if summary.median.is_finite() {
        significant(summary.median, 3)
    } else {
        "no finite value".to_owned()
    }
}

/// Returns the points of a figure over an axis, or else the last point of each line, by their axis values.
fn points(figure: &Figure, rows: &[FigureRow]) -> BTreeMap<Axes, (f64, Summary)> {
    let mut points = BTreeMap::new();
    for row in rows.iter().filter(|row| row.kind == FigureKind::Measured) {
        let mut axes = row_axes(row, figure.panels.as_deref());
        if let FigureX::Axis(axis) = &figure.x {
            axes.set(axis, row.x);
        }
        points.insert(axes, (row.x, row.y));
    }
    points
}

/// Formats a point's median. That of a curve also says where the curve ends.
fn describe_point(figure: &Figure, x: f64, y: &Summary) -> String {
    match figure.x {
        FigureX::Axis(_) => median(y),
        _ => format!(
            "{} at {} = {}",
            median(y),
            figure.x_label,
            significant(x, 3)
        ),
    }
}

/// Returns the numbers of a figure, beside the reference's.
pub(super) fn figure_table(
    results: &Results<'_>,
    reference: Option<&Results<'_>>,
    spec: &ExperimentSpec,
    figure: &Figure,
) -> Table {
    let stem = file_stem(&spec.name, &figure.id);
    let variant_points = results
        .report
        .figures
        .get(&stem)
        .map(|rows| points(figure, rows));
    let reference_points = reference.and_then(|reference| {
        let figures = &reference.manifest.experiment(&spec.name)?.figures;
        let original = figures
            .iter()
            .find(|other| other.id == figure.id && other.y == figure.y)?;
        Some(points(original, reference.report.figures.get(&stem)?))
    });

    let rows = variant_points.iter().flatten().map(|(axes, (x, y))| {
        let reference = reference_points
            .iter()
            .flatten()
            .find(|(other, _)| grid::has(axes, other))
            .map(|(_, (x, y))| describe_point(figure, *x, y));
        vec![
            text::axes(results.manifest, axes, str::to_owned),
            describe_point(figure, *x, y),
            reference.unwrap_or_default(),
        ]
    });
    let header = ["Setting", &figure.y_label, REFERENCE];
    Table::new(header.map(str::to_owned).to_vec(), rows.collect())
}

/// Returns the reference's verdict and its measurement of the same part, in Markdown; `None` if it has no such claim
/// or judged it by other criteria.
pub(super) fn claim_result(
    reference: &Results<'_>,
    manifest: &Manifest,
    claim: &Claim,
    part: Option<&Part>,
) -> Option<String> {
    let (original, finding) = reference.judged().find(|(other, _)| other.id == claim.id)?;
    let is_same = claim.tests.iter().all(|test| {
        let key = (&test.name, &test.statistic, test.criterion);
        original
            .tests
            .iter()
            .any(|other| (&other.name, &other.statistic, other.criterion) == key)
    });
    if !is_same || finding.verdict == Verdict::Untested {
        return None;
    }

    let verdict = format!(
        "{}&nbsp;{}",
        symbol(original.kind, finding.verdict),
        verdict_word(original.kind, finding.verdict)
    );
    let same = part.and_then(|part| {
        finding
            .parts
            .iter()
            .find(|other| other.test == part.test && grid::has(&part.group, &other.group))
    });
    let Some(same) = same else {
        return Some(verdict);
    };

    let only = Finding {
        parts: vec![same.clone()],
        ..finding.finding.clone()
    };
    let (measured, _) = measured_and_criterion(manifest, original, &only);
    Some(format!("{verdict}; {measured}"))
}

/// Explains why a measurement has no finite estimate or no confidence interval.
pub fn missing_number(part: &Part, is_over_rounds: bool) -> Option<String> {
    let has_interval = matches!(part.estimand, Estimand::Mean | Estimand::Median);
    if part.n == 0 || part.estimate.is_nan() {
        None
    } else if part.smallest.is_infinite() || part.largest.is_infinite() {
        Some(
            "In some runs, a method diverged or missed its target, a value was not a number, or a divisor was exactly 0."
                .to_owned(),
        )
    } else if has_interval && part.low.is_infinite() && part.high.is_infinite() {
        let (run, remedy) = if is_over_rounds {
            ("round", "`--time=N` sets their number")
        } else {
            ("run", "raise `--replicates`")
        };
        let verb = if part.n == 1 { " is" } else { "s are" };
        Some(format!(
            "{} {run}{verb} too few for a confidence interval; {remedy}.",
            part.n
        ))
    } else {
        None
    }
}

/// Explains why a claim is inconclusive although the printed interval of this part misses the criterion.
pub fn wider_interval(finding: &Finding, part: &Part) -> Option<String> {
    let parts = finding.parts.len();
    (part.state == PartState::Undecided && part.margin < 0.0 && parts > 1).then(|| {
        format!(
            "This interval misses the criterion, but a claim with {parts} measurements is refuted only by a wider \
             interval, for which {} runs are too few.",
            part.n
        )
    })
}
