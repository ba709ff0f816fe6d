//! Explains why a claim is untested.

use std::collections::BTreeSet;

use super::finding::NOTE;
use crate::model::{Manifest, Test};
use crate::size::Size;

/// Returns the first reason and the number of different ones.
pub(super) fn summary(reasons: &[String]) -> String {
    let Some(first) = reasons.first() else {
        return String::new();
    };
    match reasons.iter().collect::<BTreeSet<_>>().len() - 1 {
        0 => first.clone(),
        1 => format!("{first} (and 1 more problem)"),
        others => format!("{first} (and {others} more problems)"),
    }
}

/// Appends the first few different notes to a cause, which may be empty.
pub(super) fn with_notes(cause: String, mut notes: Vec<String>) -> String {
    const SHOWN: usize = 3;
    if notes.is_empty() {
        return cause;
    }

    let mut seen = BTreeSet::new();
    notes.retain(|note| seen.insert(note.clone()));
    if notes.len() > SHOWN + 1 {
        let rest = notes.split_off(SHOWN).len();
        notes.push(format!("and {rest} more"));
    }

    let notes = notes.join("; ");
    if cause.is_empty() {
        format!("{NOTE}{notes}")
    } else {
        format!("{cause}. {NOTE}{notes}")
    }
}

/// The reason that an experiment has no cells below a size.
pub(super) struct Deferral<'a> {
    experiment: &'a str,
    /// The dataset that it waits for; empty if the experiment itself is deferred.
    dataset: &'a str,
    from: Size,
}

impl<'a> Deferral<'a> {
    /// Returns `None` if the test's experiment runs at this size.
    pub(super) fn of(manifest: &'a Manifest, test: &Test, size: Size) -> Option<Self> {
        let spec = manifest.experiment(&test.experiment)?;
        let dataset = spec.waits_for(size)?;
        Some(Self {
            experiment: &spec.name,
            dataset,
            from: *spec.later.get(dataset)?,
        })
    }

    /// Returns the deferral behind an absent measurement. If the size is unknown, only the stored reason tells.
    pub(super) fn behind(
        manifest: &'a Manifest,
        test: &Test,
        size: Option<Size>,
        reason: &str,
    ) -> Option<Self> {
        match size {
            Some(size) => Self::of(manifest, test, size),
            None => Size::ALL
                .into_iter()
                .filter_map(|size| Self::of(manifest, test, size))
                .find(|deferral| deferral.stored() == reason),
        }
    }

    /// Returns the reason in `claims.csv`. Its wording cannot change, because stability tables hold its digest.
    pub(super) fn stored(&self) -> String {
        let Self {
            experiment, from, ..
        } = self;
        match self.dataset {
            "" => format!(
                "the experiment `{experiment}` runs from size {} on",
                from.word()
            ),
            name => format!(
                "data set `{name}` is read from size {from} on; {}",
                fetch_hint(name)
            ),
        }
    }

    /// Returns the reason that readers see.
    pub(super) fn sentence(&self) -> String {
        let experiment = self.experiment;
        let size = self.from.word();
        match self.dataset {
            "" => format!("the experiment `{experiment}` needs `--size {size}`"),
            name => format!(
                "it needs `--size {size}` and the dataset `{name}`; {}",
                fetch_hint(name)
            ),
        }
    }
}

fn fetch_hint(dataset: &str) -> String {
    format!("`cargo reproduce data fetch {dataset}` fetches it")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_that_every_replicate_repeats_is_given_once() {
        let repeated = |reason: &str| summary(&vec![reason.to_owned(); 6]);
        assert_eq!(repeated("no data"), "no data");
    }

    #[test]
    fn a_deferred_experiment_names_the_size_that_it_needs() {
        let deferral = Deferral {
            experiment: "deep",
            dataset: "",
            from: Size::Paper,
        };
        assert_eq!(
            deferral.stored(),
            "the experiment `deep` runs from size full on"
        );
        assert_eq!(
            deferral.sentence(),
            "the experiment `deep` needs `--size full`"
        );
    }
}
