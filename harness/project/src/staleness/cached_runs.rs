//! Finds the changes that only a report's runs can show, such as an edit of the code that evaluates claims, or of a
//! file that Git ignores. No cell and no script starts.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use anyhow::Result;
use harness_core::claims::Finding;
use harness_core::stored_names;
use harness_core::{Cell, Run, RunTable, Size};
use harness_report::{CellRow, Context, Provenance, Report, code, read_runs};
use harness_scheduler::{Component, Engine, Plan, Reason, Work};

use super::change::Unknown::{AbsentFile, Folder, PrivateFiles};
use super::change::{Change, is_stale};
use super::compare::differing_values;
use super::definition::Definition;
use super::local::LocalRecord;
use super::record::Record;
use crate::execution::read;
use crate::records::committed::{committed_folder, reported_work};
use crate::records::file_state::FileDigests;
use crate::records::files::ProgramFiles;
use crate::records::inputs::{Inputs, is_variable, tables_folder};
use crate::records::privacy::redaction::remove_texts;
use crate::records::same_results::{
    keep_shared_measurements, keep_shared_summaries, keep_shared_x_bands,
};
use crate::staleness::cache::with_saved_runs;
use crate::staleness::smoke::has_result;
use crate::workspace::{LoadedPaper, Project};

/// Adds what the runs show to the `changes` of a paper's own report, and removes the doubts that they settle.
pub(super) fn add_changes(
    project: &Project,
    paper: &LoadedPaper,
    size: Size,
    report: &Report,
    recorded: &Record,
    changes: &mut Vec<Change>,
) -> Result<()> {
    let own = OwnReport {
        project,
        paper,
        size,
        report,
    };
    if let Some(plugin) = project.plugin(&paper.manifest)
        && let Some(fresh) = plugin.measure_again(project, paper, size)?
    {
        changes.extend(own.other_results(fresh));
        return Ok(());
    }

    let inputs = Inputs::cached(project, &own.folder());
    let has_produced = own.add_local_changes(recorded, inputs.as_ref(), changes);
    if let Some(inputs) = &inputs {
        if has_produced
            && !is_stale(changes)
            && (recorded.definition.is_none() || has_same_keys(project, paper, inputs))
            && let Some(from_cells) = own.of_program(inputs)?
        {
            changes.retain(|change| !matches!(change, Change::Unknown(Folder(_) | PrivateFiles)));
            changes.extend(from_cells);
        }
        changes.extend(own.of_saved_runs());
    }
    changes.sort();
    Ok(())
}

/// A paper's own report at one size. Each method compares it with one kind of evidence.
#[derive(Clone, Copy)]
struct OwnReport<'a> {
    project: &'a Project,
    paper: &'a LoadedPaper,
    size: Size,
    report: &'a Report,
}

