//! Recognises rows that summarise other rows.

use harness_core::user_file::excerpt;

use crate::columns::{Column, Columns, number};
use crate::names::Name;

const SUMMARIES: [&str; 14] = [
    "mean", "avg", "average", "median", "std", "stdev", "sd", "total", "totals", "subtotal",
    "grand", "overall", "rank", "wins",
];
/// The number of final rows that are compared with the sum and the mean of those above.
const FOOTER_ROWS: usize = 4;

/// Returns whether a label has only words such as `Total` or `Avg. rank`.
pub(crate) fn is_summary_label(label: &str) -> bool {
    let mut words = label
        .split([' ', '.', ':', '_'])
        .filter(|word| !word.is_empty());
    label.starts_with(char::is_alphabetic)
        && words.all(|word| {
            SUMMARIES
                .iter()
                .any(|other| other.eq_ignore_ascii_case(word))
        })
}

/// Removes the rows of totals, with a remark. `mean` can also name a method, so the label alone decides only in a
/// column of seeds, folds, steps or tasks; `is_index` adds to those that have a usual name.
pub(crate) fn remove(table: &mut Columns, is_index: &dyn Fn(&str) -> bool) {
    let mut totals = labelled_totals(table, is_index);
    if ends_in_unlabelled_total(table) {
        totals.push((table.rows - 1, "a total"));
    }
    totals.sort_unstable();
    totals.dedup_by_key(|total| total.0);
    let Some(&(first_row, label)) = totals.first() else {
        return;
    };

    let more = match totals.len() - 1 {
        0 => String::new(),
        count => format!(", and {count} more"),
    };
    let remark = format!(
        "rows that summarise others are not used: {} ({}){more}",
        table.position(first_row),
        excerpt(label)
    );

    let kept: Vec<usize> = (0..table.rows)
        .filter(|row| totals.binary_search_by_key(row, |total| total.0).is_err())
        .collect();
    table.remarks.push(remark);
    table.select(&kept);
}

/// Returns the rows that a label marks as totals, with that label.
fn labelled_totals<'a>(
    table: &'a Columns,
    is_index: &dyn Fn(&str) -> bool,
) -> Vec<(usize, &'a str)> {
    let mut totals: Vec<(usize, &str)> = Vec::new();
    for column in table
        .loaded()
        .filter(|column| !table.placeholders.contains(&column.name))
    {
        let name = Name::new(&column.name);
        let is_index = is_index(&column.name)
            || name.is_seed()
            || name.is_fold()
            || name.is_task()
            || name.is_step();

        let labelled: Vec<(usize, &str)> = column
            .cells()
            .enumerate()
            .filter(|(_, cell)| is_summary_label(cell))
            .collect();
        let is_footer = labelled.first().is_some_and(|(row, label)| {
            let is_total = label.to_lowercase().contains("total");
            *row > 1
                && row + FOOTER_ROWS >= table.rows
                && (is_total && labelled.len() == 1 || summarises(table, *row))
        });
        if labelled.len() < table.rows && (is_index || is_footer) {
            totals.extend(labelled);
        }
    }
    totals
}

fn ends_in_unlabelled_total(table: &Columns) -> bool {
    let last = table.rows - 1;
    let is_unlabelled =
        |column: &Column| ["", "sum", "all"].contains(&column.cell(last).to_lowercase().as_str());
    let is_text = |column: &Column| !column.cell(0).is_empty() && number(column.cell(0)).is_none();
    let lacks_label = table
        .loaded()
        .any(|column| is_text(column) && is_unlabelled(column));
    last > 2 && lacks_label && summarises(table, last)
}

/// Returns whether most results in this row are the sum or the mean of those above, to their last digit.
fn summarises(table: &Columns, row: usize) -> bool {
    let votes = table
        .loaded()
        .filter_map(|column| is_sum_or_mean(column, row))
        .map(|agrees| if agrees { 1 } else { -1 });
    votes.sum::<i32>() > 0
}

/// Returns whether a cell is the sum or the mean of those above; `None` if it is not a result.
fn is_sum_or_mean(column: &Column, row: usize) -> Option<bool> {
    let cell = column.cell(row);
    let value = number(cell)?;
    let above: Vec<f64> = column.cells().take(row).filter_map(number).collect();
    let decimals = cell
        .split_once('.')
        .map_or(0, |(_, digits)| digits.len().min(9));
    let tolerance = (0..decimals).fold(0.51, |tolerance, _| tolerance / 10.0);

    let name = Name::new(&column.name);
    let varies = above
        .iter()
        .any(|value| (value - above[0]).abs() > 4.0 * tolerance);
    if !varies || name.is_seed() || name.is_counter() || name.is_setting() {
        return None;
    }

    let sum: f64 = above.iter().sum();
    let mean = sum / above.len() as f64;
    Some((sum - value).abs() <= tolerance || (mean - value).abs() <= tolerance)
}
