//! Checks that nothing in a run's output says that it failed, although its command succeeded.

use harness_core::user_file::excerpt;
use harness_study_core::Study;

use crate::failure::{Failure, TRACEBACK};
use crate::log::{Patterns, shortened};
use crate::output::{Ending, Output, is_called_in_any_case};
use crate::states::{State, Status, boolean, is_index};

/// The entry of `finished` that accepts a log which ends in a traceback.
const HARMLESS: &str = "traceback";

/// Refuses a run whose log ends in a traceback. A wrapper may have hidden its exit status.
pub(super) fn check_traceback(
    study: &Study,
    patterns: &Patterns,
    log: &[u8],
) -> Result<(), Failure> {
    if is_accepted(study, HARMLESS) || !patterns.ends_in_traceback(log, study.results.is_empty()) {
        return Ok(());
    }
    let remedy = study.how_to_call_finished(&[HARMLESS]);
    let cause = format!("{TRACEBACK} (if that error is harmless, {remedy})");
    Err(Failure::crash(&cause, String::new()))
}

/// Refuses a run that printed a metric's line without a value, where an earlier value would pass for the last.
pub(super) fn check_values(study: &Study, output: &Output) -> Result<(), Failure> {
    let mut gaps = output.gaps.iter();
    let Some(gap) = gaps.find(|gap| gap.is_final && !is_accepted(study, &gap.word)) else {
        return Ok(());
    };
    let cause = format!(
        "the script failed to print a number as its last `{}`",
        gap.metric
    );
    let explanation = format!(
        "the line `{}` has no readable value; if it reports no result, {}",
        shortened(&gap.line),
        study.how_to_call_finished(&[&gap.word])
    );
    Err(Failure::crash(&cause, explanation))
}

/// Returns a warning for each metric that lacks a value in the middle of a log.
pub(super) fn gap_notes<'a>(
    study: &'a Study,
    output: &'a Output,
) -> impl Iterator<Item = String> + 'a {
    let gaps = output.gaps.iter();
    let gaps = gaps.filter(|gap| !is_accepted(study, &gap.word));
    gaps.map(|gap| {
        format!(
            "Some lines before a run's last `{}` have no readable value.",
            gap.metric
        )
    })
}

fn is_accepted(study: &Study, word: &str) -> bool {
    study.finished.iter().any(|entry| entry == word)
}

/// Returns the scalars that record a run's flags, given the last values of its files, newest first.
///
/// # Errors
/// A status says that the run did not finish.
pub(super) fn flags<'a>(
    study: &'a Study,
    mut endings: Vec<Ending<'a>>,
) -> Result<Vec<(String, f64)>, Failure> {
    // A column that the study declares may be absent, which is a value too.
    let declared = study.finished.iter().chain(&study.unfinished);
    endings.extend(declared.filter_map(|entry| {
        Some(Ending {
            column: entry.split_once('=')?.0,
            cell: String::new(),
            is_only: true,
        })
    }));
    endings.sort_by_key(|ending| ending.column);
    endings.dedup_by_key(|ending| ending.column);
    endings.retain(|ending| is_unused(study, ending));

    let mut scalars = Vec::new();
    for Ending {
        column,
        cell,
        is_only,
    } in &endings
    {
        let status = Status::new(study, column, || *is_only && boolean(cell).is_some());
        if status.state(cell).is_some_and(|it| it != State::Finished) {
            let explanation = format!(
                "`{column}` is `{}`, so the run did not finish; if that column means something else, {}",
                excerpt(cell),
                study.how_to_ignore(column)
            );
            return Err(Failure::crash(
                "the script failed, according to its results",
                explanation,
            ));
        }
        scalars.extend((!cell.is_empty()).then(|| status.flag(cell)));
    }
    Ok(scalars)
}

/// Returns whether a column has no role in the study, and counts no steps.
fn is_unused(study: &Study, Ending { column, cell, .. }: &Ending<'_>) -> bool {
    let fields = study.metrics.iter().chain(&study.axes);
    let mut names = fields
        .map(|field| &field.column)
        .chain(&study.step)
        .chain(&study.ignore);
    let is_count = is_index(column) && cell.parse::<f64>().is_ok();
    !is_count && !names.any(|name| is_called_in_any_case(column, name))
}
