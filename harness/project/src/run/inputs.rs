//! Collects and records the inputs of a run that has just written its report.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::RunTable;
use harness_core::manifest::Origin;
use harness_report::is_same_file;
use harness_scheduler::Work;

use super::destination::Destination;
use super::edited;
use crate::own_data;
use crate::records::inputs::{Inputs, options, with_digest};
use crate::request::{ParsedRequest, VariantChange};
use crate::selection::Selected;
use crate::staleness::recording::record_run;
use crate::variant;
use crate::workspace::layout::COMMITTED;
use crate::workspace::{Project, edits, typed_paths};

/// Returns a paper's work, with only the cells that have inputs of their own.
pub(super) fn work_with_inputs<'a>(
    selected: &'a Selected,
    root_seed: u64,
    runs: &RunTable,
) -> Work<'a> {
    let mut work = Work {
        paper: &selected.paper,
        manifest: &selected.manifest,
        cells: Vec::new(),
        root_seed,
    };
    // Only a script's cells have inputs of their own, and other papers may have millions.
    if selected.manifest.runs_script() {
        work.cells
            .extend(runs.runs().iter().map(|run| run.cell.clone()));
    }
    work
}

/// Records what produced the report of a variant, and names its edited files on its page.
pub(super) fn record_variant_inputs(
    destination: &Destination<'_>,
    work: &Work<'_>,
    folder: &Path,
) -> Result<()> {
    let Destination {
        project, request, ..
    } = destination;
    let slug = work.paper.slug;
    let mut inputs = collect(project, request, work)?;
    edited::redact_tracked(project, slug, folder, &mut inputs);
    edited::add_to_page(project, slug, request, &inputs, folder)?;
    inputs.write(folder, folder)
}

/// Records what produced the report of a paper's own cells, if it lies in the place of the committed one.
pub(super) fn record_own_inputs(
    destination: &Destination<'_>,
    work: &Work<'_>,
    runs: &RunTable,
    folder: &Path,
) -> Result<()> {
    let Destination {
        project, request, ..
    } = destination;
    let slug = work.paper.slug;
    let inputs = collect(project, request, work)?;
    if !is_same_file(folder, &project.own_reports(request.size).join(slug)) {
        return Ok(());
    }

    // With a read-only cache, `check` and `compare` only know less.
    drop(inputs.write(&destination.tables_folder(slug), folder));
    // Results that were adopted from other inputs are no rerun, so they must not make a stale report current.
    let is_adopted = destination.mixed.contains(&slug);
    if COMMITTED.contains(&request.size) && !project.is_release() && !is_adopted {
        record_run(project, work, request.size, runs, folder)?;
        if let Some(report) = crate::records::privacy::partial::find(folder) {
            project.warn(&report.message);
        }
    }
    Ok(())
}

/// Collects what a run depends on: its options, code, toolchain, files and manifest. Edited
/// files are recorded only for a variant.
fn collect(project: &Project, request: &ParsedRequest, work: &Work<'_>) -> Result<Inputs> {
    let slug = work.paper.slug;
    // These two are no options that a user types, and they hold local paths.
    let is_typed = |change: &&VariantChange| {
        !matches!(
            change,
            VariantChange::Entries(_) | VariantChange::Generated(_)
        )
    };
    let typed = request.changes().iter().filter(is_typed);
    let words: Vec<String> = typed.flat_map(VariantChange::words).collect();
    let external = project.external_runs(work.manifest);
    let generated = request.generated.as_ref();
    let mut inputs = Inputs {
        options: options(&words),
        code: project.source_digest(slug),
        toolchain: project.toolchain(slug),
        files: named_files(project, request)?,
        tracked: external.map_or_else(BTreeMap::new, |it| it.fingerprints(project, work)),
        edits: BTreeMap::new(),
        manifest: generated
            .map_or(work.paper.manifest, |manifest| &manifest.text)
            .to_owned(),
    };

    if request.is_variant() {
        let mut paths = edits::of_code(project, work.manifest, inputs.tracked.keys());
        paths.extend(edits::of_manifest(project, slug));
        for path in paths {
            if let Some((_, digest)) = with_digest(project.root.join(&path).display().to_string()) {
                inputs.edits.insert(path, digest);
            }
        }
    }

    if let Some(entries) = &request.entries {
        let added = project.entry_support(work.manifest)?.inputs(entries)?;
        inputs.options.extend(added.options);
        inputs.tracked.extend(added.fingerprints);
        inputs.files.extend(added.files);
    }

    let files = std::mem::take(&mut inputs.files).into_iter();
    inputs
        .files
        .extend(files.map(|(path, digest)| (typed_paths::recorded(&path), digest)));

    if let Origin::Imported(path) = work.manifest.properties().origin {
        // An imported table is the only source.
        let table = std::mem::take(&mut inputs.code);
        inputs.tracked.insert(path.to_owned(), table);
    }
    Ok(inputs)
}

/// Returns the digests of the files that a request's options name.
fn named_files(project: &Project, request: &ParsedRequest) -> Result<BTreeMap<String, String>> {
    let data = own_data::arguments(project, request)?.into_iter();
    let mut paths: Vec<PathBuf> = data.map(|argument| argument.path.into()).collect();
    paths.extend(request.with.iter().map(|with| with.path.clone()));

    let mut files = variant::files(request);
    files.extend(
        paths
            .iter()
            .filter_map(|path| with_digest(path.display().to_string())),
    );
    Ok(files)
}
