//! The data of a report's figures and tables: the median and spread over replicates at each point.

use std::path::Path;

use harness_core::axes::Axes;
use polars::prelude::Column;

use crate::axes_text::{decode_value, encode_value};
use crate::csv::{self, AXIS_PREFIX, Audience, header, rows};
use crate::error::ReportError;
use crate::{column, table};

const FIGURE_COLUMNS: [&str; 9] = [
    "panel", "series", "kind", "metric", "x", "median", "low", "high", "n",
];
/// The further columns of a figure whose runs differ on the horizontal axis.
const X_BAND_COLUMNS: [&str; 2] = ["x_low", "x_high"];
/// The last column of a figure that is drawn. It is wording, so reading ignores it.
const X_LABEL_COLUMN: &str = "x_label";
/// The kind of a drawn figure's published points. They belong to the manifest and are no results, so reading ignores them.
const PUBLISHED_KIND: &str = "published";
/// The columns after the axes. The count is not called `n`, which is a common axis name.
const TABLE_COLUMNS: [&str; 5] = ["metric", "replicates", "median", "low", "high"];

/// The median and band over the replicates at one point.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Summary {
    /// The number of runs.
    pub n: usize,
    /// The middle value, or the mean of the two middle ones.
    pub median: f64,
    /// The lower end of the band.
    pub low: f64,
    /// The upper end of the band.
    pub high: f64,
}

/// The quantiles that a band spans.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Band {
    /// From the minimum to the maximum.
    Range,
    /// From the 10 % to the 90 % quantile.
    Deciles,
}

impl Band {
    /// The minimum number of replicates for deciles; with fewer, a tenth is less than one replicate.
    const DECILES_FROM: u32 = 10;

    /// Returns the band for an experiment with this many replicates.
    pub const fn for_replicates(replicates: u32) -> Self {
        if replicates < Self::DECILES_FROM {
            Self::Range
        } else {
            Self::Deciles
        }
    }
}

impl Summary {
    /// Summarises a single value.
    pub const fn of_one(value: f64) -> Self {
        Self {
            n: 1,
            median: value,
            low: value,
            high: value,
        }
    }

    /// Returns the ends of the band, if they differ.
    pub fn band(&self) -> Option<[f64; 2]> {
        distinct([self.low, self.high])
    }

    /// Summarises the values. NaN sorts last, as the worst value.
    ///
    /// Quantiles interpolate linearly between order statistics: the quantile `q` of `n` values has the zero-based
    /// rank `q · (n − 1)`. Returns `None` if there are no values.
    pub fn of(mut values: Vec<f64>, band: Band) -> Option<Self> {
        for value in &mut values {
            // Canonicalise NaN, so that the order does not depend on its sign bit.
            if value.is_nan() {
                *value = f64::NAN;
            }
        }
        values.sort_by(f64::total_cmp);

        let (first, last) = (*values.first()?, *values.last()?);
        let (low, high) = match band {
            Band::Range => (first, last),
            Band::Deciles => (quantile(&values, 0.1), quantile(&values, 0.9)),
        };
        Some(Self {
            n: values.len(),
            median: quantile(&values, 0.5),
            low,
            high,
        })
    }
}

fn distinct([low, high]: [f64; 2]) -> Option<[f64; 2]> {
    low.total_cmp(&high).is_ne().then_some([low, high])
}

/// Returns a quantile of a non-empty sorted slice.
fn quantile(sorted: &[f64], q: f64) -> f64 {
    let rank = q * (sorted.len() - 1) as f64;
    let below = rank.floor();
    let fraction = rank - below;
    let below = below as usize;
    let low = sorted[below];
    let high = sorted[(below + 1).min(sorted.len() - 1)];

    // Handle equal neighbours, exact ranks and −∞ first, to avoid ∞ − ∞.
    if fraction <= 0.0 || low.total_cmp(&high).is_eq() || low == f64::NEG_INFINITY {
        low
    } else {
        low + fraction * (high - low)
    }
}

