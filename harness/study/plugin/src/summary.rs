//! Formats a study's table and notes for the terminal.

use harness_commands::plugin::output;
use harness_core::claims::Verdict;
use harness_project::PaperRun;
use harness_report::Results;
use harness_study_core::StudyManifest as _;
use harness_study_report::StudySummary;

const MAX_SETTINGS: usize = 12;
/// The number of runs that a note names in the terminal.
const MAX_NAMED: usize = 5;

/// Returns the best settings; nothing for a paper that is no study.
pub(crate) fn lines(results: &Results<'_>) -> Vec<String> {
    let Some((summary, study)) = StudySummary::new(results).zip(results.manifest.study()) else {
        return Vec::new();
    };

    let mut lines = Vec::new();
    if let Some((caption, rows)) = summary.ranking(MAX_SETTINGS) {
        lines.extend([output::wrapped(&caption), output::columns(&rows)]);
    } else if summary.settings() > 0 {
        let score = study.score_name();
        let comma = if study.scores_final_value() { "" } else { "," };
        let heading = format!("{score}{comma} mean [95 % confidence interval]");
        lines.push(match summary.settings() {
            ..=MAX_SETTINGS => format!("{heading}:"),
            all => format!("{heading}, best {MAX_SETTINGS} of {all} settings:"),
        });
        lines.push(output::columns(&summary.table(MAX_SETTINGS, 1)));
    }

    if results.manifest.claims.is_empty() {
        lines.push(
            "No claim is stated yet. Add a [[claim]] to paper.toml to get a verdict.".to_owned(),
        );
    }
    lines
}

/// Returns what follows the verdicts: their causes, and the notes on the claims and on the runs.
pub(crate) fn notes(paper: &PaperRun, results: &Results<'_>) -> Vec<String> {
    let Some(summary) = StudySummary::new(results) else {
        return Vec::new();
    };

    let causes = paper
        .claims
        .iter()
        .map(|finding| {
            let state = match finding.verdict {
                Verdict::Untested => "untested",
                _ => "not decided",
            };
            (&*finding.claim, (state, finding.cause.clone()))
        })
        .filter(|(_, (_, cause))| !cause.is_empty());
    let mut notes = Vec::new();
    for (ids, (state, cause)) in output::grouped(causes) {
        let verb = if ids.len() > 1 { "are" } else { "is" };
        let ids = ids.join(", ");
        let cause = cause.trim_end_matches('.');
        notes.push(format!("Why {ids} {verb} {state}: {cause}."));
    }

    let claim_notes = paper
        .claims
        .iter()
        .map(|finding| (&*finding.claim, finding.note()))
        .filter(|(_, note)| !note.is_empty());
    for (ids, note) in output::grouped(claim_notes) {
        notes.push(format!("Note on {}: {note}.", ids.join(", ")));
    }
    notes.extend(summary.comparisons(results));
    notes.extend(summary.notes().into_iter().map(shortened));

    let mut lines: Vec<String> = notes
        .iter()
        .map(|note| format!("\n{}", output::wrapped(note)))
        .collect();
    if !lines.is_empty() {
        lines.push(String::new());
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
