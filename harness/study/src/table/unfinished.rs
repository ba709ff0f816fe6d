//! Removes the runs that a column such as `status` calls unfinished.

use std::collections::BTreeMap;

use harness_core::manifest::Study;
use harness_core::user_file::excerpt;
use serde_json::json;

use super::{Row, Table, has_role, runs, steps, unnamed};
use crate::columns::{Column, Columns, is_empty};
use crate::names::Name;
use crate::states::State;

/// The number of unknown states that a remedy lists.
const MAX_LISTED: usize = 10;

/// Returns the states that have no known meaning, each with its column and first row. A state that all rows share
/// favours no setting, so it needs none.
pub(crate) fn unknown_states<'a>(
    columns: &'a Columns,
    study: &Study,
) -> BTreeMap<&'a str, (&'a Column, usize)> {
    let mut first_rows = BTreeMap::new();
    for (column, _) in unnamed(columns, study).filter(|(_, name)| name.is_state()) {
        for (row, word) in column.cells().enumerate() {
            first_rows.entry(word).or_insert((column, row));
        }
    }
    first_rows.retain(|word, _| !is_empty(word) && State::of(word, study).is_none());
    first_rows
}

/// Removes the unfinished rows, and returns the first of each run with its state.
///
/// # Errors
/// A state has no known meaning.
pub(super) fn remove<'a>(
    table: &mut Table,
    columns: &'a Columns,
) -> Result<Vec<(Row, &'a str)>, String> {
    let study = &table.study;
    let unknown = unknown_states(columns, study);
    if let Some((word, (column, row))) = unknown.first_key_value() {
        let words = json!(unknown.keys().take(MAX_LISTED).collect::<Vec<_>>());
        return Err(format!(
            "{}: `{}` in column `{}` does not say whether the run finished; add `unfinished = {words}` or \
             `finished = {words}` to [study], or `ignore = {}` if the column means something else",
            columns.position(*row),
            excerpt(word),
            column.name,
            json!(column.name)
        ));
    }

    let mut states = vec![None; columns.rows];
    for column in columns.loaded() {
        let name = &column.name;
        if Name::new(name).is_state() && !has_role(study, name) && !study.ignore.contains(name) {
            let mut known = BTreeMap::new();
            for (state, word) in states.iter_mut().zip(column.cells()) {
                let meaning = *known.entry(word).or_insert_with(|| State::of(word, study));
                if meaning.is_some_and(|meaning| meaning != State::Finished) {
                    *state = Some(word);
                }
            }
        }
    }

    let mut removed = Vec::new();
    for run in runs(&table.rows) {
        // A run that is unfinished at its last step has no result, whatever its earlier rows say.
        let last = steps(run).last().unwrap_or_default();
        if last.iter().all(|row| states[row.index].is_some()) {
            let state = states[last[0].index];
            for row in run {
                states[row.index] = state;
            }
        }
        removed.extend(run.iter().find_map(|row| Some((*row, states[row.index]?))));
    }
    table.rows.retain(|row| states[row.index].is_none());
    Ok(removed)
}