/// One point of a figure.
#[derive(Clone, Debug, PartialEq)]
pub struct FigureRow {
    /// The value of the panel axis; empty if there is one panel.
    pub panel: String,
    /// The values of the series axes, as `sampler=wr`; empty if there is one series.
    pub series: String,
    /// Whether it was measured or is a prediction or bound.
    pub kind: FigureKind,
    /// The recorded metric.
    pub metric: String,
    /// The value on the horizontal axis. For a recorded cost, this is the median over replicates.
    pub x: f64,
    /// The ends of the band of `x`, if they differ.
    pub x_band: Option<[f64; 2]>,
    /// The summary over replicates.
    pub y: Summary,
}

impl FigureRow {
    /// Returns whether two rows belong to the same series of the same panel.
    pub fn is_same_curve(&self, other: &Self) -> bool {
        self.series == other.series && self.panel == other.panel
    }
}

/// The two kinds of line in a figure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FigureKind {
    /// A measured curve.
    Measured,
    /// A prediction or bound.
    Overlay,
}

impl FigureKind {
    /// Returns the name used in CSV files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Measured => "measured",
            Self::Overlay => "overlay",
        }
    }
}

/// The rows of one table.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TableRows {
    /// The names of the experiment's axes, sorted.
    pub axes: Vec<String>,
    /// One for each grid point and metric.
    pub rows: Vec<TableRow>,
}

/// One metric at one grid point: its last value, over the replicates.
#[derive(Clone, Debug, PartialEq)]
pub struct TableRow {
    /// The grid point.
    pub axes: Axes,
    /// The metric.
    pub metric: String,
    /// Median and range.
    pub y: Summary,
}

/// Returns whether a file holds the data of a figure.
pub fn is_figure(bytes: &[u8]) -> bool {
    csv::first_line(bytes) == figure_columns(bytes).join(",")
}

/// Returns the columns that a figure's file must have, given the optional ones in its header.
fn figure_columns(bytes: &[u8]) -> Vec<&'static str> {
    let has = |column: &str| csv::first_line(bytes).split(',').any(|name| name == column);
    let mut columns = FIGURE_COLUMNS.to_vec();
    if X_BAND_COLUMNS.into_iter().any(has) {
        columns.extend(X_BAND_COLUMNS);
    }
    columns.extend(has(X_LABEL_COLUMN).then_some(X_LABEL_COLUMN));
    columns
}

/// Returns whether a file is a table of a report.
pub fn is_table(bytes: &[u8]) -> bool {
    csv::first_line(bytes).ends_with(&TABLE_COLUMNS.join(","))
}

fn spread<'a>(all: impl Iterator<Item = &'a Summary> + Clone) -> [Column; 3] {
    [
        column("median", all.clone().map(|y| y.median)),
        column("low", all.clone().map(|y| y.low)),
        column("high", all.map(|y| y.high)),
    ]
}

/// Encodes a figure's points as CSV.
pub fn write_figure(points: &[FigureRow]) -> Vec<u8> {
    write_drawn_figure(points, &[], None)
}

/// Encodes the points of a figure that is drawn, with the published ones and the label of its horizontal axis.
pub fn write_drawn_figure(
    points: &[FigureRow],
    published: &[FigureRow],
    x_label: Option<&str>,
) -> Vec<u8> {
    let all = || points.iter().chain(published);
    let kinds = points.iter().map(|row| row.kind.name());
    let mut columns = vec![
        column("panel", all().map(|row| row.panel.as_str())),
        column("series", all().map(|row| row.series.as_str())),
        column(
            "kind",
            kinds.chain(published.iter().map(|_| PUBLISHED_KIND)),
        ),
        column("metric", all().map(|row| row.metric.as_str())),
        column("x", all().map(|row| row.x)),
    ];
    columns.extend(spread(all().map(|row| &row.y)));
    columns.push(column("n", all().map(|row| row.y.n as u64)));
    if all().any(|row| row.x_band.is_some()) {
        for (end, name) in X_BAND_COLUMNS.into_iter().enumerate() {
            let ends = all().map(|row| row.x_band.map_or(row.x, |band| band[end]));
            columns.push(column(name, ends));
        }
    }
    columns.extend(x_label.map(|label| column(X_LABEL_COLUMN, all().map(|_| label))));
    csv::write([table(columns)], Audience::Report)
}

