//! Explains why a claim is untested.

use std::collections::BTreeSet;

use super::finding::Measured;
use super::looks::Design;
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

/// The reasons why measurements of one look have no number.
#[derive(Default)]
pub(super) struct Gaps<'a> {
    pub(super) failed: Vec<String>,
    pub(super) absent: Vec<String>,
    /// The first cell that ran out of budget.
    pub(super) out_of_budget: Option<String>,
    /// The cause of the first absence, if it is that an experiment needs a larger size.
    deferral: Option<Deferral<'a>>,
}

impl<'a> Gaps<'a> {
    pub(super) fn record(&mut self, design: &Design<'a>, test: &Test, value: &Measured) {
        match value {
            Measured::Failed(message) | Measured::NotComputable(message) => {
                self.failed.push(format!("failed: {message}"));
            }
            Measured::Absent(reason) => {
                if self.absent.is_empty() {
                    self.deferral = Deferral::of(design.manifest, test, design.size);
                }
                self.absent.push(reason.to_string());
            }
            Measured::OutOfBudget(reason) => {
                self.out_of_budget.get_or_insert_with(|| reason.clone());
            }
            Measured::Worst(_) | Measured::Number(_) => {}
        }
    }

    /// Explains why the claim is untested. Failures come first.
    pub(super) fn reason(&self) -> String {
        match &self.deferral {
            Some(deferral) if self.failed.is_empty() => deferral.sentence(),
            _ => summary(&[self.failed.as_slice(), &self.absent].concat()),
        }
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

    /// Returns the reason in `claims.csv`. Its wording cannot change, because the stability tables of older releases hold its digest.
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
    fn sentence(&self) -> String {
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
