//! Removes the output of users' programs from the reports of version 0.13 and earlier, which quoted it in the reasons of
//! failed cells and in one note.

use harness_core::Outcome;
use harness_core::claims::Measured;
use harness_core::run::Records;
use harness_core::stored_names;
use harness_report::Report;

/// The start of the note on crashes that count as divergences.
const DIVERGED: &str = "Runs that failed count as diverged: `";

/// The starts of the harness's own messages about a failed cell of a worker.
const WORKER_CAUSES: [&str; 2] = ["the worker", "dataset `"];

/// Removes the output from the report of a script, or else of a worker. Returns whether there was any.
pub(crate) fn remove_output(report: &mut Report, is_script: bool) -> bool {
    let mut is_changed = false;
    for row in &mut report.cells {
        let Outcome::Failed { message } = &row.outcome else {
            continue;
        };
        let Some(cause) = cause_without_output(message, is_script) else {
            continue;
        };

        row.outcome = Outcome::Failed { message: cause };
        // The old digest would let anyone test a guess of the message.
        row.digest = Records::default().digest(&row.outcome);
        is_changed = true;
    }

    // A claim's reason repeats a part of its failed cell's message.
    for measurement in &mut report.measurements {
        if let Measured::Failed(reason) = &mut measurement.value
            && is_changed
            && let Some(label) = reason.find(" replicate=")
            && let Some(length) = reason[label..].find(": ")
        {
            let start = label + length + ": ".len();
            let cause = known_cause(&reason[start..], is_script).to_owned();
            reason.replace_range(start.., &cause);
        }
    }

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

/// Returns the replacement of a failure's message; `None` if it quotes no output.
fn cause_without_output(message: &str, is_script: bool) -> Option<String> {
    let has_output = if is_script {
        message.contains('\n')
    } else {
        // A worker's own error could be any text, so only today's causes are known to be safe.
        !WORKER_CAUSES.iter().any(|start| message.starts_with(start))
    };
    has_output.then(|| known_cause(message, is_script).to_owned())
}

/// Returns the part of an old message that is in the harness's own words, or else a general cause.
fn known_cause(message: &str, is_script: bool) -> &str {
    let line = message.lines().next().unwrap_or_default();
    match line.split("; it printed: ").next() {
        _ if !is_script => "the worker failed",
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
        assert_eq!(
            known_cause(reason, true),
            "the script failed (exit status: 1)"
        );
    }

    #[test]
    fn a_damaged_dataset_is_no_output_of_a_worker() {
        let message = "dataset `digits`: rows.csv has another digest";
        assert_eq!(cause_without_output(message, false), None);
    }

    #[test]
    fn only_the_harness_own_words_remain() {
        let crash = "the script failed (exit status: 1)";
        for (message, is_script, expected) in [
            (
                format!("{crash}\n    key=abc\n  to repeat it: a"),
                true,
                crash,
            ),
            (
                "no line; it printed `abc`\n  log: a".into(),
                true,
                "the script's results cannot be read",
            ),
            (
                "KeyError: abc (run.py:3)".into(),
                false,
                "the worker failed",
            ),
        ] {
            assert_eq!(
                cause_without_output(&message, is_script).as_deref(),
                Some(expected)
            );
            assert_eq!(cause_without_output(expected, is_script), None);
        }
    }
}
