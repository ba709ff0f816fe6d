//! The paper's custom statistic.

use harness_cell::{Check, CheckView, Value};

pub(crate) const CUSTOM_STATISTICS: &[Check] = &[Check {
    name: "growth-of-the-saving",
    evaluate: growth_of_the_saving,
}];

/// Returns the fraction of examples that coordinated microbatches save over independent sampling at
/// the largest learning rate, minus that at the smallest.
fn growth_of_the_saving(view: &CheckView<'_>) -> f64 {
    let saved_fractions: Vec<f64> = examples_needed(view, "coordinated")
        .into_iter()
        .zip(examples_needed(view, "independent"))
        .map(|(coordinated, independent)| 1.0 - coordinated / independent)
        .collect();
    match (saved_fractions.first(), saved_fractions.last()) {
        (Some(first), Some(last)) => last - first,
        _ => f64::NAN,
    }
}

/// Returns the examples that an arrangement needs. The runs are sorted by label, and hence by
/// learning rate.
fn examples_needed(view: &CheckView<'_>, arrangement: &str) -> Vec<f64> {
    let expected = Value::from(arrangement);
    view.runs
        .iter()
        .filter(|(label, _)| label.get("arrangement") == Some(&expected))
        .map(|(_, run)| run.records.scalars["needed"])
        .collect()
}
