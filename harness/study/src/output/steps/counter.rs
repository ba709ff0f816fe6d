//! Separates the lines that advance a counter from those that only refer to it.

use std::collections::BTreeSet;

use foldhash::fast::FixedState;
use indexmap::IndexMap;

/// The step that a counter states in one row.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Entry {
    pub(crate) row: usize,
    pub(crate) step: f64,
}

/// One printed number of a counter.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Mention {
    pub(crate) row: usize,
    pub(crate) step: f64,
    /// A hash of the text just before the number, which tells `Epoch 3` from `epoch=3` and `of epoch 3`.
    pub(crate) wording: u64,
    /// Whether a word precedes it, as in `of epoch 3`.
    pub(crate) is_in_sentence: bool,
    /// Whether its line is about a checkpoint, the best result or the like.
    pub(crate) is_message: bool,
}

impl Mention {
    pub(crate) const fn entry(&self) -> Entry {
        let Self { row, step, .. } = *self;
        Entry { row, step }
    }
}

/// A sequence of numbers that may be a run's steps.
#[derive(Clone, Debug)]
pub(crate) struct Counter {
    pub(crate) name: String,
    /// The rows that start or end a step.
    pub(super) entries: Vec<Entry>,
    /// All rows that state it, apart from messages.
    pub(super) stated: Vec<Entry>,
    /// The other rows that refer to it in a sentence, such as `saved the model of epoch 3`.
    pub(super) references: Vec<Entry>,
    /// Whether the study names it, or it is a column with a usual name. Other counters are guesses.
    pub(super) is_declared: bool,
}

impl Counter {
    pub(super) fn column(name: &str, mut stated: Vec<Entry>, is_declared: bool) -> Self {
        stated.retain(|entry| entry.step.is_finite());
        Self {
            name: name.to_owned(),
            entries: without_setting(stated.clone()),
            stated,
            references: Vec::new(),
            is_declared,
        }
    }

    pub(crate) fn printed(name: &str, mut mentions: Vec<Mention>, is_declared: bool) -> Self {
        let plain = mentions.iter().filter(|mention| !mention.is_message);
        let stated: Vec<Entry> = plain.map(Mention::entry).collect();
        let in_sentences = mentions.iter().filter(|mention| mention.is_in_sentence);
        let mut references: Vec<Entry> = in_sentences.map(Mention::entry).collect();

        // A step that only a message states is kept, since a script may add `(new best)` to its usual line.
        if stated.len() < mentions.len() && varies(&stated) {
            let steps = distinct_steps(&main_series(
                mentions.iter().filter(|mention| !mention.is_message),
            ));
            mentions
                .retain(|mention| !mention.is_message || !steps.contains(&mention.step.to_bits()));
        }
        let entries = main_series(mentions.iter());
        let is_entry = |row| entries.binary_search_by_key(&row, |it| it.row).is_ok();
        references.retain(|reference| !is_entry(reference.row));

        Self {
            name: name.to_owned(),
            entries,
            stated,
            references,
            is_declared,
        }
    }
}

/// Returns the mentions in the wording that states the most steps, together with other wordings that agree with it.
fn main_series<'a>(mentions: impl Iterator<Item = &'a Mention> + Clone) -> Vec<Entry> {
    let mut wordings: IndexMap<u64, Vec<Entry>, FixedState> = IndexMap::default();
    for mention in mentions.clone() {
        let entries = wordings.entry(mention.wording).or_default();
        entries.push(mention.entry());
    }
    let mut series: Vec<Vec<Entry>> = wordings.into_values().map(without_setting).collect();
    series.retain(|entries| varies(entries));
    if series.len() <= 1 {
        return series
            .pop()
            .unwrap_or_else(|| without_setting(mentions.map(Mention::entry).collect()));
    }

    // `Warm-up epoch 2` may continue as `Epoch 3`.
    let count = |entries: &Vec<Entry>| distinct_steps(entries).len();
    let most = series.iter().map(count).max().unwrap_or_default();
    if let Some(all) = merged(&series)
        && count(&all) > most
    {
        return all;
    }

    // A heading and a footer may enclose each value.
    series.retain(|entries| count(entries) == most);
    merged(&series).unwrap_or_else(|| series.swap_remove(0))
}

/// Merges series by row; `None` if the result decreases, other than by ending with the best step.
fn merged(series: &[Vec<Entry>]) -> Option<Vec<Entry>> {
    let mut all = series.concat();
    all.sort_by_key(|entry| entry.row);
    all[..all.len() - 1]
        .is_sorted_by_key(|entry| entry.step)
        .then_some(all)
}

/// Removes an echoed setting, such as the `epoch: 6` before `epoch: 1`.
fn without_setting(mut entries: Vec<Entry>) -> Vec<Entry> {
    let repeats = entries.chunk_by(is_same_step).next().map_or(0, <[_]>::len);
    if repeats < entries.len() && entries[repeats].step < entries[0].step {
        entries.drain(..repeats);
    }
    entries
}

fn distinct_steps(entries: &[Entry]) -> BTreeSet<u64> {
    let steps = entries.chunk_by(is_same_step);
    steps.map(|same| same[0].step.to_bits()).collect()
}

/// Returns the last entry in or before a row.
pub(crate) fn latest(entries: &[Entry], row: usize) -> Option<&Entry> {
    entries[..entries.partition_point(|entry| entry.row <= row)].last()
}

pub(super) fn is_same_step(a: &Entry, b: &Entry) -> bool {
    a.step.total_cmp(&b.step).is_eq()
}

/// Returns whether a number ever changes, unlike a setting that the script echoes.
pub(super) fn varies(entries: &[Entry]) -> bool {
    entries.iter().any(|it| !is_same_step(it, &entries[0]))
}
