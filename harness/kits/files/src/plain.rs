//! Sanity checks for the strict `csv` and `documents` dataset formats. They never change what is read.

use crate::layout::is_word;
use crate::number::{are_row_numbers, equals, number};
use crate::options::Options;
use crate::row_numbers::is_index_name;
use crate::text::decode;

/// Checks comma-separated numbers below one skipped header line.
///
/// # Errors
/// The first column only numbers the rows, or the skipped line is data.
pub fn is_plain(text: &str, values: &[f64]) -> Result<(), String> {
    let first: Vec<&str> = text
        .lines()
        .next()
        .unwrap_or_default()
        .split(',')
        .map(str::trim)
        .collect();
    let rows = text.lines().count().saturating_sub(1).max(1);
    let columns = values.len() / rows;
    if first.len() != columns || columns < 2 {
        return Ok(());
    }

    let is_unnamed = first[0].is_empty() && first[1..].iter().all(|name| is_word(name));
    if is_index_name(first[0]) || (is_unnamed && are_row_numbers(values.iter().step_by(columns))) {
        return Err("the first column only numbers the rows".to_owned());
    }

    let numbers: Vec<f64> = first.iter().filter_map(|cell| number(cell)).collect();
    // pandas names unnamed columns 0, 1, 2 …
    let are_names = numbers
        .iter()
        .zip(0..)
        .all(|(cell, index)| equals(*cell, index));
    if numbers.len() == columns && !are_names {
        return Err("line 1 is skipped as the header, but is a row of numbers".to_owned());
    }
    Ok(())
}

/// Returns the first letter of a text that is not ASCII.
pub fn other_letter(text: &[u8]) -> Option<char> {
    if text.is_ascii() {
        return None;
    }
    let text = decode(text, &Options::default()).ok()?;
    text.text
        .chars()
        .find(|c| !c.is_ascii() && c.is_alphabetic())
}
