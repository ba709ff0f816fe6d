//! Paired timings of several revisions, from `just bench-history`, with one chart per paper.

mod chart;

use std::collections::BTreeMap;
use std::path::Path;

use minijinja::value::Serde;
use serde::{Deserialize, Serialize};

use crate::change::Change;
use crate::template::{environment, template_error};
use crate::{PerformanceError, table};

/// The file name in the performance report's directory.
pub const REVISIONS_FILE: &str = "revisions.csv";

/// A benchmark has regressed if its time grew by more than this fraction, as in `just bench-compare`.
const THRESHOLD: f64 = 0.1;

/// One benchmark at one revision. The file lists the oldest revision first.
#[derive(Deserialize, Serialize)]
pub(crate) struct Row {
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
    /// The program's version. Older files lack it, and show the commit instead.
    #[serde(default)]
    version: String,
}

impl Row {
    /// Returns the paper and the rest of the name, if the row is valid.
    fn split(&self) -> Option<(&str, &str)> {
        let (paper, name) = self.bench.split_once('/')?;
        let is_slug = paper.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
        let is_ordered = [1e-6, self.low, self.ratio, self.high, 1e6].is_sorted();
        (is_slug && is_ordered).then_some((paper, name))
    }

    /// Returns whether the newest revision is a regression against this one.
    fn has_regressed_since(&self) -> bool {
        let change = Change {
            value: 1.0 / self.ratio - 1.0,
            low: 1.0 / self.high - 1.0,
            high: 1.0 / self.low - 1.0,
        };
        change.is_regression(THRESHOLD)
    }
}

/// A benchmark's name and its row at each revision that has it.
type Series<'a> = (&'a str, Vec<Option<&'a Row>>);

/// The rows by paper and benchmark.
#[derive(Serialize)]
pub(crate) struct Releases<'a> {
    /// The first row of each revision.
    revisions: Vec<&'a Row>,
    papers: BTreeMap<&'a str, Vec<Series<'a>>>,
}

/// The change of a paper's benchmarks between the last two revisions.
#[derive(Serialize)]
pub(crate) struct Progress {
    /// The geometric mean of the new times divided by the old.
    ratio: f64,
    benchmarks: usize,
    regressions: usize,
}

/// Reads and validates the timings in `folder`.
pub(crate) fn read(folder: &Path) -> Result<Vec<Row>, PerformanceError> {
    let path = folder.join(REVISIONS_FILE);
    let mut rows: Vec<Row> = table::read(&path)?;
    if let Some(index) = rows.iter().position(|row| row.split().is_none()) {
        let expected = "expected a name PAPER/BENCHMARK and 0 < low ≤ ratio ≤ high";
        let message = format!("line {}: {expected}; run `just bench-history`", index + 2);
        return Err(PerformanceError::invalid(&path, message));
    }
    for row in rows.iter_mut().filter(|row| row.version.is_empty()) {
        row.version = row.revision.chars().take(8).collect();
    }
    Ok(rows)
}

/// Returns the names and texts of the history page and its charts, for the timings in `folder`.
///
/// # Errors
/// Fails if the file is unreadable or a row is malformed, giving its line number.
pub fn render(folder: &Path) -> Result<Vec<(String, String)>, PerformanceError> {
    let (path, rows) = (folder.join(REVISIONS_FILE), read(folder)?);
    let releases = Releases::new(&rows);
    let template = include_str!("../templates/history.md.j2");
    let text = environment(&path)?.render_str(template, Serde(&releases));
    let text = text.map_err(|error| template_error(&path, &error))?;
    let mut files = vec![("history.md".to_owned(), text)];
    for (paper, series) in &releases.papers {
        let mut groups: BTreeMap<&str, Vec<Series<'_>>> = BTreeMap::new();
        for one in series {
            let group = one.0.split('/').next().unwrap_or_default();
            groups.entry(group).or_default().push(one.clone());
        }
        let svg = chart::draw(paper, &releases.revisions, &groups)?;
        files.push((format!("history-{paper}.svg"), svg));
    }
    Ok(files)
}

impl<'a> Releases<'a> {
    pub(crate) fn new(rows: &'a [Row]) -> Self {
        let points: Vec<&[Row]> = rows.chunk_by(|a, b| a.revision == b.revision).collect();
        let mut papers: BTreeMap<&str, Vec<Series<'_>>> = BTreeMap::new();
        for (row, (paper, name)) in rows.iter().filter_map(|row| Some((row, row.split()?))) {
            let series = papers.entry(paper).or_default();
            if series.iter().all(|(known, _)| *known != name) {
                let find = |point: &&'a [Row]| point.iter().find(|other| other.bench == row.bench);
                series.push((name, points.iter().map(find).collect()));
            }
        }
        let revisions = points.iter().map(|point| &point[0]).collect();
        Self { revisions, papers }
    }

    /// Returns the versions of the last two revisions, the older first.
    pub(crate) fn last_versions(&self) -> Option<[String; 2]> {
        Some(self.revisions.last_chunk()?.map(|row| row.version.clone()))
    }

    /// Returns `None` if the last two revisions share no benchmark of the paper.
    pub(crate) fn progress(&self, paper: &str) -> Option<Progress> {
        let previous = self.revisions.len().checked_sub(2)?;
        let series = self.papers.get(paper)?.iter();
        let rows: Vec<&Row> = series.filter_map(|(_, rows)| rows[previous]).collect();
        (!rows.is_empty()).then(|| Progress {
            ratio: 1.0 / geometric_mean(&rows, |row| row.ratio),
            benchmarks: rows.len(),
            regressions: rows.iter().filter(|row| row.has_regressed_since()).count(),
        })
    }

    /// Returns the paper and name of each benchmark that has regressed, with the last version that was faster.
    pub(crate) fn slowdowns(&self) -> impl Iterator<Item = (&'a str, &'a str, &'a str)> {
        self.papers.iter().flat_map(|(paper, series)| {
            series.iter().filter_map(move |(name, rows)| {
                let faster = rows
                    .iter()
                    .copied()
                    .flatten()
                    .rfind(|row| row.has_regressed_since())?;
                Some((*paper, *name, faster.version.as_str()))
            })
        })
    }

    /// Draws one line per paper; `None` without timings.
    pub(crate) fn overview(&self) -> Result<Option<String>, PerformanceError> {
        let draw = || chart::draw("Core papers", &self.revisions, &self.papers);
        (!self.papers.is_empty()).then(draw).transpose()
    }
}

fn geometric_mean(rows: &[&Row], value: fn(&Row) -> f64) -> f64 {
    let sum: f64 = rows.iter().map(|row| libm::log(value(row))).sum();
    libm::exp(sum / rows.len() as f64)
}
