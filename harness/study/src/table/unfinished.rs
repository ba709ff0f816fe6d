//! Removes the runs that a column such as `status` calls unfinished.

use std::collections::BTreeMap;

use harness_core::user_file::excerpt;
use harness_study_core::Study;

use super::{Row, is_unnamed, runs, steps, unnamed};
use crate::columns::{Column, Columns, is_empty};
use crate::states::{State, Status, boolean};

/// The number of unknown states that a remedy lists.
const MAX_LISTED: usize = 10;

/// A run or an attempt that is not used.
pub(super) struct Removed<'a> {
    /// The row that says so.
    pub(super) row: Row,
    pub(super) column: &'a Column,
}

/// Returns the states that have no known meaning, each with its column and first row. A state that all rows share
/// favours no setting, so it needs none.
pub(crate) fn unknown_states<'a>(
    columns: &'a Columns,
    study: &Study,
) -> BTreeMap<&'a str, (&'a Column, usize)> {
    let mut unknown = BTreeMap::new();
    for (column, _) in unnamed(columns, study).filter(|(_, name)| name.is_state()) {
        let mut first_rows = BTreeMap::new();
        for (row, word) in column.cells().enumerate() {
            first_rows.entry(word).or_insert((column, row));
        }
        let status = Status::new(study, &column.name, || false);
        first_rows.retain(|word, _| !is_empty(word) && status.is_unknown(word));
        unknown.append(&mut first_rows);
    }
    unknown
}

/// Refuses a state that has no known meaning.
pub(super) fn check_states(columns: &Columns, study: &Study) -> Result<(), String> {
    let unknown = unknown_states(columns, study);
    let Some((word, (column, row))) = unknown.first_key_value() else {
        return Ok(());
    };

    let in_column = unknown.iter().filter(|(_, it)| it.0.name == column.name);
    let words: Vec<&str> = in_column.map(|(word, _)| *word).take(MAX_LISTED).collect();
    let status = Status::new(study, &column.name, || false);
    let has_success = column
        .cells()
        .any(|cell| status.state(cell) == Some(State::Finished));
    Err(format!(
        "{}: `{}` in column `{}` does not say whether the run finished; {}",
        columns.position(*row),
        excerpt(word),
        column.name,
        study.how_to_declare(&column.name, &words, has_success)
    ))
}

/// Returns the columns that say whether a run finished.
pub(super) fn statuses<'a: 's, 's>(
    study: &'s Study,
    rows: &[Row],
    columns: &'a Columns,
) -> Vec<(&'a Column, Status<'s>)> {
    let is_one_boolean = |column: &Column| {
        runs(rows).all(|run| {
            let cells = run.iter().map(|row| column.cell(row.index));
            let mut values = cells.filter(|cell| !is_empty(cell)).map(boolean);
            let first = values.next();
            first != Some(None) && values.all(|value| Some(value) == first)
        })
    };
    columns
        .loaded()
        .filter(|column| is_unnamed(study, &column.name))
        .map(|it| (it, Status::new(study, &it.name, || is_one_boolean(it))))
        .filter(|(_, status)| status.gives_states())
        .collect()
}

/// Removes the unfinished runs, and the failed attempts of the others.
pub(super) fn remove<'a>(
    rows: &mut Vec<Row>,
    statuses: &[(&'a Column, Status<'_>)],
    has_steps: bool,
) -> Vec<Removed<'a>> {
    let mut removed = Vec::new();
    for &(column, status) in statuses {
        let mut known = BTreeMap::new();
        let states: Vec<Option<State>> = column
            .cells()
            .map(|cell| {
                let state = || status.state(cell).filter(|_| !is_empty(cell));
                *known.entry(cell).or_insert_with(state)
            })
            .collect();
        let is_blank_unfinished = status.state("").is_some_and(|it| it != State::Finished);

        let mut kept = Vec::with_capacity(rows.len());
        for run in runs(rows) {
            // A status describes the whole run, and the last one decides. A failed attempt may share its step.
            let is_stated = |row: &&Row| !is_empty(column.cell(row.index));
            let is_unfinished =
                |row: &Row| states[row.index].is_some_and(|it| it != State::Finished);
            let last = steps(run)
                .filter(|rows| rows.iter().any(|row| is_stated(&row)))
                .last();
            let deciding = match last {
                Some(last) if last.iter().filter(is_stated).all(is_unfinished) => {
                    last.iter().rfind(is_stated)
                }
                None if is_blank_unfinished => run.first(),
                _ => None,
            };
            if let Some(&row) = deciding {
                removed.push(Removed { row, column });
                continue;
            }

            let mut failed_attempt = None;
            for step in steps(run) {
                let has_failed = |row: &Row| states[row.index] == Some(State::Failed);
                let is_retried = !step.iter().all(has_failed);
                for row in step {
                    if has_failed(row) && is_retried {
                        failed_attempt.get_or_insert(*row);
                    } else if has_steps || !is_unfinished(row) {
                        kept.push(*row);
                    }
                }
            }
            removed.extend(failed_attempt.map(|row| Removed { row, column }));
        }
        *rows = kept;
    }
    removed
}
