//! The overrides behind `race --confirm`, which shows whether a lead survives longer training.

use anyhow::Result;
use harness_core::Value;
use harness_core::manifest::Manifest;
use harness_project::plugin::AxisSet;
use harness_project::{RunRequest, usage_error};
use harness_race_core::Race;
use kit_race::Entry;

const STEPS_FACTOR: f64 = 8.0;

/// Multiplies the steps of a run. To limit the cost, its replicates share one tuning and score one run each, unless
/// the request sets these axes itself.
pub(crate) fn lengthen(
    manifest: &Manifest,
    problem: Option<&Entry>,
    run: &mut RunRequest,
) -> Result<()> {
    let leaderboard = manifest.experiment(Race::LEADERBOARD);
    let Some(spec) = leaderboard.filter(|spec| spec.axis_names().contains(&"runs")) else {
        return usage_error(
            "--confirm needs the race `networks`; lengthen another race with `--set budget=N`",
        );
    };
    if is_set(run, "budget") {
        return usage_error("--confirm and `--set budget=…` both set the steps; use one");
    }

    let mut budgets: Vec<f64> = problem
        .iter()
        .flat_map(|problem| &problem.declaration().budgets)
        .map(|budget| *budget as f64)
        .collect();
    if budgets.is_empty() {
        budgets.extend(
            spec.axis_values("budget", run.size)
                .iter()
                .filter_map(Value::as_f64),
        );
    }
    let budgets: Vec<String> = budgets
        .iter()
        .map(|budget| (STEPS_FACTOR * budget).to_string())
        .collect();

    for (axis, value) in [
        ("budget", &*budgets.join(",")),
        ("tuning", "once"),
        ("runs", "1"),
    ] {
        if !is_set(run, axis) {
            run.set.push(format!("{axis}={value}"));
        }
    }
    Ok(())
}

/// Returns whether a request has a `--set` for an axis of the leaderboard.
fn is_set(run: &RunRequest, axis: &str) -> bool {
    let mut sets = run.set.iter().map(|text| AxisSet::parse(text));
    sets.any(|set| set.values_of(Race::LEADERBOARD, axis).is_some())
}
