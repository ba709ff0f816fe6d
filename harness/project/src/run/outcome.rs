//! The values that a run returns.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use harness_core::claims::{Claim, Conclusion, Evidence, Part, Verdict};
use harness_core::manifest::Manifest;
use harness_core::{Cell, Paper, RunTable, Size, grid};
use harness_report::{
    JudgedClaim, Report, Results, StatementRow, SweepTable, cells_frame, values_frame,
    with_real_axes,
};
use harness_scheduler::{Engine, Estimate, LastRun, Plan, Summary};
use polars::prelude::DataFrame;

use crate::execution::missing_data::{self, MissingData};
use crate::publish::changes::Changes;
use crate::records::verdicts::Verdicts;
use crate::request::ParsedRequest;
use crate::run::timing::TimingPlan;
use crate::workspace::Project;

/// The cells and estimated time of a run that has not started.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct RunPlan {
    /// Every selected cell, and whether its result is cached.
    pub cells: Vec<(Cell, bool)>,
    /// The number of parallel jobs.
    pub jobs: usize,
    /// The expected time for the cells that are not cached.
    pub estimate: Estimate,
    /// The number of cells that start a study's script, for each reason.
    pub reasons: BTreeMap<String, usize>,
    /// The changed axes whose effect on the time is missing from the estimate.
    pub untimed_axes: Vec<String>,
    /// The replays of a timed run.
    pub timing: Option<TimingPlan>,
    /// The cells that would be skipped.
    pub(crate) missing_data: Option<MissingData>,
}

/// The results of a run whose reports have been written.
#[derive(Debug)]
#[non_exhaustive]
pub struct RunOutcome {
    /// The request.
    pub request: ParsedRequest,
    /// The problem size.
    pub size: Size,
    /// The folder that holds one report per paper.
    pub folder: PathBuf,
    /// The folder that holds one folder of Parquet tables per paper; `None` if some could not be written.
    pub tables: Option<PathBuf>,
    /// The numbers of cached, run, failed and skipped cells.
    pub summary: Summary,
    /// The results of each paper, sorted by slug.
    pub papers: Vec<PaperRun>,
    /// False if a cell failed, a claim is vacuous, a committed verdict changed or tables could not
    /// be written. A claim that is not reproduced is a result, not a failure.
    pub is_success: bool,
    /// Whether repeating the run would neither change a file nor report a problem.
    pub(super) is_settled: bool,
    /// The segment of the store that the run wrote.
    pub(super) segment: Option<PathBuf>,
}

impl RunOutcome {
    /// Saves the text shown for this run, for [`Project::last_run`](crate::Project::last_run).
    pub fn remember(&self, last: LastRun, shown: &str) {
        if self.is_settled {
            last.remember(self.segment.clone(), shown);
        }
    }
}

/// The results of one paper.
#[derive(Debug)]
#[non_exhaustive]
pub struct PaperRun {
    /// The paper's code.
    pub paper: Paper,
    /// The manifest, restricted to the selection and with a variant's changes.
    pub manifest: Manifest,
    /// The results of the paper's other runs, which its answer takes into account.
    pub evidence: Arc<Evidence>,
    /// The problem size.
    pub size: Size,
    /// Everything that the cells recorded.
    pub runs: RunTable,
    /// The numbers behind the report's tables and figures.
    pub report: Report,
    /// The verdict of each claim.
    pub claims: Vec<JudgedClaim>,
    /// The verdicts of the report in Git's `HEAD` or the release, or else of the previous run; empty if there is none.
    pub committed: Verdicts,
    /// Whether [`Self::committed`] comes from Git or the release.
    pub has_commit: bool,
    /// How the numbers differ from that report's; `None` for a variant, and if there is no such report.
    pub changes: Option<Changes>,
    /// Whether these are the paper's own cells at a committed size.
    pub is_own: bool,
    /// The datasets that the user replaced.
    pub replaced: Vec<String>,
    /// The answer to the paper's question about the user's table, as paragraphs of plain text; empty if there is none.
    pub answer: Vec<String>,
    /// The folder of the report.
    pub folder: PathBuf,
    /// A variant's changes, as phrases with code spans.
    pub changed: Vec<String>,
    /// The table of each experiment that was swept or named.
    pub tables: Vec<SweepTable>,
    /// The committed results, if this is a variant on the built-in data.
    pub reference: Option<Reference>,
}

