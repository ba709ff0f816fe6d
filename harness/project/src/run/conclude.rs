//! Turns finished cells into reports, provenance and an outcome.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use harness_core::timing::Timings;
use harness_core::{RunTable, Size, claims};
use harness_report::{Provenance, Report, ReportError, SweepTable};
use harness_scheduler::{Execution, join, par_map};

use super::destination::{Destination, Role};
use super::inputs::{record_own_inputs, record_variant_inputs, work_with_inputs};
use super::latest;
use super::outcome::{PaperRun, RunOutcome};
use super::pages::update_other_pages;
use super::writing::WrittenReport;
use crate::execution::{Executed, threads};
use crate::own_data;
use crate::publish::changes::{Baseline, Changes};
use crate::publish::full_size::quote_full_size;
use crate::records::evidence::confirmation;
use crate::records::{manifest_copy, timings};
use crate::request::{self, RunKind};
use crate::selection::{Selected, Selection};
use crate::staleness::recording::record_smoke_results;
use crate::staleness::smoke::SmokeDigests;
use crate::variant;
use crate::workspace::edits;
use crate::workspace::provenance::cpu;

/// A selected paper whose cells have finished.
struct FinishedPaper {
    selected: Selected,

    /// The earlier report with which the new one is compared.
    baseline: Baseline,
}

/// The facts that all papers of a run share.
struct FinishedRun<'a> {
    destination: &'a Destination<'a>,
    root_seed: u64,
    execution: Execution,
    /// CPU time by paper and experiment.
    durations: BTreeMap<String, BTreeMap<String, Duration>>,
    /// The times of a timed run, by paper.
    timings: BTreeMap<String, Timings>,
    revision: String,
    is_dirty: bool,
    /// The datasets that the user replaced.
    replaced: Vec<String>,
    /// The first failure to write Parquet tables into the cache.
    tables_error: Option<ReportError>,
}

/// Evaluates the claims and writes the reports.
pub(super) fn conclude(
    destination: &Destination<'_>,
    selection: Selection,
    executed: Executed,
) -> Result<RunOutcome> {
    let Destination {
        project, request, ..
    } = destination;
    let Executed {
        execution,
        durations,
        timings,
        monitor,
    } = executed;
    let root_seed = selection.root_seed;

    // The baselines are read first, because the new reports may replace them.
    let finished = par_map(selection.papers, |selected| FinishedPaper {
        baseline: baseline(destination, selected.paper.slug, execution.summary.failed),
        selected: with_full_size(destination, selected),
    });

    // Git answers while the reports are measured and written.
    let _lock = destination.lock_variant();
    let ((revision, is_dirty), reports) = join(
        || project.revision(),
        || {
            par_map(&finished, |paper| {
                destination.write(&paper.selected, root_seed, &execution)
            })
        },
    );

    let replaced = own_data::arguments(project, request)?
        .into_iter()
        .map(|given| given.name)
        .collect();
    let mut run = FinishedRun {
        destination,
        root_seed,
        execution,
        durations,
        timings,
        revision,
        is_dirty,
        replaced,
        tables_error: None,
    };
    let mut papers = Vec::new();
    let mut have_passed = true;
    for (paper, report) in finished.into_iter().zip(reports) {
        let paper = run.conclude_paper(paper, report?)?;
        have_passed &= has_passed(destination, &paper);
        papers.push(paper);
    }

    let outcome = run.into_outcome(papers, have_passed);
    // Until here, `status` shows the run as active.
    drop(monitor);
    outcome
}

