//! Finds outdated reports without running a cell, from the manifest and the runs that they were measured with.

use std::collections::BTreeSet;

use anyhow::Result;
use harness_core::manifest::{ExperimentSpec, Manifest, Model, Study};
use harness_core::{RunTable, Size};
use harness_report::{Context, Report, Results, read_runs};

use crate::execution::read;
use crate::maintenance::smoke::listed;
use crate::maintenance::update::earlier;
use crate::maintenance::update::reuse::ReusePlan;
use crate::project::provenance::{committed_hash, is_modified};
use crate::project::{ParsedPaper, Project, edits};
use crate::reports::committed::{committed_folder, has_current_cells, reported_work};
use crate::reports::earlier::{Evidence, evidence_for_report, warn_of_report};
use crate::reports::inputs::{Inputs, tables_folder};

/// Returns the manifest that a report was measured with, if it is known and has been edited since.
///
/// A quick report has no copy of it. The cache has one, or else Git does until the edit is committed.
pub(super) fn earlier_manifest(
    project: &Project,
    loaded: &ParsedPaper,
    size: Size,
) -> Option<Manifest> {
    let slug = loaded.paper.slug;
    let folder = committed_folder(project, size, slug);
    let text = if size == Size::Paper {
        earlier::recorded(&folder)?
    } else if let Some(inputs) = Inputs::cached(project, &folder) {
        inputs.manifest
    } else if !edits::of_manifest(project, slug).is_empty() && has_results_of_head(project, slug) {
        earlier::at_commit(&project.root, "HEAD", project.manifest_name(slug).as_ref()).ok()?
    } else {
        return None;
    };
    earlier::if_edited(&text, loaded)
}

/// Returns whether a paper's quick results are those in Git, so that they precede its uncommitted edits.
fn has_results_of_head(project: &Project, slug: &str) -> bool {
    let folder = format!("reports/quick/{slug}");
    !committed_hash(&project.root, &folder).is_empty()
        && !is_modified(&project.root, &format!(":(glob){folder}/**/*.csv"))
}

