//! Reads the confirmation of a paper's frozen claims: a second full-size run of each, on a new root seed.
//!
//! A criterion that was revised after its results were seen may fit their noise. The second run tests it on new random
//! numbers, which is evidence only if the criterion and the experiment have not changed since. Each claim's result
//! therefore has a [`Stamp`], and one with another stamp confirms nothing. A digest of the whole manifest would demand
//! a new run after every rewording.
//!
//! Only a claim whose definition has changed gets a new seed. A renamed one keeps its result, and one whose code has
//! changed runs on the same seed again, so that neither edit can try its luck a second time.
//!
//! The table only grows: each of its seeds is one run, of the claims that were new or changed at the time. It stores
//! measurements and tuning results, which are judged again whenever the paper is loaded, and each [`failure`].
//! `maintenance/confirm.rs` writes it, and `docs/methodology.md` explains how it enters the answer.

mod history;
pub(crate) mod legacy;
mod stamp;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::claims::{
    Confirmation, EarlierFailure, Finding, Measured, Measurement, RowKind, Verdict,
};
use harness_core::diagnostics::listed;
use harness_core::manifest::Manifest;
use harness_core::seeds::ROOT_SEED;
use harness_core::{Axes, Size};
use harness_report::{Report, ReportError, Stability, write_atomically};

use self::history::{Entry, Link, histories};
use self::stamp::{Names, Stamp, Stamper};
use super::MAX_CLAIMS;
use crate::records::committed::measurements;
use crate::workspace::{LoadedPaper, Project};

/// The folder of the confirmations' tables, relative to the project's root.
pub(crate) const FOLDER: &str = "reports/stability/confirmation";

/// Returns the path of a paper's table.
pub(crate) fn table_path(root: &Path, slug: &str) -> PathBuf {
    root.join(FOLDER).join(format!("{slug}.csv"))
}

/// Returns the row without a test that records a claim's failure, so that no later edit of the claim can hide it.
/// Version 0.12 wrote no such rows.
fn failure(claim: &str) -> Measurement {
    Measurement {
        claim: claim.to_owned(),
        test: String::new(),
        group: Axes::new(),
        kind: RowKind::Claim,
        replicate: 0,
        value: Measured::Failed(String::new()),
    }
}

/// A claim that needs a run.
pub(crate) struct Due {
    stamp: Stamp,
    /// The root seed on which it has run with the same definition, but other code.
    pub(crate) seed: Option<u64>,
}

/// Prepares the stamps of the claims that decide a statement, or have the id of an entry.
fn stamper<'a>(
    manifest: &Manifest,
    first: &'a [Measurement],
    entries: &[Entry<'_>],
) -> Stamper<'a> {
    let mut ids = manifest.deciding_claims();
    ids.extend(entries.iter().map(|entry| entry.id));
    Stamper::new(manifest, first, |id| ids.contains(id))
}

/// All runs of a paper's confirmation, oldest first.
#[derive(Default)]
pub(crate) struct Table(Stability);

impl Table {
    /// Reads a paper's table; `None` if it has none.
    pub(crate) fn read(project: &Project, slug: &str) -> Result<Option<Self>, ReportError> {
        Ok(Stability::read(&table_path(&project.root, slug))?.map(Self))
    }

    /// Writes a paper's table.
    pub(crate) fn write(&self, project: &Project, slug: &str) -> Result<()> {
        write_atomically(&table_path(&project.root, slug), &self.0.to_csv())?;
        Ok(())
    }

    /// Returns whether it has only the one digest of an earlier release.
    pub(crate) const fn is_legacy(&self) -> bool {
        !self.0.cells.is_empty()
    }

