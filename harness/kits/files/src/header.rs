//! Decides whether the first row of a table is a header.

use csv::StringRecord;
use harness_cell::user_file::excerpt;

use crate::column::Column;
use crate::label::is_label_name;
use crate::layout::is_word;
use crate::number::number;
use crate::obstacles::Obstacles;
use crate::options::Options;

/// The classification of the first row by its contents.
enum FirstRow {
    Header,
    Data,
    Ambiguous { is_likely_header: bool },
}

/// Compares the first row with the columns below it. An ambiguous row is added to `obstacles`, and
/// the likelier reading is returned.
pub(crate) fn is_header(
    first: &StringRecord,
    columns: &[Column],
    options: &Options,
    obstacles: &mut Obstacles,
) -> bool {
    if let Some(given) = options.header {
        return given;
    }

    let cells: Vec<(&str, &Column)> = first.iter().zip(columns).collect();
    let is_likely = match classify(&cells, columns) {
        FirstRow::Header => return true,
        FirstRow::Data => return false,
        FirstRow::Ambiguous { is_likely_header } => is_likely_header,
    };

    let rows = columns[0].rows();
    match options.rows {
        Some(expected) if expected == rows => return true,
        Some(expected) if expected == rows + 1 => return false,
        _ => {}
    }

    let shown: Vec<String> = first.iter().take(3).map(excerpt).collect();
    obstacles.add(
        format!(
            "the first line ({}) could be a header or data; start every column name with a letter{}",
            shown.join(", "),
            options.or_option("pass `header=yes` or `header=no`")
        ),
        [if is_likely { "header=yes" } else { "header=no" }],
    );
    is_likely
}

/// Classifies the first row, given each of its cells with the column below it.
fn classify(cells: &[(&str, &Column)], columns: &[Column]) -> FirstRow {
    let above_numbers = cells
        .iter()
        .filter(|(_, column)| column.is_numeric())
        .map(|(cell, _)| *cell);
    let has_words = above_numbers.clone().any(is_word);
    let has_numbers = above_numbers.clone().any(|cell| number(cell).is_some());
    if columns[0].rows() == 0 || !(has_words || has_numbers) {
        return classify_categorical(cells, columns.len());
    }

    let has_label_name = cells.iter().any(|(cell, _)| is_label_name(cell));
    if !has_numbers || (has_words && has_label_name) {
        return FirstRow::Header;
    }

    let stands_out = has_integers_above_decimals(cells);
    let has_new_word = cells
        .iter()
        .any(|(cell, column)| is_word(cell) && column.would_be_unique(cell));
    if has_new_word && (stands_out || has_label_name) {
        return FirstRow::Header;
    }

    let counts_columns = cells
        .iter()
        .enumerate()
        .all(|(index, (cell, _))| cell.parse() == Ok(index));
    if counts_columns && (columns.len() > 3 || (columns.len() == 3 && stands_out)) {
        return FirstRow::Header;
    }

    // Increasing numbers, such as years, can name columns too.
    let increases = columns.len() > 1
        && cells
            .iter()
            .filter_map(|(cell, _)| number(cell))
            .is_sorted_by(|a, b| a < b);
    let may_be_header = has_words
        || has_new_word
        || counts_columns
        || (increases && (stands_out || has_new_value(cells)));
    if may_be_header {
        FirstRow::Ambiguous {
            is_likely_header: has_words || counts_columns || stands_out,
        }
    } else {
        FirstRow::Data
    }
}

/// Classifies the first row of a table without numbers, where values recur in their columns and
/// names do not.
fn classify_categorical(cells: &[(&str, &Column)], width: usize) -> FirstRow {
    let recurring = cells.iter().filter(|(cell, column)| column.has_word(cell));
    let are_names = cells
        .iter()
        .all(|(cell, _)| cell.is_empty() || is_word(cell));
    if are_names && 2 * recurring.count() <= width {
        FirstRow::Header
    } else {
        FirstRow::Data
    }
}

/// Detects the integers with which pandas names unnamed columns. They stand out above fractions.
fn has_integers_above_decimals(cells: &[(&str, &Column)]) -> bool {
    let mut above_decimals = cells
        .iter()
        .filter(|(_, column)| column.is_numeric() && column.are_decimals)
        .peekable();
    above_decimals.peek().is_some()
        && above_decimals.all(|(cell, _)| cell.bytes().all(|byte| byte.is_ascii_digit()))
}

fn has_new_value(cells: &[(&str, &Column)]) -> bool {
    cells
        .iter()
        .any(|(cell, column)| column.would_be_unique(cell))
}
