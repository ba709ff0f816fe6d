//! Tokenises texts and counts their words.

use std::collections::{BTreeMap, BTreeSet};

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

/// The fewest letters in a word of an alphabetic script.
const MIN_LETTERS: usize = 2;

/// A text as a bag of words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Document {
    /// Its file or line, for messages.
    pub place: String,
    /// Its class.
    pub class: String,
    /// The count of each word.
    pub words: BTreeMap<String, u32>,
}

/// A sparse document-term matrix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Counts {
    /// Document, term, count and class, sorted, all numbered from 0.
    pub rows: Vec<[u32; 4]>,
    /// Number of documents.
    pub documents: usize,
    /// The classes in the order of their numbers.
    pub classes: Vec<String>,
    /// The file or line of each text that was dropped because it shares no word with another.
    pub alone: Vec<String>,
}

/// Counts the words of a text: runs of at least two letters of any script, in lower case and NFKC
/// form. Each Chinese character or hiragana is a word of its own.
pub fn words(text: &str) -> BTreeMap<String, u32> {
    let mut counts = BTreeMap::new();
    if text.is_ascii() {
        for run in text.split(|c: char| !c.is_ascii_alphabetic()) {
            add_word(&mut counts, run, MIN_LETTERS);
        }
        return counts;
    }

    let mut run = String::new();
    for c in text.nfkc().filter(|c| !is_invisible(*c)) {
        if is_whole_word(c) {
            add_word(&mut counts, &run, MIN_LETTERS);
            run.clear();
            add_word(&mut counts, c.encode_utf8(&mut [0; 4]), 1);
        } else if c.is_alphabetic() || is_combining_mark(c) {
            run.push(c);
        } else {
            add_word(&mut counts, &run, MIN_LETTERS);
            run.clear();
        }
    }
    add_word(&mut counts, &run, MIN_LETTERS);
    counts
}

/// Counts a run of letters as a word if it is long enough.
fn add_word(counts: &mut BTreeMap<String, u32>, run: &str, min_length: usize) {
    if run.chars().take(min_length).count() == min_length {
        let word = run.to_lowercase().nfkc().collect();
        *counts.entry(word).or_default() += 1;
    }
}

/// Soft hyphens and zero-width joiners.
const fn is_invisible(c: char) -> bool {
    matches!(c, '\u{ad}' | '\u{200c}' | '\u{200d}' | '\u{2060}')
}

/// Chinese characters and hiragana.
const fn is_whole_word(c: char) -> bool {
    matches!(c,
        '\u{3041}'..='\u{309f}' | '\u{3400}'..='\u{4dbf}' | '\u{4e00}'..='\u{9fff}'
        | '\u{f900}'..='\u{faff}' | '\u{20000}'..='\u{3ffff}')
}

/// Builds the matrix from the words that occur in at least two documents. Terms and classes are
/// numbered in alphabetical order.
pub fn count(documents: &[Document]) -> Counts {
    let mut documents_with: BTreeMap<&str, usize> = BTreeMap::new();
    for word in documents.iter().flat_map(|document| document.words.keys()) {
        *documents_with.entry(word).or_default() += 1;
    }
    documents_with.retain(|_, documents| *documents > 1);
    let terms: BTreeMap<&str, u32> = documents_with.into_keys().zip(0..).collect();

    let (kept, alone): (Vec<&Document>, Vec<&Document>) = documents.iter().partition(|document| {
        document
            .words
            .keys()
            .any(|word| terms.contains_key(word.as_str()))
    });
    let classes: BTreeSet<&str> = kept
        .iter()
        .map(|document| document.class.as_str())
        .collect();
    let numbers: BTreeMap<&str, u32> = classes.iter().copied().zip(0..).collect();

    let mut rows = Vec::new();
    for (document, number) in kept.iter().zip(0..) {
        let class = numbers[document.class.as_str()];
        for (word, count) in &document.words {
            if let Some(term) = terms.get(word.as_str()) {
                rows.push([number, *term, *count, class]);
            }
        }
    }

    Counts {
        rows,
        documents: kept.len(),
        classes: classes.into_iter().map(str::to_owned).collect(),
        alone: alone
            .iter()
            .map(|document| document.place.clone())
            .collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(text: &str) -> Vec<String> {
        words(text).into_keys().collect()
    }

    #[test]
    fn letters_of_all_scripts_make_words() {
        assert_eq!(found("The bank's x1y, THE-end"), ["bank", "end", "the"]);
        assert_eq!(
            found("Größer für Öl, \u{fb01}n"),
            ["fin", "für", "größer", "öl"]
        );
        assert_eq!(found("Лодка и люди"), ["лодка", "люди"]);
        assert_eq!(found("क्या है"), ["क्या", "है"]);
        assert_eq!(found("山の中"), ["の", "中", "山"]);
        assert_eq!(found("Wör\u{ad}ter"), ["wörter"]);
    }

    #[test]
    fn composed_and_decomposed_letters_are_alike() {
        let text = "Größer café, Ångström";
        let decomposed: String = text.nfd().collect();
        assert_ne!(decomposed, text);
        assert_eq!(words(&decomposed), words(text));
    }

    #[test]
    fn what_shares_no_word_is_left_out() {
        let document = |place: &str, class: &str, text: &str| Document {
            place: place.to_owned(),
            class: class.to_owned(),
            words: words(text),
        };
        let counts = count(&[
            document("1", "sea", "the boat the"),
            document("2", "hill", ":-)"),
            document("3", "road", "the car"),
        ]);
        assert_eq!(counts.rows, [[0, 0, 2, 1], [1, 0, 1, 0]]);
        assert_eq!((counts.documents, counts.alone), (2, vec!["2".to_owned()]));
        assert_eq!(counts.classes, ["road", "sea"]);
    }
}
