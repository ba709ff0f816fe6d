//! Word counts of a folder of text files.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::user_file;
use kit_files::plain::other_letter;

use super::meta::{DataFile, WORD_COUNT_COLUMNS};

/// The contents of text files, keyed by their relative path `class/file`.
pub(super) type Documents = BTreeMap<String, Vec<u8>>;

/// The minimum number of documents in which a word must occur to become a term.
const MIN_DOCUMENTS: usize = 2;

/// Returns rows (document, term, count, class), sorted by document and term, all numbered from 0.
///
/// A word is a run of at least two letters a to z, ignoring case. A term is a word that occurs in at least two
/// documents. Terms are numbered alphabetically, documents by path and classes by name.
///
/// # Errors
/// A document without a class or without any term, or a row count that differs from the declared one.
pub(super) fn parse(documents: &Documents, file: &DataFile) -> Result<Vec<f64>, String> {
    let mut counts = Vec::with_capacity(documents.len());
    let mut documents_with: BTreeMap<String, usize> = BTreeMap::new();
    let mut classes = BTreeSet::new();
    for (path, text) in documents {
        let Some((class, _)) = path.split_once('/') else {
            return Err(format!("`{path}` is in no folder, so it has no class"));
        };
        classes.insert(class);
        if let Some(letter) = other_letter(text) {
            let message = format!(
                "words end at `{letter}`, which is not one of the letters a to z; \
                 `format = \"texts\"` reads all letters"
            );
            user_file::remark(&file.path, &message);
        }

        let words = count_words(text);
        for word in words.keys() {
            *documents_with.entry(word.clone()).or_default() += 1;
        }
        counts.push((path, class, words));
    }

    documents_with.retain(|_, count| *count >= MIN_DOCUMENTS);
    let terms = number_names(documents_with.keys().map(String::as_str));
    let classes = number_names(classes.into_iter());

    let mut values = Vec::with_capacity(file.rows * WORD_COUNT_COLUMNS);
    for (document, (path, class, words)) in counts.iter().enumerate() {
        let before = values.len();
        for (word, count) in words {
            if let Some(term) = terms.get(word.as_str()) {
                values.extend([document as f64, *term, f64::from(*count), classes[class]]);
            }
        }
        if values.len() == before {
            return Err(format!(
                "`{path}` shares no word with any other document, so it would have no row"
            ));
        }
    }

    let rows = values.len() / WORD_COUNT_COLUMNS;
    if rows != file.rows {
        return Err(format!("{rows} word counts, expected {}", file.rows));
    }
    Ok(values)
}

/// Numbers names in their order, from 0.
fn number_names<'a>(names: impl Iterator<Item = &'a str>) -> BTreeMap<&'a str, f64> {
    names
        .enumerate()
        .map(|(number, name)| (name, number as f64))
        .collect()
}

fn count_words(text: &[u8]) -> BTreeMap<String, u32> {
    let mut counts = BTreeMap::new();
    for run in text.split(|byte| !byte.is_ascii_alphabetic()) {
        if run.len() >= 2 {
            let word = String::from_utf8_lossy(run).to_ascii_lowercase();
            *counts.entry(word).or_default() += 1;
        }
    }
    counts
}