impl OwnReport<'_> {
    fn folder(self) -> PathBuf {
        committed_folder(self.project, self.size, self.paper.slug())
    }

    /// Compares the files of a worker or a script with the cache's record, if this cache has produced the report.
    /// Returns whether it may have.
    fn add_local_changes(
        self,
        recorded: &Record,
        inputs: Option<&Inputs>,
        changes: &mut Vec<Change>,
    ) -> bool {
        let Self { project, paper, .. } = self;
        let Some(files) = ProgramFiles::new(project, paper, &self.folder()) else {
            return false;
        };
        let Some(digests) = &recorded.files else {
            return true;
        };
        let Some(local) = LocalRecord::read(project, &self.folder()) else {
            return inputs.is_some_and(|it| has_same_code(project, paper, it, digests));
        };
        if !local.has_produced(digests, &files) {
            return false;
        }

        // This clone had these files, so they were deleted.
        for change in changes.iter_mut() {
            if let Change::Unknown(AbsentFile(name)) = change {
                *change = Change::File(std::mem::take(name));
            }
        }
        changes.extend(local.changes(digests, &files));
        true
    }

    /// Compares the report of a worker or a script with its cached cells; `None` if they show nothing.
    fn of_program(self, inputs: &Inputs) -> Result<Option<Vec<Change>>> {
        let project = self.project;
        let engine = project.engine(project.store(), project.datasets())?;
        let work = reported_work(project, self.paper, self.size)?;
        // If the cells cannot be planned, the next run names the reason.
        let changes = of_cells(project, engine, work, inputs, &self.report.cells).unwrap_or(None);

        // A stamp is newer than the cached runs, and may cover their changes.
        let is_stamped = Provenance::read(&self.folder()).is_ok_and(|it| it.verified.is_some());
        Ok(changes.filter(|changes| changes.is_empty() || !is_stamped))
    }

    /// Measures the runs again that the cache has kept for the report.
    fn of_saved_runs(self) -> Option<Change> {
        let tables = tables_folder(self.project, &self.folder())?;
        let mut fresh = self.measure(&read_runs(&tables, self.paper.slug(), &self.report.cells)?);
        keep_shared_summaries(&mut fresh, self.report);
        if self.paper.manifest.worker.is_some() {
            remove_texts(&mut fresh);
        }
        self.other_results(fresh)
    }

    /// Like [`other_numbers`], but if the estimates are the same, ignores wording and new kinds of audit rows.
    fn other_results(self, mut fresh: Report) -> Option<Change> {
        keep_shared_x_bands(&mut fresh, self.report);
        fresh.keep_earlier_figures(self.report);
        let change = other_numbers(&fresh, self.report)?;
        let estimates = |report: &Report| -> Vec<String> {
            let findings = self
                .project
                .findings(&self.paper.manifest, self.size, report);
            // As text, NaN equals itself.
            let text = |it: &Finding| format!("{:?} {:?}", it.verdict, it.parts);
            findings.iter().map(text).collect()
        };
        if estimates(&fresh) != estimates(self.report) {
            return Some(change);
        }

        let mut stored = self.report.clone();
        for report in [&mut fresh, &mut stored] {
            keep_shared_measurements(&mut report.measurements, &self.report.measurements);
        }
        for table in fresh.tables.values_mut() {
            table
                .rows
                .retain(|row| !row.metric.starts_with(stored_names::NOTE));
        }
        other_numbers(&fresh, &stored)
    }

    fn measure(self, runs: &RunTable) -> Report {
        let (paper, manifest) = (&self.paper.paper, &self.paper.manifest);
        self.project
            .measure(paper, manifest, self.size, runs, &Context::default())
            .report
    }
}

/// Returns whether a run had the recorded code. This serves the caches of version 0.8, which have no [`LocalRecord`].
fn has_same_code(
    project: &Project,
    paper: &LoadedPaper,
    inputs: &Inputs,
    recorded: &FileDigests,
) -> bool {
    let slug = paper.slug();
    // Under other versions, the digest of the sources differs in any case.
    let has_same_sources =
        inputs.code == project.source_digest(slug) || inputs.toolchain != project.toolchain(slug);
    let external = project.external_runs(&paper.manifest);
    has_same_sources && external.is_none_or(|it| it.has_same_code(&inputs.tracked, recorded))
}

/// Returns whether a run started its program, and read the output, as the manifest does now.
fn has_same_keys(project: &Project, paper: &LoadedPaper, inputs: &Inputs) -> bool {
    let keys = |definition: Option<Definition>| definition.map(|definition| definition.keys);
    let earlier = || {
        Definition::parse(
            paper.slug(),
            &inputs.manifest,
            Size::Quick,
            &project.tables(),
        )
    };
    inputs.manifest == paper.paper.manifest
        || keys(earlier()) == keys(Definition::of(&paper.manifest, Size::Quick))
}

