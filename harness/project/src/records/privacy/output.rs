//! Removes the output of users' programs from the reports of version 0.13 and earlier, which quoted it in the reasons of
//! failed cells.

use harness_core::Outcome;
use harness_core::claims::Measured;
use harness_core::run::Records;
use harness_report::Report;

/// The starts of the harness's own messages about a failed cell of a worker.
const WORKER_CAUSES: [&str; 2] = ["the worker", "dataset `"];

/// The cause that replaces any other message.
const WORKER_FAILED: &str = "the worker failed";

/// Removes the output from the report of a worker. Returns whether there was any.
pub(crate) fn remove_worker_output(report: &mut Report) -> bool {
    replace_failures(report, has_output, |_| WORKER_FAILED)
}

/// A worker's own error could be any text, so only today's causes are known to be safe.
fn has_output(message: &str) -> bool {
    !WORKER_CAUSES.iter().any(|start| message.starts_with(start))
}

/// Replaces the message of each failed cell that `has_output` by its `known_cause`, also in the claims' reasons. Returns
/// whether there was such a cell.
pub fn replace_failures(
    report: &mut Report,
    has_output: fn(&str) -> bool,
    known_cause: fn(&str) -> &str,
) -> bool {
    let mut is_changed = false;
    for row in &mut report.cells {
        let Outcome::Failed { message } = &row.outcome else {
            continue;
        };
        if !has_output(message) {
            continue;
        }

        let message = known_cause(message).to_owned();
        row.outcome = Outcome::Failed { message };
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
            let cause = known_cause(&reason[start..]).to_owned();
            reason.replace_range(start.., &cause);
        }
    }
    is_changed
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_damaged_dataset_is_no_output_of_a_worker() {
        assert!(!has_output("dataset `digits`: rows.csv has another digest"));
    }

    #[test]
    fn only_the_harness_own_words_remain() {
        assert!(has_output("KeyError: abc (run.py:3)"));
        assert!(!has_output(WORKER_FAILED));
    }
}
