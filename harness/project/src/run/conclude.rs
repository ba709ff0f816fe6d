//! Turns finished cells into reports, provenance and an outcome.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use harness_core::manifest::{Manifest, Model};
use harness_core::{RunTable, Size, claims};
use harness_engine::{join, par_map};
use harness_report::Provenance;

use super::destination::Destination;
use super::inputs::record_inputs;
use super::outcome::{PaperRun, RunOutcome};
use super::writing::WrittenReport;
use crate::execution::{Executed, threads};
use crate::maintenance::pages::update_other_pages;
use crate::maintenance::recorded;
use crate::maintenance::smoke::SmokeDigests;
use crate::own_data;
use crate::project::provenance::cpu;
use crate::reports::changes::{Baseline, Changes};
use crate::reports::full_size::with_full_size;
use crate::reports::latest;
use crate::request::selection::{Selected, Selection};
use crate::staleness::manifest_copy;
use crate::staleness::recording::record_smoke_results;
use crate::variant;

/// Evaluates the claims and writes the reports.
pub(super) fn conclude(
    destination: &Destination<'_>,
    selection: Selection,
    executed: Executed,
) -> Result<RunOutcome> {
    let (project, request) = (destination.project, destination.request);
    let Executed {
        mut execution,
        durations,
        monitor,
    } = executed;
    let (size, summary) = (request.size, execution.summary);
    // Read them first: the new reports may replace them.
    let committed = |paper: &Selected| baseline(destination, paper.paper.slug, summary.failed);
    let committed = par_map(&selection.papers, committed);
    let models = par_map(&selection.papers, |paper| model(destination, paper));
    let _lock = destination.lock_variant();
    let write = |paper| destination.write(paper, selection.root_seed, &execution);
    let (revision, written) = join(
        || project.revision(),
        || par_map(selection.papers.iter().zip(&models), write),
    );
    let data = own_data::arguments(project, request)?.into_iter();
    let replaced: Vec<String> = data.map(|given| given.name).collect();
    let (mut is_success, mut unwritten, mut papers) = (true, None, Vec::new());
    let selected = selection.papers.into_iter().zip(models);
    for (((selected, model), written), committed) in selected.zip(written).zip(committed) {
        let WrittenReport {
            folder,
            report,
            findings,
            answer,
            reference,
            is_kept,
            tables,
        } = written?;
        let slug = selected.paper.slug;
        let runs = execution.tables.remove(slug).unwrap_or_default();
        let provenance = provenance(destination, slug, &revision, &runs, durations.get(slug));
        let tables = tables.and_then(|()| provenance.write(&destination.tables_folder(slug)));
        unwritten = unwritten.or(tables.err());
        let is_own = destination.is_committed && folder.starts_with(&destination.folder);
        if is_own && size == Size::Paper {
            record_full_size(destination, &provenance, &folder)?;
        }
        record_inputs(
            destination,
            (&selected, selection.root_seed),
            &runs,
            &folder,
        )?;
        latest::record(project, request, &selected.manifest, &folder);
        let variant = destination.variants.get(slug);
        let is_shown = answer.is_empty() && (request.is_sweep() || request.experiment.is_some());
        let sweeps = variant
            .filter(|_| is_shown)
            .into_iter()
            .flat_map(|it| &it.sweeps);
        let mut paper = PaperRun {
            changed: variant.map(|it| it.changes.clone()).unwrap_or_default(),
            tables: sweeps.filter_map(|sweep| sweep.table(&report)).collect(),
            reference: reference.filter(|_| replaced.is_empty()),
            paper: selected.paper,
            manifest: Manifest::clone(&model),
            model,
            size,
            runs,
            report,
            claims: findings,
            committed: committed.verdicts(),
            changes: None,
            has_commit: committed.is_committed,
            is_own,
            replaced: replaced.clone(),
            answer,
            folder,
        };
        paper.changes = changes(destination, &paper, &committed, is_kept)?;
        is_success &= has_passed(destination, &paper);
        papers.push(paper);
    }
    // A repetition would be compared with this run, and so find no changes.
    let is_changed = |paper: &PaperRun| paper.changes.as_ref().is_some_and(|it| !it.is_empty());
    let is_compared_anew = papers.iter().any(|it| !it.has_commit && is_changed(it));
    let mut is_complete = unwritten.is_none() && !is_compared_anew;
    if destination.is_committed && !project.is_release() {
        is_complete &= update_other_pages(project, size, &papers)?;
    }
    is_complete &= papers.iter().all(|paper| paper.is_own);
    if let Some(problem) = &unwritten {
        project.warn(&format!("cannot write the Parquet tables: {problem}"));
    }
    // Missing tables are no failure if the store was only read.
    if summary.failed > 0 || unwritten.is_some() && summary.ran > 0 {
        is_success = false;
    }
    drop(monitor);
    Ok(RunOutcome {
        request: request.clone(),
        size,
        folder: destination.folder.clone(),
        summary,
        papers,
        is_success,
        is_settled: is_complete && is_success,
        segment: None,
    })
}

