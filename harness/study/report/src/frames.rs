//! The frames of a study: the mean of each setting, and the results across tasks.

use std::collections::BTreeMap;

use harness_core::Axes;
use harness_formats::frame::{FrameBuilder, INTERVAL};
use harness_report::frames::{Frames, row_axes};
use harness_report::{Report, Results};
use harness_study_core::{Study, tuned_settings};
use polars::prelude::DataFrame;

use super::aggregate::{AGGREGATES, PROFILES, iqm_name};
use super::bootstrap::Resampled;
use super::grid::{Grid, TASK_MEANS};
use super::mean::Mean;
use super::stored::MEANS;

/// The mean of one metric at one setting.
struct MeanRow<'a> {
    axes: &'a Axes,
    metric: &'a str,
    mean: Mean,
}

/// Adds the frames of a study.
pub(crate) fn add(results: &Results<'_>, study: &Study, frames: &mut Frames) {
    let report = &results.report;
    frames.insert("means", means(results, study));
    frames.extend(Some("tasks").zip(task_means(study, report)));
    let grid = Grid::read(results.manifest, study, report);
    frames.extend(Some("ranks").zip(grid.and_then(|grid| ranks(&grid, report))));
    frames.extend(Some("profiles").zip(profiles(report)));
}

/// Reads the means of a stored table, without its notes.
fn mean_rows<'a>(study: &'a Study, report: &'a Report, table: &str) -> Vec<MeanRow<'a>> {
    let stored = report.tables.get(table);
    let stored = stored.map_or(&[][..], |table| &table.rows);

    let mut rows = Vec::new();
    for setting in stored.chunk_by(|a, b| a.axes == b.axes) {
        rows.extend(study.metrics.iter().filter_map(|metric| {
            Some(MeanRow {
                axes: &setting[0].axes,
                metric: &metric.name,
                mean: Mean::find(setting, &metric.name)?,
            })
        }));
    }
    rows
}

fn mean_columns<'a>(rows: &'a [MeanRow<'a>]) -> FrameBuilder<'a, MeanRow<'a>> {
    FrameBuilder::new(rows)
        .axes(|row| row.axes)
        .text("metric", |row| row.metric)
        .float("mean", |row| row.mean.values[0])
        .ends(INTERVAL, |row| interval(row.mean))
        .count("replicates", |row| row.mean.n)
}

/// Returns `None` for a single run, and for a mean that a diverged run has made infinite or NaN.
fn interval(mean: Mean) -> Option<[f64; 2]> {
    let [centre, low, high] = mean.values;
    (mean.n > 1 && centre.is_finite()).then_some([low, high])
}

/// Returns the mean of every setting. If a claim tunes, the settings that it compares are marked.
fn means(results: &Results<'_>, study: &Study) -> DataFrame {
    let report = &results.report;
    let winners = tuned_settings(results.manifest, results.size, &report.measurements);
    let rows = mean_rows(study, report, MEANS);
    let mut columns = mean_columns(&rows);
    if !winners.is_empty() {
        columns = columns.flag("winner", |row| winners.contains(row.axes));
    }
    columns.finish()
}

/// Returns each method's best setting on each task, with the mean of the runs that were held out from that choice.
fn task_means(study: &Study, report: &Report) -> Option<DataFrame> {
    let rows = mean_rows(study, report, TASK_MEANS);
    (!rows.is_empty()).then(|| mean_columns(&rows).finish())
}

/// Returns each ranked method's mean rank and interquartile mean. Only the best methods have the latter.
fn ranks(grid: &Grid, report: &Report) -> Option<DataFrame> {
    let stored = &report.tables.get(AGGREGATES)?.rows;
    let mut iqms = BTreeMap::new();
    for method in stored.chunk_by(|a, b| a.axes == b.axes) {
        let mut kinds = [Resampled::Seeds, Resampled::Tasks].into_iter();
        let iqm = kinds.find_map(|resampled| Mean::find(method, iqm_name(resampled)));
        iqms.extend(iqm.map(|iqm| (&method[0].axes, iqm)));
    }

    let rows: Vec<(&Axes, f64, Option<Mean>)> = grid
        .ranked()
        .map(|(method, rank)| (&method.axes, rank, iqms.get(&method.axes).copied()))
        .collect();
    let frame = FrameBuilder::new(&rows)
        .axes(|(method, ..)| *method)
        .float("mean_rank", |(_, rank, _)| *rank)
        .float("iqm", |(.., iqm)| iqm.map(|iqm| iqm.values[0]))
        .ends(INTERVAL, |(.., iqm)| iqm.and_then(interval));
    Some(frame.finish())
}

/// Returns the fraction of each method's runs that are better than each score.
fn profiles(report: &Report) -> Option<DataFrame> {
    let points = report.figures.get(PROFILES)?.iter();
    let rows: Vec<_> = points.map(|row| (row_axes(row, None), row)).collect();
    let frame = FrameBuilder::new(&rows)
        .axes(|(method, _)| method)
        .float("score", |(_, row)| row.x)
        .float("fraction", |(_, row)| row.y.median)
        .ends(INTERVAL, |(_, row)| Some([row.y.low, row.y.high]));
    Some(frame.finish())
}
