//! Labelled texts: a folder of text files for each class, or a table with a text in each row.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use harness_cell::user_file::excerpt;

use crate::column::word;
use crate::layout::{Layout, Preamble, Tally};
use crate::memory::{check_memory, read_file};
use crate::missing::{is_missing, no_label, word_marker};
use crate::names::{check_spelling, find};
use crate::options::Options;
use crate::text::decode;
use crate::words::{Document, words};

/// Folder names that denote splits of a dataset, not classes.
const SPLITS: [&str; 7] = [
    "train",
    "test",
    "dev",
    "val",
    "valid",
    "validation",
    "unsup",
];

/// Texts, and notes for the user on how they were read.
pub type Documents = (Vec<Document>, Vec<String>);

/// Reads all files below a folder, sorted by path. The top-level subfolder is the class.
///
/// # Errors
/// A file that is not text, or not in a subfolder.
pub fn in_folder(path: &Path, options: &Options) -> Result<Documents, String> {
    let mut skipped = Vec::new();
    let files = files(path, &mut skipped)?;
    check_not_splits(&files)?;
    let sizes = files.values().filter_map(|file| fs::metadata(file).ok());
    check_words_fit(sizes.map(|metadata| metadata.len() as usize).sum())?;

    let mut documents = Vec::new();
    let mut guessed = None;
    for (name, path) in &files {
        let Some((class, _)) = name.split_once('/') else {
            return Err(format!(
                "`{name}` is not in a class folder; move it to a path such as `sport/{name}`"
            ));
        };
        let named = |problem: String| with_file_name(name, &problem);
        let bytes = read_file(&path.to_string_lossy()).map_err(named)?;
        let text = decode(&bytes, options).map_err(named)?;
        if let Some(remark) = &text.remark {
            guessed
                .get_or_insert_with(|| format!("some texts are not UTF-8: `{name}` is {remark}"));
        }
        documents.push(Document {
            place: format!("`{name}`"),
            class: class.to_owned(),
            words: words(&text.text),
        });
    }

    let mut remarks = Vec::new();
    if let Some(first) = skipped.first() {
        remarks.push(format!("ignored system and editor files such as `{first}`"));
    }
    remarks.extend(guessed);
    Ok((documents, remarks))
}

/// Refuses a folder whose subfolders are all splits, such as `train` and `test`.
fn check_not_splits(files: &BTreeMap<String, PathBuf>) -> Result<(), String> {
    let mut classes: Vec<&str> = files
        .keys()
        .filter_map(|name| Some(name.split_once('/')?.0))
        .collect();
    classes.dedup();

    if !classes.is_empty() && classes.iter().all(|class| SPLITS.contains(class)) {
        let classes = classes.join("` and `");
        return Err(format!(
            "`{classes}` are splits, not classes; pass the folder of one split"
        ));
    }
    Ok(())
}

fn with_file_name(name: &str, problem: &str) -> String {
    if problem.starts_with("line ") {
        format!("`{name}`, {problem}")
    } else {
        format!("`{name}` {problem}")
    }
}

/// Checks that the word counts of this much text fit in memory. Those of prose take at least three
/// times as much as the text.
fn check_words_fit(bytes: usize) -> Result<(), String> {
    check_memory("counting the words", bytes, 3)
}

/// Returns the files below a folder by relative path.
fn files(path: &Path, skipped: &mut Vec<String>) -> Result<BTreeMap<String, PathBuf>, String> {
    let mut files = BTreeMap::new();
    let mut folders = vec![(path.to_owned(), String::new())];
    while let Some((folder, prefix)) = folders.pop() {
        let refused = |error: std::io::Error| format!("{}: {error}", folder.display());
        for entry in fs::read_dir(&folder).map_err(refused)? {
            let entry = entry.map_err(refused)?;
            let file_name = entry.file_name().to_string_lossy().into_owned();
            let name = format!("{prefix}{file_name}");
            if is_of_system(&file_name) {
                skipped.push(name);
            } else if entry.file_type().map_err(refused)?.is_dir() {
                folders.push((entry.path(), format!("{name}/")));
            } else {
                files.insert(name, entry.path());
            }
        }
    }
    skipped.sort();
    Ok(files)
}

/// Returns whether a name belongs to a hidden, backup or system file.
pub fn is_of_system(name: &str) -> bool {
    name.starts_with('.')
        || name.ends_with('~')
        || name.starts_with("~$")
        || ["Thumbs.db", "desktop.ini", "__MACOSX"].contains(&name)
}