/// Reads the report with which a paper's run is compared.
fn baseline(destination: &Destination<'_>, slug: &str, failed_cells: usize) -> Baseline {
    if destination.request.own_command().is_some() {
        return Baseline::default();
    }
    let baseline = Baseline::read(destination.project, destination.request.size, slug);
    // A run that repairs failed cells has nothing valid to agree with.
    if failed_cells == 0 && baseline.has_failed_cells() {
        return Baseline::default();
    }
    baseline
}

/// Writes the files with which `check` and `update` tell whether a full-size report is current.
fn record_full_size(
    destination: &Destination<'_>,
    provenance: &Provenance,
    folder: &Path,
) -> Result<()> {
    let (project, slug) = (destination.project, &provenance.paper);
    let loaded = project.parsed_one(slug)?;
    manifest_copy::write(folder, loaded.paper.manifest)?;
    if project.is_release() {
        return Ok(provenance.write(folder)?);
    }
    recorded::stamp(project, slug, Size::Paper)?;
    provenance.write(folder)?;
    let mut digests = SmokeDigests::compute(project, &loaded, destination.request.jobs)?;
    // Results that were adopted from another build are no rerun, so they replace no digest that differs.
    if destination.mixed.contains(&loaded.paper.slug) {
        let committed = SmokeDigests::read(folder)?;
        let mut drift = digests.drift_from(&committed);
        drift.unknown.clear();
        digests = digests.except(&drift, committed);
    }
    record_smoke_results(project, slug, &digests)
}

/// Compares the numbers of a paper's own cells with its baseline.
fn changes(
    destination: &Destination<'_>,
    paper: &PaperRun,
    baseline: &Baseline,
    is_kept: bool,
) -> Result<Option<Changes>> {
    let changes = (!destination.request.is_variant()).then(|| baseline.changes(&paper.folder));
    let Some(mut changes) = changes.flatten() else {
        return Ok(None);
    };
    let is_different = !changes.is_empty() || !paper.changed_verdicts().is_empty();
    let report = (paper.size, paper.paper.slug);
    changes.baseline = baseline.keep(destination.project, report, is_different)?;
    changes.is_within_tolerance = is_kept;
    Ok(Some(changes))
}

/// Describes how a paper's runs were produced. `durations` has the CPU time of each experiment.
fn provenance(
    destination: &Destination<'_>,
    slug: &str,
    (revision, dirty): &(String, bool),
    runs: &RunTable,
    durations: Option<&BTreeMap<String, Duration>>,
) -> Provenance {
    let (project, request) = (destination.project, destination.request);
    let times = durations.into_iter().flatten();
    let seconds = times.map(|(experiment, time)| (experiment.clone(), time.as_secs_f64()));
    Provenance {
        schema: 2,
        paper: slug.to_owned(),
        size: request.size.name().to_owned(),
        command: variant::command(project, slug, request),
        revision: revision.clone(),
        dirty: *dirty,
        source_digest: project.source_digest(slug),
        toolchain: project.toolchain(slug),
        target: project.config.facts.target.to_owned(),
        cpu: cpu(),
        jobs: threads(request.jobs),
        cells: runs.runs().len(),
        experiment_seconds: seconds.collect(),
        verified: None,
    }
}

/// Warns about the errors in a paper's results. Returns whether they allow the exit status 0.
fn has_passed(destination: &Destination<'_>, paper: &PaperRun) -> bool {
    let (project, request) = (destination.project, destination.request);
    // The rules for publishing a manifest, which the smallest size is exempt from, do not apply to a variant.
    let strictness = if request.is_variant() {
        Size::Smoke
    } else {
        request.size
    };
    let problems = claims::problems(&paper.manifest, &paper.claims, strictness);
    for problem in &problems {
        project.warn(&format!("{}: {problem}", paper.paper.slug));
    }
    // The verdicts of a study are expected to change as it is edited.
    let must_keep_verdicts =
        request.fail_on_change || paper.is_own && paper.model.study().is_none();
    problems.is_empty() && (!must_keep_verdicts || paper.changed_verdicts().is_empty())
}

/// Returns the model with which a paper is judged. The statements of a run with all claims know their full-size results.
fn model(destination: &Destination<'_>, paper: &Selected) -> Model<'static> {
    let model = destination.project.model_of(&paper.manifest);
    let has_answer = destination.request.has_all_claims() && destination.request.is_variant();
    if destination.is_committed || has_answer {
        with_full_size(destination.project, &model, destination.request.size)
    } else {
        model.into_owned()
    }
}
