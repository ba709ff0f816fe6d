//! Finds the optional datasets that a plan needs and that have not been fetched.

use std::collections::{BTreeMap, BTreeSet};

use harness_scheduler::{Engine, Job, Meta, Plan};

use crate::text::count;
use crate::workspace::Project;

/// Warns if cells of a plan will be skipped, and names the command that fetches their datasets.
pub(crate) fn warn(project: &Project, engine: &Engine, plan: &Plan<'_>) {
    if let Some(missing) = find(project, engine, plan, &plan.skipped()) {
        project.warn(&format!(
            "{} will be skipped, because data is missing; {}",
            count(missing.cells, "cell"),
            missing.remedy
        ));
    }
}

/// The cells that cannot run without further datasets.
#[derive(Clone, Debug)]
pub(crate) struct MissingData {
    cells: usize,
    pub(crate) experiments: BTreeSet<String>,
    /// Says how to get the datasets.
    pub(crate) remedy: String,
}

/// Returns what some jobs of a plan lack; `None` if they can all run.
pub(crate) fn find(
    project: &Project,
    engine: &Engine,
    plan: &Plan<'_>,
    jobs: &[&Job],
) -> Option<MissingData> {
    let needed: BTreeSet<&str> = jobs
        .iter()
        .flat_map(|job| plan.datasets_of(job))
        .copied()
        .collect();
    let missing: BTreeMap<&str, Meta> = needed
        .into_iter()
        .filter_map(|name| Some((name, engine.datasets().absent(name)?)))
        .collect();
    if missing.is_empty() {
        return None;
    }

    let mut fetched = Vec::new();
    let mut remedies = Vec::new();
    for (name, meta) in &missing {
        match &meta.remedy {
            Some(remedy) if meta.fetch.is_none() && !engine.datasets().is_idx(name) => {
                remedies.push(format!("for `{name}`, {remedy}"));
            }
            _ => fetched.push(*name),
        }
    }
    if !fetched.is_empty() {
        remedies.push(format!(
            "run `{} data fetch {}` first",
            project.call(),
            fetched.join(" ")
        ));
    }

    let skipped = jobs.iter().filter(|job| {
        plan.datasets_of(job)
            .iter()
            .any(|name| missing.contains_key(name))
    });
    Some(MissingData {
        cells: skipped.clone().count(),
        experiments: skipped.map(|job| job.cell.experiment.to_string()).collect(),
        remedy: remedies.join("; "),
    })
}
