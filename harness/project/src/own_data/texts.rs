//! Converts a user's texts to word counts, the form of datasets with `format = "documents"`.

use std::fmt::Write as _;
use std::path::Path;

use harness_report::{ParquetTable, ParquetValue, parquet_as_csv};
use kit_files::limits::{check_shape, check_table_file};
use kit_files::memory::{check_memory, read_file};
use kit_files::table::Table;
use kit_files::text::{decode, lines};
use kit_files::texts::{Documents, in_columns, in_folder, in_table};
use kit_files::words::count;

use super::given::Options;
use super::{MIN_ROWS, PARQUET, quote_labels};

/// The columns of word counts.
const COUNTS: [&str; 4] = ["document", "term", "count", "class"];
/// The number of dropped texts that the summary names.
const MAX_EXAMPLES: usize = 8;

/// Returns word counts as CSV, and a summary. Reads a folder with one subfolder per class, a table
/// with one text per row, or a table of word counts.
///
/// # Errors
/// The problem, with its file and line.
pub(super) fn counts(path: &str, options: &Options) -> Result<(String, String), String> {
    let result = if Path::new(path).is_dir() {
        counts_in_folder(Path::new(path), options)
    } else {
        counts_in_file(path, options)
    };
    result.map_err(|problem| format!("`{path}`: {problem}"))
}

fn counts_in_folder(folder: &Path, options: &Options) -> Result<(String, String), String> {
    if options.preparation.label.is_some()
        || options.text.is_some()
        || options.file.header.is_some()
    {
        return Err("a folder has no columns; its subfolders are the classes".to_owned());
    }
    count_words(in_folder(folder, &options.file)?)
}

fn counts_in_file(path: &str, options: &Options) -> Result<(String, String), String> {
    check_table_file(path, &options.file)?;
    let bytes = read_file(path)?;
    if bytes.starts_with(PARQUET) {
        return parse_parquet(&bytes, options);
    }

    let text = decode(&bytes, &options.file)?;
    let (counts, mut summary) = parse(&text.text, options)?;
    if let Some(remark) = text.remark {
        // Writing to a string cannot fail, here and below.
        let _ = write!(summary, "; {remark}");
    }
    Ok((counts, summary))
}

/// Like [`counts`], for the text of a table.
pub(super) fn parse(text: &str, options: &Options) -> Result<(String, String), String> {
    let has_counts = |line: &str| COUNTS.iter().all(|name| line.contains(name));
    if lines(text).take(20).any(|(_, line)| has_counts(line)) {
        return validate_counts(&Table::read(text, &options.file)?);
    }
    count_words(in_table(text, &options.file, columns(options))?)
}

/// Like [`counts`], for a Parquet file. Only the texts and labels are decoded.
fn parse_parquet(bytes: &[u8], options: &Options) -> Result<(String, String), String> {
    let mut table = ParquetTable::open(bytes)?;
    let names = table.names();
    let rows = table.rows();
    check_shape(rows, 2)?;
    check_memory(
        &format!("reading {rows} rows"),
        rows * size_of::<String>(),
        COUNTS.len(),
    )?;

    if COUNTS
        .iter()
        .all(|wanted| names.iter().any(|name| name == wanted))
    {
        return parse(&parquet_as_csv(bytes)?, options);
    }

    let documents = in_columns(&names, columns(options), |index| {
        let mut cells = Vec::new();
        table.read_column(index, &mut |value| {
            cells.push(match value {
                ParquetValue::Number(number) => number.to_string(),
                ParquetValue::Text(text) => text.to_owned(),
            });
        })?;
        Ok(cells)
    })?;
    count_words(documents)
}

/// Returns the columns of the texts and the labels, where they are given.
fn columns(options: &Options) -> [Option<&str>; 2] {
    [
        options.text.as_deref(),
        options.preparation.label.as_deref(),
    ]
}

