//! Regenerates the committed results that `check` finds stale.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Result, bail};
use harness_core::{Outcome, Size};
use harness_report::{PROVENANCE_FILE, Report};
use harness_scheduler::Estimate;

use crate::error::ErrorKind;
use crate::execution::missing_data::MissingData;
use crate::maintenance::update::{self, UpdateRequest};
use crate::maintenance::{confirm, stability};
use crate::publish::render::{render_again, render_report};
use crate::records::committed::committed_folder;
use crate::records::inputs::Inputs;
use crate::records::verdicts::{Verdicts, verdicts};
use crate::request::RunRequest;
use crate::results::verify::{Verification, verify_experiment};
use crate::staleness::change::{Change, is_stale};
use crate::staleness::recording::record_smoke_results;
use crate::staleness::smoke::listed;
use crate::staleness::{Stamp, current, leaks, memo, report_changes, version_leaks};
use crate::text::{approximate_time, count};
use crate::workspace::gitignore::{ignore_scratch, ignore_store};
use crate::workspace::layout::COMMITTED;
use crate::workspace::provenance::committed_text;
use crate::workspace::{LoadedPaper, Project};

impl Project {
    /// Regenerates the stale reports, smoke digests, recorded results and stability tables of some papers, or of
    /// all. An experiment whose smoke results changed runs again at full size, which can take hours.
    pub fn refresh(&self, slugs: &[String]) -> Result<()> {
        let _files = self.enter_file_scope();
        self.require_own("check --fix")?;
        let papers = self.load(slugs)?;

        let mut earlier = Vec::new();
        for paper in &papers {
            for size in COMMITTED {
                earlier.push((
                    paper.slug(),
                    size,
                    verdicts(&committed_folder(self, size, paper.slug())),
                ));
            }
        }

        // The pages quote each other and the stability tables, and judge by the current criteria.
        let result = refresh_reports(self, &papers).and_then(|()| render_again(self, slugs));
        // A failure may come after some reports were replaced.
        for (slug, size, verdicts) in &earlier {
            warn_of_changed_verdicts(self, slug, *size, verdicts);
        }
        result
    }
}

fn refresh_reports(project: &Project, papers: &[LoadedPaper]) -> Result<()> {
    // An earlier version may have left its logs and variants where Git sees them.
    if project.store().is_dir() {
        ignore_store(&project.store());
    }
    if Size::ALL.iter().any(|size| project.scratch(*size).is_dir()) {
        ignore_scratch(project.scratch_parent());
    }

    // The quick reports come first, because their numbers decide whether a stability table is outdated.
    for paper in papers {
        memo::forget(project, paper);
        version_leaks::remove(project, paper.slug())?;
        for size in COMMITTED {
            if leaks::remove(project, paper, size)? {
                let check_only = false;
                render_report(project, paper, size, check_only)?;
            }
        }
        refresh_quick_report(project, paper)?;
    }

    let plans = papers
        .iter()
        .map(|paper| RefreshPlan::new(project, paper))
        .collect::<Result<Vec<_>>>()?;
    announce(project, &plans)?;
    plans.iter().try_for_each(|plan| plan.execute(project))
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

fn refresh_quick_report(project: &Project, paper: &LoadedPaper) -> Result<()> {
    let slug = paper.slug();
    let needs_run = match report_changes(project, paper, Size::Quick, Stamp::Optional) {
        Ok(changes) => is_stale(&changes) || changes.iter().any(Change::is_gap_in_record),
        Err(error) if ErrorKind::of(&error) == ErrorKind::Interrupted => return Err(error),
        // A run replaces a damaged report.
        Err(_) => true,
    };
    if needs_run || !committed_folder(project, Size::Quick, slug).is_dir() {
        project.run(&RunRequest::new(slug, Size::Quick))?;
    }
    Ok(())
}

/// The way to bring a full-size report up to date.
enum Rerun {
    Nothing,
    Parts(UpdateRequest),
    Whole,
}

/// The long runs that one paper needs.
struct RefreshPlan<'a> {
    paper: &'a LoadedPaper,
    /// The changes since its full-size report.
    changes: Vec<Change>,
    rerun: Rerun,
}

