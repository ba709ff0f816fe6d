//! Finds the separator between the cells of a table.

use crate::layout::{data_rows, has_names, is_word};
use crate::number::{evidence, number};
use crate::options::Separator;
use crate::rows::{Row, Rows, mode};

/// The amount that the wanted names add to a separator's score. The rest of the score is at most as large.
const NAMES_BONUS: f64 = 2.0;

/// Returns the separator that gives the most uniform rows, the most numbers and the wanted names.
pub(crate) fn detect_separator(text: &str, wanted: &[&str]) -> Separator {
    if is_one_column_of_decimal_commas(&Rows::new(text, Separator::Semicolon).sample()) {
        return Separator::Semicolon;
    }

    let mut best = Separator::Comma;
    let mut best_score = 0.0;
    let mut has_tabs = false;
    for separator in Separator::ALL {
        let sample = Rows::new(text, separator).sample();
        if sample.is_empty() {
            // The text is empty or its first row exceeds a limit; reading it reports which.
            return separator;
        }
        let Some(width @ 2..) = mode(data_rows(&sample).map(Row::width)) else {
            continue;
        };
        if separator == Separator::Spaces && has_tabs {
            continue;
        }
        has_tabs |= separator == Separator::Tab;

        let score = separator_score(&sample, width, wanted);
        if score > best_score {
            best = separator;
            best_score = score;
        }
    }

    // Decimal commas can split the rows evenly too, but they leave the header in one piece.
    let sample = Rows::new(text, best).sample();
    let is_whole = |line| data_rows(&sample).any(|row| row.line == line && row.width() == 1);
    if !data_rows(&sample).any(|row| row.width() == 1) {
        return best;
    }
    let mut others = Separator::ALL
        .into_iter()
        .filter(|it| *it != Separator::Spaces);
    let fitting = others.find(|it| header_line(text, *it).is_some_and(is_whole));
    fitting.unwrap_or(best)
}

/// Rates how well a separator has split the sample into rows of the most common `width`.
fn separator_score(sample: &[Row], width: usize, wanted: &[&str]) -> f64 {
    // Empty cells at the end of a row are missing values.
    let length = mode(data_rows(sample).map(|row| row.cells.len()));
    let alike =
        data_rows(sample).filter(|row| row.width() == width || Some(row.cells.len()) == length);
    let alike_fraction = alike.clone().count() as f64 / data_rows(sample).count() as f64;

    let cells = alike.flat_map(|row| row.cells.iter().take(width));
    let numbers = cells.clone().filter(|cell| is_one_number(cell));
    let number_fraction = numbers.count() as f64 / cells.count() as f64;

    let has_names = sample.iter().any(|row| has_names(row, wanted));
    let bonus = if has_names { NAMES_BONUS } else { 0.0 };
    alike_fraction * (1.0 + number_fraction) + bonus
}

/// Returns whether a cell is a number even if spaces separate the columns, which `2 464` is not.
fn is_one_number(cell: &str) -> bool {
    !cell.contains(' ')
        && (number(cell).is_some() || cell.contains('.') && evidence(cell).is_some())
}

/// Detects `width` above `0,62`: split at commas, this would be two numbers under one name.
fn is_one_column_of_decimal_commas(sample: &[Row]) -> bool {
    let mut cells = data_rows(sample).map(|row| match row.cells.len() {
        1 => &row.cells[0],
        _ => "",
    });
    cells
        .next()
        .is_some_and(|name| is_word(name) && !name.contains(','))
        && cells.clone().all(is_one_number)
        && cells.any(|cell| cell.contains(','))
}

/// Returns the line of the header, if a separator gives one without numbers above rows of the same length.
pub(crate) fn header_line(text: &str, separator: Separator) -> Option<usize> {
    let sample = Rows::new(text, separator).sample();
    let rows: Vec<&Row> = sample
        .iter()
        .filter(|row| !row.is_comment)
        .skip_while(|row| row.width() < 2)
        .collect();
    let (first, below) = rows.split_first()?;

    let fits = !has_number(first)
        && !below.is_empty()
        && below
            .iter()
            .all(|row| row.cells.len() == first.cells.len() || is_rule(row));
    fits.then_some(first.line)
}

pub(crate) fn has_number(row: &Row) -> bool {
    row.cells.iter().any(|cell| number(cell).is_some())
}

/// Returns whether a row only draws a line or a code fence, as in Markdown.
pub(crate) fn is_rule(row: &Row) -> bool {
    let text = row.cells.as_slice();
    (text.bytes().all(|byte| b"-:=+ ".contains(&byte)) && text.len() > 2) || text == "```"
}
