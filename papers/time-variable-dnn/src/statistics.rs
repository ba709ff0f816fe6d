//! The paper's custom statistic.

use harness_cell::{Check, CheckView, Value};
use libm::log;

pub(crate) const ALL: &[Check] = &[Check {
    name: "share-of-gain",
    evaluate: share_of_gain,
}];

/// Returns the fraction of the gain from per-layer step sizes that one shared step size achieves.
/// Gains are differences in the log of the final loss.
fn share_of_gain(view: &CheckView<'_>) -> f64 {
    let loss = |word: &str| {
        let is_meant = |value: &Value| *value == Value::from(word);
        let mut runs = view.runs.iter();
        let run = runs.find(|(label, _)| label.get("step-sizes").is_some_and(is_meant));
        let curve = run.and_then(|(_, run)| run.records.curves.get("loss"));
        let last = curve.and_then(|curve| curve.values.last());
        last.copied().unwrap_or(f64::NAN)
    };
    let gain = |word: &str| log(loss("fixed") / loss(word));
    gain("shared") / gain("learned")
}
