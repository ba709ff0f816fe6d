//! Applies `--tune` and `--tune-on`.

use std::collections::BTreeSet;

use anyhow::Result;
use harness_core::Paper;
use harness_core::manifest::{ExperimentSpec, Manifest, tune_axes};

use crate::error::{unknown, usage_error};
use crate::request::ParsedRequest;

/// Tunes each requested axis in those of the experiments that give it several values. Returns the experiments whose
/// tuning has changed.
pub(super) fn apply(
    manifest: &mut Manifest,
    paper: &Paper,
    specs: &[ExperimentSpec],
    request: &ParsedRequest,
) -> Result<Vec<String>> {
    let varies = |spec: &ExperimentSpec, axis: &str| spec.axis_values(axis, request.size).len() > 1;
    for axis in &request.tune {
        if !specs.iter().any(|spec| varies(spec, axis)) {
            return usage_error(format!("--tune {axis}: {}", explain_unused(specs, axis)));
        }
    }

    let metric = request.tune_on.as_deref();
    let flag = match metric {
        Some(metric) => format!("--tune-on {metric}"),
        None => format!("--tune {}", request.tune.join(",")),
    };
    let mut tuned = Vec::new();
    for spec in specs {
        let mut axes = request.tune.clone();
        axes.retain(|axis| varies(spec, axis));
        let has_only_new_metric = request.tune.is_empty() && manifest.tuning(&spec.name).is_some();
        if !axes.is_empty() || has_only_new_metric {
            tune_axes(manifest, paper, request.size, spec, &axes, metric)
                .or_else(|problem| usage_error(format!("{flag}: {problem}")))?;
            tuned.push(spec.name.clone());
        }
    }

    if tuned.is_empty() {
        return usage_error(format!("{flag}: no axis is tuned; add `--tune AXIS`"));
    }
    Ok(tuned)
}

/// Says why an axis has several values in none of the experiments.
fn explain_unused(specs: &[ExperimentSpec], axis: &str) -> String {
    let known: BTreeSet<&str> = specs.iter().flat_map(ExperimentSpec::axis_names).collect();
    if known.contains(axis) {
        format!(
            "the axis has a single value, so there is nothing to tune; add `--set {axis}=V1,V2`"
        )
    } else {
        unknown("axis", axis, &Vec::from_iter(known))
    }
}
