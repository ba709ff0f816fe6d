//! The qualifications of the verdicts as lines of text, for the formats without paragraphs and tables.

use harness_formats::error::ReportError;
use harness_formats::{column, table};
use polars::prelude::DataFrame;

use crate::results::Results;

/// One paragraph, or one row of a table.
pub(super) struct Note {
    /// The id of the claim; `None` if it concerns the whole report.
    pub(super) claim: Option<String>,
    topic: String,
    pub(super) text: String,
}

/// Returns every qualification. A deviation is repeated for each of its claims.
pub(super) fn notes(results: &Results<'_>, is_variant: bool) -> Result<Vec<Note>, ReportError> {
    let mut notes = Vec::new();
    for passage in results.qualifications(is_variant)? {
        notes.extend(passage.block.lines().into_iter().map(|text| Note {
            claim: passage.claim.clone(),
            topic: passage.topic.clone(),
            text,
        }));
    }
    for (claims, text) in results.deviations() {
        let whole = claims.is_empty().then_some(None);
        let claims = claims.iter().cloned().map(Some).chain(whole);
        notes.extend(claims.map(|claim| Note {
            claim,
            topic: "deviation".to_owned(),
            text: text.clone(),
        }));
    }
    Ok(notes)
}

/// Builds the table `qualifications`.
pub(super) fn frame(notes: &[Note]) -> DataFrame {
    table(vec![
        column("claim", notes.iter().map(|note| note.claim.as_deref())),
        column("topic", notes.iter().map(|note| note.topic.as_str())),
        column("text", notes.iter().map(|note| note.text.as_str())),
    ])
}
