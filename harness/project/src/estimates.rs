//! How long cells may take where none like them was ever run here: judged by the seconds that were recorded of
//! their experiment, at size quick in `reports/performance`, at size paper with the committed report.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use harness_core::manifest::Manifest;
use harness_core::{Cell, Size, Value, grid};
use harness_engine::{Datasets, Plan};
use harness_performance::seconds;
use harness_report::Provenance;

use crate::project::Project;

/// Fills in what the store does not know: seconds by the steps of a cell, and by how many numbers the user's
/// own data have beside those whose place they take.
///
/// # Errors
/// A manifest that is not valid.
pub(crate) fn estimate(
    project: &Project,
    datasets: &Path,
    size: Size,
    plan: &mut Plan<'_>,
) -> Result<()> {
    let unknown = plan.misses().filter(|job| job.estimate.is_none());
    let slugs: BTreeSet<String> = unknown.map(|job| job.cell.paper.to_string()).collect();
    let [shipped, own] = [&project.datasets(), datasets].map(Datasets::new);
    let numbers = |datasets: &Datasets, name: &str| {
        let meta = datasets.meta(name).ok();
        meta.map(|meta| (meta.rows() * meta.columns()) as f64)
    };
    let larger = |name: &String| Some(numbers(&own, name)? / numbers(&shipped, name)?);
    // An estimate is worth no failure.
    let recorded = seconds::read(&project.performance_folder()).unwrap_or_default();
    let mut papers: BTreeMap<String, (Manifest, BTreeMap<String, f64>)> = BTreeMap::new();
    for slug in slugs {
        let manifest = project.load_one(&slug)?.manifest;
        let own = recorded.iter().filter(|row| row.paper == slug);
        let quick = own.map(|row| (row.experiment.clone(), row.seconds));
        let full = Provenance::read(&project.reports(Size::Paper).join(&slug));
        let full = full.map_or_else(|_| BTreeMap::new(), |read| read.experiment_seconds);
        let mut known = [(Size::Paper, full), (Size::Quick, quick.collect())];
        // Cells are most like those of the nearer size, which counts because it comes last.
        if size >= Size::Paper {
            known.reverse();
        }
        let mut paces = BTreeMap::new();
        for (size, seconds) in known {
            paces.extend(per_step(&manifest, size, &seconds));
        }
        for spec in &manifest.experiments {
            let larger = spec.datasets.iter().filter_map(larger).fold(1.0, f64::max);
            paces
                .entry(spec.name.clone())
                .and_modify(|pace| *pace *= larger);
        }
        papers.insert(slug, (manifest, paces));
    }
    plan.assume(|cell| {
        let (manifest, paces) = papers.get(cell.paper.as_str())?;
        let pace = paces.get(cell.experiment.as_str())?;
        Duration::try_from_secs_f64(pace * steps(manifest, cell)).ok()
    });
    Ok(())
}

/// Seconds for one step of each experiment, by the seconds of all its cells at one size.
fn per_step(
    manifest: &Manifest,
    size: Size,
    seconds: &BTreeMap<String, f64>,
) -> BTreeMap<String, f64> {
    if seconds.is_empty() {
        return BTreeMap::new();
    }
    let mut all_steps: BTreeMap<String, f64> = BTreeMap::new();
    for cell in &grid::cells(manifest, size) {
        *all_steps.entry(cell.experiment.to_string()).or_default() += steps(manifest, cell);
    }
    let paces = all_steps.into_iter().filter_map(|(name, steps)| {
        let pace = seconds.get(&name)? / steps;
        Some((name, pace))
    });
    paces.collect()
}

/// The last step of a cell, which stands on an axis; 1 where nothing is recorded over steps.
fn steps(manifest: &Manifest, cell: &Cell) -> f64 {
    let spec = manifest.experiment(&cell.experiment);
    let axis = spec.and_then(|spec| spec.schedule_axis());
    match axis.and_then(|axis| cell.axes.get(axis)) {
        Some(Value::Int(last)) => *last as f64,
        _ => 1.0,
    }
}