    /// Stamps each claim in the table of an earlier release, if the table belongs to the full-size measurements `first`
    /// and to one of these manifests. Returns whether it does.
    pub(crate) fn upgrade(&mut self, manifests: &[&Manifest], first: &[Measurement]) -> bool {
        let mut manifests = manifests.iter();
        let found = manifests.find(|it| legacy::is_current(&self.0.cells, it, first));
        let Some((manifest, seed)) = found.and_then(|it| Some((it, it.paper.confirmation_seed?)))
        else {
            return false;
        };

        let deciding = manifest.deciding_claims();
        let stamper = Stamper::new(manifest, first, |id| deciding.contains(id));
        for claim in stamper.claims() {
            let stamp = stamper.stamp(claim).encode(seed);
            self.0.digests.insert((0, claim.id.clone()), stamp);
        }
        self.0.cells.clear();
        true
    }

    /// Returns the deciding claims that have not run in their present form, by id.
    pub(crate) fn due(&self, manifest: &Manifest, first: &[Measurement]) -> BTreeMap<String, Due> {
        let (entries, deciding) = (Entry::all(&self.0), manifest.deciding_claims());
        let stamper = stamper(manifest, first, &entries);
        let histories = histories(&entries, &stamper);

        let mut due = BTreeMap::new();
        for claim in stamper.claims().filter(|it| deciding.contains(&*it.id)) {
            let links = histories.get(&claim.id).map_or(&[][..], Vec::as_slice);
            if !links.iter().any(|link| link.is_current) {
                let same = links.iter().rfind(|link| link.names.is_some());
                let seed = same.and_then(|link| link.entry.seed());
                let stamp = stamper.stamp(claim);
                due.insert(claim.id.clone(), Due { stamp, seed });
            }
        }
        due
    }

    /// Returns the first root seed from `declared` on that no run has used, so that its results are still unknown.
    pub(crate) fn unused_seed(&self, declared: u64) -> u64 {
        let stamps = self.0.digests.values();
        let seeds = stamps.filter_map(|text| Some(Stamp::decode(text)?.0));
        let used: BTreeSet<u64> = seeds.chain([ROOT_SEED]).collect();

        let mut seed = declared;
        while used.contains(&seed) {
            seed += 1;
        }
        seed
    }

    /// Returns whether an earlier release wrote a run, whose root seed is unknown.
    pub(crate) fn has_unknown_seed(&self) -> bool {
        !self.0.seeds.is_empty() && self.0.digests.keys().all(|(run, _)| *run > 0)
    }

    /// Adds a run of these claims.
    pub(crate) fn push(
        &mut self,
        seed: u64,
        claims: &BTreeMap<String, Due>,
        mut run: Report,
        findings: &[Finding],
    ) {
        let failed = findings
            .iter()
            .filter(|it| it.verdict == Verdict::NotReproduced);
        run.measurements.extend(failed.map(|it| failure(&it.claim)));

        for (id, Due { stamp, .. }) in claims {
            let key = (self.0.seeds.len(), id.clone());
            self.0.digests.insert(key, stamp.encode(seed));
        }
        self.0.seeds.push(run);
        self.0.cells.clear();
    }
}

/// Reads a paper's table, in the present format if it belongs to the full-size measurements `first`.
fn upgraded(
    project: &Project,
    manifest: &Manifest,
    first: &[Measurement],
) -> Result<Option<Table>> {
    let mut table = Table::read(project, &manifest.paper.slug)?;
    if let Some(table) = &mut table {
        table.upgrade(&[manifest], first);
    }
    Ok(table)
}

/// Returns why a paper's confirmation is incomplete, if it has one that is.
pub(crate) fn problem(project: &Project, paper: &LoadedPaper) -> Result<Option<String>> {
    let slug = paper.slug();
    if !table_path(&project.root, slug).exists() {
        return Ok(None);
    }
    let first = measurements(project, Size::Paper, slug)?;
    let table = upgraded(project, &paper.manifest, &first)?.unwrap_or_default();

    let due = table.due(&paper.manifest, &first);
    let remedy = match paper.manifest.paper.confirmation_seed {
        Some(_) => "commit",
        None => "add a `confirmation-seed`, commit",
    };
    Ok((!due.is_empty()).then(|| {
        format!(
            "{FOLDER}/{slug}.csv is out of date: it lacks the present criteria or results of {}; {remedy} the \
             manifest and run `{} update {slug}`",
            listed(due.into_keys(), MAX_CLAIMS, ", "),
            project.call()
        )
    }))
}

