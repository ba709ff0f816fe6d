//! Estimates the cost of the held-out problems that would run.

use std::collections::BTreeSet;

use anyhow::Result;
use harness_report::held_out::{LOOKS, at_look};
use harness_scheduler::Work;

use super::{Pending, SIZE, data, prepare_all};
use crate::execution::estimates::estimate;
use crate::execution::threads;
use crate::maintenance::stability::{STORE, StabilityRequest};
use crate::records::digest::cells;
use crate::run::RunPlan;
use crate::workspace::{LoadedPaper, Project};

/// The cells that one held-out problem needs.
#[derive(Debug)]
pub struct HeldOutPlan {
    /// The paper's slug.
    pub paper: &'static str,
    /// The problem's name.
    pub name: String,
    /// Its next look, counted from 1.
    pub look: u32,
    /// The cells up to that look.
    pub next: RunPlan,
    /// The cells up to the last look, if no further test is decided before it.
    pub at_most: RunPlan,
}

impl Project {
    /// Returns what [`Self::held_out`] would run, without running it. A problem that lacks its data gets a warning.
    pub fn plan_held_out(
        &self,
        request: &StabilityRequest,
        rerun: &[String],
    ) -> Result<Vec<HeldOutPlan>> {
        let _files = self.enter_file_scope();
        self.require_own("stability")?;

        let mut plans = Vec::new();
        for prepared in prepare_all(self, request, rerun)? {
            for pending in &prepared.pending {
                match plan(self, &prepared.paper, pending, threads(request.jobs)) {
                    Ok(plan) => plans.push(plan),
                    Err(error) => self.warn(&format!(
                        "{}, “{}” cannot run: {error:#}",
                        prepared.paper.slug(),
                        pending.problem.name
                    )),
                }
            }
        }
        Ok(plans)
    }
}

fn plan(
    project: &Project,
    paper: &LoadedPaper,
    pending: &Pending,
    jobs: usize,
) -> Result<HeldOutPlan> {
    let problem = &pending.problem;
    let (look, undecided): (u32, BTreeSet<_>) = match pending.entry.unfinished() {
        Some(run) => {
            let tests = run.tests.iter().filter(|test| test.is_undecided());
            let names = tests.map(|test| test.name.clone());
            (pending.entry.looks() + 1, names.collect())
        }
        None => (1, &problem.tests | &problem.guards),
    };

    let folder = data::prepare(project, problem, &pending.datasets())?;
    let engine = project.engine(project.root.join(STORE), folder)?;
    let until = |look: u32| {
        let manifest = at_look(&pending.manifest, look);
        let mut needed = BTreeSet::from_iter(cells(&pending.manifest, SIZE));
        needed.extend(cells(&manifest.with_tests(&undecided), SIZE));
        let mut plan = engine.plan([Work {
            manifest: &manifest,
            ..paper.work(needed.into_iter().collect())
        }])?;
        estimate(project, SIZE, &mut plan)?;
        anyhow::Ok(RunPlan::new(project, &engine, &plan, jobs))
    };
    Ok(HeldOutPlan {
        paper: paper.slug(),
        name: problem.name.clone(),
        look,
        next: until(look)?,
        at_most: until(LOOKS)?,
    })
}
