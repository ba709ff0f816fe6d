//! Reads an experiment's `tune` and `tune-on`.

use super::metrics::Directions;
use super::reader::{Node, Table};
use crate::diagnostics::list;
use crate::model::{ExperimentSpec, TuningDefaults, TuningSpec};
use crate::size::Size;

/// The maximum number of pilots. More would rarely change a choice between values that differ enough to matter.
const MAX_PILOTS: u32 = 10;

/// Words in the names of metrics that are usually maximised.
const MAXIMISED: [&str; 12] = [
    "accuracy",
    "acc",
    "auc",
    "f1",
    "likelihood",
    "margin",
    "precision",
    "psnr",
    "recall",
    "return",
    "reward",
    "score",
];

/// Reads the keys of an experiment whose grid and metrics are valid, before looks multiply its replicates.
pub(super) fn read(
    table: &Table<'_>,
    spec: &mut ExperimentSpec,
    directions: &Directions,
) -> Option<TuningSpec> {
    let tune = table.get("tune").filter(|node| !node.items().is_empty());
    spec.tuning_defaults = TuningDefaults {
        metric: default_metric(table, spec, tune.is_some()),
        directions: directions.clone(),
        pilots: Size::ALL.map(|size| MAX_PILOTS.min(*spec.replicates.at(size))),
    };

    let node = tune?;
    let axes = node.distinct_strings(|item| item.child("name").name());
    for (index, axis) in axes.iter().enumerate() {
        if !spec.axis_names().contains(&axis.as_str()) {
            node.nth(index).unknown("axis", axis, spec.axis_names());
        }
    }

    let Some(metric) = &spec.tuning_defaults.metric else {
        if table.get("tune-on").is_none() {
            let message = "`tune` needs `tune-on`, the metric that decides";
            let note = format!("allowed: {}", list(&metric_names(spec)));
            node.reject(message, note);
        }
        return None;
    };
    if let Some(remedy) = missing_direction(spec, metric) {
        let location = table.get("tune-on").unwrap_or(node);
        let message =
            format!("`tune` needs to know whether a higher or a lower `{metric}` is better");
        location.reject(message, remedy);
    }
    Some(tuning(spec, axes, metric))
}

/// Reports each axis of an experiment's own `tune` that offers no choice, and returns whether there is none. An
/// experiment that only inherits the key may fix its axes.
pub(super) fn check_axes(experiment: Node<'_>, spec: &ExperimentSpec) -> bool {
    let mut is_valid = true;
    for item in experiment.get("tune").into_iter().flat_map(Node::items) {
        let axis = item.child("name").value.as_str().unwrap_or_default();
        let is_single = |size: &Size| spec.axis_values(axis, *size).len() == 1;
        if Size::ALL.iter().all(is_single) {
            let message = format!("axis `{axis}` has a single value, so there is nothing to tune");
            let note = "give it several values, name another axis, or write `tune = []`";
            item.reject(message, note);
            is_valid = false;
        }
    }
    is_valid
}

pub(super) fn tuning(spec: &ExperimentSpec, mut axes: Vec<String>, metric: &str) -> TuningSpec {
    axes.sort();
    axes.dedup();
    let defaults = &spec.tuning_defaults;
    TuningSpec {
        axes,
        metric: metric.to_owned(),
        larger_is_better: defaults.directions.get(metric) == Some(&true),
        pilots: defaults.pilots,
        tolerance: None,
    }
}

/// Returns the remedy if a metric sounds as if it were maximised, and does not declare its direction.
pub(super) fn missing_direction(spec: &ExperimentSpec, metric: &str) -> Option<String> {
    let mut words = metric.split(['-', '_']);
    let is_declared = spec.tuning_defaults.directions.contains_key(metric);
    let says = &spec.descriptions[metric];
    (!is_declared && words.any(|word| MAXIMISED.contains(&word))).then(|| {
        format!(
            "declare the metric as `{metric} = {{ says = {says:?}, better = \"higher\" }}`, or with \"lower\""
        )
    })
}

/// Reads `tune-on`, which an experiment with one metric, apart from targets, may omit.
fn default_metric(table: &Table<'_>, spec: &ExperimentSpec, is_tuned: bool) -> Option<String> {
    let Some(node) = table.get("tune-on") else {
        let mut recorded = spec.descriptions.keys().filter(|it| !spec.is_target(it));
        let first = recorded.next();
        return first.filter(|_| recorded.next().is_none()).cloned();
    };

    let name = node.name()?;
    if let Some(refusal) = spec.refuse_tuning_on(name) {
        let remedy = refusal.remedy(&format!("tune-on = {:?}", refusal.instead));
        node.reject(refusal.problem, remedy);
        return None;
    }
    if spec.descriptions.contains_key(name) {
        return Some(name.to_owned());
    }
    // An experiment without `tune` may inherit the key along with other metrics.
    if is_tuned || table.node.has("tune-on") {
        node.unknown("metric", name, spec.descriptions.keys().map(String::as_str));
    }
    None
}

pub(super) fn metric_names(spec: &ExperimentSpec) -> Vec<String> {
    spec.descriptions.keys().cloned().collect()
}
