//! Identifies what one claim's result in a confirmation belongs to.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::Size;
use harness_core::claims::{Claim, Measurement};
use harness_core::encoding::Encode as _;
use harness_core::manifest::Manifest;

use crate::records::digest::{claim_digest, numbers_digest, without_controls};

/// The number of hexadecimal digits in each digest of a [`Stamp`].
const DIGITS: usize = 16;

/// The digests that identify a confirmed test. Both also cover the names that the claim and its tests had at the time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Stamp {
    /// A digest of its cells, statistics and criteria.
    pub(super) definition: String,
    /// A digest of its numbers in the full-size report.
    pub(super) numbers: String,
}

impl Stamp {
    /// Returns its text in a table, which starts with the root seed of its run.
    pub(super) fn encode(&self, seed: u64) -> String {
        format!("{seed}-{}-{}", self.definition, self.numbers)
    }

    pub(super) fn decode(text: &str) -> Option<(u64, Self)> {
        let (seed, digests) = text.split_once('-')?;
        let (definition, numbers) = digests.split_once('-')?;
        let stamp = Self {
            definition: definition.to_owned(),
            numbers: numbers.to_owned(),
        };
        Some((seed.parse().ok()?, stamp))
    }
}

/// Describes a claim's criteria, in sorted lines. Wording, order and the mark `misread` are not part of them.
pub(super) fn criteria(manifest: &Manifest, claim: &Claim) -> Vec<String> {
    let id = &claim.id;
    let mut lines = Vec::new();
    for test in &claim.tests {
        let (name, criterion) = (&test.name, test.criterion);
        lines.push(format!(
            "{id} {name} {} {} {} {}",
            criterion.low,
            criterion.high,
            criterion.open,
            test.estimand.encoded()
        ));
        if let Some(tuning) = manifest.tuning(&test.experiment) {
            lines.push(format!("{id} {name}{}", tuning.digest_text(Size::Paper)));
        }
    }
    lines.sort();
    lines
}

/// The id of a claim, and the names of its tests in the order of the present manifest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Names {
    pub(super) id: String,
    pub(super) tests: Vec<String>,
}

impl Names {
    pub(super) fn of(claim: &Claim) -> Self {
        Self {
            id: claim.id.clone(),
            tests: claim.tests.iter().map(|test| test.name.clone()).collect(),
        }
    }

    /// Returns the rows that have these names, under the `new` ones.
    pub(super) fn rename(&self, rows: &[Measurement], new: &Self) -> Vec<Measurement> {
        let own = rows.iter().filter(|row| row.claim == self.id);
        let renamed = own.filter_map(|row| {
            let index = self.tests.iter().position(|test| *test == row.test)?;
            Some(Measurement {
                claim: new.id.clone(),
                test: new.tests[index].clone(),
                ..row.clone()
            })
        });
        renamed.collect()
    }
}

/// Computes the stamps of some claims of a manifest.
pub(super) struct Stamper<'a> {
    stripped: Manifest,
    /// The full-size report's measurements.
    first: &'a [Measurement],
    /// The digest of each claim's cells, by its id.
    cells: BTreeMap<String, String>,
}

impl<'a> Stamper<'a> {
    /// Prepares the stamps of the wanted claims that read cells.
    pub(super) fn new(
        manifest: &Manifest,
        first: &'a [Measurement],
        is_wanted: impl Fn(&str) -> bool,
    ) -> Self {
        let mut stripped = without_controls(manifest);
        // It is part of a claim's digest, but has no effect on a confirmation.
        stripped.paper.first_stability_seed = 0;

        let claims = stripped.claims.iter().filter(|claim| is_wanted(&claim.id));
        let cells = claims.filter_map(|claim| {
            let digest = claim_digest(&stripped, claim, Size::Paper, &[])?;
            Some((claim.id.clone(), digest))
        });
        Self {
            cells: cells.collect(),
            stripped,
            first,
        }
    }

    /// Returns the claims that have a stamp.
    pub(super) fn claims(&self) -> impl Iterator<Item = &Claim> {
        let claims = self.stripped.claims.iter();
        claims.filter(|claim| self.cells.contains_key(&claim.id))
    }

    /// Returns the stamp of one of these claims.
    pub(super) fn stamp(&self, claim: &Claim) -> Stamp {
        let names = Names::of(claim);
        Stamp {
            definition: self.definition(claim, &names),
            numbers: self.numbers(claim, &names),
        }
    }

    /// Returns the [`Stamp::definition`] that a claim would have under other names.
    pub(super) fn definition(&self, claim: &Claim, names: &Names) -> String {
        let mut claim = claim.clone();
        let cells = &self.cells[&claim.id];
        claim.id.clone_from(&names.id);
        for (test, name) in claim.tests.iter_mut().zip(&names.tests) {
            test.name.clone_from(name);
        }

        let tests = claim.tests.iter();
        let statistics = tests.map(|test| (&test.name, &test.statistic).encoded());
        let statistics: BTreeSet<String> = statistics.collect();
        let definition = (cells, statistics, criteria(&self.stripped, &claim)).encoded();
        blake3::hash(definition.as_bytes()).to_hex()[..DIGITS].to_owned()
    }

    /// Returns the [`Stamp::numbers`] that a claim would have under other names.
    pub(super) fn numbers(&self, claim: &Claim, names: &Names) -> String {
        let rows = Names::of(claim).rename(self.first, names);
        numbers_digest(&self.stripped, &names.id, &rows)[..DIGITS].to_owned()
    }
}
