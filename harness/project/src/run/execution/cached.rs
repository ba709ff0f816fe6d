//! Finds the results that a command may read without running anything.
//!
//! A matching cache key is not enough. As in a run, the files and variables that a script or a worker read must be
//! unchanged too.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use harness_core::diagnostics::listed;
use harness_scheduler::{Engine, Job, Plan, Work};

use crate::workspace::Project;

/// The cached results of some cells.
pub(crate) struct Cached<'a> {
    /// The plan, whose hits are current.
    pub(crate) plan: Plan<'a>,
    /// The number of hits with native arithmetic from each other processor.
    pub(super) other_processors: BTreeMap<String, usize>,
    /// The reasons why saved runs are outdated.
    reasons: BTreeSet<String>,
}

impl<'a> Cached<'a> {
    pub(crate) fn look_up(project: &Project, engine: &Engine, work: &Work<'a>) -> Result<Self> {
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
