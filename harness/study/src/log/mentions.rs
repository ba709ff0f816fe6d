//! Finds the numbers in a line that may count steps, such as those of `Epoch 3/10` and `[10]`.
//!
//! This runs on every line of a log, so it scans the words once instead of trying a regular expression.

use std::collections::BTreeMap;
use std::hash::BuildHasher as _;

use foldhash::fast::FixedState;
use indexmap::IndexMap;

use super::number;
use crate::counters::{self, BRACKETED, FRACTION, length_names, step_names};
use crate::output::{Counter, Mention, Output};

/// Words of a message that refers to a step, instead of starting or ending it.
const MESSAGE_WORDS: [&str; 14] = [
    "best",
    "checkpoint",
    "improved",
    "loaded",
    "loading",
    "next",
    "restored",
    "restoring",
    "resumed",
    "resuming",
    "save",
    "saved",
    "saving",
    "stopping",
];

/// The meaning of a word to the scanner.
#[derive(Clone, Copy, Default)]
struct Meaning {
    /// The index of its counter.
    counter: Option<usize>,
    is_length: bool,
    is_message: bool,
}

/// The counters of a log, as far as it has been read.
pub(super) struct Scanner<'a> {
    /// The study's `step`.
    key: Option<&'a str>,
    /// The known words, in lower case and with hyphens.
    words: IndexMap<Vec<u8>, Meaning, FixedState>,
    /// Each counter's first spelling, and its mentions.
    counters: Vec<(&'a str, Vec<Mention>)>,
    lengths: BTreeMap<&'a str, Vec<f64>>,
    /// Buffers for the current word, and for the counters of the current line.
    word: Vec<u8>,
    in_line: Vec<usize>,
}

// The indices of the counters that are not among the `step_names`.
const KEY: usize = 0;
const FOLD: usize = 1;
const LEADING_NUMBER: usize = 2;
const LEADING_FRACTION: usize = 3;
/// A fraction after a result, which may be the number of correct predictions.
const TRAILING_FRACTION: usize = 4;
const FIRST_NAMED: usize = 5;

impl<'a> Scanner<'a> {
    pub(super) fn new(key: Option<&'a str>) -> Self {
        let mut words: IndexMap<Vec<u8>, Meaning, FixedState> = IndexMap::default();
        for (index, name) in (FIRST_NAMED..).zip(step_names()).chain([(FOLD, "fold")]) {
            words.entry(name.into()).or_default().counter = Some(index);
        }
        for name in length_names() {
            words.entry(name.into()).or_default().is_length = true;
        }
        for word in MESSAGE_WORDS {
            words.entry(word.into()).or_default().is_message = true;
        }

        Self {
            key,
            words,
            counters: vec![("", Vec::new()); FIRST_NAMED + step_names().count()],
            lengths: BTreeMap::new(),
            word: Vec::new(),
            in_line: Vec::new(),
        }
    }

    /// Reads a line whose first metric, if it has one, is at the offset `metric`. Returns whether it has a counter.
    pub(super) fn read_line(&mut self, line: &'a str, row: usize, metric: Option<usize>) -> bool {
        let bytes = line.as_bytes();
        let mut mention = Mention {
            row,
            ..Mention::default()
        };
        let mut previous = "";
        let mut start = 0;
        self.in_line.clear();

        while let Some(&byte) = bytes.get(start) {
            if let Some(key) = self.key
                && let Some(text) = bytes.get(start..start + key.len())
                && text.eq_ignore_ascii_case(key.as_bytes())
            {
                self.read_named(KEY, previous, line[start..].split_at(key.len()), mention);
            }
            if !is_in_word(byte) {
                if byte == b'[' {
                    let follows_metric = metric.is_some_and(|offset| offset < start);
                    self.read_brackets(line.split_at(start), follows_metric, mention);
                }
                start += 1;
                continue;
            }

            let length = bytes[start..]
                .iter()
                .take_while(|byte| is_in_word(**byte))
                .count();
            if byte.is_ascii_alphabetic() {
                let (word, rest) = line[start..].split_at(length);
                let name = word.strip_prefix("train/").unwrap_or(word);
                let meaning = self.meaning(name);
                if let Some(counter) = meaning.counter {
                    self.read_named(counter, previous, (name, rest), mention);
                }
                if meaning.is_length && !word.contains(['/', '-']) {
                    self.read_length(word, rest);
                }
                mention.is_message |= meaning.is_message;
                previous = word;
            } else {
                previous = "";
            }
            start += length;
        }

        // `Epoch 3: saving the model` is a message, but `Epoch 3 loss 0.2 (saved)` reports its own step.
        if mention.is_message && metric.is_none() {
            for &counter in &self.in_line {
                if let Some(last) = self.counters[counter].1.last_mut() {
                    last.is_message = true;
                }
            }
        }
        !self.in_line.is_empty()
    }

