//! `bands.csv` of a report: our runs at each published position, from which the rule for figures computes its band.

use std::path::Path;

use harness_core::axes::Axes;
use harness_core::published::rule::{Coverage, Ours};

use crate::axes_text::{ColumnDecoder, encode};
use crate::csv::{self, Audience, Row, rows};
use crate::error::ReportError;
use crate::{column, table};

/// The name of the file.
pub const FILE: &str = "bands.csv";

/// The header of the file. [`Ours`] describes the columns from `coverage` on.
pub const COLUMNS: [&str; 18] = [
    "curve",
    "definition",
    "series",
    "x",
    "coverage",
    "runs",
    "finite",
    "deterministic",
    "mean",
    "deviation",
    "stretch_low",
    "stretch_high",
    "left_x",
    "right_x",
    "left",
    "right",
    "one_before",
    "one_after",
];

/// The stored word for each kind of coverage.
const COVERAGES: [(Coverage, &str); 5] = [
    (Coverage::Recorded, "recorded"),
    (Coverage::BetweenCheckpoints, "between-checkpoints"),
    (Coverage::BetweenSettings, "between-settings"),
    (Coverage::NearEnd, "near-end"),
    (Coverage::Beyond, "beyond"),
];

/// Our runs at one published point.
#[derive(Clone, Debug, PartialEq)]
pub struct BandRow {
    /// The id of the curve.
    pub curve: String,
    /// A digest of the curve's positions, scales and cells. The row is outdated once that differs.
    pub definition: String,
    /// The axis values of the published series.
    pub series: Axes,
    /// The published position.
    pub x: f64,
    /// The summary of our runs.
    pub ours: Ours,
}

/// Encodes the file.
pub fn write(bands: &[BandRow]) -> Vec<u8> {
    let all = || bands.iter();
    let ours = || all().map(|row| &row.ours);
    let mut columns = vec![
        column("curve", all().map(|row| row.curve.as_str())),
        column("definition", all().map(|row| row.definition.as_str())),
        column("series", all().map(|row| encode(&row.series))),
        column("x", all().map(|row| row.x)),
        column(
            "coverage",
            ours().map(|it| COVERAGES[it.coverage as usize].1),
        ),
        column("runs", ours().map(|it| it.runs as u64)),
        column("finite", ours().map(|it| it.finite as u64)),
        column("deterministic", ours().map(|it| it.is_deterministic)),
        column("mean", ours().map(|it| it.mean)),
        column("deviation", ours().map(|it| it.deviation)),
    ];
    let pairs = |it: &Ours| [it.stretch, it.neighbour_x, it.neighbours, it.shifted];
    for (index, name) in COLUMNS[columns.len()..].iter().enumerate() {
        columns.push(column(
            name,
            ours().map(|it| pairs(it)[index / 2][index % 2]),
        ));
    }
    csv::write([table(columns)], Audience::Report)
}

/// Decodes the file.
pub fn read(path: &Path, bytes: &[u8]) -> Result<Vec<BandRow>, ReportError> {
    let mut series = ColumnDecoder::default();
    rows(path, bytes, &COLUMNS)?
        .iter()
        .map(|row| {
            Ok(BandRow {
                curve: csv::unmarked(row.text("curve")?).to_owned(),
                definition: row.text("definition")?.to_owned(),
                series: series.decode(row, "series")?,
                x: row.value("x")?,
                ours: read_ours(row)?,
            })
        })
        .collect()
}

fn read_ours(row: &Row<'_>) -> Result<Ours, ReportError> {
    let word = row.text("coverage")?;
    let Some((coverage, _)) = COVERAGES.into_iter().find(|(_, name)| *name == word) else {
        let allowed = COVERAGES.map(|(_, name)| name).join(", ");
        return Err(row.damaged(format!("unknown coverage `{word}`; allowed: {allowed}")));
    };
    Ok(Ours {
        coverage,
        runs: row.value("runs")?,
        finite: row.value("finite")?,
        is_deterministic: row.value("deterministic")?,
        mean: row.value("mean")?,
        deviation: row.value("deviation")?,
        stretch: [row.value("stretch_low")?, row.value("stretch_high")?],
        neighbour_x: [row.value("left_x")?, row.value("right_x")?],
        neighbours: [row.value("left")?, row.value("right")?],
        shifted: [row.value("one_before")?, row.value("one_after")?],
    })
}
