//! The tables `claims`, with one measurement per replicate, and `parts`, with every evaluated part of a claim and its
//! controls.

use std::path::Path;

use harness_core::claims::{Estimand, Finding, Measured, Measurement, Part, Reason, RowKind};
use harness_core::manifest::Manifest;
use polars::prelude::DataFrame;

use crate::axes_text::{ColumnDecoder, encode, encode_all};
use crate::csv::{self, Row, rows};
use crate::error::ReportError;
use crate::frame::{FrameBuilder, INTERVAL, RANGE};
use crate::{column, table};

/// The header of `claims.csv`.
pub const COLUMNS: [&str; 8] = [
    "claim",
    "ablation",
    "test",
    "group",
    "replicate",
    "state",
    "value",
    "reason",
];

/// Returns a measurement's `state` and `value` columns.
const fn state_columns(value: &Measured) -> (&'static str, Option<f64>) {
    match value {
        Measured::Number(value) => ("number", Some(*value)),
        Measured::Worst(_) | Measured::OutOfBudget(_) => ("worst", None),
        Measured::Absent(_) => ("absent", None),
        Measured::Failed(_) | Measured::NotComputable(_) => ("failed", None),
    }
}

/// Builds the table `claims`. The column `ablation` holds the control's name.
pub fn frame(measurements: &[Measurement]) -> DataFrame {
    let all = || measurements.iter();
    table(vec![
        column("claim", all().map(|row| row.claim.as_str())),
        column("ablation", all().map(|row| row.kind.to_string())),
        column("test", all().map(|row| row.test.as_str())),
        column("group", encode_all(all().map(|row| &row.group))),
        column("replicate", all().map(|row| row.replicate)),
        column("state", all().map(|row| state_columns(&row.value).0)),
        column("value", all().map(|row| state_columns(&row.value).1)),
        column("reason", all().map(|row| row.value.reason())),
    ])
}

/// Encodes measurements as `claims.csv`.
pub fn write(measurements: &[Measurement]) -> Vec<u8> {
    let groups = encode_all(measurements.iter().map(|row| &row.group));
    let rows = measurements.iter().zip(groups).map(|(row, group)| {
        let (state, value) = state_columns(&row.value);
        [
            row.claim.as_str().into(),
            row.kind.to_string().into(),
            row.test.as_str().into(),
            group.into(),
            row.replicate.to_string().into(),
            state.into(),
            value.map_or_else(String::new, csv::number).into(),
            row.value.reason().into(),
        ]
    });
    csv::write_rows(COLUMNS, rows)
}

/// Decodes the columns `state`, `value` and `reason`.
fn read_state(row: &Row<'_>) -> Result<Measured, ReportError> {
    let reason = row.text("reason")?.to_owned();
    Ok(match row.text("state")? {
        "number" => Measured::Number(row.value("value")?),
        // Both have the state `worst`; the reason starts with the cell's outcome.
        "worst" if reason.starts_with("out-of-budget ") => Measured::OutOfBudget(reason),
        "worst" => Measured::Worst(Reason::parse(&reason)),
        "absent" => Measured::Absent(Reason::parse(&reason)),
        "failed" => Measured::Failed(reason),
        other => {
            let message =
                format!("unknown state `{other}`; allowed: number, worst, absent, failed");
            return Err(row.damaged(message));
        }
    })
}

/// Decodes `claims.csv`.
pub fn read(path: &Path, bytes: &[u8]) -> Result<Vec<Measurement>, ReportError> {
    let mut groups = ColumnDecoder::default();
    rows(path, bytes, &COLUMNS)?
        .iter()
        .map(|row| {
            let value = read_state(row)?;
            Ok(Measurement {
                claim: row.text("claim")?.to_owned(),
                test: row.text("test")?.to_owned(),
                group: groups.decode(row, "group")?,
                kind: RowKind::parse(row.text("ablation")?),
                replicate: row.value("replicate")?,
                value,
            })
        })
        .collect()
}

/// Sorts measurements by claim, control and test in manifest order, then by group and replicate.
pub fn ordered(manifest: &Manifest, mut rows: Vec<Measurement>) -> Vec<Measurement> {
    rows.sort_by_cached_key(|row| {
        let claim = manifest.claims.iter().position(|c| c.id == row.claim);
        let spec = claim.map(|index| &manifest.claims[index]);
        let control = (!row.is_claim()).then(|| {
            let RowKind::Control(name) = &row.kind else {
                return None;
            };
            spec?
                .controls
                .iter()
                .position(|control| control.name == *name)
        });
        let test = spec.and_then(|spec| spec.tests.iter().position(|test| test.name == row.test));
        (claim, control, test, row.group.clone(), row.replicate)
    });
    rows
}

