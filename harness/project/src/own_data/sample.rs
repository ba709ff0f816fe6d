//! Says how much of a user's table a paper's question uses.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Result;
use harness_core::Size;
use harness_core::manifest::Manifest;
use harness_scheduler::Datasets;

/// The axis by which the experiment of `[own-data]` limits its sample.
const AXIS: &str = "rows";

/// Returns a sentence for the answer if the question samples the table. A sample can lose a rare class, and so be an
/// easier problem than the user's.
pub(crate) fn sample_note(
    manifest: &Manifest,
    size: Size,
    datasets: &Path,
) -> Result<Option<String>> {
    let Some(question) = &manifest.own_data else {
        return Ok(None);
    };
    let limit = manifest
        .experiment(&question.experiment)
        .into_iter()
        .flat_map(|spec| spec.axis_values(AXIS, size))
        .filter_map(|value| value.as_f64())
        .reduce(f64::min);
    let Some(limit) = limit else {
        return Ok(None);
    };

    let datasets = Datasets::new(datasets);
    let rows = datasets.meta(&question.dataset)?.rows();
    if rows as f64 <= limit {
        return Ok(None);
    }

    let table = datasets.load(&question.dataset)?;
    let mut classes = BTreeMap::<u64, usize>::new();
    for row in 0..rows {
        *classes.entry(table.label(row).to_bits()).or_default() += 1;
    }

    let rarest = classes.into_values().min().unwrap_or_default();
    let kept = (rarest as f64 * limit / rows as f64).round().max(1.0);
    Ok(Some(format!(
        "The task samples {limit} of your {rows} rows, and so about {kept} of the {rarest} in the smallest class; \
         `--set {AXIS}=N` raises this limit."
    )))
}
