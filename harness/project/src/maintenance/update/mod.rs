//! Brings a paper's committed reports, other seeds and confirmation up to date, and reruns only what has changed.

mod committed;
mod plan;
mod report;
mod reuse;
mod smoke;
mod step;

use std::collections::BTreeSet;

use anyhow::Result;
use harness_core::Size;
use harness_core::claims::Kind;

pub use self::plan::{PlannedRun, UpdatePlan, total_time};
use self::report::CellCounts;
use self::step::ReportStep;
use super::confirm;
use super::stability::{FragileClaim, renewal};
use crate::publish::render::{render_again, render_report};
use crate::publish::stability::pages;
use crate::records::committed::{committed_folder, committed_results, measurements};
use crate::records::evidence::{confirmation, retired};
use crate::records::verdicts::{Verdicts, verdicts};
use crate::staleness::warnings::warn_of_report;
use crate::staleness::{is_report_stale, leaks, memo, version_leaks};
use crate::workspace::gitignore::{ignore_scratch, ignore_store};
use crate::workspace::layout::COMMITTED;
use crate::workspace::{LoadedPaper, Project, experiment};

/// The paper to update.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct UpdateRequest {
    /// The paper's slug.
    pub paper: String,
    /// Experiments whose results a change to the code has altered, although their smoke cells do not show it.
    /// If this is empty, a worker whose code has changed runs as a whole.
    pub rerun: Vec<String>,
    /// The number of parallel jobs; one per core by default.
    pub jobs: Option<u32>,
}

impl UpdateRequest {
    /// Creates a request that follows changes to the manifest and to the smoke results.
    pub fn new(paper: impl Into<String>) -> Self {
        Self {
            paper: paper.into(),
            rerun: Vec::new(),
            jobs: None,
        }
    }
}

/// The result of an update.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Updated {
    /// The paper's slug.
    pub paper: &'static str,
    /// The number of full-size cells that were run or read from the cache.
    pub read: usize,
    /// The number of full-size cells whose committed results were kept.
    pub kept: usize,
    /// The paper's answer to "Does it hold?".
    pub answer: String,
    /// The deciding claims whose verdicts differ in the confirmation.
    pub unconfirmed: Vec<FragileClaim>,
    /// One sentence for each error in the results, such as a control that passes.
    pub problems: Vec<String>,
}

/// The command that asks for a renewal.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    /// `check --fix` renews only stale reports and other seeds.
    Fix,
    Update,
    /// `update --plan` writes nothing.
    Plan,
}

/// One paper to renew.
struct Job {
    paper: LoadedPaper,
    rerun: BTreeSet<String>,
    jobs: Option<u32>,
    mode: Mode,
}

impl Job {
    fn new(project: &Project, request: &UpdateRequest, mode: Mode) -> Result<Self> {
        project.require_own("update")?;
        project.limit_jobs(request.jobs);
        let paper = project.load_one(&request.paper)?;
        for name in &request.rerun {
            experiment(&paper.manifest, name)?;
        }
        Ok(Self {
            paper,
            rerun: request.rerun.iter().cloned().collect(),
            jobs: request.jobs,
            mode,
        })
    }

    /// Returns whether its other seeds are renewed. `check` demands them only of a paper with main claims.
    fn renews_other_seeds(&self) -> bool {
        let mut claims = self.paper.manifest.claims.iter();
        self.mode != Mode::Fix || claims.any(|claim| claim.kind == Kind::Headline)
    }

    fn confirms(&self) -> bool {
        self.mode != Mode::Fix
    }
}

impl Project {
    /// Updates a paper's quick report to its current manifest and code, and so its full-size report, other seeds and
    /// confirmation, as far as it has them.
    ///
    /// Numbers whose definition and cells are unchanged are kept, even without a cache. The result equals that of whole
    /// runs, unless the code has changed in a way that neither the smoke cells nor [`UpdateRequest::rerun`] show.
    pub fn update(&self, request: &UpdateRequest) -> Result<Updated> {
        // There is one result for each request.
        Ok(self.update_all(std::slice::from_ref(request))?.remove(0))
    }

    /// Like [`Self::update`], for several papers. One estimate of the long runs precedes them all.
    pub fn update_all(&self, requests: &[UpdateRequest]) -> Result<Vec<Updated>> {
        let _files = self.enter_file_scope();
        let jobs = requests.iter().map(|it| Job::new(self, it, Mode::Update));
        let jobs = jobs.collect::<Result<Vec<_>>>()?;
        let counts = renew(self, &jobs)?;

        let slugs = jobs.iter().map(|job| job.paper.slug());
        let updated = slugs.zip(counts).map(|(slug, it)| outcome(self, slug, it));
        updated.collect()
    }

    /// Returns the runs of [`Self::update`] with their time estimates, without starting them.
    pub fn plan_update(&self, request: &UpdateRequest) -> Result<UpdatePlan> {
        let _files = self.enter_file_scope();
        let job = Job::new(self, request, Mode::Plan)?;
        let quick = ReportStep::new(self, &job, Size::Quick)?;
        let full_size = ReportStep::new(self, &job, Size::Paper)?;
        let plan = UpdatePlan::new(self, &job, [&quick, &full_size])?;
        if let Err(error) = plan.require_data(self) {
            self.warn(&error.to_string());
        }
        Ok(plan)
    }