/// Reads one text per table row. The text and label columns are given by name or number.
///
/// # Errors
/// A malformed line, or a missing column.
pub fn in_table(
    text: &str,
    options: &Options,
    [text_column, class_column]: [Option<&str>; 2],
) -> Result<Documents, String> {
    let wanted = [
        text_column.unwrap_or("text"),
        class_column.unwrap_or("label"),
    ];
    let are_numbers = wanted.iter().all(|name| name.parse::<usize>().is_ok());
    if options.header.is_none() && are_numbers {
        return Err("columns given by number need `header=yes` or `header=no`".to_owned());
    }
    check_words_fit(text.len())?;

    let mut layout = Layout::detect(text, options, if are_numbers { &[] } else { &wanted })?;
    let mut names = match std::mem::replace(&mut layout.preamble, Preamble::None) {
        Preamble::Names(names) => Some(names),
        Preamble::NamesAfterIndex(names) => Some([vec![String::new()], names].concat()),
        Preamble::Counts { .. } | Preamble::None => None,
    };
    if options.header == Some(false) {
        names = Some(vec![String::new(); layout.width]);
    }

    // A text may contain `#` anywhere, so comments are recognised here, once the columns are known.
    let has_marked_labels = layout.keeps_marked_rows;
    layout.keeps_marked_rows = true;
    layout.cuts_comments = false;

    let mut columns = None;
    let mut repeats = 0;
    let mut commented = Tally::default();
    let mut documents = Vec::new();
    layout.for_each_row(|row| {
        let line = row.line;
        let cells = row.cells.iter().take(layout.width);
        let is_header = names.is_none();
        let names = names.get_or_insert_with(|| cells.clone().map(str::to_owned).collect());
        let [text, class] = match columns {
            Some(columns) => columns,
            None => *columns.insert(find_columns(names, wanted, line)?),
        };
        if is_header {
            return Ok(());
        }

        if cells.eq(names.iter().map(String::as_str)) {
            repeats += 1;
        } else if row.is_comment && text > 0 && !has_marked_labels {
            commented.add(line);
        } else if is_unlabelled(&row.cells[class]) {
            return Err(format!("line {line}: {}", no_label(&row.cells[class])));
        } else {
            documents.push(Document {
                place: format!("line {line}"),
                class: word(&row.cells[class]).into_owned(),
                words: words(&row.cells[text]),
            });
        }
        Ok(())
    })?;
    check_classes(&documents)?;

    let mut remarks = layout.remarks;
    if let Some(rows) = commented.describe("commented-out row") {
        remarks.push(format!("ignored {rows}"));
    }
    if repeats > 0 {
        remarks.push(format!("ignored {repeats} repeats of the header"));
    }
    Ok((documents, remarks))
}

/// Returns the indices of the text and label columns, given the header on this line.
fn find_columns(names: &[String], wanted: [&str; 2], line: usize) -> Result<[usize; 2], String> {
    let at_line = |problem| format!("line {line}: {problem}");
    let text = column_index(names, wanted[0], "text").map_err(at_line)?;
    let class = column_index(names, wanted[1], "label").map_err(at_line)?;
    Ok([text, class])
}

fn column_index(names: &[String], wanted: &str, option: &str) -> Result<usize, String> {
    let numbered = (1..).zip(names.iter().map(|name| Some(name.as_str())));
    Ok(find(numbered, wanted, option)? - 1)
}

/// Returns whether a label is missing. A word such as `None` may still turn out to be a class.
fn is_unlabelled(cell: &str) -> bool {
    is_missing(cell) && word_marker(cell).is_none()
}

/// Reads one text per row of a columnar format. `read` returns the cells of the column with this index.
///
/// # Errors
/// A missing or unreadable column, or a row without a label.
pub fn in_columns(
    names: &[String],
    [text_column, class_column]: [Option<&str>; 2],
    mut read: impl FnMut(usize) -> Result<Vec<String>, String>,
) -> Result<Documents, String> {
    let mut read_column = |wanted: Option<&str>, option: &str| {
        let index = column_index(names, wanted.unwrap_or(option), option)?;
        read(index).map_err(|problem| format!("column `{}` {problem}", excerpt(&names[index])))
    };
    let texts = read_column(text_column, "text")?;
    let classes = read_column(class_column, "label")?;
    check_words_fit(texts.iter().map(String::len).sum())?;

    let mut documents = Vec::new();
    for (row, (text, class)) in (1_usize..).zip(texts.iter().zip(&classes)) {
        let place = format!("row {row}");
        let class = class.trim();
        if is_unlabelled(class) {
            return Err(format!("{place}: {}", no_label(class)));
        }
        documents.push(Document {
            place,
            class: word(class).into_owned(),
            words: words(text),
        });
    }

    check_classes(&documents)?;
    Ok((documents, Vec::new()))
}

/// Refuses missing labels, and classes that differ only in spelling.
fn check_classes(documents: &[Document]) -> Result<(), String> {
    // One of only two values is a class, even if it is called `None`.
    let classes: BTreeSet<&str> = documents.iter().map(|text| &*text.class).collect();
    if classes.len() != 2
        && let Some(text) = documents.iter().find(|text| is_missing(&text.class))
    {
        return Err(format!("{}: {}", text.place, no_label(&text.class)));
    }
    check_spelling(documents.iter().map(|document| document.class.as_str()))
}

/// Reads texts from a folder, or from the given columns of a table.
///
/// # Errors
/// As [`in_folder`] and [`in_table`].
pub fn read(
    path: &str,
    options: &Options,
    columns: [Option<&str>; 2],
) -> Result<Documents, String> {
    if Path::new(path).is_dir() {
        return in_folder(Path::new(path), options);
    }

    let bytes = read_file(path)?;
    let text = decode(&bytes, options)?;
    let (documents, mut remarks) = in_table(&text.text, options, columns)?;
    remarks.extend(text.remark);
    Ok((documents, remarks))
}
