//! The frame `methods`, with every setting that was tried on a user's table.

use harness_core::RunTable;
use harness_core::statistics::median_is_bounded;
use harness_formats::frame::{FrameBuilder, INTERVAL};
use polars::prelude::DataFrame;

use super::comparison::{Comparison, Entry, LEVEL};
use crate::results::Results;

struct Row<'a> {
    setting: Entry<'a>,
    is_baseline: bool,
    is_winner: bool,
}

/// Returns `None` unless the run has the experiment of `[own-data]`.
pub(crate) fn frame(results: &Results<'_>, runs: &RunTable) -> Option<DataFrame> {
    let comparison = Comparison::new(results.manifest, results.size, runs)?;
    let mut rows = Vec::new();
    for group in &comparison.groups {
        for (index, best) in group.entries().enumerate() {
            rows.extend(comparison.settings(best).into_iter().map(|setting| Row {
                is_baseline: index >= group.methods.len(),
                is_winner: setting.point == best.point,
                setting,
            }));
        }
    }

    let frame = FrameBuilder::new(&rows)
        .text("name", |row| row.setting.name)
        .flag("baseline", |row| row.is_baseline)
        .axes(|row| &row.setting.point)
        .text("metric", |_| comparison.own.metric.as_str())
        .flag("winner", |row| row.is_winner)
        .float("median", |row| row.setting.value())
        .ends(INTERVAL, |row| {
            let (runs, _) = row.setting.counts();
            let interval = row.setting.interval();
            median_is_bounded(runs, LEVEL).then_some([interval.low, interval.high])
        })
        .count("replicates", |row| row.setting.counts().0);
    Some(frame.finish())
}
