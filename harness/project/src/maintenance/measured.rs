//! Finds outdated reports without running a cell, from the manifest and the runs that they were measured with.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::Result;
use harness_core::Size;
use harness_core::manifest::{ExperimentSpec, Manifest, Model, Study};
use harness_report::{Context, Report, Results, read_runs};

use crate::execution::read;
use crate::maintenance::smoke::listed;
use crate::maintenance::update::earlier;
use crate::maintenance::update::reuse::ReusePlan;
use crate::project::provenance::is_modified;
use crate::project::{ParsedPaper, Project, git};
use crate::reports::committed::{committed_folder, has_current_cells, reported_work};
use crate::reports::earlier::why_outdated;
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
    } else {
        edited_since_quick_report(project, slug, &["**/*.toml".to_owned()])?;
        earlier::at_commit(&project.root, "HEAD", project.manifest_name(slug).as_ref()).ok()?
    };
    earlier::if_edited(&text, loaded)
}

/// Returns a file of a paper that matches a pattern and differs from `HEAD`, provided that the quick results do not.
fn edited_since_quick_report(project: &Project, slug: &str, patterns: &[String]) -> Option<String> {
    if project.is_release() || patterns.is_empty() {
        return None;
    }
    let manifest = project.manifest_name(slug);
    let pathspec = |pattern| {
        format!(
            ":(glob){}",
            Path::new(&manifest).with_file_name(pattern).display()
        )
    };
    let pathspecs: Vec<String> = patterns.iter().map(pathspec).collect();
    let pathspecs: Vec<&str> = pathspecs
        .iter()
        .map(String::as_str)
        .chain([":!reports"])
        .collect();
    let names = git::text(
        &project.root,
        "diff --relative --name-only HEAD --",
        &pathspecs,
    )
    .ok()??;
    let name = names.lines().next()?;
    let results = format!(":(glob)reports/quick/{slug}/**/*.csv");
    (!is_modified(&project.root, &results)).then(|| name.to_owned())
}

/// Returns the experiments whose cells have other code, checkpoints or seeds than under an earlier manifest.
pub(super) fn with_other_runs(
    (model, size): (&Model<'_>, Size),
    earlier: &Manifest,
) -> BTreeSet<String> {
    let reading = |it: &Study| {
        (
            it.patterns.clone(),
            it.results.clone(),
            it.step.clone(),
            it.seeds.clone(),
        )
    };
    let is_read_differently =
        model.study().map(reading) != Model::new(earlier).study().map(reading);
    let differs = |spec: &&ExperimentSpec| {
        earlier.experiment(&spec.name).is_some_and(|old| {
            let mut streams = old.streams.iter();
            let has_other_seeds =
                streams.any(|(name, scope)| spec.streams.get(name).is_some_and(|new| new != scope));
            is_read_differently
                || has_other_seeds
                || old.runs != spec.runs
                || old.record != spec.record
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
    let names = with_other_runs((&loaded.model, size), &earlier);
    if !names.is_empty() {
        return Ok(Some(format!(
            "the results of `{}` have changed",
            listed(&names)
        )));
    }
    let report = Report::read(&committed_folder(project, size, loaded.paper.slug))?;
    let missing = |manifest| {
        ReusePlan::new((manifest, size), (&earlier, &report), &BTreeSet::new()).unmeasured
    };
    // A part without numbers, such as a figure of skipped cells, was missing before the edit too.
    let (now, before) = (missing(&loaded.model), missing(&earlier));
    let names: BTreeSet<String> = now
        .difference(&before)
        .map(|cell| cell.experiment.to_string())
        .collect();
    Ok((!names.is_empty()).then(|| {
        format!(
            "a test, figure or table of `{}` has changed",
            listed(&names)
        )
    }))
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
    if let Some(change) = manifest_change(project, loaded, size)? {
        return Ok(Some(change));
    }
    let (slug, model) = (loaded.paper.slug, &loaded.model);
    let folder = committed_folder(project, size, slug);
    let is_table = model.study().is_some_and(Study::is_imported);
    // The cache says nothing about a report that was written elsewhere.
    let is_from_cache = Inputs::cached(project, &folder).is_some();
    if !is_table && !is_from_cache {
        let edited = match &model.worker {
            Some(worker) if size == Size::Quick => {
                edited_since_quick_report(project, slug, &worker.sources)
            }
            _ => None,
        };
        return Ok(edited.map(|name| format!("`{name}` changed")));
    }
    let report = Report::read(&folder)?;
    let runs = if is_table {
        let engine = project.engine(project.store(), project.datasets())?;
        Some(read(
            project,
            &engine,
            &engine.plan([reported_work(project, loaded, size)?])?,
        )?)
    } else if let Some(cause) = why_outdated(project, slug, size) {
        return Ok(Some(cause));
    } else {
        tables_folder(project, &folder).and_then(|tables| read_runs(&tables, slug, &report.cells))
    };
    // This also finds an edit of the code that evaluates claims, which changes no cell.
    let fresh = runs.map(|runs| {
        Results::measure(model, loaded.paper.checks, size, &runs, &Context::default()).report
    });
    let Some(mut fresh) = fresh else {
        return Ok(None);
    };
    if !is_from_cache {
        // An earlier release may have written the report, with other tables and figures.
        fresh.tables.clear();
        fresh.figures.clear();
    }
    Ok(with_new_rows(&fresh, &report).map(|name| format!("the numbers in {name} have changed")))
}

/// Returns the first file of `fresh` with a row that `report` lacks. Removing or reordering claims outdates no number.
fn with_new_rows(fresh: &Report, report: &Report) -> Option<String> {
    fn rows(bytes: &[u8]) -> BTreeSet<&[u8]> {
        bytes.split(|byte| *byte == b'\n').collect()
    }
    let stored = report.files();
    fresh.files().into_iter().find_map(|(name, bytes)| {
        let is_known = stored
            .get(&name)
            .is_some_and(|old| *old == bytes || rows(&bytes).is_subset(&rows(old)));
        (!is_known).then_some(name)
    })
}
