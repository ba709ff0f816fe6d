//! Finds the optional datasets that a plan needs and that have not been fetched.

use std::collections::{BTreeMap, BTreeSet};

use harness_engine::{Datasets, Engine, Meta, Plan};

use crate::project::Project;
use crate::text::count;

/// Returns the description of an optional dataset if one of its files is missing.
pub(crate) fn absent(datasets: &Datasets, name: &str) -> Option<Meta> {
    let meta = datasets.meta(name).ok()?;
    let folder = datasets.directory().join(name);
    let is_complete = meta
        .files
        .iter()
        .all(|file| folder.join(&file.path).exists());
    (meta.optional && !is_complete).then_some(meta)
}

/// Warns if cells of a plan will be skipped, and names the command that fetches their datasets.
pub(crate) fn warn(project: &Project, engine: &Engine, plan: &Plan<'_>) {
    let needed: BTreeSet<&str> = plan
        .misses()
        .flat_map(|job| plan.datasets_of(job))
        .copied()
        .collect();
    let missing: BTreeMap<&str, Meta> = needed
        .into_iter()
        .filter_map(|name| Some((name, absent(engine.datasets(), name)?)))
        .collect();
    if missing.is_empty() {
        return;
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

    let skipped = plan.misses().filter(|job| {
        plan.datasets_of(job)
            .iter()
            .any(|name| missing.contains_key(name))
    });
    project.warn(&format!(
        "{} will be skipped, because data is missing; {}",
        count(skipped.count(), "cell"),
        remedies.join("; ")
    ));
}
