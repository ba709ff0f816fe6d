//! Imports results from other stores, and reports a submitted run.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Result, bail};
use harness_project::selection::{select, work};
use harness_project::{Project, RunRequest, own_data, usage_error};
use harness_scheduler::{Engine, Merged, Store};

use super::shards::{SubmittedPlan, id_prefix};

/// Gathers results in a project's store.
pub struct Merger<'a> {
    project: &'a Project,
    engine: Engine,
    submitted: Option<SubmittedPlan>,
    allow_mixed: bool,
}

impl<'a> Merger<'a> {
    /// Opens the store, and the plan that [`submit`](crate::submit) wrote, if one is given.
    /// `allow_mixed` accepts results of other toolchains and revisions.
    pub fn open(project: &'a Project, plan: Option<&Path>, allow_mixed: bool) -> Result<Self> {
        let store = project.store();
        let submitted = plan.map(|path| SubmittedPlan::read(project, path, allow_mixed));
        let submitted = submitted.transpose()?;
        let datasets = match &submitted {
            Some(submitted) => own_data::datasets(project, &store, &submitted.request)?,
            None => project.datasets(),
        };

        Ok(Self {
            project,
            engine: project.engine(&store, datasets)?,
            submitted,
            allow_mixed,
        })
    }

    /// Imports the results of another store. The observer is warned of any that are left out.
    pub fn import(&self, other: &Path) -> Result<Merged> {
        let name = other.display();
        let observer = self.project.observer();
        if !Store::is_in(other) {
            return usage_error(format!("{name} is not a result cache"));
        }

        let merged = self.engine.merge(other, self.allow_mixed)?;
        for damage in &merged.damages {
            observer.warning(&damage.to_string());
        }

        let from_other_builds = &merged.foreign;
        let usable = merged.taken + merged.known + merged.snapshots;
        let is_empty = usable == 0 && from_other_builds.is_empty();
        if is_empty && !merged.damages.is_empty() {
            return usage_error(format!("{name} holds no readable results"));
        }

        for ((origin, component), count) in from_other_builds {
            let this_origin = self.project.origin();
            observer.warning(&format!(
                "{name}: {count} results left out: they come from {origin}, and this program, {this_origin}, differs in \
                 {component}; pass --allow-mixed to import them"
            ));
        }
        Ok(merged)
    }

    /// Calls `run` with the submitted request, which writes the reports, and removes the plan. Returns `None` if no
    /// plan was given.
    pub fn finish<T>(self, run: impl FnOnce(&RunRequest) -> Result<T>) -> Result<Option<T>> {
        let Some(submitted) = self.submitted else {
            return Ok(None);
        };
        check_complete(self.project, &self.engine, &submitted)?;
        drop(self.engine);

        let mut request = submitted.request.options();
        // The nodes have just computed these results, and this machine may round differently.
        request.trust_cache = true;
        let outcome = run(&request)?;
        submitted.remove();
        Ok(Some(outcome))
    }
}

/// Fails if a shard that has not ended has uncached cells. Cells that failed or lack data in a finished
/// shard are reported by the run. Warns if the inputs of finished cells have changed since.
fn check_complete(project: &Project, engine: &Engine, submitted: &SubmittedPlan) -> Result<()> {
    let mut selection = select(project, &submitted.request)?;
    let cells = selection.take_cells();
    let mut plan = engine.plan(work(&selection, cells))?;
    if submitted.request.allow_mixed {
        engine.adopt(&mut plan);
    }
    let adopt = true;
    engine.on_other_processors(&mut plan, adopt);

    let missing: BTreeSet<String> = plan.misses().map(|job| id_prefix(&job.cell)).collect();
    let mut missing_cells = 0;
    let mut unfinished_shards = Vec::new();
    for (number, line) in (1..).zip(&submitted.shards) {
        let uncached = line
            .split(' ')
            .filter(|cell| missing.contains(*cell))
            .count();
        if uncached > 0 && !submitted.has_ended(number) {
            missing_cells += uncached;
            unfinished_shards.push(number.to_string());
        }
    }
    if missing_cells > 0 {
        let shards = unfinished_shards.join(", ");
        bail!(
            "{missing_cells} cells are missing from shards {shards}; submit again to run only these"
        );
    }

    // This is no error, because a node may have other variables than this machine.
    let checks_hits = !submitted.request.allow_mixed;
    let mut outdated = plan.look_up_saved_runs(checks_hits);
    outdated.retain(|index, _| !missing.contains(&id_prefix(&plan.jobs()[*index].cell)));
    for reason in outdated.values().collect::<BTreeSet<_>>() {
        project.observer().warning(&format!(
            "the report shows earlier runs, and may be outdated: {reason}; submit again to renew them"
        ));
    }
    Ok(())
}
