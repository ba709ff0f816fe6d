//! Compares sets of reports.

mod regressions;
mod side;

use std::collections::BTreeSet;

use anyhow::Result;
use harness_report::{Differences, Pair, differences};

pub use self::regressions::Regressions;
use self::side::ReportSet;
use crate::project::Project;

/// The differences between two sets of reports.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Comparison {
    /// The name of the baseline.
    pub was: String,
    /// The name of the other set.
    pub is: String,
    /// The number of reports that both sets have.
    pub reports: usize,
    /// Tables of differences. The first lists the changed verdicts.
    pub tables: Vec<Differences>,
    /// Papers that only the baseline has; empty if only the other set is a variant.
    pub only_was: Vec<String>,
    /// Papers that only the other set has; empty if only the baseline is a variant.
    pub only_is: Vec<String>,
    /// What got worse.
    pub regressions: Regressions,
}

impl Comparison {
    /// Returns the number of verdicts that changed.
    pub fn changed_verdicts(&self) -> usize {
        self.tables.first().map_or(0, |table| table.rows().len())
    }
}

impl Project {
    /// Compares a baseline with each of the others, or with the working tree's reports if there are
    /// none. Each is a size, the name of a variant, a folder or a git revision.
    pub fn compare(&self, baseline: &str, others: &[String]) -> Result<Vec<Comparison>> {
        let first = ReportSet::find(self, baseline)?;
        let sides = others.iter().map(|name| ReportSet::find(self, name));
        let mut sides: Vec<ReportSet> = sides.collect::<Result<_>>()?;
        if sides.is_empty() {
            let mut present = ReportSet::find(self, &self.root.join("reports").to_string_lossy())?;
            "the current reports".clone_into(&mut present.label);
            sides.push(present);
        }
        Ok(sides.iter().map(|other| compare(&first, other)).collect())
    }
}

fn compare(one: &ReportSet, other: &ReportSet) -> Comparison {
    let papers = |side: &ReportSet| -> BTreeSet<String> {
        side.reports
            .keys()
            .map(|(paper, _)| paper.clone())
            .collect()
    };
    let (was, is) = (papers(one), papers(other));
    // A variant leaves most papers out on purpose.
    let is_variant = |side: &ReportSet| side.reports.values().all(|report| report.is_variant);
    let only = |own: &BTreeSet<String>, others: &BTreeSet<String>, is_listed: bool| {
        let papers = own.difference(others).filter(|_| is_listed);
        papers.cloned().collect()
    };
    let pairs = pairs(one, other);
    let only_was: Vec<String> = only(&was, &is, is_variant(one) || !is_variant(other));
    Comparison {
        was: one.label.clone(),
        is: other.label.clone(),
        reports: pairs.len(),
        tables: differences(&pairs),
        regressions: Regressions::new(&pairs, &only_was),
        only_was,
        only_is: only(&is, &was, is_variant(other) || !is_variant(one)),
    }
}

/// Pairs the reports of the papers that both sides have.
fn pairs<'a>(one: &'a ReportSet, other: &'a ReportSet) -> Vec<Pair<'a>> {
    let pair = |(key, is): (&(String, String), &'a _)| {
        let (paper, size) = key;
        let sizes = other.reports.keys().filter(|(own, _)| own == paper);
        Some(Pair {
            was: one.counterpart(other, key)?,
            is,
            paper: if sizes.count() > 1 {
                format!(
                    "{paper} {}",
                    size.parse()
                        .map_or(size.clone(), |size: harness_core::Size| size
                            .word()
                            .to_owned())
                )
            } else {
                paper.clone()
            },
        })
    };
    other.reports.iter().filter_map(pair).collect()
}