/// Counts the words that occur in at least two texts.
fn count_words(texts: Documents) -> Result<(String, String), String> {
    let (documents, mut summary) = texts;
    let counts = count(&documents);
    let alone = &counts.alone;
    if alone.len() > documents.len() / 2 {
        return Err(format!(
            "{} of {} texts share no word with another; words are runs of at least two letters",
            alone.len(),
            documents.len()
        ));
    }
    check_enough(counts.documents, counts.classes.len())?;

    if !alone.is_empty() {
        let examples: Vec<&str> = alone
            .iter()
            .take(MAX_EXAMPLES)
            .map(String::as_str)
            .collect();
        let more = if alone.len() > MAX_EXAMPLES {
            ", …"
        } else {
            ""
        };
        summary.push(format!(
            "dropped {} that share no word with another text: {}{more}",
            alone.len(),
            examples.join(", ")
        ));
    }

    let mut rows = COUNTS.join(",") + "\n";
    for [document, term, count, class] in &counts.rows {
        let _ = writeln!(rows, "{document},{term},{count},{class}");
    }

    let classes = quote_labels(counts.classes.iter().map(String::as_str));
    summary.insert(0, format!("{} texts, classes {classes}", counts.documents));
    Ok((rows, summary.join("; ")))
}

/// Validates word counts: sorted by document and term, and numbered from 0.
fn validate_counts(table: &Table) -> Result<(String, String), String> {
    let columns = COUNTS.map(|name| {
        let column = table.place_of(name, "without")?;
        table.numbers(column)
    });
    let [documents, terms, counts, classes] = columns;
    let columns = [documents?, terms?, counts?, classes?];

    let mut rows = COUNTS.join(",") + "\n";
    let mut last: Option<[u32; 4]> = None;
    let mut terms = Vec::new();
    let mut classes = Vec::new();
    for index in 0..table.rows() {
        let row = columns.map(|column| column[index]);
        let are_integers = row
            .iter()
            .all(|value| (0.0..4e9).contains(value) && value.fract() == 0.0);
        let row = row.map(|value| value as u32);
        let [document, term, count, class] = row;
        if !(are_integers && may_follow(row, last) && count > 0) {
            return Err(format!(
                "row {}: {} is invalid; {} must be sorted integers, with documents numbered from 0 \
                 without gaps and one class per document",
                index + 1,
                columns.map(|column| column[index].to_string()).join(","),
                COUNTS.join(",")
            ));
        }

        // Writing to a string cannot fail.
        let _ = writeln!(rows, "{document},{term},{count},{class}");
        terms.push(term);
        classes.push(class);
        last = Some(row);
    }

    for (what, numbers) in [("terms", &mut terms), ("classes", &mut classes)] {
        numbers.sort_unstable();
        numbers.dedup();
        if numbers
            .last()
            .is_some_and(|max| *max as usize >= numbers.len())
        {
            return Err(format!("{what} are not numbered from 0 without a gap"));
        }
    }

    let documents = last.map_or(0, |[document, ..]| document as usize + 1);
    check_enough(documents, classes.len())?;
    let summary = format!(
        "word counts of {documents} texts in {} classes",
        classes.len()
    );
    Ok((rows, summary))
}

/// Returns whether a row of word counts continues the document of the `previous` row, or starts the next one.
const fn may_follow(row: [u32; 4], previous: Option<[u32; 4]>) -> bool {
    let [document, term, _, class] = row;
    let Some([previous_document, previous_term, _, previous_class]) = previous else {
        return document == 0;
    };

    if document == previous_document {
        term > previous_term && class == previous_class
    } else {
        document == previous_document + 1
    }
}

fn check_enough(texts: usize, classes: usize) -> Result<(), String> {
    if texts < MIN_ROWS || classes < 2 {
        return Err(format!(
            "found {texts} texts in {classes} classes; at least {MIN_ROWS} texts in 2 classes are needed"
        ));
    }
    Ok(())
}
