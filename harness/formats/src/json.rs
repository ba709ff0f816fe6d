//! Cells and values as one JSON document.

use std::collections::BTreeMap;

use harness_core::run::{Run, RunTable};
use harness_core::size::Size;
use harness_core::value::Value;
use serde::{Serialize, Serializer};

use crate::error::ReportError;
use crate::outcomes::{reason, step};
use crate::runs::Grids;

/// A number that serialises non-finite values as `"inf"`, `"-inf"` or `"nan"`.
#[derive(Debug)]
pub struct JsonNumber(pub f64);

impl Serialize for JsonNumber {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            value if value.is_nan() => serializer.serialize_str("nan"),
            f64::INFINITY => serializer.serialize_str("inf"),
            f64::NEG_INFINITY => serializer.serialize_str("-inf"),
            value => serializer.serialize_f64(value),
        }
    }
}

#[derive(Serialize)]
struct Document<'a> {
    schema: u32,
    paper: &'a str,
    size: &'static str,
    cells: Vec<CellJson<'a>>,
}

#[derive(Serialize)]
struct CellJson<'a> {
    cell: String,
    experiment: &'a str,
    axes: BTreeMap<&'a str, serde_json::Value>,
    replicate: u32,
    outcome: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    step: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<&'a str>,
    digest: String,
    /// Whether the cell ran only for a control.
    control: bool,
    scalars: BTreeMap<&'a str, JsonNumber>,
    curves: BTreeMap<&'a str, Vec<(u64, JsonNumber)>>,
}

/// Encodes the runs of one paper.
pub fn document(
    paper: &str,
    size: Size,
    runs: &RunTable,
    grids: &Grids<'_>,
) -> Result<Vec<u8>, ReportError> {
    let document = Document {
        schema: 1,
        paper,
        size: size.name(),
        cells: runs.runs().iter().map(|run| cell(run, grids)).collect(),
    };
    serde_json::to_vec(&document)
        .map_err(|error| ReportError::Template(format!("run.json: {error}")))
}

fn cell<'a>(run: &'a Run, grids: &Grids<'_>) -> CellJson<'a> {
    let Run {
        cell,
        outcome,
        records,
    } = run;
    let axes = cell.axes.iter().map(|(name, value)| (name, json(value)));
    let scalars = records
        .scalars
        .iter()
        .map(|(name, value)| (name.as_str(), JsonNumber(*value)));
    let curves = records.curves.iter().map(|(name, curve)| {
        let points = curve
            .points()
            .map(|(step, value)| (step, JsonNumber(value)));
        (name.as_str(), points.collect())
    });

    CellJson {
        cell: cell.id().to_string(),
        experiment: &cell.experiment,
        axes: axes.collect(),
        replicate: cell.replicate,
        outcome: outcome.name(),
        step: step(outcome),
        reason: reason(outcome),
        digest: records.digest(outcome),
        control: grids.is_control(cell),
        scalars: scalars.collect(),
        curves: curves.collect(),
    }
}

fn json(value: &Value) -> serde_json::Value {
    match value {
        Value::Bool(boolean) => (*boolean).into(),
        Value::Int(integer) => (*integer).into(),
        Value::Float(number) => (*number).into(),
        Value::Text(word) => word.as_str().into(),
    }
}
