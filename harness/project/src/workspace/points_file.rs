//! Reads a file of published points into rows of cells, whatever its encoding, separator and decimal sign.
//!
//! Unlike the reader of users' tables, it keeps every row and cell. The manifest's reader decides what they mean.

use std::cmp::Reverse;
use std::path::Path;

use harness_core::manifest::{MAX_PUBLISHED_POINTS, PointsRow};
use harness_core::user_file;
use kit_files::number::{self, Evidence};
use kit_files::text::{decode, lines};
use kit_files::{DecimalSign, Options};

/// Far more than the largest number of points needs.
const MAX_BYTES: usize = 1 << 20;
/// In order of preference.
const SEPARATORS: [char; 5] = ['\t', ';', ',', '|', ' '];
/// The number of lines from which the separator is chosen.
const SAMPLE_LINES: usize = 100;

/// Returns the rows of a file, from its first title, header or point on.
pub(super) fn read(path: &Path) -> Result<Vec<PointsRow>, String> {
    let too_large =
        || format!("is larger than 1 MiB; a curve has up to {MAX_PUBLISHED_POINTS} points");
    if path
        .metadata()
        .is_ok_and(|file| file.len() > MAX_BYTES as u64)
    {
        return Err(too_large());
    }
    let bytes = user_file::read(&path.to_string_lossy())?;
    let text = decode(&bytes, &Options::default())?.text;
    if text.len() > MAX_BYTES {
        return Err(too_large());
    }
    parse(&text)
}

fn parse(text: &str) -> Result<Vec<PointsRow>, String> {
    // Python's `csv` module writes these line ends on Windows, unless it is told not to.
    let text = text.replace("\r\r\n", "\n");
    let separator = separator(&text);
    let mut rows: Vec<PointsRow> = Vec::new();
    let mut last_remark = None;
    for (line, text) in lines(&text) {
        let mut cells = split(remark(text).unwrap_or(text), separator);
        if cells.iter().all(String::is_empty) {
            cells = vec![String::new()];
        } else if remark(text).is_some() || cells.iter().all(|cell| is_decoration(cell)) {
            // A point that is commented out does not interrupt its curve.
            if count_numbers(&cells) >= 2 {
                continue;
            }
            let cells = std::mem::replace(&mut cells, vec!["#".to_owned()]);
            last_remark = remark(text).map(|_| PointsRow { line, cells });
        } else if rows.is_empty() {
            // NumPy and gnuplot write the header as a comment.
            let is_header = |above: &PointsRow| {
                let is_named = count_numbers(&above.cells) == 0 || above.cells[0] == "x";
                above.line + 1 == line && above.cells.len() == cells.len() && is_named
            };
            let header = last_remark.take().filter(is_header);
            rows.extend(header.filter(|_| count_numbers(&cells) >= 2));
            rows.push(PointsRow { line, cells });
            continue;
        }
        if !rows.is_empty() {
            rows.push(PointsRow { line, cells });
        }
    }
    while rows.pop_if(|row| row.cells == [""]).is_some() {}

    let sign = decimal_sign(&rows, separator)?;
    for cell in rows.iter_mut().flat_map(|row| &mut row.cells) {
        if let Some(plain) = number::plain(cell, sign) {
            *cell = plain;
        } else if ["TRUE", "FALSE", "True", "False"].contains(&cell.as_str()) {
            cell.make_ascii_lowercase();
        }
    }
    Ok(rows)
}

/// Returns the separator that splits lines into the most numbers, and then the fewest other cells.
fn separator(text: &str) -> char {
    let score = |separator: &char| {
        let rows = lines(text).filter(|(_, line)| remark(line).is_none());
        let cells = rows
            .take(SAMPLE_LINES)
            .map(|(_, line)| split(line, *separator))
            .filter(|cells| cells.len() > 1)
            .flatten();
        // In `1, 2`, the first cell would be a number with a decimal comma.
        let is_number = |cell: &String| !cell.ends_with(',') && number::evidence(cell).is_some();
        let (numbers, others): (Vec<_>, Vec<_>) =
            cells.filter(|it| !it.is_empty()).partition(is_number);
        (Reverse(numbers.len()), others.len())
    };
    SEPARATORS.into_iter().min_by_key(score).unwrap_or(',')
}

/// Splits a line into trimmed and unquoted cells, without a remark at its end.
fn split(line: &str, separator: char) -> Vec<String> {
    let mut line = line.split(" # ").next().unwrap_or(line);
    if separator == '|' {
        line = line.trim();
        line = line.strip_prefix('|').unwrap_or(line);
    }
    let mut is_quoted = false;
    let cells = line.split(|character| {
        is_quoted ^= character == '"';
        character == separator && !is_quoted
    });
    let cells = cells.filter(|cell| separator != ' ' || !cell.is_empty());
    let unquoted = cells.map(|cell| cell.trim().trim_matches(['"', '\'']).trim());
    unquoted.map(str::to_owned).collect()
}

/// Returns the text of a line that is a comment. A spreadsheet's `#N/A` or `#REF!` is a cell.
fn remark(line: &str) -> Option<&str> {
    let line = line.trim_start();
    let mut markers = ["#", "%", "//", "sep="].into_iter();
    let rest = markers.find_map(|marker| line.strip_prefix(marker))?;
    let word = rest.split(SEPARATORS).next().unwrap_or_default();
    (word != "N/A" && !word.ends_with(['!', '?'])).then_some(rest)
}

/// Returns whether a cell can be part of a row of units such as `(s)`, or of a rule such as Markdown's.
fn is_decoration(cell: &str) -> bool {
    let is_unit = cell.starts_with(['(', '[']) && !cell.contains(|it: char| it.is_ascii_digit());
    is_unit || cell.chars().all(|it| "-:=+%`".contains(it))
}

fn count_numbers(cells: &[String]) -> usize {
    let numbers = cells.iter().filter(|cell| number::evidence(cell).is_some());
    numbers.count()
}

/// Returns the decimal sign that the numbers show.
fn decimal_sign(rows: &[PointsRow], separator: char) -> Result<DecimalSign, String> {
    let find = |wanted: Evidence| {
        let mut cells = rows
            .iter()
            .flat_map(|row| row.cells.iter().map(|cell| (row.line, cell)));
        cells.find(|(_, cell)| number::evidence(cell) == Some(wanted))
    };
    // Files with semicolons come from countries in which a point may group thousands.
    let ambiguous = find(Evidence::Ambiguous(DecimalSign::Comma))
        .or(find(Evidence::Ambiguous(DecimalSign::Point)).filter(|_| separator == ';'));

    match (
        DecimalSign::ALL.map(|sign| find(Evidence::Needs(sign))),
        ambiguous,
    ) {
        ([Some((first, point)), Some((line, comma))], _) => Err(format!(
            "line {line}: `{comma}` has a decimal comma, but `{point}` in line {first} has a point; use one of them"
        )),
        ([None, Some(_)], _) => Ok(DecimalSign::Comma),
        ([None, None], Some((line, cell))) => Err(format!(
            "line {line}: `{cell}` can be read in two ways; write `{cell}0` for a fraction, or `{}` for thousands",
            cell.replace([',', '.'], "")
        )),
        _ => Ok(DecimalSign::Point),
    }
}

#[cfg(test)]
mod tests;
