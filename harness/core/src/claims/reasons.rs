//! Explains why a claim is untested.

use std::collections::BTreeSet;

use super::finding::NOTE;
use crate::size::Size;

/// Returns the first reason and the number of different ones.
pub(super) fn summary(reasons: &[String]) -> String {
    let Some(first) = reasons.first() else {
        return String::new();
    };
    if let Some(sentence) = needed_size(first) {
        return sentence;
    }
    match reasons.iter().collect::<BTreeSet<_>>().len() - 1 {
        0 => first.clone(),
        1 => format!("{first} (and 1 more problem)"),
        others => format!("{first} (and {others} more problems)"),
    }
}

/// Appends the first few different notes to a cause, which may be empty.
pub(super) fn with_notes(cause: String, mut notes: Vec<String>) -> String {
    const SHOWN: usize = 3;
    let mut seen = BTreeSet::new();
    notes.retain(|note| seen.insert(note.clone()));
    if notes.len() > SHOWN + 1 {
        let rest = notes.split_off(SHOWN).len();
        notes.push(format!("and {rest} more"));
    }
    match (cause.is_empty(), notes.join("; ")) {
        _ if notes.is_empty() => cause,
        (true, notes) => format!("{NOTE}{notes}"),
        (false, notes) => format!("{cause}. {NOTE}{notes}"),
    }
}

/// Rewords the reason of an experiment that needs a larger size. The stored wording cannot change, because
/// stability tables hold its digest.
fn needed_size(reason: &str) -> Option<String> {
    let (subject, rest) = reason.split_once(" from size ")?;
    let (size, remedy) = rest.split_once(" on")?;
    let size = size.parse::<Size>().ok()?.word();
    if let Some(experiment) = subject.strip_suffix(" runs") {
        return Some(format!("{experiment} needs `--size {size}`"));
    }
    let name = subject
        .strip_prefix("data set ")?
        .strip_suffix(" is read")?;
    Some(format!(
        "it needs `--size {size}` and the dataset {name}{remedy}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_that_every_replicate_repeats_is_given_once() {
        let repeated = |reason: &str| summary(&vec![reason.to_owned(); 6]);
        assert_eq!(repeated("no data"), "no data");
        assert_eq!(
            repeated("the experiment `deep` runs from size full on"),
            "the experiment `deep` needs `--size full`"
        );
    }
}
