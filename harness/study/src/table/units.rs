//! Refuses a metric whose values are in several units. Each task may have its own.

use std::collections::BTreeMap;

use harness_core::user_file::excerpt;

use super::{Table, unnamed};
use crate::columns::{Column, Columns, Partition, number, refine};
use crate::names::Name;

pub(super) fn check(table: &Table, columns: &Columns) -> Result<(), String> {
    let study = &table.study;
    let mut tasks = Partition::single(columns.rows);
    for axis in &study.axes {
        // In a long table, an axis says which quantity a row holds.
        if study.tasks.as_ref() == Some(&axis.column)
            || Name::new(&axis.column).has("metric measure")
        {
            tasks = refine(&tasks.codes, &columns.get(&axis.column)?.levels().1);
        }
    }

    let is_text = |column: &Column| column.cells().all(|cell| number(cell).is_none());
    let units: Vec<&Column> = unnamed(columns, study)
        .filter_map(|(column, name)| (name.is_unit() && is_text(column)).then_some(column))
        .collect();

    for (metric, values) in study.metrics.iter().zip(&table.metrics) {
        let rows = table.rows.iter().map(|row| row.index);
        let rows = rows.filter(|row| values[*row].is_some_and(f64::is_finite));
        let describe = |column: &Column, rows: [usize; 2]| {
            let [first, second] = rows.map(|row| {
                format!(
                    "`{}` ({})",
                    excerpt(column.cell(row)),
                    columns.position(row)
                )
            });
            format!(
                "`{}` has two units, {first} and {second}; convert its values to one",
                metric.column
            )
        };

        let column = columns.get(&metric.column)?;
        if let Some(rows) =
            first_change(rows.clone(), &tasks, |row| column.cell(row).ends_with('%'))
        {
            return Err(describe(column, rows));
        }
        for column in &units {
            if let Some(rows) = first_change(rows.clone(), &tasks, |row| column.cell(row)) {
                let (problem, remedy) = (describe(column, rows), study.how_to_ignore(&column.name));
                return Err(format!(
                    "{problem}, or {remedy} if that column means something else"
                ));
            }
        }
    }
    Ok(())
}

/// Returns the first two rows of one task that have different units.
fn first_change<T: PartialEq>(
    mut rows: impl Iterator<Item = usize>,
    tasks: &Partition,
    unit: impl Fn(usize) -> T,
) -> Option<[usize; 2]> {
    let mut first_rows = BTreeMap::new();
    rows.find_map(|row| {
        let first = *first_rows.entry(tasks.codes[row]).or_insert(row);
        (unit(first) != unit(row)).then_some([first, row])
    })
}
