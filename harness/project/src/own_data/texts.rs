//! Texts of the user's own, as the word counts that shipped ones (`format = "documents"`) are read as.

use std::fmt::Write as _;
use std::path::Path;

use harness_core::user_file;
use kit_files::table::Table;
use kit_files::text::{decode, lines};
use kit_files::texts::{in_folder, in_table};
use kit_files::words::count;

use super::given::Options;
use super::{LEAST, shown};

/// The columns of word counts.
const COUNTS: [&str; 4] = ["document", "term", "count", "class"];

/// Word counts in CSV of a folder with a folder of texts for each class, of a table with a text in each
/// row, or of such counts; and what was understood.
///
/// # Errors
/// What is wrong, with the file and the line.
pub(super) fn counts(path: &str, options: &Options) -> Result<(String, String), String> {
    let counted = if Path::new(path).is_dir() {
        if options.label.is_some() || options.text.is_some() || options.file.header.is_some() {
            return Err(format!(
                "`{path}`: a folder has no columns; those of its texts' folders are the classes"
            ));
        }
        in_folder(Path::new(path), &options.file).and_then(counted)
    } else {
        user_file::read(path).and_then(|bytes| {
            let text = decode(bytes, &options.file)?;
            let (counts, mut understood) = parse(&text.text, options)?;
            if let Some(remark) = text.remark {
                // Writing to a string cannot fail, here and below.
                let _ = write!(understood, "; {remark}");
            }
            Ok((counts, understood))
        })
    };
    counted.map_err(|problem| format!("`{path}`: {problem}"))
}

pub(super) fn parse(text: &str, options: &Options) -> Result<(String, String), String> {
    let has_counts = |line: &str| COUNTS.iter().all(|name| line.contains(name));
    if lines(text).take(20).any(|(_, line)| has_counts(line)) {
        return checked(&Table::read(text, &options.file)?);
    }
    let columns = [options.text.as_deref(), options.label.as_deref()];
    counted(in_table(text, &options.file, columns)?)
}

/// A row for each text and each of its words that another text has, too.
fn counted(
    (documents, mut understood): kit_files::texts::Documents,
) -> Result<(String, String), String> {
    let counts = count(&documents);
    let alone = &counts.alone;
    if alone.len() > documents.len() / 2 {
        return Err(format!(
            "{} of {} texts share no word with another; words are runs of at least two letters",
            alone.len(),
            documents.len()
        ));
    }
    enough(counts.documents, counts.classes.len())?;
    if !alone.is_empty() {
        let places = alone.iter().take(8).map(String::as_str).collect::<Vec<_>>();
        let more = if alone.len() > 8 { ", …" } else { "" };
        understood.push(format!(
            "{} left out, without a word that another text has: {}{more}",
            alone.len(),
            places.join(", ")
        ));
    }
    let mut rows = COUNTS.join(",") + "\n";
    for [document, term, count, class] in &counts.rows {
        let _ = writeln!(rows, "{document},{term},{count},{class}");
    }
    let classes = shown(counts.classes.iter().map(String::as_str));
    understood.insert(0, format!("{} texts, classes {classes}", counts.documents));
    Ok((rows, understood.join("; ")))
}

/// Word counts that are there already: sorted by document and term, everything numbered from 0.
fn checked(table: &Table<'_>) -> Result<(String, String), String> {
    let columns = COUNTS.map(|name| {
        let column = table.place_of(name, "without")?;
        table.numbers(column)
    });
    let [documents, terms, counts, classes] = columns;
    let columns = [documents?, terms?, counts?, classes?];
    let mut rows = COUNTS.join(",") + "\n";
    let mut last: Option<[u32; 4]> = None;
    let (mut terms, mut classes) = (Vec::new(), Vec::new());
    for place in 0..table.rows() {
        let row = columns.map(|column| column[place]);
        let is_whole = row
            .iter()
            .all(|value| (0.0..4e9).contains(value) && value.fract() == 0.0);
        let row = row.map(|value| value as u32);
        let [document, term, count, class] = row;
        let is_next = match last {
            None => document == 0,
            Some([same, before, _, its]) if same == document => term > before && class == its,
            Some([before, ..]) => document == before + 1,
        };
        if !(is_whole && is_next && count > 0) {
            return Err(format!(
                "row {}: {} is not allowed; {} are whole numbers, sorted, documents from 0 without a \
                 gap, each of one class",
                place + 1,
                columns.map(|column| column[place].to_string()).join(","),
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
            .is_some_and(|most| *most as usize >= numbers.len())
        {
            return Err(format!("{what} are not numbered from 0 without a gap"));
        }
    }
    let documents = last.map_or(0, |[document, ..]| document as usize + 1);
    enough(documents, classes.len())?;
    let understood = format!(
        "word counts of {documents} texts in {} classes",
        classes.len()
    );
    Ok((rows, understood))
}

fn enough(texts: usize, classes: usize) -> Result<(), String> {
    if texts < LEAST.0 || classes < 2 {
        return Err(format!(
            "{texts} texts of {classes} classes; at least {} of 2 are needed",
            LEAST.0
        ));
    }
    Ok(())
}
