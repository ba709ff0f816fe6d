//! Reads an experiment's `tune` and `tune-on`.

use super::metrics::Directions;
use super::reader::{Node, Table, forbid};
use crate::diagnostics::{Problem, list};
use crate::model::{ExperimentSpec, TuningSpec};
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
    spec: &ExperimentSpec,
    directions: &Directions,
    targets: &[String],
) -> Option<TuningSpec> {
    let Some(node) = table.get("tune").filter(|node| !node.items().is_empty()) else {
        forbid(
            table.node,
            &["tune-on"],
            "needs `tune`, which names the axis to tune",
        );
        return None;
    };

    let mut axes = node.distinct_strings(|item| item.child("name").name());
    for (index, axis) in axes.iter().enumerate() {
        check_axis(spec, axis, node.nth(index), table.node.has("tune"));
    }
    axes.sort();

    let metric = metric(table, spec, node, targets)?;
    let direction = directions.get(&metric).copied();
    if direction.is_none()
        && metric
            .split(['-', '_'])
            .any(|word| MAXIMISED.contains(&word))
    {
        let location = table.get("tune-on").unwrap_or(node);
        let message =
            format!("`tune` needs to know whether a higher or a lower `{metric}` is better");
        let says = &spec.descriptions[&metric];
        let note = format!(
            "declare the metric as `{metric} = {{ says = {says:?}, better = \"higher\" }}`, or with \"lower\""
        );
        location.push(Problem::new(location.span, message).note(note));
    }

    Some(TuningSpec {
        axes,
        metric,
        larger_is_better: direction == Some(true),
        pilots: Size::ALL.map(|size| MAX_PILOTS.min(*spec.replicates.at(size))),
        tolerance: None,
    })
}

/// Checks that an axis offers a choice. An experiment that only inherits `tune` may fix it.
fn check_axis(spec: &ExperimentSpec, axis: &str, location: Node<'_>, is_own: bool) {
    let varies = |axis: &str| {
        Size::ALL
            .iter()
            .any(|size| spec.axis_values(axis, *size).len() > 1)
    };
    if !spec.axis_names().contains(&axis) {
        location.unknown("axis", axis, spec.axis_names());
    } else if is_own && !varies(axis) {
        let message = format!("axis `{axis}` has a single value, so there is nothing to tune");
        let note = "give it several values, name another axis, or write `tune = []`";
        location.push(Problem::new(location.span, message).note(note));
    }
}

/// Reads `tune-on`, which an experiment with one metric, apart from `targets`, may omit.
fn metric(
    table: &Table<'_>,
    spec: &ExperimentSpec,
    tune: Node<'_>,
    targets: &[String],
) -> Option<String> {
    let known: Vec<&str> = spec.descriptions.keys().map(String::as_str).collect();
    let Some(node) = table.get("tune-on") else {
        let mut recorded = spec.descriptions.keys().filter(|it| !targets.contains(it));
        if let (Some(only), None) = (recorded.next(), recorded.next()) {
            return Some(only.clone());
        }
        let problem = Problem::new(tune.span, "`tune` needs `tune-on`, the metric that decides");
        tune.push(problem.note(format!("allowed: {}", list(&known))));
        return None;
    };

    let name = node.name()?;
    if !known.contains(&name) {
        node.unknown("metric", name, known);
        return None;
    }
    Some(name.to_owned())
}