impl FinishedRun<'_> {
    /// Records what produced a paper's report, and compares it with its baseline.
    fn conclude_paper(&mut self, paper: FinishedPaper, written: WrittenReport) -> Result<PaperRun> {
        let FinishedPaper { selected, baseline } = paper;
        let destination = self.destination;
        let request = destination.request;
        let slug = selected.paper.slug;
        let runs = self.execution.tables.remove(slug).unwrap_or_default();

        let provenance = self.provenance(slug, &runs);
        if let Err(error) = written
            .tables
            .and_then(|()| provenance.write(&destination.tables_folder(slug)))
        {
            self.tables_error.get_or_insert(error);
        }

        let folder = &written.folder;
        let work = work_with_inputs(&selected, self.root_seed, &runs);
        match written.role {
            Role::Own if request.size == Size::Paper => {
                record_full_size(destination, &provenance, folder)?;
                record_own_inputs(destination, &work, &runs, folder)?;
            }
            Role::Own | Role::Aside => record_own_inputs(destination, &work, &runs, folder)?,
            Role::Variant => {
                timings::write(folder, self.timings.get(slug))?;
                record_variant_inputs(destination, &work, folder)?;
            }
        }
        latest::record(
            destination.project,
            request,
            &selected.manifest,
            &written.folder,
        );

        let committed = baseline.verdicts(&written.folder, selected.manifest.has_external_runs());
        let mut paper = PaperRun {
            changed: destination
                .variants
                .get(slug)
                .map(|variant| variant.changes.clone())
                .unwrap_or_default(),
            // The answer about a user's table replaces the sweep's tables.
            tables: if written.answer.is_empty() {
                sweep_tables(destination, &selected, &written.report)
            } else {
                Vec::new()
            },
            // Results on other data cannot be compared with the committed ones.
            reference: if self.replaced.is_empty() {
                written.reference
            } else {
                None
            },
            paper: selected.paper,
            manifest: selected.manifest,
            evidence: written.evidence,
            size: request.size,
            runs,
            report: written.report,
            claims: written.findings,
            committed,
            changes: None,
            has_commit: baseline.is_committed,
            is_own: written.role == Role::Own,
            replaced: self.replaced.clone(),
            answer: written.answer,
            folder: written.folder,
        };
        if written.role != Role::Variant {
            paper.changes = changes(destination, &paper, &baseline, written.is_kept)?;
        }
        Ok(paper)
    }

    /// Describes how a paper's runs were produced.
    fn provenance(&self, slug: &str, runs: &RunTable) -> Provenance {
        let Destination {
            project, request, ..
        } = self.destination;
        let durations = self.durations.get(slug).into_iter().flatten();
        Provenance {
            schema: 2,
            paper: slug.to_owned(),
            size: request.size.name().to_owned(),
            command: request::command(project, slug, request),
            revision: self.revision.clone(),
            dirty: self.is_dirty,
            source_digest: project.source_digest(slug),
            toolchain: project.toolchain(slug),
            target: project.config.facts.target.to_owned(),
            cpu: cpu(),
            jobs: threads(request.jobs),
            cells: runs.runs().len(),
            experiment_seconds: durations
                .map(|(experiment, time)| (experiment.clone(), time.as_secs_f64()))
                .collect(),
            verified: None,
        }
    }

    /// Updates the pages that refer to the new reports, and decides whether the run has succeeded.
    fn into_outcome(self, papers: Vec<PaperRun>, have_passed: bool) -> Result<RunOutcome> {
        let Destination {
            project,
            request,
            folder,
            ..
        } = self.destination;
        let summary = self.execution.summary;

        let mut are_pages_current = true;
        if let RunKind::Committed = request.kind()
            && !project.is_release()
        {
            are_pages_current = update_other_pages(project, request.size, &papers)?;
        }
        if let Some(error) = &self.tables_error {
            project.warn(&format!("cannot write the Parquet tables: {error}"));
        }

        // Missing tables are no failure if the store was only read.
        let has_tables = self.tables_error.is_none();
        let is_success = have_passed && summary.failed == 0 && (has_tables || summary.ran == 0);
        let is_settled =
            is_success && has_tables && are_pages_current && papers.iter().all(would_repeat_itself);
        Ok(RunOutcome {
            request: (*request).clone(),
            size: request.size,
            folder: folder.clone(),
            tables: has_tables.then(|| variant::tables_folder(project, request)),
            summary,
            papers,
            is_success,
            is_settled,
            segment: None,
        })
    }
}

