//! Finds the results that a command may read without running anything.
//!
//! A matching cache key is not enough. As in a run, the files and variables that a script or a worker read must be
//! unchanged too.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use harness_core::RunTable;
use harness_core::diagnostics::listed;
use harness_scheduler::{Engine, Job, Plan, Work};

use crate::error::usage_error;
use crate::execution::read;
use crate::text::count;
use crate::workspace::Project;

/// The cached results of some cells.
pub struct Cached<'a> {
    /// The plan, whose hits are current.
    pub plan: Plan<'a>,
    /// The number of hits with native arithmetic from each other processor.
    other_processors: BTreeMap<String, usize>,
    /// The reasons why saved runs are outdated.
    reasons: BTreeSet<String>,
}

impl<'a> Cached<'a> {
    /// Looks up the cells of `work`, and reads nothing into the cache.
    pub fn look_up(project: &Project, engine: &Engine, work: &Work<'a>) -> Result<Self> {
        let mut plan = engine.plan([work.clone()])?;
        project.supply_recorded(engine, &mut plan);

        let adopt = true;
        let other_processors = engine.on_other_processors(&mut plan, adopt);
        let checks_hits = true;
        let reasons = plan.look_up_saved_runs(checks_hits).into_values().collect();
        Ok(Self {
            plan,
            other_processors,
            reasons,
        })
    }

    /// Says why cells that a script or a worker has run are not among the hits.
    pub(crate) fn cause(&self) -> Option<String> {
        if self.reasons.is_empty() {
            let has_unread = self.plan.misses().any(Job::is_reused);
            return has_unread.then(|| "saved runs have to be read again".to_owned());
        }
        Some(listed(self.reasons.iter().cloned(), 3, ", "))
    }

    /// Returns the plan without its misses.
    pub(crate) fn only_hits(self, engine: &Engine, work: &Work<'a>) -> Result<Plan<'a>> {
        if self.plan.misses().next().is_none() {
            return Ok(self.plan);
        }
        let cells = self.plan.hits().map(|job| job.cell.clone()).collect();
        let mut plan = engine.plan([Work { cells, ..*work }])?;
        let adopt = true;
        engine.on_other_processors(&mut plan, adopt);
        Ok(plan)
    }
}

/// Reads the cached results of some cells. If only some are cached, the observer is warned that
/// `command` runs the rest. If none is, that is an error.
pub fn stored(project: &Project, work: &Work<'_>, command: &str) -> Result<RunTable> {
    let mut engine = project.engine(project.store(), project.datasets())?;
    stored_in(project, &mut engine, work, command)
}

/// Like [`stored`], for an engine with other datasets.
pub(crate) fn stored_in(
    project: &Project,
    engine: &mut Engine,
    work: &Work<'_>,
    command: &str,
) -> Result<RunTable> {
    let _files = project.enter_file_scope();
    let cached = with_saved_runs(project, engine, work)?;
    for (origin, count) in &cached.other_processors {
        project.warn(&format!(
            "{count} results with native arithmetic come from {origin}"
        ));
    }

    let missing = cached.plan.misses().count();
    if missing > 0 {
        let cause = cached
            .cause()
            .map_or_else(String::new, |cause| format!(", because {cause}"));
        let message = format!(
            "not cached: {}{cause}; run `{command}` first",
            count(missing, "cell")
        );
        if cached.plan.hits().next().is_none() {
            return usage_error(message);
        }
        project.warn(&message);
    }

    read(project, engine, &cached.only_hits(engine, work)?)
}

/// Looks up cached results. If all others are a script's valid runs, as after an edit is undone, their output is read
/// into the cache first. The script does not start.
pub fn with_saved_runs<'a>(
    project: &Project,
    engine: &mut Engine,
    work: &Work<'a>,
) -> Result<Cached<'a>> {
    let cached = Cached::look_up(project, engine, work)?;
    if cached.plan.misses().next().is_none() || !cached.plan.misses().all(Job::is_reused) {
        return Ok(cached);
    }

    if let Some(external) = project.external_runs(work.manifest) {
        external.read_saved(project, engine, work)?;
    }
    Cached::look_up(project, engine, work)
}