/// The results of the committed report of the same size.
#[derive(Clone, Debug)]
pub struct Reference {
    /// The answer to "Does it hold?", in a few words.
    pub answer: String,
    /// The rows of its statements.
    pub statements: Vec<StatementRow>,
    /// The findings of its claims.
    pub claims: Vec<JudgedClaim>,
}

impl PaperRun {
    /// Returns a table with one row per cell: its id, replicate, outcome and axes.
    pub fn cells(&self) -> DataFrame {
        let frame = cells_frame(&self.runs.without_pilots());
        with_real_axes(frame, &self.manifest.real_axes)
    }

    /// Returns a table with one row per recorded value: `cell`, `experiment`, `metric`, `step`, `value`.
    pub fn values(&self) -> DataFrame {
        values_frame(&self.runs.without_pilots())
    }

    /// Returns the results in the form that `harness_report` renders and exports.
    pub fn results(&self) -> Results<'_> {
        Results {
            manifest: &self.manifest,
            size: self.size,
            report: self.report.clone(),
            claims: self.claims.clone(),
            evidence: Arc::clone(&self.evidence),
            other_seeds: None,
            source_files: BTreeMap::new(),
        }
    }

    /// Returns the answer to "Does it hold?" and the counts of claims.
    pub fn conclusion(&self) -> Conclusion {
        Conclusion::new(&self.manifest, &self.evidence, &self.claims, self.size)
    }

    /// Returns whether a part of a claim was measured on one of the [replaced](Self::replaced) datasets.
    pub fn reads_replaced(&self, claim: &Claim, part: &Part) -> bool {
        let Some(test) = claim.tests.iter().find(|test| test.name == part.test) else {
            return false;
        };
        let Some(spec) = self.manifest.experiment(&test.experiment) else {
            return false;
        };

        let is_replaced = |name: &str| self.replaced.iter().any(|own| own == name);
        let Some(runner) = self.paper.runner(&spec.runs) else {
            // An external worker may read any dataset that its experiment declares.
            return spec.datasets.iter().any(|name| is_replaced(name));
        };

        let mut points = grid::points(spec, self.size).into_iter();
        points.any(|point| {
            test.select.takes(&point)
                && part
                    .group
                    .iter()
                    .all(|(axis, value)| point.get(axis) == Some(value))
                && (runner.datasets)(&point, spec.schedule_axis())
                    .into_iter()
                    .any(is_replaced)
        })
    }

    /// Returns the claims whose verdict differs from the committed one: id, before, now. Claims
    /// that a variant cannot test do not count.
    pub fn changed_verdicts(&self) -> Vec<(&str, &str, &'static str)> {
        let mut changed = Vec::new();
        for finding in &self.claims {
            let now = finding.verdict.name();
            if let Some(before) = self.committed.get(&finding.claim)
                && before != now
                && (self.is_own || finding.verdict != Verdict::Untested)
            {
                changed.push((finding.claim.as_str(), before.as_str(), now));
            }
        }
        changed
    }
}

impl RunPlan {
    pub(crate) fn new(project: &Project, engine: &Engine, plan: &Plan<'_>, jobs: usize) -> Self {
        let cells = plan.jobs().iter();
        Self {
            cells: cells
                .map(|job| (job.cell.clone(), job.is_reused()))
                .collect(),
            jobs,
            reasons: plan.reasons().clone(),
            untimed_axes: plan.untimed_axes.clone(),
            estimate: plan.estimate(jobs),
            timing: None,
            missing_data: missing_data::find(project, engine, plan, &plan.skipped()),
        }
    }

    /// Returns the number of cells that are not cached.
    pub fn uncached(&self) -> usize {
        let cells = self.cells.iter();
        cells.filter(|(_, is_cached)| !is_cached).count()
    }
}