/// Returns the experiments whose cells have other code, checkpoints or seeds than under an earlier manifest.
pub(super) fn with_other_runs(
    (model, size): (&Model<'_>, Size),
    earlier: &Manifest,
) -> BTreeSet<String> {
    let differs = |spec: &&ExperimentSpec| {
        earlier.experiment(&spec.name).is_some_and(|old| {
            let mut streams = old.streams.iter();
            let has_other_seeds =
                streams.any(|(name, scope)| spec.streams.get(name).is_some_and(|new| new != scope));
            has_other_seeds || old.runs != spec.runs || old.record != spec.record
        })
    };
    let running = model
        .experiments
        .iter()
        .filter(|spec| spec.waits_for(size).is_none());
    running
        .filter(differs)
        .map(|spec| spec.name.clone())
        .collect()
}

/// Returns how an edit of the manifest has outdated a report whose grid is current.
pub(super) fn manifest_change(
    project: &Project,
    loaded: &ParsedPaper,
    size: Size,
) -> Result<Option<String>> {
    let Some(earlier) = earlier_manifest(project, loaded, size) else {
        return Ok(None);
    };
    let report = Report::read(&committed_folder(project, size, loaded.paper.slug))?;
    let current = (&*loaded.model, size);
    Ok(change_of_runs(current, &earlier).or_else(|| change_of_parts(current, &earlier, &report)))
}

fn change_of_runs((model, size): (&Model<'_>, Size), earlier: &Manifest) -> Option<String> {
    if let (Some(now), Some(old)) = (model.study(), Model::new(earlier).study()) {
        let keys = [
            // The stamp of a full-size report covers its command.
            ("command", size == Size::Quick && now.command != old.command),
            ("pattern", now.patterns != old.patterns),
            ("results", now.results != old.results),
            ("step", now.step != old.step),
            ("seeds", now.seeds != old.seeds),
        ];
        if let Some((key, _)) = keys.iter().find(|(_, differs)| *differs) {
            return Some(format!("`{key}` in [study] has changed"));
        }
    }
    let names = with_other_runs((model, size), earlier);
    (!names.is_empty()).then(|| format!("the results of `{}` have changed", listed(&names)))
}

fn change_of_parts(
    (model, size): (&Model<'_>, Size),
    earlier: &Manifest,
    report: &Report,
) -> Option<String> {
    let missing =
        |manifest| ReusePlan::new((manifest, size), (earlier, report), &BTreeSet::new()).unmeasured;
    // A part without numbers, such as a figure of skipped cells, was missing before the edit too.
    let (now, before) = (missing(model), missing(earlier));
    let names: BTreeSet<String> = now
        .difference(&before)
        .map(|cell| cell.experiment.to_string())
        .collect();
    (!names.is_empty()).then(|| {
        format!(
            "a test, figure or table of `{}` has changed",
            listed(&names)
        )
    })
}

/// Returns why a report is outdated; `None` if nothing shows that, or if its grid has changed.
pub(super) fn change(
    project: &Project,
    loaded: &ParsedPaper,
    size: Size,
) -> Result<Option<String>> {
    if project.is_release() || !has_current_cells(project, loaded, size) {
        return Ok(None);
    }
    let (slug, model) = (loaded.paper.slug, &loaded.model);
    let folder = committed_folder(project, size, slug);
    let is_from_cache = Inputs::cached(project, &folder).is_some();
    if model.study().is_some_and(Study::is_imported) {
        let engine = project.engine(project.store(), project.datasets())?;
        let plan = engine.plan([reported_work(project, loaded, size)?])?;
        let mut fresh = measure(loaded, size, &read(project, &engine, &plan)?);
        if !is_from_cache {
            // An earlier release may have written the report, with other tables and figures.
            fresh.tables.clear();
            fresh.figures.clear();
        }
        return Ok(change_of_numbers(&fresh, &Report::read(&folder)?));
    }
    // A full-size report's copy of the manifest must stay current, because other clones have nothing else.
    if (size == Size::Paper || !is_from_cache)
        && let Some(change) = manifest_change(project, loaded, size)?
    {
        return Ok(Some(change));
    }
    if is_from_cache {
        return change_since_cached_run(project, loaded, size);
    }
    if size == Size::Quick && model.worker.is_some() && has_results_of_head(project, slug) {
        return Ok(edits::of_code(project, model, [])
            .pop()
            .map(|name| format!("`{name}` changed")));
    }
    Ok(None)
}

/// Like [`change`], for a report that a run with this cache wrote.
fn change_since_cached_run(
    project: &Project,
    loaded: &ParsedPaper,
    size: Size,
) -> Result<Option<String>> {
    let slug = loaded.paper.slug;
    match evidence_for_report(project, slug, size) {
        Some(Evidence::Current) => {}
        Some(Evidence::Outdated(cause)) if !names_only_variables(&cause) => return Ok(Some(cause)),
        evidence => {
            // This shell's variables are no part of the project, so they are no reason to fail or to replace a report.
            if matches!(evidence, Some(Evidence::Outdated(_))) {
                warn_of_report(project, slug, size);
            }
            if let Some(earlier) = earlier_manifest(project, loaded, size)
                && let Some(change) = change_of_runs((&loaded.model, size), &earlier)
            {
                return Ok(Some(change));
            }
        }
    }
    let folder = committed_folder(project, size, slug);
    let report = Report::read(&folder)?;
    match tables_folder(project, &folder).and_then(|tables| read_runs(&tables, slug, &report.cells))
    {
        // This also finds an edit of the code that evaluates claims, which changes no cell.
        Some(runs) => Ok(change_of_numbers(&measure(loaded, size, &runs), &report)),
        None => manifest_change(project, loaded, size),
    }
}

fn names_only_variables(cause: &str) -> bool {
    let mut code_spans = cause.split('`').skip(1).step_by(2);
    cause.starts_with("`$") && code_spans.all(|name| name.starts_with('$'))
}

fn measure(loaded: &ParsedPaper, size: Size, runs: &RunTable) -> Report {
    Results::measure(
        &loaded.model,
        loaded.paper.checks,
        size,
        runs,
        &Context::default(),
    )
    .report
}

/// Names the first file of `fresh` with a row that `report` lacks. Removing or reordering claims outdates no number.
fn change_of_numbers(fresh: &Report, report: &Report) -> Option<String> {
    fn rows(bytes: &[u8]) -> BTreeSet<&[u8]> {
        bytes.split(|byte| *byte == b'\n').collect()
    }
    let stored = report.files();
    fresh.files().into_iter().find_map(|(name, bytes)| {
        let is_known = stored
            .get(&name)
            .is_some_and(|old| *old == bytes || rows(&bytes).is_subset(&rows(old)));
        (!is_known).then(|| format!("the numbers in {name} have changed"))
    })
}
