//! Datasets in the formats `table` and `texts`. Their readers are outside the cache key, so the key covers the
//! parsed numbers.

use std::path::Path;

use harness_core::user_file;
use kit_files::Options;
use kit_files::table::Table;
use kit_files::text::decode;
use kit_files::texts;
use kit_files::words::count;

use super::meta::{DataFile, WORD_COUNT_COLUMNS};

/// Returns a table's numbers in row-major order, with the class last. Class names are numbered in sorted order.
///
/// # Errors
/// An invalid line, or a shape that differs from the declared one.
pub(super) fn table(path: &Path, bytes: &[u8], file: &DataFile) -> Result<Vec<f64>, String> {
    let options = Options::default();
    let text = decode(bytes, &options)?;
    let table = Table::read(&text.text, &options)?;

    let class = table.class_column(None)?;
    let mut columns = Vec::new();
    for column in (0..table.columns.len()).filter(|column| *column != class) {
        columns.push(table.numbers(column)?.to_vec());
    }
    columns.push(match table.numbers(class) {
        Ok(numbers) => numbers.to_vec(),
        Err(_) => table.classes(class)?.0.into_iter().map(f64::from).collect(),
    });

    check_shape(table.rows(), columns.len(), file)?;
    print_notes(path, &table.remarks);
    Ok((0..table.rows())
        .flat_map(|row| columns.iter().map(move |column| column[row]))
        .collect())
}

/// Returns rows (document, term, count, class), as for the format `documents`.
///
/// # Errors
/// Invalid texts, or a shape that differs from the declared one.
pub(super) fn texts(path: &Path, file: &DataFile) -> Result<Vec<f64>, String> {
    let path_text = path.to_string_lossy();
    let (documents, mut remarks) = texts::read(&path_text, &Options::default(), [None, None])?;
    let counts = count(&documents);
    check_shape(counts.rows.len(), WORD_COUNT_COLUMNS, file)?;

    if !counts.alone.is_empty() {
        let dropped = counts.alone.len();
        remarks.push(format!(
            "{dropped} texts share no word with another and are left out"
        ));
    }
    print_notes(path, &remarks);
    Ok(counts.rows.into_iter().flatten().map(f64::from).collect())
}

fn check_shape(rows: usize, columns: usize, file: &DataFile) -> Result<(), String> {
    if (rows, columns) == (file.rows, file.columns) {
        return Ok(());
    }
    Err(format!(
        "{rows} rows of {columns} columns, expected {} of {}",
        file.rows, file.columns
    ))
}

fn print_notes(path: &Path, remarks: &[String]) {
    if !remarks.is_empty() {
        user_file::say(&path.to_string_lossy(), &remarks.join("; "));
    }
}
