//! Removes the output of users' programs from the reports of version 0.13 and earlier, which quoted it in the reasons of
//! failed cells and in one note.

use harness_core::Outcome;
use harness_core::claims::Measured;
use harness_core::manifest::Study;
use harness_core::run::Records;
use harness_report::Report;

/// The start of the note on crashes that count as divergences.
const DIVERGED: &str = "Runs that failed count as diverged: `";

/// Removes the output from the report of a script, or else of a worker. Returns whether there was any.
pub(crate) fn remove_output(report: &mut Report, slug: &str, is_script: bool) -> bool {
    let mut is_changed = false;
    for row in &mut report.cells {
        let Outcome::Failed { message } = &row.outcome else {
            continue;
        };
        let Some(cause) = cause_without_output(message, is_script) else {
            continue;
        };

        let label = format!("{}: ", row.cell(slug));
        for measurement in &mut report.measurements {
            if let Measured::Failed(reason) = &mut measurement.value
                && let Some(start) = reason.find(&label)
            {
                reason.replace_range(start + label.len().., &cause);
            }
        }
        row.outcome = Outcome::Failed { message: cause };
        // The old digest would let anyone test a guess of the message.
        row.digest = Records::default().digest(&row.outcome);
        is_changed = true;
    }

    let start = format!("{}{DIVERGED}", Study::NOTE);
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
    if !is_script {
        // A worker's own error could be any text, so only today's causes are known to be safe.
        return (!message.starts_with("the worker")).then(|| "the worker failed".to_owned());
    }

    let (first, _) = message.split_once('\n')?;
    let cause = if is_script_cause(first) {
        first
    } else {
        "the script's results cannot be read"
    };
    Some(cause.to_owned())
}

/// Returns whether a line says how a script ended.
fn is_script_cause(line: &str) -> bool {
    line.starts_with("the script failed") || line.starts_with("the script did not end")
}

#[cfg(test)]
mod tests {
    use super::*;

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
