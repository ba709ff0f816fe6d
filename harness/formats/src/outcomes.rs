//! `cells.csv` of a report: each cell's outcome, with a digest of its recorded metrics.

use std::path::Path;

use harness_core::axes::Axes;
use harness_core::cell::Cell;
use harness_core::run::{Outcome, Records, Run};
use harness_core::stored_names;

use crate::axes_text::{ColumnDecoder, encode_all};
use crate::csv::{self, Row, rows};
use crate::error::ReportError;
use crate::text;

/// The header of a report's `cells.csv`.
pub const COLUMNS: [&str; 7] = [
    "experiment",
    "axes",
    "replicate",
    "outcome",
    "step",
    "reason",
    "digest",
];

/// Returns the step at which a cell ended early.
pub const fn step(outcome: &Outcome) -> Option<u64> {
    match outcome {
        Outcome::Diverged { step }
        | Outcome::OutOfBudget { step }
        | Outcome::Converged { step } => Some(*step),
        _ => None,
    }
}

/// Returns the reason why a cell has no result.
pub fn reason(outcome: &Outcome) -> Option<&str> {
    match outcome {
        Outcome::Skipped { reason } => Some(reason),
        Outcome::Failed { message } => Some(message),
        _ => None,
    }
}

/// Returns the digest of a cell in a report. It leaves out the values that only audit repeated rows, notations and
/// flags, because earlier reports lack them.
pub fn digest(records: &Records, outcome: &Outcome) -> String {
    let is_audit = |name: &String| {
        let prefixes = [
            stored_names::LATER,
            stored_names::NOTATION,
            stored_names::FLAG,
        ];
        prefixes.iter().any(|prefix| name.starts_with(prefix))
    };
    if !records
        .curves
        .keys()
        .chain(records.scalars.keys())
        .any(is_audit)
    {
        return records.digest(outcome);
    }
    let mut records = records.clone();
    records.curves.retain(|name, _| !is_audit(name));
    records.scalars.retain(|name, _| !is_audit(name));
    records.digest(outcome)
}

/// One row of `cells.csv`.
#[derive(Clone, Debug, PartialEq)]
pub struct CellRow {
    /// The experiment's name.
    pub experiment: String,
    /// The grid point.
    pub axes: Axes,
    /// Counts from 0.
    pub replicate: u32,
    /// The outcome.
    pub outcome: Outcome,
    /// The digest of everything that it recorded.
    pub digest: String,
}

impl CellRow {
    /// Creates the row of a finished cell.
    pub fn of(run: &Run) -> Self {
        Self {
            experiment: run.cell.experiment.to_string(),
            axes: run.cell.axes.clone(),
            replicate: run.cell.replicate,
            outcome: run.outcome.clone(),
            digest: digest(&run.records, &run.outcome),
        }
    }

    /// Returns the row's cell in the paper with this slug.
    pub fn cell(&self, slug: &str) -> Cell {
        Cell {
            paper: slug.into(),
            experiment: self.experiment.as_str().into(),
            axes: self.axes.clone(),
            replicate: self.replicate,
        }
    }
}

/// Encodes a report's `cells.csv`.
pub fn write(cells: &[CellRow]) -> Vec<u8> {
    let axes = encode_all(cells.iter().map(|row| &row.axes));
    let rows = cells.iter().zip(axes).map(|(row, axes)| {
        [
            row.experiment.as_str().into(),
            axes.into(),
            row.replicate.to_string().into(),
            row.outcome.name().into(),
            step(&row.outcome)
                .map_or_else(String::new, |step| step.to_string())
                .into(),
            text(reason(&row.outcome)).into(),
            row.digest.as_str().into(),
        ]
    });
    csv::write_rows(COLUMNS, rows)
}

/// Decodes the columns `outcome`, `step` and `reason`.
fn read_outcome(row: &Row<'_>) -> Result<Outcome, ReportError> {
    let reason = || row.text("reason").map(str::to_owned);
    let step = || row.value("step");
    Ok(match row.text("outcome")? {
        "done" => Outcome::Done,
        "diverged" => Outcome::Diverged { step: step()? },
        "out-of-budget" => Outcome::OutOfBudget { step: step()? },
        "converged" => Outcome::Converged { step: step()? },
        "skipped" => Outcome::Skipped { reason: reason()? },
        "failed" => Outcome::Failed { message: reason()? },
        other => {
            let allowed = Outcome::NAMES.join(", ");
            let message = format!("unknown outcome `{other}`; allowed: {allowed}");
            return Err(row.damaged(message));
        }
    })
}

/// Decodes a report's `cells.csv`.
pub fn read(path: &Path, bytes: &[u8]) -> Result<Vec<CellRow>, ReportError> {
    let mut axes = ColumnDecoder::default();
    rows(path, bytes, &COLUMNS)?
        .iter()
        .map(|row| {
            let outcome = read_outcome(row)?;
            Ok(CellRow {
                experiment: row.text("experiment")?.to_owned(),
                axes: axes.decode(row, "axes")?,
                replicate: row.value("replicate")?,
                outcome,
                digest: row.text("digest")?.to_owned(),
            })
        })
        .collect()
}
