//! Paired timings of several revisions, from `just bench-history`, with one chart per paper.

use std::collections::BTreeMap;
use std::path::Path;

use minijinja::value::Serde;
use serde::{Deserialize, Serialize};

use crate::template::{environment, template_error};
use crate::{PerformanceError, table};

/// The file name in the performance report's directory.
pub const REVISIONS_FILE: &str = "revisions.csv";

/// One benchmark at one revision. The file lists the oldest revision first.
#[derive(Deserialize, Serialize)]
struct Row {
    bench: String,
    date: String,
    revision: String,
    seconds: f64,
    /// The time relative to the newest revision's, with its 95 % confidence interval.
    ratio: f64,
    low: f64,
    high: f64,
    rounds: u32,
    cpu: String,
}

impl Row {
    /// Returns the paper and the rest of the name, if the row is valid.
    fn split(&self) -> Option<(&str, &str)> {
        let (paper, name) = self.bench.split_once('/')?;
        let is_slug = paper.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
        let is_ordered = [1e-6, self.low, self.ratio, self.high, 1e6].is_sorted();
        (is_slug && is_ordered).then_some((paper, name))
    }
}

/// A benchmark's name and its row at each revision that has it.
type Series<'a> = (&'a str, Vec<Option<&'a Row>>);

#[derive(Serialize)]
struct Page<'a> {
    /// The first row of each revision.
    revisions: Vec<&'a Row>,
    papers: BTreeMap<&'a str, Vec<Series<'a>>>,
}

#[derive(Serialize)]
struct Chart<'a> {
    paper: &'a str,
    columns: Vec<(i32, &'a Row)>,
    ticks: Vec<(i32, String)>,
    /// Each criterion group's name, and x, y and the interval's ends at each point of its curves.
    groups: BTreeMap<&'a str, Vec<Vec<[i32; 4]>>>,
}

/// Returns the names and texts of the history page and its charts, for the timings in `folder`.
///
/// # Errors
/// Fails if the file is unreadable or a row is malformed, giving its line number.
pub fn render(folder: &Path) -> Result<Vec<(String, String)>, PerformanceError> {
    let path = folder.join(REVISIONS_FILE);
    let rows: Vec<Row> = table::read(&path)?;
    let page = Page::new(&rows).map_err(|index| {
        let expected = "expected a name PAPER/BENCHMARK and 0 < low ≤ ratio ≤ high";
        let message = format!("line {}: {expected}; run `just bench-history`", index + 2);
        PerformanceError::invalid(&path, message)
    })?;
    let (environment, error) = (environment(&path)?, |error| template_error(&path, &error));
    let text = environment.render_str(include_str!("../templates/history.md.j2"), Serde(&page));
    let mut files = vec![("history.md".to_owned(), text.map_err(error)?)];
    for paper in page.papers.keys() {
        let template = include_str!("../templates/history.svg.j2");
        let svg = environment.render_str(template, Serde(page.chart(paper)));
        files.push((format!("history-{paper}.svg"), svg.map_err(error)?));
    }
    Ok(files)
}

impl<'a> Page<'a> {
    /// Groups the rows by paper and benchmark, or returns the index of an invalid one.
    fn new(rows: &'a [Row]) -> Result<Self, usize> {
        let points: Vec<&[Row]> = rows.chunk_by(|a, b| a.revision == b.revision).collect();
        let mut papers: BTreeMap<&str, Vec<Series<'_>>> = BTreeMap::new();
        for (index, row) in rows.iter().enumerate() {
            let (paper, name) = row.split().ok_or(index)?;
            let series = papers.entry(paper).or_default();
            if series.iter().all(|(known, _)| *known != name) {
                let find = |point: &&'a [Row]| point.iter().find(|other| other.bench == row.bench);
                series.push((name, points.iter().map(find).collect()));
            }
        }
        let revisions = points.iter().map(|point| &point[0]).collect();
        Ok(Self { revisions, papers })
    }

    /// Lays out a paper's ratios on a logarithmic axis that covers at least ½ to 2.
    fn chart(&self, paper: &'a str) -> Chart<'a> {
        let series = &self.papers[paper];
        let rows = series.iter().flat_map(|(_, rows)| rows).flatten();
        let logs = rows.flat_map(|row| [row.low, row.high]).map(libm::log2);
        let bottom = logs.clone().fold(-1.0, f64::min).floor();
        let top = logs.fold(1.0, f64::max).ceil();
        let x = |column: usize| (70 + 360 * column / (self.revisions.len() - 1).max(1)) as i32;
        let y =
            |ratio| (250.0 - 210.0 * (libm::log2(ratio) - bottom) / (top - bottom)).round() as i32;
        let mut groups: BTreeMap<&str, Vec<_>> = BTreeMap::new();
        for (name, rows) in series {
            let point = |(column, row): (usize, Option<&Row>)| {
                row.map(|row| [x(column), y(row.ratio), y(row.low), y(row.high)])
            };
            let curve = rows.iter().copied().enumerate().filter_map(point).collect();
            let group = name.split('/').next().unwrap_or(name);
            groups.entry(group).or_default().push(curve);
        }
        let ticks = (bottom as i32..=top as i32).map(|power| libm::exp2(power.into()));
        Chart {
            paper,
            columns: (0..).map(x).zip(self.revisions.iter().copied()).collect(),
            ticks: ticks.map(|ratio| (y(ratio), format!("{ratio}×"))).collect(),
            groups,
        }
    }
}
