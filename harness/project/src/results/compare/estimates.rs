//! Compares the estimates that two reports state for their claims.

use harness_core::Axes;
use harness_formats::axes_text::decode;
use serde_json::Value;

/// The part of a claim whose estimate changed most.
#[derive(Clone, Debug)]
pub struct ChangedEstimate {
    /// The paper, as the tables name it.
    pub paper: String,
    /// The claim's id.
    pub claim: String,
    /// The test and its group.
    pub part: String,
    /// The earlier estimate, with the ends of its confidence interval.
    pub was: [f64; 3],
    /// The later one.
    pub is: [f64; 3],
}

/// Compares two documents `claims.json`. A part of a finer grid is compared with the part that contains it.
pub(super) fn changed(paper: &str, was: &Value, is: &Value) -> Vec<ChangedEstimate> {
    let mut largest = Vec::new();
    for claim in items(&is["claims"]) {
        if let Some(earlier) = items(&was["claims"]).find(|other| other["id"] == claim["id"]) {
            let changes =
                items(&claim["parts"]).filter_map(|part| changed_part(paper, earlier, part));
            largest.extend(changes.max_by(|a, b| a.size().total_cmp(&b.size())));
        }
    }
    largest
}

/// Compares a part with its counterpart in an earlier claim; `None` if it has none, or the same estimate.
fn changed_part(paper: &str, earlier_claim: &Value, part: &Value) -> Option<ChangedEstimate> {
    let axes = group(part);
    let before = items(&earlier_claim["parts"]).find(|other| {
        other["test"] == part["test"]
            && group(other)
                .iter()
                .all(|(axis, value)| axes.get(axis) == Some(value))
    })?;
    if before["value"] == part["value"] {
        return None;
    }

    Some(ChangedEstimate {
        paper: paper.to_owned(),
        claim: text(&earlier_claim["id"]).to_owned(),
        part: format!("{} {axes}", text(&part["test"]))
            .trim_end()
            .to_owned(),
        was: numbers(before),
        is: numbers(part),
    })
}

impl ChangedEstimate {
    /// Returns the relative change, which is largest if an estimate is not finite.
    fn size(&self) -> f64 {
        let (was, is) = (self.was[0], self.is[0]);
        ((is - was).abs() / was.abs().max(is.abs())).min(2.0)
    }
}

pub(super) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(super) fn group(part: &Value) -> Axes {
    decode(text(&part["group"])).unwrap_or_default()
}

/// Reads an estimate and its interval.
pub(super) fn numbers(part: &Value) -> [f64; 3] {
    [&part["value"], &part["interval"][0], &part["interval"][1]].map(number)
}

/// Reads a number. JSON holds non-finite ones as text.
pub(super) fn number(value: &Value) -> f64 {
    value
        .as_f64()
        .unwrap_or_else(|| text(value).parse().unwrap_or(f64::NAN))
}
