//! Formats a study's table for the terminal.

use harness_report::{Results, StudySummary};

use crate::output;

const MAX_SETTINGS: usize = 12;
/// The number of runs that a note names in the terminal.
const MAX_NAMED: usize = 5;

/// Returns the best settings and the notes on the runs; nothing for a paper that is no study.
pub(crate) fn lines(results: &Results<'_>) -> Vec<String> {
    let Some(summary) = StudySummary::new(results) else {
        return Vec::new();
    };
    let mut lines = Vec::new();
    if let Some((caption, rows)) = summary.ranking(MAX_SETTINGS) {
        lines.extend([output::wrapped(&caption), output::columns(&rows)]);
    } else if summary.settings() > 0 {
        let score = results.manifest.study().unwrap_or_default().score_name();
        let comma = if score == "Final" { "" } else { "," };
        let heading = format!("{score}{comma} mean [95 % confidence interval]");
        lines.push(match summary.settings() {
            ..=MAX_SETTINGS => format!("{heading}:"),
            all => format!("{heading}, best {MAX_SETTINGS} of {all} settings:"),
        });
        lines.push(output::columns(&summary.table(MAX_SETTINGS, 1)));
    }
    lines.extend(
        (summary.comparisons(results).into_iter())
            .chain(summary.notes().into_iter().map(shortened))
            .map(|note| output::wrapped(&note) + "\n"),
    );
    if results.manifest.claims.is_empty() {
        lines.push(
            "No claim is stated yet. Add a [[claim]] to paper.toml to get a verdict.".to_owned(),
        );
    }
    lines
}

/// Cuts a note's list of runs, which would push the verdicts off the screen.
pub(crate) fn shortened(note: String) -> String {
    let list = note.find(": ").unwrap_or(note.len());
    match note[list..].match_indices("; ").nth(MAX_NAMED - 1) {
        Some((end, _)) => format!("{}; the report names more.", &note[..list + end]),
        None => note,
    }
}