impl<'a> RefreshPlan<'a> {
    fn new(project: &Project, paper: &'a LoadedPaper) -> Result<Self> {
        let changes = report_changes(project, paper, Size::Paper, Stamp::Optional)?;
        let rerun = choose_rerun(project, paper, &changes)?;
        Ok(Self {
            paper,
            changes,
            rerun,
        })
    }

    /// Returns the experiments whose numbers may change.
    fn affected_experiments(&self) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        for change in &self.changes {
            match change {
                Change::Grid(name)
                | Change::Setup(name)
                | Change::Results(name)
                | Change::Measurement(name) => {
                    names.insert(name.clone());
                }
                Change::Unverified(_) | Change::Environment(_) | Change::Unknown(_) => {}
                _ => names.extend(
                    self.paper
                        .manifest
                        .experiments
                        .iter()
                        .map(|spec| spec.name.clone()),
                ),
            }
        }
        names
    }

    /// Returns a description and an estimate of each run. Fails if one lacks a dataset.
    fn runs(&self, project: &Project) -> Result<Vec<(String, Estimate)>> {
        let slug = self.paper.slug();
        let mut runs = Vec::new();
        if let Rerun::Parts(request) = &self.rerun {
            let plan = project.plan_update(request)?;
            self.require_data(project, Size::Paper, plan.missing_data)?;
            let names = listed(&self.affected_experiments());
            runs.push((format!("{slug}: `{names}` at size full"), plan.estimate));
        }

        let shipped = project.shipped_results(&self.paper.manifest);
        for size in COMMITTED {
            let word = size.word();
            let is_whole = size == Size::Paper && matches!(self.rerun, Rerun::Whole);
            if is_whole || shipped.problem(project, self.paper, size).is_some() {
                let plan = project.plan(&RunRequest::new(slug, size))?;
                self.require_data(project, size, plan.missing_data)?;
                runs.push((
                    format!("{slug}: all experiments at size {word}"),
                    plan.estimate,
                ));
            }

            let will_change = size == Size::Paper && !matches!(self.rerun, Rerun::Nothing);
            if let Some(cost) = stability::refresh_cost(project, self.paper, size, will_change)? {
                self.require_data(project, size, cost.missing_data)?;
                runs.push((
                    format!(
                        "{slug}: the claims at size {word} under {}",
                        count(cost.seeds, "other seed")
                    ),
                    cost.estimate,
                ));
            }
        }
        Ok(runs)
    }

    /// Fails if a run would skip cells, unless the existing report has gaps in the same experiments.
    fn require_data(
        &self,
        project: &Project,
        size: Size,
        missing: Option<MissingData>,
    ) -> Result<()> {
        let slug = self.paper.slug();
        let Some(mut missing) = missing else {
            return Ok(());
        };

        let report = Report::read(&committed_folder(project, size, slug)).unwrap_or_default();
        for row in &report.cells {
            if matches!(row.outcome, Outcome::Skipped { .. }) {
                missing.experiments.remove(&row.experiment);
            }
        }
        if missing.experiments.is_empty() {
            return Ok(());
        }
        bail!(
            "no long run was started, because {slug} lacks datasets at size {}; {}, and then `{}` again",
            size.word(),
            missing.remedy,
            project.refresh_command(slug)
        )
    }

    fn execute(&self, project: &Project) -> Result<()> {
        let slug = self.paper.slug();
        match &self.rerun {
            Rerun::Nothing => {}
            Rerun::Parts(request) => drop(update::apply(project, request)?),
            Rerun::Whole => drop(project.run(&RunRequest::new(slug, Size::Paper))?),
        }
        if committed_folder(project, Size::Paper, slug).is_dir() {
            renew_smoke_digests(project, self.paper)?;
        }

        let shipped = project.shipped_results(&self.paper.manifest);
        for size in COMMITTED {
            if shipped.problem(project, self.paper, size).is_some() {
                project.run(&RunRequest::new(slug, size))?;
            }
            stability::refresh(project, self.paper, size)?;
        }
        Ok(())
    }
}

