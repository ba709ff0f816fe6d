//! The tuning trials of a race. The file has a column for each trial, which makes it a third of the size
//! of an ordinary table.

use std::collections::BTreeMap;
use std::path::Path;

use harness_core::axes::Axes;
use harness_core::value::Value;

use crate::axes_text::{decode_value, encode_value};
use crate::csv::{self, Audience, header, rows};
use crate::error::ReportError;
use crate::summaries::{Summary, TableRow, TableRows};
use crate::{column, table};

/// The name of the table in a report.
pub const TRIALS: &str = "leaderboard-trials";

/// The last axis of the table, whose values head the file's last columns.
pub const TRIAL: &str = "trial";

/// Returns whether a file holds trials.
pub(crate) fn is_trials(bytes: &[u8]) -> bool {
    let line = csv::first_line(bytes);
    let trials = line.split_once(",replicate,metric,");
    trials.is_some_and(|(_, trials)| trials.split(',').all(|name| name.parse::<u32>().is_ok()))
}

/// Encodes a table in which the trials of a run and metric are adjacent.
pub(crate) fn write(data: &TableRows) -> Vec<u8> {
    let axes: Vec<&String> = data.axes.iter().filter(|name| *name != TRIAL).collect();
    let lines: Vec<&[TableRow]> = data
        .rows
        .chunk_by(|a, b| {
            a.metric == b.metric && axes.iter().all(|name| a.axes.get(name) == b.axes.get(name))
        })
        .collect();

    let mut columns = Vec::new();
    for name in axes {
        let values = lines
            .iter()
            .map(|line| line[0].axes.get(name).map(encode_value));
        columns.push(column(name, values));
    }
    columns.push(column("metric", lines.iter().map(|line| &*line[0].metric)));

    let mut trials: BTreeMap<&Value, Vec<Option<f64>>> = BTreeMap::new();
    for (index, line) in lines.iter().enumerate() {
        for row in *line {
            if let Some(trial) = row.axes.get(TRIAL) {
                let values = trials
                    .entry(trial)
                    .or_insert_with(|| vec![None; lines.len()]);
                values[index].get_or_insert(row.y.median);
            }
        }
    }
    for (trial, values) in trials {
        columns.push(column(&trial.to_string(), values.into_iter()));
    }
    csv::write([table(columns)], Audience::Report)
}

/// Decodes a file that [`is_trials`] accepts.
pub(crate) fn read(path: &Path, bytes: &[u8]) -> Result<TableRows, ReportError> {
    let names = header(path, bytes)?;
    let columns: Vec<&str> = names.iter().map(String::as_str).collect();
    let metric = columns.iter().rposition(|name| *name == "metric");
    let (axes, rest) = columns.split_at(metric.unwrap_or_default());

    let mut table = Vec::new();
    // The metrics of a run are adjacent, and share the axes of its trials.
    let mut run = Axes::new();
    let mut trials = Vec::new();
    for row in rows(path, bytes, &columns)? {
        let mut point = Axes::new();
        for name in axes {
            if !row.text(name)?.is_empty() {
                point.set(*name, row.decoded(name, decode_value)?);
            }
        }
        if trials.is_empty() || point != run {
            trials = rest
                .iter()
                .skip(1)
                .map(|&name| (name, point.clone().with(TRIAL, Value::parse(name))))
                .collect();
            run = point;
        }

        for (trial, axes) in &trials {
            if !row.text(trial)?.is_empty() {
                table.push(TableRow {
                    axes: axes.clone(),
                    metric: row.text("metric")?.to_owned(),
                    y: Summary::of_one(row.value(trial)?),
                });
            }
        }
    }

    let axes = axes.iter().chain(&[TRIAL]).map(|name| (*name).to_owned());
    Ok(TableRows {
        axes: axes.collect(),
        rows: table,
    })
}
