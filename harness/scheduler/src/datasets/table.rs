//! Parses the numbers in a data file.

use std::io::Read;

use harness_core::user_file::{decoded, excerpt};
use kit_files::plain::is_plain;
use serde::Deserialize;

use super::meta::{DataFile, Format};

/// Returns all values of a file in row-major order.
///
/// # Errors
/// The invalid line and the reason.
pub(super) fn parse(bytes: &[u8], file: &DataFile) -> Result<Vec<f64>, String> {
    match file.format {
        Format::Csv => {
            let text = decoded(bytes)?;
            numbers(text, 1, file)
                .and_then(|values| is_plain(text, &values).map(|()| values))
                .map_err(|problem| {
                    format!("{problem}; `format = \"table\"` reads what other programs save")
                })
        }
        Format::CsvGz => {
            let mut unpacked = Vec::new();
            flate2::read::GzDecoder::new(bytes)
                .read_to_end(&mut unpacked)
                .map_err(|error| format!("not a gzip file: {error}"))?;
            numbers(decoded(&unpacked)?, 0, file)
        }
        Format::Json => flat_list(bytes, file),
        Format::Documents | Format::Table | Format::Texts => {
            Err("not a file of plain numbers".to_owned())
        }
    }
}

/// Splits a flat JSON list into rows and appends the label to each.
fn flat_list(bytes: &[u8], file: &DataFile) -> Result<Vec<f64>, String> {
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Flat {
        data: Vec<f64>,
    }

    let Flat { data } = serde_json::from_str(decoded(bytes)?).map_err(|error| error.to_string())?;
    let label = file.label.map(f64::from);
    let width = file.columns - usize::from(label.is_some());
    if width == 0 || data.len() != file.rows * width {
        return Err(format!(
            "{} numbers, expected {} rows of {width} numbers",
            data.len(),
            file.rows
        ));
    }

    Ok(data
        .chunks_exact(width)
        .flat_map(|row| row.iter().copied().chain(label))
        .collect())
}

/// Parses comma-separated numbers after `skipped` header lines, and checks their shape.
fn numbers(text: &str, skipped: usize, file: &DataFile) -> Result<Vec<f64>, String> {
    let body = text.splitn(skipped + 1, '\n').nth(skipped);
    if let Some(values) = body.and_then(|body| integers(body, file.rows, file.columns)) {
        return Ok(values);
    }

    let mut values = Vec::with_capacity(file.rows * file.columns);
    let mut rows = 0;
    for (index, line) in text.lines().enumerate().skip(skipped) {
        let before = values.len();
        for field in line.split(',') {
            match field.trim().parse::<f64>() {
                Ok(number) if number.is_finite() => values.push(number),
                _ => {
                    return Err(format!(
                        "line {}: `{}` is not a finite number",
                        index + 1,
                        excerpt(field)
                    ));
                }
            }
        }

        let columns = values.len() - before;
        if columns != file.columns {
            let expected = file.columns;
            return Err(format!(
                "line {} has {columns} columns, expected {expected}",
                index + 1
            ));
        }
        rows += 1;
    }

    if rows == file.rows {
        Ok(values)
    } else {
        Err(format!("{rows} rows, expected {}", file.rows))
    }
}

/// A fast path for pixels: parses complete lines of unsigned integers with up to nine digits. Returns `None` for any
/// other text or shape.
fn integers(text: &str, rows: usize, columns: usize) -> Option<Vec<f64>> {
    let mut values = vec![0.0; rows * columns];
    let (mut bytes, mut slots) = (text.as_bytes(), &mut values[..]);
    let (mut number, mut digits, mut column) = (0_u32, 0, 1);
    // Unlike iterators, slice patterns need no inlining, which this crate's optimisation level limits.
    while let [byte, rest @ ..] = bytes {
        bytes = rest;
        let digit = byte.wrapping_sub(b'0');
        if digit < 10 && digits < 9 {
            (number, digits) = (10 * number + u32::from(digit), digits + 1);
            continue;
        }
        column = match (byte, digits) {
            (b',', 1..) => column + 1,
            (b'\n', 1..) if column == columns => 1,
            _ => return None,
        };
        let [slot, rest @ ..] = slots else {
            return None;
        };
        (*slot, slots, number, digits) = (f64::from(number), rest, 0, 0);
    }
    (slots.is_empty() && text.ends_with('\n')).then_some(values)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_fast_path_accepts_only_what_the_standard_parser_reads() {
        let mut accepted = 0;
        for length in 0..=8 {
            for code in 0..5_usize.pow(length) {
                let symbol = |place| ['0', '7', ',', '\n', '-'][code / 5_usize.pow(place) % 5];
                let text: String = (0..length).map(symbol).collect();
                for (rows, columns) in [(1, 1), (1, 2), (2, 1), (2, 2)] {
                    let Some(values) = integers(&text, rows, columns) else {
                        continue;
                    };
                    let row = |line: &str| line.split(',').map(|x| x.parse().unwrap()).collect();
                    let expected: Vec<Vec<f64>> = text.lines().map(row).collect();
                    assert!(values.chunks(columns).eq(expected), "{text:?}");
                    accepted += 1;
                }
            }
        }
        assert!(accepted > 1000);
        assert_eq!(integers("999999999\n", 1, 1), Some(vec![999_999_999.0]));
        assert_eq!(integers("4294967296\n", 1, 1), None);
    }
}
