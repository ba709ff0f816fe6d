//! Removes a script's output from the reports of version 0.13 and earlier, which quoted it in the reasons of failed cells
//! and in one note.

use harness_core::stored_names;
use harness_project::plugin::replace_failures;
use harness_report::Report;

/// The start of the note on crashes that count as divergences.
const DIVERGED: &str = "Runs that failed count as diverged: `";

/// Removes the output from a report. Returns whether there was any.
pub(crate) fn remove(report: &mut Report) -> bool {
    let mut is_changed = replace_failures(report, has_output, known_cause);

    let start = format!("{}{DIVERGED}", stored_names::NOTE);
    for table in report.tables.values_mut() {
        for row in &mut table.rows {
            let quoted = row.metric.strip_prefix(&start);
            if quoted.is_some_and(|quoted| !is_script_cause(quoted)) {
                row.metric = format!("{start}the script failed`.");
                is_changed = true;
            }
        }
        table
            .rows
            .dedup_by(|a, b| a.axes == b.axes && a.metric == b.metric);
    }
    is_changed
}

fn has_output(message: &str) -> bool {
    message.contains('\n')
}

/// Returns the part of an old message that is in the harness's own words, or else a general cause.
fn known_cause(message: &str) -> &str {
    let line = message.lines().next().unwrap_or_default();
    match line.split("; it printed: ").next() {
        Some(cause) if is_script_cause(cause) => cause,
        _ => "the script's results cannot be read",
    }
}

/// Returns whether a line says how a script ended.
fn is_script_cause(line: &str) -> bool {
    line.starts_with("the script failed") || line.starts_with("the script did not end")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_claims_reason_loses_the_printed_line() {
        let reason = "the script failed (exit status: 1); it printed: key=abc";
        assert_eq!(known_cause(reason), "the script failed (exit status: 1)");
    }

    #[test]
    fn only_the_harness_own_words_remain() {
        let crash = "the script failed (exit status: 1)";
        for (message, expected) in [
            (format!("{crash}\n    key=abc\n  to repeat it: a"), crash),
            (
                "no line; it printed `abc`\n  log: a".into(),
                "the script's results cannot be read",
            ),
        ] {
            assert!(has_output(&message));
            assert_eq!(known_cause(&message), expected);
            assert!(!has_output(expected));
        }
    }
}