/// Chooses how much to rerun after `changes`. Rerunning only some experiments needs a committed
/// report, and is not possible for a race or a study.
fn choose_rerun(project: &Project, paper: &LoadedPaper, changes: &[Change]) -> Result<Rerun> {
    let slug = paper.slug();
    if changes
        .iter()
        .all(|change| !change.makes_stale() || matches!(change, Change::Unverified(_)))
    {
        return Ok(Rerun::Nothing);
    }

    let has_parts = paper.manifest.is_paper();
    let provenance = format!("reports/paper/{slug}/{PROVENANCE_FILE}");
    let is_damaged = matches!(changes, [Change::Damaged(_)]);
    if !has_parts || is_damaged || committed_text(&project.root, &provenance).is_none() {
        return Ok(Rerun::Whole);
    }

    // An update starts from `HEAD`, so it must repeat the reruns of an uncommitted one. They are cached.
    let since_commit = update::changes_since_commit(project, paper)?;
    let mut request = UpdateRequest::new(slug);
    for change in changes.iter().chain(&since_commit) {
        match change {
            Change::Results(name) => request.rerun.push(name.clone()),
            // Nothing tells which experiments these affect.
            Change::Sources if paper.manifest.worker.is_some() => return Ok(Rerun::Whole),
            Change::Key(_) | Change::File(_) | Change::Numbers(_) | Change::CachedRuns(_) => {
                return Ok(Rerun::Whole);
            }
            _ => {}
        }
    }

    // If the cache has the other cells, a whole run costs no more, and it also follows edits of the statistics code.
    let is_from_cache =
        Inputs::cached(project, &committed_folder(project, Size::Paper, slug)).is_some();
    if is_from_cache
        && project
            .plan(&RunRequest::new(slug, Size::Paper))?
            .uncached()
            <= project.plan_update(&request)?.uncached()
    {
        return Ok(Rerun::Whole);
    }
    Ok(Rerun::Parts(request))
}

/// Lists the long runs with one estimate, and the confirmations that will have to follow.
fn announce(project: &Project, plans: &[RefreshPlan<'_>]) -> Result<()> {
    let mut runs = Vec::new();
    for plan in plans {
        runs.extend(plan.runs(project)?);
    }

    if !runs.is_empty() {
        let time: Duration = runs.iter().map(|(_, estimate)| estimate.wall).sum();
        let is_partial = runs.iter().any(|(_, estimate)| estimate.unknown > 0);
        let bound = if is_partial { "at least" } else { "about" };
        project.notice(&format!(
            "the refresh needs these runs, which take {bound} {}:",
            approximate_time(time)
        ));
        for (description, _) in &runs {
            project.notice(&format!("  {description}"));
        }
    }

    for plan in plans {
        if let Some(forecast) =
            confirm::forecast(project, plan.paper, &plan.affected_experiments())?
        {
            project.notice(&forecast);
        }
    }
    Ok(())
}

/// Records the current smoke results. For an experiment that has none to compare with, a full-size cell must agree first.
fn renew_smoke_digests(project: &Project, paper: &LoadedPaper) -> Result<()> {
    let slug = paper.slug();
    let changes = report_changes(project, paper, Size::Paper, Stamp::Optional)?;
    // A rerun with failed or skipped cells has left the report as it was, so it must remain stale.
    if changes
        .iter()
        .any(|change| change.makes_stale() && !matches!(change, Change::Unverified(_)))
    {
        return Ok(());
    }

    for change in &changes {
        if let Change::Unverified(name) = change {
            project.notice(&format!("{slug}/{name}: comparing a full-size cell"));
            require_success(project, slug, &verify_experiment(project, slug, name)?)?;
        }
    }
    record_smoke_results(
        project,
        slug,
        &current::smoke_results(project, paper, Size::Paper)?,
    )
}

fn require_success(project: &Project, slug: &str, verification: &Verification) -> Result<()> {
    for line in &verification.not_compared {
        project.warn(&format!("not compared: {line}"));
    }
    if let Some(difference) = verification.differences.first() {
        let program = project.call();
        bail!("{difference}; regenerate the report with `{program} run` or `update --rerun`");
    }
    if !verification.is_success() {
        bail!("{slug}: no cell was compared; fetch its datasets and try again");
    }
    Ok(())
}
