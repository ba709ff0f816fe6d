//! The frame `sweep`, with one row per setting and metric.

use std::collections::BTreeMap;

use harness_core::statistics::median_is_bounded;
use harness_core::tuning::is_pilot;
use harness_core::{Axes, Outcome};
use harness_formats::frame::{FrameBuilder, INTERVAL, RANGE};
use harness_formats::summaries::TableRow;
use polars::prelude::DataFrame;

use super::{LEVEL, SUFFIX};
use crate::results::Report;

/// The numbers of runs at one setting.
#[derive(Clone, Copy, Default)]
struct Counts {
    runs: usize,
    diverged: usize,
}

/// One metric at one setting.
struct Row<'a> {
    experiment: &'a str,
    stored: &'a TableRow,
    counts: Counts,
}

impl Row<'_> {
    /// Returns the stored ends if they are of this kind. Too few values for a confidence interval have their range.
    fn ends(&self, is_interval: bool) -> Option<[f64; 2]> {
        let y = self.stored.y;
        (y.n > 0 && median_is_bounded(y.n, LEVEL) == is_interval).then_some([y.low, y.high])
    }
}

/// Returns `None` if nothing was swept.
pub(crate) fn frame(report: &Report) -> Option<DataFrame> {
    let tables = report.tables.iter();
    let tables: Vec<_> = tables
        .filter_map(|(stem, table)| Some((stem.strip_suffix(SUFFIX)?, table)))
        .collect();
    if tables.is_empty() {
        return None;
    }

    let mut counts: BTreeMap<(&str, &Axes), Counts> = BTreeMap::new();
    for cell in report.cells.iter().filter(|cell| !is_pilot(cell.replicate)) {
        let setting = (cell.experiment.as_str(), &cell.axes);
        let counts = counts.entry(setting).or_default();
        counts.runs += 1;
        counts.diverged += usize::from(matches!(cell.outcome, Outcome::Diverged { .. }));
    }

    let mut rows = Vec::new();
    for (experiment, table) in tables {
        for stored in &table.rows {
            let counts = counts.get(&(experiment, &stored.axes));
            rows.push(Row {
                experiment,
                stored,
                counts: counts.copied().unwrap_or_default(),
            });
        }
    }

    let frame = FrameBuilder::new(&rows)
        .text("experiment", |row| row.experiment)
        .axes(|row| &row.stored.axes)
        .text("metric", |row| row.stored.metric.as_str())
        .float("median", |row| {
            (row.stored.y.n > 0).then_some(row.stored.y.median)
        })
        .ends(INTERVAL, |row| row.ends(true))
        .ends(RANGE, |row| row.ends(false))
        .count("replicates", |row| row.stored.y.n)
        .count("runs", |row| row.counts.runs)
        .count("diverged", |row| row.counts.diverged);
    Some(frame.finish())
}
