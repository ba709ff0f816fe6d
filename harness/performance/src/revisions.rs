//! Paired timings of consecutive revisions, from `just bench-history`, with one chart per paper.

mod row;

use std::collections::BTreeMap;
use std::path::Path;

use minijinja::value::Serde;
use serde::Serialize;

pub(crate) use self::row::{Ratio, Row, read};
use crate::PerformanceError;
use crate::chart::{Chart, ChartPoint};
use crate::regression::Regression;
use crate::template::{environment, template_error};

/// The file name in the performance report's directory.
pub const REVISIONS_FILE: &str = "revisions.csv";

/// One benchmark at one revision.
#[derive(Serialize)]
pub(crate) struct Timing<'a> {
    pub(crate) row: &'a Row,
    /// The time relative to the previous revision's.
    pub(crate) change: Option<Ratio>,
    /// The time relative to the newest revision's. `None` if the workload has changed since.
    pub(crate) ratio: Option<Ratio>,
}

/// A benchmark's timing at each revision of its paper.
type Series<'a> = Vec<Option<Timing<'a>>>;

/// The timings of one paper.
#[derive(Default, Serialize)]
pub(crate) struct PaperHistory<'a> {
    /// The first row of each revision, oldest first.
    pub(crate) revisions: Vec<&'a Row>,
    pub(crate) benchmarks: Vec<(&'a str, Series<'a>)>,
}

/// The timings of each paper, by slug.
pub(crate) type Histories<'a> = BTreeMap<&'a str, PaperHistory<'a>>;

/// Groups rows by paper and benchmark.
pub(crate) fn histories(rows: &[Row]) -> Histories<'_> {
    let mut papers = Histories::new();
    for row in rows {
        let revisions = &mut papers.entry(row.split().0).or_default().revisions;
        if revisions.iter().all(|known| known.revision != row.revision) {
            revisions.push(row);
        }
    }
    for row in rows {
        let (paper, name) = row.split();
        let PaperHistory {
            revisions,
            benchmarks,
        } = papers.entry(paper).or_default();
        if benchmarks.iter().all(|(known, _)| *known != name) {
            let own = || rows.iter().filter(|other| other.bench == row.bench);
            let at = |first: &&Row| own().find(|other| other.revision == first.revision);
            benchmarks.push((name, series(&revisions.iter().map(at).collect::<Vec<_>>())));
        }
    }
    papers
}

/// Chains a benchmark's changes into ratios, from the newest revision backwards. Older files have the ratios, and
/// lack the changes.
fn series<'a>(rows: &[Option<&'a Row>]) -> Series<'a> {
    let (mut timings, mut chained) = (Vec::new(), Some(Ratio::ONE));
    for (index, row) in rows.iter().enumerate().rev() {
        let timing = row.map(|row| {
            let derived = || {
                Some(
                    row.ratio()?
                        .divided_by(rows[index.checked_sub(1)?]?.ratio()?),
                )
            };
            let (change, ratio) = (row.change().or_else(derived), row.ratio().or(chained));
            Timing { row, change, ratio }
        });
        chained = timing
            .as_ref()
            .and_then(|it| Some(it.ratio?.divided_by(it.change?)));
        timings.push(timing);
    }
    timings.reverse();
    timings
}

/// Returns the name and text of the history page, for the timings in `folder`.
///
/// # Errors
/// Fails if the file is unreadable or a row is malformed, giving its line number.
pub fn render(folder: &Path) -> Result<Vec<(String, String)>, PerformanceError> {
    let (path, rows) = (folder.join(REVISIONS_FILE), read(folder)?);
    let template = include_str!("../templates/history.md.j2");
    let values = BTreeMap::from([("papers", histories(&rows))]);
    let text = environment(&path)?.render_str(template, Serde(&values));
    let text = text.map_err(|error| template_error(&path, &error))?;
    Ok(vec![("history.md".to_owned(), text)])
}

