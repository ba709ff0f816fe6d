//! Reads the confirmation of a paper's frozen claims: a second full-size run of each, on a new root seed.
//!
//! A criterion that was revised after its results were seen may fit their noise. The second run tests it on new random
//! numbers, which is evidence only if the criterion and the experiment have not changed since. Each claim's result
//! therefore has a [`Stamp`], and one with another stamp confirms nothing. A digest of the whole manifest would demand
//! a new run after every rewording.
//!
//! The table only grows: each of its seeds is one run, of the claims that were new or changed at the time. It stores
//! measurements and tuning results, which are judged again whenever the paper is loaded, and each [`failure`].
//! `maintenance/confirm.rs` writes it, and `docs/methodology.md` explains how it enters the answer.

pub(crate) mod legacy;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::claims::{
    Claim, Confirmation, EarlierFailure, Finding, Measured, Measurement, RowKind, Verdict,
};
use harness_core::diagnostics::listed;
use harness_core::encoding::Encode as _;
use harness_core::manifest::Manifest;
use harness_core::seeds::ROOT_SEED;
use harness_core::{Axes, Size};
use harness_report::{Report, Stability, write_atomically};

use super::MAX_CLAIMS;
use crate::records::committed::measurements;
use crate::records::digest::{claim_digest, numbers_digest, without_controls};
use crate::workspace::{LoadedPaper, Project};

/// The folder of the confirmations' tables, relative to the project's root.
pub(crate) const FOLDER: &str = "reports/stability/confirmation";

/// The number of hexadecimal digits in each digest of a [`Stamp`].
const DIGITS: usize = 16;

/// Returns the path of a paper's table.
pub(crate) fn table_path(root: &Path, slug: &str) -> PathBuf {
    root.join(FOLDER).join(format!("{slug}.csv"))
}

/// What one claim's result confirms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Stamp {
    /// A digest of its cells, statistics and criteria.
    definition: String,
    /// A digest of its numbers in the full-size report.
    numbers: String,
}

impl Stamp {
    /// Returns the stamp of each of these claims that reads cells. `first` are the full-size report's measurements.
    fn of_claims(
        manifest: &Manifest,
        first: &[Measurement],
        is_wanted: impl Fn(&str) -> bool,
    ) -> BTreeMap<String, Self> {
        let mut stripped = without_controls(manifest);
        // It is part of a claim's digest, but has no effect on a confirmation.
        stripped.paper.first_stability_seed = 0;

        let claims = stripped.claims.iter().filter(|claim| is_wanted(&claim.id));
        let stamps = claims.filter_map(|claim| {
            let cells = claim_digest(&stripped, claim, Size::Paper, &[])?;
            let tests = claim.tests.iter();
            let statistics = tests.map(|test| (&test.name, &test.statistic).encoded());
            let statistics: BTreeSet<String> = statistics.collect();
            let definition = (cells, statistics, criteria(&stripped, claim)).encoded();
            let stamp = Self {
                definition: blake3::hash(definition.as_bytes()).to_hex()[..DIGITS].to_owned(),
                numbers: numbers_digest(&stripped, claim, first)[..DIGITS].to_owned(),
            };
            Some((claim.id.clone(), stamp))
        });
        stamps.collect()
    }

    /// Returns its text in a table, which starts with the root seed of its run.
    fn encode(&self, seed: u64) -> String {
        format!("{seed}-{}-{}", self.definition, self.numbers)
    }

