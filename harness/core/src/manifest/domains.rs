//! Reads the values that axes accept from the ranges in `tune`.

pub(super) mod code;

use super::keys::TUNED_AXIS;
use super::reader::Node;
use crate::model::{Columns, ExperimentSpec};
use crate::size::Size;
use crate::value::Value;

/// Reads the ranges in the `tune` of an experiment or a claim. Any other node has none.
pub(super) fn read(tune: Node<'_>, experiment: &mut ExperimentSpec, columns: &dyn Columns) {
    let items = tune.items().into_iter();
    let tables = items.filter(|item| item.key == "tune" && item.value.is_table());
    for range in tables.filter_map(|item| item.table(&TUNED_AXIS)) {
        let given = range.line("name");
        let axis = columns.axis_name(&given);

        let values = Size::ALL.map(|size| experiment.axis_values(&axis, size));
        let values: Vec<f64> = values.iter().flatten().filter_map(Value::as_f64).collect();
        let forbid = |key: &str, is_excluded: &dyn Fn(f64) -> bool| {
            if let Some(value) = values.iter().find(|value| is_excluded(**value)) {
                let message = format!("`{key}` excludes {value}, which is a value of `{given}`");
                let location = range.node.child(key);
                location.reject(message, format!("correct or remove `{key}`"));
            }
        };

        let domain = experiment.domains.entry(axis).or_default();
        if range.flag("whole") {
            forbid("whole", &|value| value.fract() != 0.0);
            domain.is_whole = true;
        }
        for (sign, key) in [(-1.0, "at-least"), (1.0, "at-most")] {
            if let Some(limit) = range.get(key).and_then(Node::number) {
                forbid(key, &|value| sign * value > sign * limit);
                domain.declare(sign > 0.0, Some(limit));
            }
        }
    }
}