    /// Regenerates the stale reports, smoke digests, recorded results and stability tables of some papers, or of
    /// all. An experiment whose smoke results changed runs again at full size, which can take hours.
    pub fn refresh(&self, slugs: &[String]) -> Result<()> {
        let _files = self.enter_file_scope();
        self.require_own("check --fix")?;
        let jobs = self.load(slugs)?.into_iter().map(|paper| Job {
            paper,
            rerun: BTreeSet::new(),
            jobs: None,
            mode: Mode::Fix,
        });
        renew(self, &jobs.collect::<Vec<_>>()).map(drop)
    }
}

/// Renews the papers' records and pages, and returns the counts of their full-size cells.
fn renew(project: &Project, jobs: &[Job]) -> Result<Vec<CellCounts>> {
    let slugs: Vec<String> = jobs.iter().map(|it| it.paper.slug().to_owned()).collect();
    let mut earlier = Vec::new();
    for slug in &slugs {
        let of_size = |size| (slug, size, verdicts(&committed_folder(project, size, slug)));
        earlier.extend(COMMITTED.map(of_size));
    }

    // The pages quote each other and the stability tables, and judge by the current criteria.
    let result = renew_records(project, jobs).and_then(|counts| {
        render_again(project, &slugs)?;
        if !project.has_uncompiled_report() {
            let check_only = false;
            pages(project, check_only)?;
        }
        Ok(counts)
    });
    // A failure may come after some reports were replaced.
    for (slug, size, verdicts) in &earlier {
        warn_of_changed_verdicts(project, slug, *size, verdicts);
    }
    result
}

fn renew_records(project: &Project, jobs: &[Job]) -> Result<Vec<CellCounts>> {
    // An earlier version may have left its logs and variants where Git sees them.
    if project.store().is_dir() {
        ignore_store(&project.store());
    }
    if Size::ALL.iter().any(|size| project.scratch(*size).is_dir()) {
        ignore_scratch(project.scratch_parent());
    }

    // The quick reports come first, because their numbers decide which claims need other seeds.
    for job in jobs {
        prepare(project, &job.paper)?;
        ReportStep::new(project, job, Size::Quick)?.execute(project, job)?;
    }

    let quick = ReportStep::nothing(Size::Quick);
    let (mut steps, mut plans) = (Vec::new(), Vec::new());
    for job in jobs {
        let full_size = ReportStep::new(project, job, Size::Paper)?;
        let plan = UpdatePlan::new(project, job, [&quick, &full_size])?;
        plan.require_data(project)?;
        steps.push(full_size);
        plans.push(plan);
    }
    plan::announce(project, &plans);

    let long_runs = jobs.iter().zip(&steps);
    long_runs
        .map(|(job, full_size)| run_long(project, job, full_size))
        .collect()
}

/// Converts and cleans what earlier versions wrote, and records what the old reports alone can tell.
fn prepare(project: &Project, paper: &LoadedPaper) -> Result<()> {
    let slug = paper.slug();
    memo::forget(project, paper);
    version_leaks::remove(project, slug)?;
    retired::record(project, slug, &paper.evidence)?;

    // A damaged report has no digests to convert, and is about to be replaced.
    let is_readable = |size| measurements(project, size, slug).is_ok();
    for size in COMMITTED.into_iter().filter(|size| is_readable(*size)) {
        renewal::upgrade(project, paper, size)?;
    }
    if is_readable(Size::Paper) {
        confirm::upgrade(project, paper)?;
    }

    for size in COMMITTED {
        if leaks::remove(project, paper, size)? {
            let check_only = false;
            render_report(project, paper, size, check_only)?;
        }
    }
    Ok(())
}

/// Renews a paper's full-size report, its other seeds and its confirmation.
fn run_long(project: &Project, job: &Job, full_size: &ReportStep) -> Result<CellCounts> {
    let paper = &job.paper;
    let counts = full_size.execute(project, job)?;
    let has_full_size = committed_folder(project, Size::Paper, paper.slug()).is_dir();
    if has_full_size {
        smoke::renew_smoke_digests(project, paper)?;
    }

    if job.renews_other_seeds() {
        for size in COMMITTED {
            renewal::renew(project, paper, size, job.jobs)?;
        }
    }
    // A confirmation of numbers that are about to change would waste its seed.
    if job.confirms() && has_full_size && !is_report_stale(project, paper, Size::Paper)? {
        confirm::renew(project, paper, job.jobs)?;
    }
    Ok(counts)
}

/// Describes a paper's largest report after its update, and warns of whatever is still stale.
fn outcome(project: &Project, slug: &'static str, counts: CellCounts) -> Result<Updated> {
    for size in COMMITTED {
        warn_of_report(project, slug, size);
    }
    let paper = project.load_one(slug)?;
    let size = if committed_folder(project, Size::Paper, slug).is_dir() {
        Size::Paper
    } else {
        Size::Quick
    };

    let results = committed_results(project, &paper, size)?;
    let mut problems = results.problems(size);
    problems.extend(confirmation::problem(project, &paper)?);
    Ok(Updated {
        paper: slug,
        read: counts.read,
        kept: counts.kept,
        answer: results.answer(),
        unconfirmed: confirm::differing_claims(project, &paper)?,
        problems,
    })
}

fn warn_of_changed_verdicts(project: &Project, slug: &str, size: Size, earlier: &Verdicts) {
    for (claim, now) in verdicts(&committed_folder(project, size, slug)) {
        if let Some(before) = earlier.get(&claim)
            && *before != now
        {
            let [before, now] = [before, &now].map(|verdict| verdict.replace('-', " "));
            project.warn(&format!(
                "changed verdict in reports/{size}/{slug}: {claim} was {before}, and is now {now}"
            ));
        }
    }
}
