//! The frame `tuning` of a paper, with the rows of all its tuning tables.

use harness_formats::frame::{FrameBuilder, RANGE};
use harness_formats::summaries::TableRow;
use polars::prelude::DataFrame;

use super::Choices;
use super::label::{Label, Role};
use crate::results::Results;

struct Row<'a> {
    experiment: &'a str,
    label: Label<'a>,
    stored: &'a TableRow,
}

/// Returns `None` if nothing was tuned.
pub(crate) fn frame(results: &Results<'_>) -> Option<DataFrame> {
    let mut rows = Vec::new();
    for spec in &results.manifest.experiments {
        let choices = Choices::read(results.manifest, spec, results.size, &results.report);
        for choice in choices.into_iter().flat_map(|choices| choices.all) {
            rows.extend(choice.labelled().map(|(label, stored)| Row {
                experiment: &spec.name,
                label,
                stored,
            }));
        }
    }
    if rows.is_empty() {
        return None;
    }

    let frame = FrameBuilder::new(&rows)
        .text("experiment", |row| row.experiment)
        .axes(|row| &row.stored.axes)
        .text("metric", |row| row.label.metric)
        .flag("winner", |row| {
            row.label.role == Role::Chosen && !row.label.is_for_claim
        })
        .text("role", |row| row.label.role.name())
        .flag("for_claim", |row| row.label.is_for_claim)
        .float("median", |row| row.stored.y.median)
        .ends(RANGE, |row| Some([row.stored.y.low, row.stored.y.high]))
        .count("replicates", |row| row.stored.y.n);
    Some(frame.finish())
}