/// Returns whether a repetition would print the same. Without a commit, it would be compared with this run, and so
/// find none of this run's changes. The edits that it names may be committed by then.
fn would_repeat_itself(paper: &PaperRun) -> bool {
    let is_lasting =
        |changes: &Changes| changes.edits.is_empty() && (paper.has_commit || changes.is_empty());
    paper.is_own && paper.changes.as_ref().is_none_or(is_lasting)
}

/// Returns the table of each experiment that was swept, named or timed.
fn sweep_tables(
    destination: &Destination<'_>,
    selected: &Selected,
    report: &Report,
) -> Vec<SweepTable> {
    match destination.variants.get(selected.paper.slug) {
        Some(variant) if destination.request.prints_tables() => variant
            .sweeps
            .iter()
            .filter_map(|sweep| sweep.table(&selected.manifest, report))
            .collect(),
        _ => Vec::new(),
    }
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
    let project = destination.project;
    let slug = &provenance.paper;
    project.renew_evidence(slug);
    let paper = project.load_one(slug)?;
    manifest_copy::write(folder, paper.paper.manifest)?;
    if project.is_release() {
        return Ok(provenance.write(folder)?);
    }
    // A damaged table is left to `check`.
    if let Ok(Some(problem)) = confirmation::problem(project, &paper) {
        project.warn(&format!(
            "{problem}; until then, the answer ignores it, apart from its failures"
        ));
    }

    let shipped = project.shipped_results(&paper.manifest);
    shipped.stamp(project, slug, Size::Paper)?;
    provenance.write(folder)?;

    let mut digests = SmokeDigests::compute(project, &paper)?;
    // Results that were adopted from another build are no rerun, so they replace no digest that differs.
    if destination.mixed.contains(&paper.slug()) {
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
    let Some(mut changes) = baseline.changes(&paper.folder) else {
        return Ok(None);
    };

    let is_different = !changes.is_empty() || !paper.changed_verdicts().is_empty();
    changes.baseline = baseline.keep(
        destination.project,
        paper.size,
        paper.paper.slug,
        is_different,
    )?;
    changes.is_within_tolerance = is_kept;
    if is_different && baseline.is_committed {
        changes.edits = edits::of_paper(destination.project, &paper.manifest);
    }
    Ok(Some(changes))
}

/// Warns about the errors in a paper's results. Returns whether they allow the exit status 0.
fn has_passed(destination: &Destination<'_>, paper: &PaperRun) -> bool {
    let Destination {
        project, request, ..
    } = destination;

    // The verdicts of a study are expected to change as it is edited.
    let must_keep_verdicts =
        request.fail_on_change || paper.is_own && !paper.manifest.has_external_runs();
    let changed = paper.changed_verdicts();

    // Controls say nothing about a method that an edit has broken, and that run fails anyway.
    let failed = claims::Verdict::NotReproduced.name();
    let is_broken = must_keep_verdicts && changed.iter().any(|(.., now)| *now == failed);
    // The rules for publishing a manifest, which the smallest size is exempt from, do not apply to a variant.
    let strictness = if request.is_variant() || is_broken {
        Size::Smoke
    } else {
        request.size
    };
    let problems = claims::problems(&paper.manifest, &paper.claims, strictness);
    for problem in &problems {
        project.warn(&format!("{}: {problem}", paper.paper.slug));
    }
    problems.is_empty() && (!must_keep_verdicts || changed.is_empty())
}

/// Lets the statements of a run with all claims know their full-size results.
fn with_full_size(destination: &Destination<'_>, mut paper: Selected) -> Selected {
    let Destination {
        project, request, ..
    } = destination;
    let is_quoted = match request.kind() {
        RunKind::Committed => true,
        RunKind::Variant(_) => request.has_all_claims(),
        RunKind::Uncommitted | RunKind::Cells { .. } => false,
    };
    if is_quoted {
        quote_full_size(project, &paper.manifest, &mut paper.evidence, request.size);
    }
    paper
}