/// Compares the rows of a run that had these inputs with the cache; `None` if the cache lacks some of them.
pub(super) fn of_cells(
    project: &Project,
    mut engine: Engine,
    mut work: Work<'_>,
    inputs: &Inputs,
    rows: &[CellRow],
) -> Result<Option<Vec<Change>>> {
    let rows: BTreeMap<Cell, &CellRow> = rows
        .iter()
        .map(|row| (row.cell(work.paper.slug), row))
        .collect();
    if let Some(cell) = work.cells.iter().find(|cell| !rows.contains_key(cell)) {
        return Ok(Some(vec![Change::Grid(cell.experiment.to_string())]));
    }
    // Failed and skipped cells are never cached.
    work.cells.retain(|cell| has_result(&rows[cell].outcome));

    let cached = with_saved_runs(project, &mut engine, &work)?;
    let external = project.external_runs(work.manifest);
    if let Some(cause) = cached.cause() {
        let worker = project.papers.program(work.paper.slug);
        if worker.is_some_and(|it| it.has_only_other_variables(&project.store())) {
            return Ok(Some(vec![Change::Environment(cause)]));
        }
        return Ok(
            match external.map(|it| it.has_only_other_variables(project, &work)) {
                Some(Some(true)) => Some(vec![Change::Environment(cause)]),
                // No input of a run has changed. The cache only lacks something, such as the repetition of the first run.
                Some(None) => None,
                _ => Some(vec![Change::CachedRuns(cause)]),
            },
        );
    }
    let mut packages =
        external.map_or_else(BTreeSet::new, |it| it.changed_packages(project, &work));
    if let Some(worker) = project.papers.program(work.paper.slug) {
        packages.extend(worker.changed_packages(&project.store()));
    }
    if let Some(file) = packages.first() {
        let cause = format!("the installed package with {file} changed");
        return Ok(Some(vec![Change::CachedRuns(cause)]));
    }
    if let Some(change) = changed_cache_key(&engine, &cached.plan) {
        return Ok(Some(vec![change]));
    }

    let table = read(project, &engine, &cached.only_hits(&engine, &work)?)?;
    let differs = |run: &&Run| *rows[&run.cell] != CellRow::of(run);
    let Some(run) = table.runs().iter().find(differs) else {
        return Ok((table.runs().len() == work.cells.len()).then(Vec::new));
    };

    // A later run with other inputs has replaced the cached results.
    let tracked = external.map_or_else(BTreeMap::new, |it| it.fingerprints(project, &work));
    let mut changes: Vec<Change> = differing_values(&inputs.tracked, &tracked)
        .map(changed_input)
        .collect();
    if changes.is_empty() {
        changes.push(Change::Results(run.cell.experiment.to_string()));
    }
    Ok(Some(changes))
}

/// Names the parts in which the key of an uncached cell differs from that of its earlier result.
fn changed_cache_key(engine: &Engine, plan: &Plan<'_>) -> Option<Change> {
    engine.explain(plan).into_iter().find_map(|explanation| {
        let Reason::Changed { mut components } = explanation.reason else {
            return None;
        };
        // The record covers the schedule. For a script, this part of the key also changes with our readers' version.
        components.retain(|component| *component != Component::Schedule);

        let names: Vec<String> = components.iter().map(ToString::to_string).collect();
        (!names.is_empty())
            .then(|| Change::CachedRuns(format!("its inputs have changed ({})", names.join(", "))))
    })
}

fn changed_input(name: String) -> Change {
    if is_variable(&name) {
        Change::Environment(format!("{} changed", code(&name)))
    } else {
        Change::File(name)
    }
}

/// Names the first file of `fresh` with a row that `report` lacks. Removing or reordering claims outdates no number.
fn other_numbers(fresh: &Report, report: &Report) -> Option<Change> {
    fn rows(bytes: &[u8]) -> BTreeSet<&[u8]> {
        bytes.split(|byte| *byte == b'\n').collect()
    }

    let stored = report.files();
    fresh.files().into_iter().find_map(|(name, bytes)| {
        let is_known = stored
            .get(&name)
            .is_some_and(|old| *old == bytes || rows(&bytes).is_subset(&rows(old)));
        (!is_known).then_some(Change::Numbers(name))
    })
}