impl<'a> PaperHistory<'a> {
    /// Returns the timings at the newest revision, with the names of their benchmarks.
    pub(crate) fn newest(&self) -> impl Iterator<Item = (&'a str, &Timing<'a>)> {
        let benchmarks = self.benchmarks.iter();
        benchmarks.filter_map(|(name, series)| Some((*name, series.last()?.as_ref()?)))
    }

    fn labels(&self) -> Vec<String> {
        self.revisions
            .iter()
            .map(|row| row.version.clone())
            .collect()
    }

    /// Returns the mean ratio at each revision, over the benchmarks whose names are selected.
    fn line(&self, is_selected: impl Fn(&str) -> bool) -> Vec<ChartPoint> {
        let at = |index: usize| {
            let selected = self.benchmarks.iter().filter(|(name, _)| is_selected(name));
            let ratios = selected.filter_map(|(_, series)| series[index].as_ref()?.ratio);
            Some((index, geometric_mean(&ratios.collect::<Vec<_>>())?))
        };
        (0..self.revisions.len()).filter_map(at).collect()
    }

    fn chart(&self, stem: String, subject: &str, lines: Vec<(String, Vec<ChartPoint>)>) -> Chart {
        let revisions = self.labels();
        let newest = revisions.last().map_or("", String::as_str);
        Chart {
            stem,
            title: format!("Benchmark times of {subject} by revision"),
            y_label: format!("time relative to {newest} (lower is faster)"),
            revisions,
            lines,
        }
    }
}

/// Returns every change that is a regression.
pub(crate) fn regressions<'a>(papers: &Histories<'a>) -> Vec<Regression<'a>> {
    let regression = |pair: &[Option<Timing<'a>>]| {
        let (before, after) = (pair[0].as_ref()?, pair[1].as_ref()?);
        let change = after.change.filter(|change| change.is_regression())?.0;
        let (older, newer): (&'a Row, &'a Row) = (before.row, after.row);
        Some(Regression {
            bench: &newer.bench,
            // The older row may come from another machine.
            before: newer.seconds / change[0],
            after: newer.seconds,
            change,
            commits: [&older.revision, &newer.revision],
            newest: before.ratio.map(|ratio| 1.0 / ratio.0[0]),
        })
    };
    let benchmarks = papers.values().flat_map(|history| &history.benchmarks);
    let pairs = benchmarks.flat_map(|(_, series)| series.windows(2));
    pairs.filter_map(regression).collect()
}

/// Returns a chart for each paper, with a line for each group of its benchmarks.
pub(crate) fn paper_charts(papers: &Histories<'_>) -> Vec<Chart> {
    fn group(name: &str) -> &str {
        name.split('/').next().unwrap_or_default()
    }
    let chart = |(paper, history): (&&str, &PaperHistory<'_>)| {
        let groups = history.newest().map(|(name, _)| group(name));
        let line = |own: &str| (own.to_owned(), history.line(|name| group(name) == own));
        let lines: BTreeMap<_, _> = groups.map(line).collect();
        history.chart(
            format!("history-{paper}"),
            paper,
            lines.into_iter().collect(),
        )
    };
    papers.iter().map(chart).collect()
}

/// Returns a chart with a line for each core paper that has the same revisions as the first.
pub(crate) fn overview(papers: &Histories<'_>, core: &[&str]) -> Option<Chart> {
    let timed = || core.iter().filter_map(|paper| papers.get_key_value(paper));
    let (_, first) = timed().next()?;
    let alike = timed().filter(|(_, history)| history.labels() == first.labels());
    let lines = alike.map(|(paper, history)| ((*paper).to_owned(), history.line(|_| true)));
    Some(first.chart("releases".to_owned(), "the core papers", lines.collect()))
}

/// Returns the geometric means of some ratios and of their intervals' ends; `None` if there are none.
pub(crate) fn geometric_mean(ratios: &[Ratio]) -> Option<[f64; 3]> {
    let mean = |index: usize| {
        let sum: f64 = ratios.iter().map(|ratio| libm::log(ratio.0[index])).sum();
        libm::exp(sum / ratios.len() as f64)
    };
    (!ratios.is_empty()).then(|| std::array::from_fn(mean))
}
