//! Finds the columns that tell rows apart although the study does not name them, such as a dataset or a learning rate.

use std::collections::{BTreeMap, BTreeSet};

use harness_study_core::DataDoubt;

use super::{Row, Table, runs, steps, unnamed};
use crate::columns::{Column, Columns, number};
use crate::names::Name;

/// The number of values of a column under each of which a claim is judged again.
const MAX_READINGS: usize = 20;

/// Lists the columns for each of whose values a verdict must hold. Where that cannot be checked, adds a doubt instead.
pub(super) fn find(table: &mut Table, columns: &Columns) {
    let (counters, others): (Vec<_>, Vec<_>) =
        unnamed(columns, &table.study).partition(|(_, name)| name.is_step());

    let mut labels = Vec::new();
    let mut doubts = Vec::new();
    for (column, name) in others.iter().filter(|(_, name)| !name.is_incidental()) {
        let is_text = column
            .cells()
            .any(|cell| cell.starts_with(char::is_alphabetic) && number(cell).is_none());
        if !is_text && !name.could_label_rows() {
            continue;
        }

        // A number that changes with a finer counter is logged, as a scheduled learning rate is.
        let count = count_labels(table, column, if is_text { &[] } else { &counters });
        if count > MAX_READINGS {
            doubts.push(doubt(table, &column.name, false));
        } else if divides_runs(table, column, name) {
            doubts.push(doubt(table, &column.name, is_outcome(table, name)));
        } else if count > 0 {
            labels.push((*column).clone());
        }
    }
    table.labels = labels;
    table.imported.doubts.extend(doubts);
}

/// Describes a column that may be a setting. The likelier remedy comes first.
fn doubt(table: &Table, name: &str, is_outcome: bool) -> DataDoubt {
    let ignore = table.study.how_to_ignore(name);
    DataDoubt {
        fact: format!("a setting's rows differ in `{name}`, which the study does not name"),
        remedy: if is_outcome {
            format!(
                "{ignore} if training produced its values, or add `{name}` to `axes` if you chose them"
            )
        } else {
            format!("add `{name}` to `axes`, or {ignore} to pool them")
        },
    }
}

/// Returns whether a column that divides a setting's runs is more likely their outcome, as `final_lr` is. If settings
/// share their seeds, the values of a further axis would share them too.
fn is_outcome(table: &Table, name: &Name) -> bool {
    let mut seeds = runs(&table.rows).map(|run| run[0].replicate);
    let mut seen = BTreeSet::new();
    !name.is_task()
        && !name.is_parameter()
        && (name.has("final last best") || !seeds.all(|seed| seen.insert(seed)))
}

/// Returns the number of values by which a column tells apart the rows of one run and step. It is 0 unless they recur
/// in other runs, which measurements and times do not.
fn count_labels(table: &Table, column: &Column, counters: &[(&Column, Name)]) -> usize {
    let label = |row: &Row| column.cell(row.index);
    let position = |row: &Row| -> Vec<_> {
        counters
            .iter()
            .map(|(counter, _)| counter.cell(row.index))
            .collect()
    };

    let mut uses = BTreeSet::new();
    for rows in runs(&table.rows)
        .flat_map(steps)
        .filter(|rows| rows.len() > 1)
    {
        for values in &table.metrics {
            let logged = rows.iter().filter(|row| values[row.index].is_some());
            let mut first_labels = BTreeMap::new();
            let differs =
                |row: &Row| *first_labels.entry(position(row)).or_insert(label(row)) != label(row);
            if logged.clone().any(differs) {
                uses.extend(logged.map(|row| (label(row), row.setting, row.replicate)));
            }
        }
    }

    let labels: BTreeSet<_> = uses.iter().map(|(label, ..)| label).collect();
    let count = labels.len();
    if uses.len() >= 2 * count { count } else { 0 }
}

/// Returns whether the runs that count as replicates belong to several tasks, or fall into groups by a setting.
fn divides_runs(table: &Table, column: &Column, name: &Name) -> bool {
    let are_tasks_replicates = table
        .study
        .seed
        .as_ref()
        .is_some_and(|seed| Name::new(seed).is_task());
    if are_tasks_replicates || !(name.is_task() || name.is_setting()) {
        return false;
    }

    // The smallest group of each setting that has several.
    let mut smallest = Vec::new();
    for range in table.settings.values() {
        let mut sizes = BTreeMap::<&str, usize>::new();
        for run in runs(&table.rows[range.clone()]) {
            let label = column.cell(run[0].index);
            if run.iter().any(|row| column.cell(row.index) != label) {
                return false;
            }
            *sizes.entry(label).or_default() += 1;
        }
        sizes.remove("");
        if sizes.len() > 1 {
            smallest.extend(sizes.into_values().min());
        }
    }
    !smallest.is_empty() && (name.is_task() || smallest.iter().all(|size| *size > 1))
}
