//! Recomputes cheap cells, to decide whether the current code and data still give the results of a committed report.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;
use std::sync::PoisonError;

use anyhow::Result;
use harness_core::Size;
use harness_report::{Provenance, Report, write_atomically};

use crate::maintenance::measured;
use crate::maintenance::smoke::cells::one_per_named_value;
use crate::maintenance::smoke::{Drift, SMOKE_FILE, SmokeDigests, has_result, run_uncached};
use crate::maintenance::update::earlier;
use crate::project::processor::processor;
use crate::project::provenance::is_modified;
use crate::project::{ParsedPaper, Project};
use crate::reports::committed::committed_folder;
use crate::verify::native::Samples;

/// Returns whether a paper's full-size report was run or stamped with the current sources.
pub(crate) fn is_stamped(project: &Project, slug: &str) -> Result<bool> {
    let provenance = Provenance::read(&committed_folder(project, Size::Paper, slug))?;
    Ok(provenance.stands_for(&project.source_digest(slug)))
}

/// Returns the experiments of the full-size report that fresh smoke results do not confirm.
pub(crate) fn of_full_size(
    project: &Project,
    loaded: &ParsedPaper,
    fresh: &SmokeDigests,
) -> Result<Drift> {
    let slug = loaded.paper.slug;
    let folder = committed_folder(project, Size::Paper, slug);
    let committed = SmokeDigests::read(&folder)?;
    let mut drift = fresh.drift_from(&committed);
    // Early releases wrote no digests, and smoke cells can fail. The stamp is then the only evidence.
    if is_stamped(project, slug)? {
        drift.unknown.retain(|name| committed.has_results_of(name));
    }
    // An expensive experiment has no smoke cells of its own, and neither has a worker.
    if let Some(earlier) = measured::earlier_manifest(project, loaded, Size::Paper) {
        for name in measured::with_other_runs((&loaded.model, Size::Paper), &earlier) {
            drift.unknown.remove(&name);
            drift.changed.insert(name);
        }
    }
    Ok(drift)
}

/// Recomputes one quick cell for each method of each experiment. Returns the experiments that differ from the report.
pub(crate) fn of_quick_sample(project: &Project, loaded: &ParsedPaper) -> Result<BTreeSet<String>> {
    let (slug, model) = (loaded.paper.slug, &loaded.model);
    let folder = committed_folder(project, Size::Quick, slug);
    // The full-size report's smoke digests cover the quick one too, unless a run has just replaced them.
    let is_covered = committed_folder(project, Size::Paper, slug).is_dir()
        && !is_modified(&project.root, &format!("reports/paper/{slug}/{SMOKE_FILE}"));
    if is_covered || model.worker.is_some() || !folder.is_dir() {
        return Ok(BTreeSet::new());
    }
    let report = Report::read(&folder)?;
    let rows = report.cells.iter().filter(|row| has_result(&row.outcome));
    let digests: BTreeMap<_, _> = rows.map(|row| (row.cell(slug), &row.digest)).collect();
    let specs = model.experiments.iter();
    let cells = specs.flat_map(|spec| one_per_named_value(model, spec, Size::Quick));
    let cells = cells.filter(|cell| digests.contains_key(cell)).collect();
    let runs = run_uncached(project, loaded, cells, project.datasets(), None)?;
    let foreign = Samples::read(&folder)?.filter(Samples::is_foreign);
    let foreign = foreign.zip(model.annotations().native_arithmetic);
    let mut changed = BTreeSet::new();
    for run in runs.runs() {
        let digest = digests[&run.cell];
        let is_same = *digest == run.records.digest(&run.outcome)
            || matches!(run.outcome, harness_core::Outcome::Skipped { .. })
            || (foreign.as_ref()).is_some_and(|(samples, tolerance)| {
                samples.gap(digest, run, *tolerance).is_tolerated()
            });
        if !is_same {
            changed.insert(run.cell.experiment.to_string());
        }
    }
    Ok(changed)
}

/// Runs a paper's smoke cells and compares them with its full-size report. The cache notes a success.
pub(crate) fn recompute(project: &Project, loaded: &ParsedPaper) -> Result<Drift> {
    let note = success_note(project, loaded)?;
    let drift = of_full_size(
        project,
        loaded,
        &SmokeDigests::compute(project, loaded, None)?,
    )?;
    // Without the note, the cells are only computed again.
    if !drift.is_empty() {
        drop(fs::remove_file(note));
    } else if loaded.model.worker.is_none() {
        drop(write_atomically(&note, b""));
    }
    Ok(drift)
}

/// Returns the path of an empty file whose name covers all inputs of [`recompute`].
fn success_note(project: &Project, loaded: &ParsedPaper) -> Result<PathBuf> {
    let (slug, facts) = (loaded.paper.slug, project.config.facts);
    let folder = committed_folder(project, Size::Paper, slug);
    let specs = loaded.model.experiments.iter();
    let mut data = BTreeMap::new();
    for name in specs
        .flat_map(|spec| &spec.datasets)
        .collect::<BTreeSet<_>>()
    {
        let entries = fs::read_dir(project.datasets().join(name)).into_iter();
        for entry in entries.flatten().flatten() {
            let file = fs::metadata(entry.path()).ok();
            data.insert(
                entry.path(),
                file.map(|file| (file.len(), file.modified().ok())),
            );
        }
    }
    let build = (facts.of_paper(slug), facts.toolchain, processor());
    let report = (
        SmokeDigests::read(&folder)?,
        earlier::recorded(&folder),
        is_stamped(project, slug)?,
    );
    let inputs = format!("{build:?} {data:?} {report:?} {}", loaded.paper.manifest);
    let name = format!("smoke-{}", &blake3::hash(inputs.as_bytes()).to_hex()[..24]);
    Ok(project.store().join("last-run").join(name))
}

impl Project {
    /// Returns whether the smoke results confirm a paper's full-size report. They are computed once for each build.
    pub(crate) fn confirms_full_size(&self, slug: &str) -> bool {
        let known = || {
            self.confirmed
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
        };
        if let Some(is_confirmed) = known().get(slug) {
            return *is_confirmed;
        }
        let confirm = || -> Result<bool> {
            let loaded = self.parsed_one(slug)?;
            if loaded.model.worker.is_some() && !is_stamped(self, slug)? {
                return Ok(false);
            }
            Ok(success_note(self, &loaded)?.exists() || recompute(self, &loaded)?.is_empty())
        };
        let is_confirmed = confirm().unwrap_or(false);
        known().insert(slug.to_owned(), is_confirmed);
        is_confirmed
    }

    /// Writes the smoke digests of a paper's full-size report.
    pub(crate) fn write_smoke_digests(&self, slug: &str, digests: &SmokeDigests) -> Result<()> {
        let known = self.confirmed.lock();
        known.unwrap_or_else(PoisonError::into_inner).remove(slug);
        digests.write(&committed_folder(self, Size::Paper, slug))
    }
}