/// Builds a run's table `claims`, which has a column for each axis of the groups.
pub fn typed_frame(measurements: &[Measurement]) -> DataFrame {
    FrameBuilder::new(measurements)
        .text("claim", |row| row.claim.as_str())
        .string("ablation", |row| row.kind.to_string())
        .text("test", |row| row.test.as_str())
        .axes(|row| &row.group)
        .count("replicate", |row| row.replicate as usize)
        .text("state", |row| state_columns(&row.value).0)
        .float("value", |row| state_columns(&row.value).1)
        .string("reason", |row| row.value.reason())
        .finish()
}

/// Returns a part's confidence interval; `None` if it is judged by every replicate.
pub fn part_interval(part: &Part) -> Option<[f64; 2]> {
    part_range(part).is_none().then_some([part.low, part.high])
}

/// Returns the range over the replicates of a part that is judged by every replicate.
pub fn part_range(part: &Part) -> Option<[f64; 2]> {
    let is_range = matches!(part.estimand, Estimand::Surely | Estimand::Deterministic);
    is_range.then_some([part.low, part.high])
}

/// The warnings or the marks of each claim, by id.
pub type Warnings = std::collections::BTreeMap<String, Vec<String>>;

/// Builds a run's table `parts`, which has a column for each axis of the groups, and for each kind of interval.
pub fn typed_parts<'a>(
    claims: impl IntoIterator<Item = &'a Finding>,
    warnings: &Warnings,
    marks: &Warnings,
) -> DataFrame {
    FrameBuilder::new(&part_rows(claims))
        .text("claim", |(claim, ..)| claim.claim.as_str())
        .text("verdict", |(claim, ..)| claim.verdict.name())
        .text("ablation", |(_, control, _)| *control)
        .text("test", |(.., part)| part.test.as_str())
        .axes(|(.., part)| &part.group)
        .float("estimate", |(.., part)| part.estimate)
        .ends(INTERVAL, |(.., part)| part_interval(part))
        .ends(RANGE, |(.., part)| part_range(part))
        .count("replicates", |(.., part)| part.n)
        .float("margin", |(.., part)| part.margin)
        .text("state", |(.., part)| part.state.name())
        .lines("warnings", |(claim, ..)| warnings.get(&claim.claim))
        .lines("marks", |(claim, ..)| marks.get(&claim.claim))
        .finish()
}

/// Returns every part with its claim and the name of its control, which is empty for the claim itself.
fn part_rows<'a>(
    claims: impl IntoIterator<Item = &'a Finding>,
) -> Vec<(&'a Finding, &'a str, &'a Part)> {
    let mut rows = Vec::new();
    for claim in claims {
        rows.extend(claim.parts.iter().map(|part| (claim, "", part)));
        for (name, controlled) in &claim.controls {
            rows.extend(
                controlled
                    .parts
                    .iter()
                    .map(|part| (claim, name.as_str(), part)),
            );
        }
    }
    rows
}

/// Builds the table `parts`, with the `warnings` and `marks` of each claim.
pub fn parts<'a>(
    claims: impl IntoIterator<Item = &'a Finding>,
    warnings: &Warnings,
    marks: &Warnings,
) -> DataFrame {
    let rows = part_rows(claims);
    let claims = || rows.iter().map(|(claim, ..)| claim);
    let parts = || rows.iter().map(|(.., part)| part);
    let lines = |name, texts: &Warnings| {
        column(
            name,
            claims().map(|claim| Some(texts.get(&claim.claim)?.join("\n"))),
        )
    };
    table(vec![
        column("claim", claims().map(|claim| claim.claim.as_str())),
        column("verdict", claims().map(|claim| claim.verdict.name())),
        column("ablation", rows.iter().map(|(_, control, _)| *control)),
        column("test", parts().map(|part| part.test.as_str())),
        column("group", parts().map(|part| encode(&part.group))),
        column("n", parts().map(|part| part.n as u64)),
        column("estimate", parts().map(|part| part.estimate)),
        column("low", parts().map(|part| part.low)),
        column("high", parts().map(|part| part.high)),
        column("margin", parts().map(|part| part.margin)),
        column("state", parts().map(|part| part.state.name())),
        lines("warnings", warnings),
        lines("marks", marks),
    ])
}
