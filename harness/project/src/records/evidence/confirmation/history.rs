//! Finds each claim's runs in a confirmation's table, also if the claim or its tests have been renamed since.

use std::collections::BTreeMap;

use harness_core::claims::Claim;
use harness_report::Stability;

use super::stamp::{Names, Stamp, Stamper};

/// One claim's rows in one run, under the names that it had then.
pub(super) struct Entry<'a> {
    /// The index of the run.
    pub(super) run: usize,
    pub(super) id: &'a str,
    tests: Vec<&'a str>,
    /// Its root seed and its stamp; `None` if an earlier release has written neither.
    stamp: Option<(u64, Stamp)>,
    pub(super) has_failed: bool,
}

impl<'a> Entry<'a> {
    /// Returns the entries of a table, oldest first.
    pub(super) fn all(table: &'a Stability) -> Vec<Self> {
        let mut entries: BTreeMap<(usize, &str), Self> = BTreeMap::new();
        for (run, report) in table.seeds.iter().enumerate() {
            for row in &report.measurements {
                let entry = entries.entry((run, &row.claim)).or_insert_with(|| {
                    let stamp = table.digests.get(&(run, row.claim.clone()));
                    Self {
                        run,
                        id: &row.claim,
                        tests: Vec::new(),
                        stamp: stamp.and_then(|text| Stamp::decode(text)),
                        has_failed: false,
                    }
                });
                if row.test.is_empty() {
                    entry.has_failed = true;
                } else if !entry.tests.contains(&row.test.as_str()) {
                    entry.tests.push(&row.test);
                }
            }
        }
        entries.into_values().collect()
    }

    /// Returns the root seed of its run, if that is known.
    pub(super) fn seed(&self) -> Option<u64> {
        self.stamp.as_ref().map(|(seed, _)| *seed)
    }

    /// Returns the names that a claim may have had in this entry: either its new names replaced the lost ones, or its
    /// tests kept their order. After any other renaming, the claim counts as changed.
    fn possible_names(&self, claim: &Claim) -> Vec<Names> {
        if self.tests.len() != claim.tests.len() {
            return Vec::new();
        }
        let mut lost = self.tests.iter().filter(|name| claim.test(name).is_none());
        let kept = claim.tests.iter().filter_map(|test| {
            let same = self.tests.iter().find(|name| **name == test.name);
            same.or_else(|| lost.next())
        });

        let names = |tests: Vec<&&str>| Names {
            id: self.id.to_owned(),
            tests: tests.into_iter().map(|name| (*name).to_owned()).collect(),
        };
        let mut all = vec![names(kept.collect()), names(self.tests.iter().collect())];
        all.dedup();
        all
    }

    /// Links it to a claim that has its definition; `None` for any other.
    fn link<'e>(&'e self, stamper: &Stamper<'_>, claim: &Claim) -> Option<Link<'e>> {
        let (_, stamp) = self.stamp.as_ref()?;
        let names = self.possible_names(claim).into_iter();
        let same = names.filter(|names| stamper.definition(claim, names) == stamp.definition);
        let links = same.map(|names| Link {
            entry: self,
            is_current: stamper.numbers(claim, &names) == stamp.numbers,
            names: Some(names),
        });
        links.max_by_key(|link| link.is_current)
    }
}

/// An entry, compared with the claim to which it belongs.
pub(super) struct Link<'a> {
    pub(super) entry: &'a Entry<'a>,
    /// The names that the claim had in the entry; `None` if its definition has changed since, or it was deleted.
    pub(super) names: Option<Names>,
    /// Whether the claim also has the same full-size numbers.
    pub(super) is_current: bool,
}

/// Returns the entries of each claim by its id, oldest first. One whose definition no claim has keeps its own id.
pub(super) fn histories<'a>(
    entries: &'a [Entry<'a>],
    stamper: &Stamper<'_>,
) -> BTreeMap<String, Vec<Link<'a>>> {
    let mut histories: BTreeMap<String, Vec<Link<'a>>> = BTreeMap::new();
    let mut strays = Vec::new();
    for entry in entries {
        let claim = stamper.claims().find(|claim| claim.id == entry.id);
        match claim.and_then(|claim| entry.link(stamper, claim)) {
            Some(link) => histories.entry(entry.id.to_owned()).or_default().push(link),
            None => strays.push(entry),
        }
    }

    // A copy of a claim has the original's entries too. Comparing all other pairs would slow down every command.
    let mut adopted = Vec::new();
    for claim in stamper.claims() {
        let candidates = if histories.contains_key(&claim.id) {
            strays.clone()
        } else {
            entries.iter().collect()
        };
        let others = candidates.into_iter().filter(|entry| entry.id != claim.id);
        for link in others.filter_map(|entry| entry.link(stamper, claim)) {
            adopted.push((link.entry.run, link.entry.id));
            histories.entry(claim.id.clone()).or_default().push(link);
        }
    }

    strays.retain(|entry| !adopted.contains(&(entry.run, entry.id)));
    for entry in strays {
        histories
            .entry(entry.id.to_owned())
            .or_default()
            .push(Link {
                entry,
                names: None,
                is_current: false,
            });
    }
    for links in histories.values_mut() {
        links.sort_by_key(|link| link.entry.run);
    }
    histories
}
