//! Lists the runs that bring one paper's reports, other seeds and confirmation up to date, with their costs.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Result, bail};
use harness_core::diagnostics::listed;
use harness_core::{Outcome, Size};
use harness_report::Report;
use harness_scheduler::{Estimate, Work};

use super::Job;
use super::step::ReportStep;
use crate::execution::estimates::estimate;
use crate::execution::missing_data::{self, MissingData};
use crate::execution::threads;
use crate::maintenance::confirm;
use crate::maintenance::stability::renewal;
use crate::records::committed::committed_folder;
use crate::records::digest::{cells, only_claims};
use crate::run::RunPlan;
use crate::text::{approximate_time, count};
use crate::workspace::Project;

/// The maximum number of experiments or claims that describe a run.
const MAX_NAMES: usize = 8;

/// The runs of an update that has not started.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct UpdatePlan {
    /// The paper's slug.
    pub paper: &'static str,
    /// The runs, in order. A claim whose numbers turn out to be the same is then left out of the later ones.
    pub runs: Vec<PlannedRun>,
    /// The cells that the full-size report reads; `None` if it stays as it is.
    pub full_size: Option<RunPlan>,
}

/// One run of an update.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct PlannedRun {
    /// What it renews, such as `report at size quick` or `confirmation`.
    pub target: String,
    /// The experiments of a report, or the claims under other seeds.
    pub names: BTreeSet<String>,
    /// The number of cells to run.
    pub cells: usize,
    /// Their expected time.
    pub estimate: Estimate,
    size: Size,
    missing_data: Option<MissingData>,
}

impl PlannedRun {
    /// Lists the first few of its names.
    pub fn listed_names(&self) -> String {
        listed(self.names.iter().cloned(), MAX_NAMES, ", ")
    }

    fn of_report(size: Size, plan: &RunPlan) -> Self {
        let uncached = plan.cells.iter().filter(|(_, is_cached)| !is_cached);
        Self {
            target: format!("report at size {}", size.word()),
            names: uncached
                .map(|(cell, _)| cell.experiment.to_string())
                .collect(),
            cells: plan.uncached(),
            estimate: plan.estimate,
            size,
            missing_data: plan.missing_data.clone(),
        }
    }

    /// Estimates some claims under other seeds, each of which takes about as long as the paper's own.
    fn of_claims(
        project: &Project,
        job: &Job,
        target: String,
        size: Size,
        due: renewal::Due,
    ) -> Result<Self> {
        let manifest = only_claims(&job.paper.manifest, |id| due.claims.contains(id));
        let engine = project.engine(project.store(), project.datasets())?;
        let mut plan = engine.plan([Work {
            manifest: &manifest,
            ..job.paper.work(cells(&manifest, size))
        }])?;
        estimate(project, size, &mut plan)?;

        // The main cache may have their times, but never their results.
        let jobs = Vec::from_iter(plan.jobs());
        let seeds = due.seeds as usize;
        let cpu = jobs.iter().filter_map(|it| it.estimate).sum::<Duration>() * due.seeds;
        let estimate = Estimate {
            cpu,
            wall: cpu / threads(job.jobs) as u32,
            unknown: jobs.iter().filter(|it| it.estimate.is_none()).count() * seeds,
            assumed: plan.estimate(1).assumed * seeds,
        };
        Ok(Self {
            target,
            names: due.claims,
            cells: jobs.len() * seeds,
            estimate,
            size,
            missing_data: missing_data::find(project, &engine, &plan, &jobs),
        })
    }
}

impl UpdatePlan {
    /// Lists the runs of a paper's reports, and those under other seeds that follow from them.
    pub(super) fn new(project: &Project, job: &Job, steps: [&ReportStep; 2]) -> Result<Self> {
        let [_, full_size] = steps;
        let of_report =
            |step: &ReportStep| Some(PlannedRun::of_report(step.size, step.plan.as_ref()?));
        let mut runs: Vec<PlannedRun> = steps.into_iter().filter_map(of_report).collect();

        for step in steps.into_iter().filter(|_| job.renews_other_seeds()) {
            let due = renewal::due(project, &job.paper, step.size, &step.remeasured)?;
            let seeds = count(due.seeds as usize, "other seed");
            let target = format!("{seeds} at size {}", step.size.word());
            if !due.claims.is_empty() {
                runs.push(PlannedRun::of_claims(project, job, target, step.size, due)?);
            }
        }

        let claims = confirm::due(project, &job.paper, &full_size.remeasured)?;
        if job.confirms() && !claims.is_empty() {
            let (target, due) = ("confirmation".to_owned(), renewal::Due { claims, seeds: 1 });
            runs.push(PlannedRun::of_claims(
                project,
                job,
                target,
                Size::Paper,
                due,
            )?);
        }

        runs.retain(|run| run.cells > 0 || run.missing_data.is_some());
        Ok(Self {
            paper: job.paper.slug(),
            runs,
            full_size: full_size.plan.clone(),
        })
    }

    /// Fails if a run would skip cells, unless the existing report has gaps in the same experiments.
    pub(super) fn require_data(&self, project: &Project) -> Result<()> {
        let slug = self.paper;
        for run in &self.runs {
            let Some(mut missing) = run.missing_data.clone() else {
                continue;
            };
            let report = Report::read(&committed_folder(project, run.size, slug));
            for row in &report.unwrap_or_default().cells {
                if matches!(row.outcome, Outcome::Skipped { .. }) {
                    missing.experiments.remove(&row.experiment);
                }
            }
            if !missing.experiments.is_empty() {
                bail!(
                    "no long run was started, because {slug} lacks datasets at size {}; {}, and then this command again",
                    run.size.word(),
                    missing.remedy
                );
            }
        }
        Ok(())
    }
}

/// Says how long some plans take, as in `about 3 min`. The cells of a new experiment have no estimate.
pub fn total_time(plans: &[UpdatePlan]) -> String {
    let runs = || plans.iter().flat_map(|plan| &plan.runs);
    let time = approximate_time(runs().map(|run| run.estimate.wall).sum());
    if runs().all(|run| run.estimate.unknown == 0) {
        format!("about {time}")
    } else if runs().all(|run| run.estimate.unknown >= run.cells) {
        "an unknown time, since these cells have never run".to_owned()
    } else {
        format!("at least {time}, since some cells have never run")
    }
}

/// Lists the long runs with one estimate.
pub(super) fn announce(project: &Project, plans: &[UpdatePlan]) {
    if plans.iter().any(|plan| !plan.runs.is_empty()) {
        let time = total_time(plans);
        project.notice(&format!("the update needs these runs, which take {time}:"));
    }
    for plan in plans {
        for run in &plan.runs {
            let names = run.listed_names();
            project.notice(&format!("  {}, {}: {names}", plan.paper, run.target));
        }
    }
}