/// Reads the confirmation of the full-size measurements `first`; `None` if there is nothing to say of it. Of a claim that
/// has changed since its latest run, only a failure counts. `check` names such a claim.
pub(super) fn read(
    project: &Project,
    manifest: &Manifest,
    first: &[Measurement],
) -> Option<Confirmation> {
    let table = upgraded(project, manifest, first).ok()??;
    let entries = Entry::all(&table.0);
    let histories = histories(&entries, &stamper(manifest, first, &entries));
    // A claim that returns to an earlier form gets its earlier result back.
    let latest: BTreeMap<&str, &Link<'_>> = histories
        .iter()
        .filter_map(|(id, links)| Some((&**id, links.iter().max_by_key(|it| it.is_current)?)))
        .collect();
    let mut judged = judge(project, manifest, &table, &latest);

    let mut confirmation = Confirmation::default();
    for (id, latest) in latest {
        let is_refuted = judged
            .get(id)
            .is_some_and(|it| it.verdict == Verdict::NotReproduced);
        if !latest.is_current && !is_refuted {
            judged.remove(id);
        }
        let verdict = judged.get(id).map(|it| (id.to_owned(), it.verdict));
        confirmation.verdicts.extend(verdict);
        if let Some(seed) = latest.entry.seed().filter(|_| latest.is_current) {
            confirmation.seeds.insert(id.to_owned(), seed);
        }

        // The mark `misread` is the only edit that can set a failure aside without a new run.
        let claim = manifest.claim(id);
        let has_mark = claim.is_some_and(|claim| !claim.misread_tests.is_empty());
        let is_excused = has_mark && latest.is_current && !is_refuted;
        for link in &histories[id] {
            let (is_latest, seed) = (link.entry.run == latest.entry.run, link.entry.seed());
            if !link.entry.has_failed {
                if !is_latest || claim.is_none() {
                    let claims = confirmation.replaced.entry(seed).or_default();
                    claims.insert(id.to_owned());
                }
            } else if is_latest && !is_excused {
                let verdicts = &mut confirmation.verdicts;
                verdicts.insert(id.to_owned(), Verdict::NotReproduced);
            } else {
                confirmation.earlier_failures.push(EarlierFailure {
                    claim: id.to_owned(),
                    seed,
                    is_changed: link.names.is_none(),
                });
            }
        }
    }

    if !judged.is_empty() {
        let findings = manifest.claims.iter().map(|claim| {
            judged.remove(&claim.id).unwrap_or_else(|| Finding {
                claim: claim.id.clone(),
                ..Finding::default()
            })
        });
        confirmation.findings = findings.collect();
    }
    let is_empty = confirmation.verdicts.is_empty()
        && confirmation.earlier_failures.is_empty()
        && confirmation.replaced.is_empty();
    (!is_empty).then_some(confirmation)
}

/// Judges each claim's linked entry by the present criteria, and returns the findings by id.
fn judge(
    project: &Project,
    manifest: &Manifest,
    table: &Table,
    links: &BTreeMap<&str, &Link<'_>>,
) -> BTreeMap<String, Finding> {
    let mut findings = BTreeMap::new();
    for (index, run) in table.0.seeds.iter().enumerate() {
        let link = |id: &str| links.get(id).filter(|link| link.entry.run == index);
        let mut report = Report {
            tables: run.tables.clone(),
            ..Report::default()
        };
        for claim in &manifest.claims {
            if let Some(link) = link(&claim.id) {
                let now = Names::of(claim);
                let then = link.names.as_ref().unwrap_or(&now);
                let rows = then.rename(&run.measurements, &now);
                report.measurements.extend(rows);
            }
        }
        let judged = project.findings(manifest, Size::Paper, &report).into_iter();
        let own = judged.filter(|it| link(&it.claim).is_some());
        findings.extend(own.map(|it| (it.claim.clone(), it)));
    }
    findings
}
