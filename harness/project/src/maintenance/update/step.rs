//! Chooses how much of one report must run again.

use std::collections::BTreeSet;

use anyhow::Result;
use harness_core::Size;
use harness_report::PROVENANCE_FILE;

use super::report::{CellCounts, ReportUpdate, changes_since_commit};
use super::{Job, Mode};
use crate::error::ErrorKind;
use crate::records::committed::committed_folder;
use crate::records::inputs::Inputs;
use crate::request::RunRequest;
use crate::run::RunPlan;
use crate::staleness::change::{Change, Unknown, is_stale};
use crate::staleness::{Stamp, report_changes};
use crate::workspace::Project;
use crate::workspace::provenance::committed_text;

/// The way to bring a report up to date.
enum Rerun {
    Nothing,
    /// Only the cells that the changes affect, and all those of these experiments.
    Parts(BTreeSet<String>),
    Whole,
}

/// The run that one report needs.
pub(super) struct ReportStep {
    pub(super) size: Size,
    rerun: Rerun,
    /// The cells to read; `None` if the report stays as it is.
    pub(super) plan: Option<RunPlan>,
    /// The claims whose numbers may change.
    pub(super) remeasured: BTreeSet<String>,
}

impl ReportStep {
    /// Returns the step of a report that is current.
    pub(super) const fn nothing(size: Size) -> Self {
        Self {
            size,
            rerun: Rerun::Nothing,
            plan: None,
            remeasured: BTreeSet::new(),
        }
    }

    /// Compares a report with the manifest and the code, and plans its run.
    pub(super) fn new(project: &Project, job: &Job, size: Size) -> Result<Self> {
        let paper = &job.paper;
        let shipped = project.shipped_results(&paper.manifest);
        let rerun = match size {
            _ if shipped.problem(project, paper, size).is_some() => Rerun::Whole,
            Size::Paper => full_size_rerun(project, job)?,
            _ => quick_rerun(project, job)?,
        };

        let whole = || project.plan(&request(job, size));
        let (rerun, plan, remeasured) = match rerun {
            Rerun::Nothing => return Ok(Self::nothing(size)),
            Rerun::Whole => {
                let claims = paper.manifest.claims.iter().map(|claim| claim.id.clone());
                (Rerun::Whole, whole()?, claims.collect())
            }
            Rerun::Parts(names) => {
                let update = ReportUpdate::new(project, paper, size, &names)?;
                let (parts, remeasured) =
                    (update.run_plan(project, job.jobs)?, update.remeasured());
                if size == Size::Paper && job.mode == Mode::Plan {
                    update.warn_of_stale_results(project);
                }

                // If the cache has the other cells, a whole run costs no more, and it also follows edits of the
                // statistics code. At full size, it would replace the provenance of a report that may be current.
                let folder = committed_folder(project, size, paper.slug());
                let may_run_whole = (size != Size::Paper || job.mode == Mode::Fix)
                    && Inputs::cached(project, &folder).is_some();
                match may_run_whole.then(whole).transpose()? {
                    Some(whole) if whole.uncached() <= parts.uncached() => {
                        (Rerun::Whole, whole, remeasured.clone())
                    }
                    _ => (Rerun::Parts(names), parts, remeasured.clone()),
                }
            }
        };
        Ok(Self {
            size,
            rerun,
            plan: Some(plan),
            remeasured,
        })
    }

    /// Runs the cells, and writes the report.
    pub(super) fn execute(&self, project: &Project, job: &Job) -> Result<CellCounts> {
        match &self.rerun {
            Rerun::Nothing => Ok(CellCounts::default()),
            Rerun::Parts(names) => {
                ReportUpdate::new(project, &job.paper, self.size, names)?.apply(project, job.jobs)
            }
            Rerun::Whole => {
                let papers = project.run(&request(job, self.size))?.papers;
                let read = papers.iter().map(|paper| paper.runs.runs().len()).sum();
                Ok(CellCounts { read, kept: 0 })
            }
        }
    }
}

fn request(job: &Job, size: Size) -> RunRequest {
    let mut request = RunRequest::new(job.paper.slug(), size);
    request.jobs = job.jobs;
    request
}

/// Returns whether nothing tells which experiments a change affects.
fn affects_all(change: &Change, job: &Job) -> bool {
    match change {
        Change::Sources => job.paper.manifest.worker.is_some(),
        Change::Key(_)
        | Change::File(_)
        | Change::Numbers(_)
        | Change::CachedRuns(_)
        | Change::Damaged(_) => true,
        _ => false,
    }
}

fn quick_rerun(project: &Project, job: &Job) -> Result<Rerun> {
    let paper = &job.paper;
    let changes = match report_changes(project, paper, Size::Quick, Stamp::Optional) {
        Ok(changes) => changes,
        Err(error) if ErrorKind::of(&error) == ErrorKind::Interrupted => return Err(error),
        // A run replaces a damaged report.
        Err(_) => return Ok(Rerun::Whole),
    };

    let lacks_record =
        |it: &Change| matches!(it, Change::Unknown(Unknown::Manifest | Unknown::Files));
    let needs_run =
        is_stale(&changes) || changes.iter().any(Change::is_gap_in_record) || !job.rerun.is_empty();
    let has_parts = paper.manifest.is_paper();
    Ok(
        if !committed_folder(project, Size::Quick, paper.slug()).is_dir()
            || changes
                .iter()
                .any(|it| affects_all(it, job) || lacks_record(it))
            || needs_run && !has_parts
        {
            Rerun::Whole
        } else if needs_run || has_parts && job.mode != Mode::Fix {
            // Even a current report may have the rows of deleted claims.
            Rerun::Parts(job.rerun.clone())
        } else {
            Rerun::Nothing
        },
    )
}

/// Chooses the run of the full-size report. A race or a study can only run as a whole.
fn full_size_rerun(project: &Project, job: &Job) -> Result<Rerun> {
    let (paper, slug) = (&job.paper, job.paper.slug());
    let changes = report_changes(project, paper, Size::Paper, Stamp::Optional)?;
    let needs_run =
        |change: &Change| change.makes_stale() && !matches!(change, Change::Unverified(_));
    let is_current = !changes.iter().any(needs_run) && job.rerun.is_empty();
    let has_parts = paper.manifest.is_paper() && !matches!(changes[..], [Change::Damaged(_)]);
    let is_fix = job.mode == Mode::Fix;
    if !committed_folder(project, Size::Paper, slug).is_dir()
        || is_current && (is_fix || !has_parts)
    {
        return Ok(Rerun::Nothing);
    }
    let provenance = format!("reports/paper/{slug}/{PROVENANCE_FILE}");
    if !has_parts || is_fix && committed_text(&project.root, &provenance).is_none() {
        return Ok(Rerun::Whole);
    }

    // An update starts from `HEAD`, so it must repeat the reruns of an uncommitted one. They are cached.
    let since_commit = changes_since_commit(project, paper)?;
    // No smoke run tells which experiments a worker's new code or data affect. Only the user can, with `--rerun`.
    let follows_all = is_fix || paper.manifest.worker.is_some() && job.rerun.is_empty();
    let mut names = job.rerun.clone();
    for change in changes.iter().chain(&since_commit) {
        match change {
            Change::Results(name) => {
                names.insert(name.clone());
            }
            _ if follows_all && affects_all(change, job) => return Ok(Rerun::Whole),
            _ => {}
        }
    }
    Ok(Rerun::Parts(names))
}