    fn meaning(&mut self, word: &str) -> Meaning {
        self.word.clear();
        self.word
            .extend(word.trim_end_matches('.').bytes().map(|byte| match byte {
                b'_' | b'/' => b'-',
                _ => byte.to_ascii_lowercase(),
            }));
        self.words.get(&self.word).copied().unwrap_or_default()
    }

    /// Reads the number after a counter's name, which follows the word `previous`.
    fn read_named(
        &mut self,
        counter: usize,
        previous: &str,
        (name, rest): (&'a str, &str),
        mention: Mention,
    ) {
        // `time per step: 12 ms` is a rate.
        if previous != "per"
            && !name.ends_with('.')
            && let Some((separator, step)) = number_after(rest)
        {
            let wording = FixedState::default().hash_one((previous, name, separator.trim()));
            self.add(
                counter,
                name,
                Mention {
                    step,
                    wording,
                    is_in_sentence: !previous.is_empty(),
                    ..mention
                },
            );
        }
    }

    fn read_length(&mut self, name: &'a str, rest: &str) {
        if let Some((_, value)) = number_after(rest) {
            self.lengths.entry(name).or_default().push(value);
        }
    }

    /// Reads `[10/50]`, or `[10]` at the start of a line.
    fn read_brackets(
        &mut self,
        (before, rest): (&str, &str),
        follows_metric: bool,
        mention: Mention,
    ) {
        let after = rest[1..].trim_start_matches(|c| matches!(c, '0'..='9' | ' ' | '/'));
        if !after.starts_with(']') {
            return;
        }

        let inside = &rest[1..rest.len() - after.len()];
        let (counter, name, digits) = match inside.split_once('/') {
            None if before.trim_start().is_empty() => (LEADING_NUMBER, BRACKETED, inside),
            None => return,
            Some((_, total)) if total.trim().parse::<u64>().is_err() => return,
            Some((done, _)) if follows_metric || ends_with_result(before) => {
                (TRAILING_FRACTION, FRACTION, done)
            }
            Some((done, _)) => (LEADING_FRACTION, FRACTION, done),
        };
        if let Ok(step) = digits.trim().parse() {
            self.add(counter, name, Mention { step, ..mention });
        }
    }

    /// Adds a mention. In `epoch 5, best epoch 3`, only the first counts.
    fn add(&mut self, counter: usize, name: &'a str, mention: Mention) {
        if self.in_line.contains(&counter) {
            return;
        }
        self.in_line.push(counter);

        let (spelling, mentions) = &mut self.counters[counter];
        if mentions.is_empty() {
            *spelling = name;
        }
        mentions.push(mention);
    }

    /// Adds the counters, the folds and the lengths to a log's output.
    pub(super) fn finish(self, output: &mut Output) {
        for (name, values) in self.lengths {
            output
                .lengths
                .extend(counters::length(&values).map(|length| (name.to_owned(), length)));
        }

        for (index, (name, mentions)) in self.counters.into_iter().enumerate() {
            if mentions.is_empty() || index == TRAILING_FRACTION && !counts_evenly(&mentions) {
                continue;
            }
            match self.key {
                _ if index == FOLD => output.folds = mentions.iter().map(Mention::entry).collect(),
                None => output
                    .counters
                    .push(Counter::printed(name, mentions, false)),
                Some(key) if index == KEY || name == key && output.counters.is_empty() => {
                    let steps: Vec<f64> = mentions.iter().map(|mention| mention.step).collect();
                    output
                        .lengths
                        .extend(counters::length(&steps).map(|length| (key.to_owned(), length)));
                    output.counters.push(Counter::printed(key, mentions, true));
                }
                Some(_) => {}
            }
        }
    }
}

const fn is_in_word(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'/' | b'.' | b'-')
}

/// Returns the separator and the number with which the text after a name starts.
fn number_after(text: &str) -> Option<(&str, f64)> {
    let rest = text.trim_start_matches([' ', '\t', '\'', '"', ':', '=', '|', '│', '[', '#']);
    let separator = &text[..text.len() - rest.len()];
    let (value, after) = number::split_count(rest)?;
    // `Epoch: 40%|████` is the progress of a bar.
    (!separator.is_empty() && !after.starts_with('%')).then_some((separator, value))
}

/// Returns whether a text ends in a decimal number, a percentage or a word for correct predictions.
fn ends_with_result(text: &str) -> bool {
    let mut words = text
        .rsplit([' ', '\t', '='])
        .filter(|word| !word.is_empty());
    let word = words
        .next()
        .unwrap_or_default()
        .trim_matches([',', '(', ')'])
        .to_lowercase();
    ["%", "acc", "correct"]
        .iter()
        .any(|part| word.contains(part))
        || word.contains('.') && word.parse::<f64>().is_ok()
}

/// Returns whether some numbers count up from the start in equal strides.
fn counts_evenly(mentions: &[Mention]) -> bool {
    let [first, second, ..] = mentions else {
        return false;
    };
    let stride = second.step - first.step;
    first.step <= stride
        && mentions
            .windows(2)
            .all(|pair| (pair[1].step - pair[0].step).total_cmp(&stride).is_eq())
}
