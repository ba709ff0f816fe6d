//! Names the horizontal axis of a script's figures after its counter, if the manifest has no `step`.

use std::collections::BTreeSet;

use harness_core::manifest::Figure;
use harness_formats::summaries::TableRow;
use harness_report::Report;
use harness_report::figure::Plot;
use harness_study_core::Study;

use super::mean::row;
use super::stored::{MEANS, Settings};

/// Returns a row for each metric whose runs agree on a counter other than `step`. The rows continue the last setting.
pub(super) fn rows(study: &Study, settings: &Settings<'_>) -> Vec<TableRow> {
    let mut rows = Vec::new();
    if study.is_imported() || study.step.is_some() {
        return rows;
    }

    for metric in &study.metrics {
        let runs = settings.values().flatten();
        let counters: BTreeSet<String> = runs
            .filter_map(|run| Study::counter_of(run, &metric.name))
            .map(str::to_lowercase)
            .collect();
        if let [counter] = Vec::from_iter(counters).as_slice()
            && counter != "step"
            && !counter.starts_with('[')
            && let Some((axes, _)) = settings.last_key_value()
        {
            rows.push(row(
                axes,
                format!("{}{}:{counter}", Study::COUNTER, metric.name),
                1,
                1.0,
            ));
        }
    }
    rows
}

/// Puts the counter that [`rows`] recorded into a plot's title and axis.
pub(crate) fn name_counter(study: &Study, report: &Report, figure: &Figure, plot: &mut Plot) {
    let prefix = format!("{}{}:", Study::COUNTER, figure.y);
    let mut rows = report
        .tables
        .get(MEANS)
        .into_iter()
        .flat_map(|table| &table.rows);
    if plot.x_label == "step"
        && let Some(counter) = rows.find_map(|row| row.metric.strip_prefix(&prefix))
    {
        study.display(counter).clone_into(&mut plot.x_label);
        if let Some(start) = plot.title.strip_suffix("step") {
            plot.title = format!("{start}{}", plot.x_label);
        }
    }
}