    fn decode(text: &str) -> Option<(u64, Self)> {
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
fn criteria(manifest: &Manifest, claim: &Claim) -> Vec<String> {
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

/// All runs of a paper's confirmation, oldest first.
#[derive(Default)]
pub(crate) struct Table(Stability);

impl Table {
    /// Reads a paper's table; `None` if it has none.
    pub(crate) fn read(project: &Project, slug: &str) -> Result<Option<Self>> {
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
        for (id, stamp) in Stamp::of_claims(manifest, first, |id| deciding.contains(id)) {
            self.0.digests.insert((0, id), stamp.encode(seed));
        }
        self.0.cells.clear();
        true
    }

    /// Returns the stamps of the deciding claims that have not run in their present form.
    pub(crate) fn due(
        &self,
        manifest: &Manifest,
        first: &[Measurement],
    ) -> BTreeMap<String, Stamp> {
        let deciding = manifest.deciding_claims();
        let mut stamps = Stamp::of_claims(manifest, first, |id| deciding.contains(id));
        stamps.retain(|id, stamp| {
            let latest = self.runs_of(id).last().and_then(|run| self.stamp(run, id));
            latest.is_none_or(|(_, recorded)| recorded != *stamp)
        });
        stamps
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

    /// Adds a run of the claims that have these stamps.
    pub(crate) fn push(
        &mut self,
        seed: u64,
        stamps: &BTreeMap<String, Stamp>,
        mut run: Report,
        findings: &[Finding],
    ) {
        let failed = findings
            .iter()
            .filter(|it| it.verdict == Verdict::NotReproduced);
        run.measurements.extend(failed.map(|it| failure(&it.claim)));

        for (id, stamp) in stamps {
            let key = (self.0.seeds.len(), id.clone());
            self.0.digests.insert(key, stamp.encode(seed));
        }
        self.0.seeds.push(run);
        self.0.cells.clear();
    }

    /// Returns the indices of the runs that have a claim.
    fn runs_of(&self, id: &str) -> impl Iterator<Item = usize> {
        let has_claim = move |run: &Report| run.measurements.iter().any(|row| row.claim == id);
        (0..self.0.seeds.len()).filter(move |run| has_claim(&self.0.seeds[*run]))
    }

    /// Returns the root seed and the stamp of a claim in one run; `None` if an earlier release has written none.
    fn stamp(&self, run: usize, id: &str) -> Option<(u64, Stamp)> {
        Stamp::decode(self.0.digests.get(&(run, id.to_owned()))?)
    }

    fn has_failed(&self, run: usize, id: &str) -> bool {
        let mut rows = self.0.seeds[run].measurements.iter();
        rows.any(|row| row.claim == id && row.test.is_empty())
    }

    /// Returns a claim's failure in one of its runs, whose `latest` has replaced it.
    fn earlier_failure(&self, run: usize, latest: usize, id: &str) -> EarlierFailure {
        let (seed, before) = self.stamp(run, id).unzip();
        let now = self.stamp(latest, id);
        let is_same =
            |(before, (_, now)): (Stamp, (u64, Stamp))| before.definition == now.definition;
        EarlierFailure {
            claim: id.to_owned(),
            seed,
            is_changed: !before.zip(now).is_some_and(is_same),
        }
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

/// Reads the confirmation of the full-size measurements `first`; `None` if none of its results counts. Of a claim that
/// has changed since its latest run, only a failure does. `check` names such a claim, and a damaged table.
pub(super) fn read(
    project: &Project,
    manifest: &Manifest,
    first: &[Measurement],
) -> Option<Confirmation> {
    let table = upgraded(project, manifest, first).ok()??;
    let runs = &table.0.seeds;
    let rows = runs.iter().flat_map(|run| &run.measurements);
    let ids: BTreeSet<&str> = rows.map(|row| row.claim.as_str()).collect();
    let stamps = Stamp::of_claims(manifest, first, |id| ids.contains(id));
    let judged: Vec<Vec<Finding>> = runs
        .iter()
        .map(|run| {
            let mut run = run.clone();
            run.measurements.retain(|row| !row.test.is_empty());
            project.findings(manifest, Size::Paper, &run)
        })
        .collect();

    let mut confirmation = Confirmation::default();
    let mut counted: BTreeMap<&str, &Finding> = BTreeMap::new();
    for id in ids {
        let Some(latest) = table.runs_of(id).last() else {
            continue;
        };
        let finding = judged[latest].iter().find(|finding| finding.claim == id);
        let current = table.stamp(latest, id);
        let current = current.filter(|(_, stamp)| stamps.get(id) == Some(stamp));
        confirmation
            .seeds
            .extend(current.iter().map(|(seed, _)| seed));

        let is_refuted = finding.is_some_and(|it| it.verdict == Verdict::NotReproduced);
        if let Some(finding) = finding.filter(|_| current.is_some() || is_refuted) {
            confirmation.verdicts.insert(id.to_owned(), finding.verdict);
            counted.insert(id, finding);
        }

        // The mark `misread` is the only edit that can set a failure aside without a new run.
        let has_mark = manifest
            .claim(id)
            .is_some_and(|claim| !claim.misread_tests.is_empty());
        let is_excused = has_mark && current.is_some() && !is_refuted;
        for run in table.runs_of(id).filter(|run| table.has_failed(*run, id)) {
            if run == latest && !is_excused {
                let verdicts = &mut confirmation.verdicts;
                verdicts.insert(id.to_owned(), Verdict::NotReproduced);
            } else {
                let failure = table.earlier_failure(run, latest, id);
                confirmation.earlier_failures.push(failure);
            }
        }
    }

    if !counted.is_empty() {
        let findings = manifest
            .claims
            .iter()
            .map(|claim| match counted.get(&*claim.id) {
                Some(finding) => (*finding).clone(),
                None => Finding {
                    claim: claim.id.clone(),
                    ..Finding::default()
                },
            });
        confirmation.findings = findings.collect();
    }
    let is_empty = confirmation.verdicts.is_empty() && confirmation.earlier_failures.is_empty();
    (!is_empty).then_some(confirmation)
}