/// Encodes a table's rows as CSV.
pub fn write_table(data: &TableRows) -> Vec<u8> {
    let all = || data.rows.iter();
    let mut columns = Vec::new();
    for name in &data.axes {
        let values = all().map(|row| row.axes.get(name).map(encode_value));
        columns.push(column(&format!("{AXIS_PREFIX}{name}"), values));
    }
    columns.push(column("metric", all().map(|row| row.metric.as_str())));
    columns.push(column("replicates", all().map(|row| row.y.n as u64)));
    columns.extend(spread(all().map(|row| &row.y)));
    csv::write([table(columns)], Audience::Report)
}

/// Returns a panel's value in its current encoding. Earlier releases also quoted names such as `Random Forest`.
fn read_panel(field: &str) -> String {
    if field.starts_with('"')
        && let Ok(value) = decode_value(field)
    {
        return encode_value(&value);
    }
    csv::unmarked(field).to_owned()
}

/// Decodes a figure's points.
pub fn read_figure(path: &Path, bytes: &[u8]) -> Result<Vec<FigureRow>, ReportError> {
    let columns = figure_columns(bytes);
    let [low, high] = X_BAND_COLUMNS;
    let has_x_band = columns.contains(&low);
    rows(path, bytes, &columns)?
        .iter()
        .filter(|row| !matches!(row.text("kind"), Ok(PUBLISHED_KIND)))
        .map(|row| {
            let kind = match row.text("kind")? {
                "measured" => FigureKind::Measured,
                "overlay" => FigureKind::Overlay,
                other => {
                    let message = format!("unknown kind `{other}`; allowed: measured, overlay");
                    return Err(row.damaged(message));
                }
            };
            Ok(FigureRow {
                panel: read_panel(row.text("panel")?),
                series: row.text("series")?.to_owned(),
                kind,
                metric: row.text("metric")?.to_owned(),
                x: row.value("x")?,
                x_band: if has_x_band {
                    distinct([row.value(low)?, row.value(high)?])
                } else {
                    None
                },
                y: row.summary("n")?,
            })
        })
        .collect()
}

/// Decodes a table's rows.
pub fn read_table(path: &Path, bytes: &[u8]) -> Result<TableRows, ReportError> {
    // The header starts with the axes; the remaining columns are fixed.
    let mut axes = header(path, bytes)?;
    axes.truncate(axes.len().saturating_sub(TABLE_COLUMNS.len()));
    let columns: Vec<&str> = axes
        .iter()
        .map(String::as_str)
        .chain(TABLE_COLUMNS)
        .collect();

    let mut table = Vec::new();
    for row in rows(path, bytes, &columns)? {
        let mut point = Axes::new();
        for (index, name) in axes.iter().enumerate() {
            if !row.field_at(index).is_empty() {
                let value = decode_value(csv::unmarked(row.field_at(index)))
                    .map_err(|message| row.damaged(message))?;
                point.set(name.clone(), value);
            }
        }
        table.push(TableRow {
            axes: point,
            metric: row.text("metric")?.to_owned(),
            y: row.summary("replicates")?,
        });
    }
    Ok(TableRows { axes, rows: table })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn summary(values: &[f64], band: Band) -> (f64, f64, f64) {
        let summary = Summary::of(values.to_vec(), band).expect("values");
        (summary.low, summary.median, summary.high)
    }

    #[test]
    fn the_first_rows_of_a_figure_show_the_types_of_its_columns() {
        let row = |panel: &str, x| FigureRow {
            panel: panel.to_owned(),
            series: String::new(),
            kind: FigureKind::Measured,
            metric: "loss".to_owned(),
            x,
            x_band: None,
            y: Summary::of_one(2.0),
        };
        for (last, first_line) in [
            (row("1", 2.0), "0,,measured,loss,1,2,2,2,1"),
            (row("1e-8", 2.0), "0.0,,measured,loss,1,2,2,2,1"),
            (row("auto", 0.5), "'0,,measured,loss,1.0,2,2,2,1"),
        ] {
            let mut rows = vec![row("0", 1.0); 100];
            rows.push(last);
            let bytes = write_figure(&rows);
            let text = String::from_utf8_lossy(&bytes);
            assert_eq!(text.lines().nth(1), Some(first_line));
            assert_eq!(read_figure(Path::new("a"), &bytes).expect("valid"), rows);
        }
    }

    fn table_of(method: &str) -> TableRows {
        TableRows {
            axes: vec!["method".to_owned()],
            rows: vec![TableRow {
                axes: Axes::new().with("method", method),
                metric: "loss".to_owned(),
                y: Summary::of_one(2.0),
            }],
        }
    }

    #[test]
    fn a_csv_reader_gets_a_name_as_it_is() {
        for name in [
            "Random Forest",
            "k=5",
            "a\\b",
            "the \"best\", tuned",
            " a\tb\n",
        ] {
            let bytes = write_table(&table_of(name));
            let mut records = ::csv::Reader::from_reader(&bytes[..]).into_records();
            assert_eq!(&records.next().unwrap().unwrap()[0], name);
            assert_eq!(read_table(Path::new("a"), &bytes).unwrap(), table_of(name));
        }
    }

    #[test]
    fn an_ambiguous_name_is_read_back_as_text() {
        for name in ["", "5", "'5", "5.0", "true", "inf", "\"a\"", "=a b"] {
            let bytes = write_table(&table_of(name));
            assert_eq!(read_table(Path::new("a"), &bytes).unwrap(), table_of(name));
        }
    }

    #[test]
    fn the_quoted_names_of_earlier_releases_still_load() {
        let name = r#""""Random Forest""""#;
        let text = format!("method,{}\n{name},loss,1,2,2,2\n", TABLE_COLUMNS.join(","));
        let table = read_table(Path::new("a"), text.as_bytes()).unwrap();
        assert_eq!(table, table_of("Random Forest"));

        let text = format!(
            "{}\n{name},,measured,loss,1,2,2,2,1\n",
            FIGURE_COLUMNS.join(",")
        );
        let rows = read_figure(Path::new("a"), text.as_bytes()).unwrap();
        assert_eq!(rows[0].panel, "Random Forest");
    }

    #[test]
    fn quantiles_interpolate_between_order_statistics() {
        assert_eq!(summary(&[4.0, 1.0, 2.0], Band::Range), (1.0, 2.0, 4.0));
        assert_eq!(summary(&[4.0, 1.0], Band::Range), (1.0, 2.5, 4.0));
        let eleven: Vec<f64> = (0..11).map(f64::from).collect();
        assert_eq!(summary(&eleven, Band::Deciles), (1.0, 5.0, 9.0));
        assert!(Summary::of(Vec::new(), Band::Range).is_none());
    }

    #[test]
    fn infinite_and_undefined_values_rank_last() {
        let infinity = f64::INFINITY;
        assert_eq!(
            summary(&[infinity, 1.0, infinity], Band::Range),
            (1.0, infinity, infinity)
        );
        assert_eq!(
            summary(&[infinity; 4], Band::Range),
            (infinity, infinity, infinity)
        );
        assert_eq!(
            summary(&[-infinity, 1.0], Band::Range),
            (-infinity, -infinity, 1.0)
        );
        let (low, median, high) = summary(&[-f64::NAN, 1.0, 2.0], Band::Range);
        assert_eq!((low, median), (1.0, 2.0));
        assert!(high.is_nan());
    }
}
