//! Paired timings of revisions, from `just bench-history`, with one chart per paper.

mod row;

use std::collections::{BTreeMap, BTreeSet};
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

/// Returns a benchmark's changes and ratios. Older files have only one of them, from which the other follows.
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

    /// Returns each benchmark's baseline and its newest time relative to that. In older files, the baseline is the
    /// previous revision.
    pub(crate) fn since_baseline(&self) -> impl Iterator<Item = (&'a Row, &'a str, Ratio)> {
        let previous = self.revisions.iter().rev().nth(1).map(|row| &*row.revision);
        self.newest().filter_map(move |(_, timing)| {
            let row = timing.row;
            let baseline = row.baseline.as_deref().or(previous)?;
            Some((row, baseline, row.since().or(timing.change)?))
        })
    }

    /// Returns the name of a commit's release, or else the start of its hash.
    pub(crate) fn label(&self, commit: &'a str) -> &'a str {
        let row = self.revisions.iter().find(|row| row.revision == commit);
        row.map_or(commit.get(..7).unwrap_or(commit), |row| &row.version)
    }

    /// Returns the mean ratio at each revision of the `axis`, over the benchmarks whose names are selected.
    fn line(&self, axis: &[&Row], is_selected: impl Fn(&str) -> bool) -> Vec<ChartPoint> {
        let at = |(index, own): (usize, &&Row)| {
            let x = axis.iter().position(|row| row.revision == own.revision)?;
            let selected = self.benchmarks.iter().filter(|(name, _)| is_selected(name));
            let ratios = selected.filter_map(|(_, series)| series[index].as_ref()?.ratio);
            Some((x, geometric_mean(&ratios.collect::<Vec<_>>())?))
        };
        self.revisions.iter().enumerate().filter_map(at).collect()
    }
}

fn chart(
    stem: String,
    subject: &str,
    axis: &[&Row],
    lines: Vec<(String, Vec<ChartPoint>)>,
) -> Chart {
    Chart {
        stem,
        title: format!("Benchmark times of {subject} by revision"),
        y_label: "time relative to the newest revision (lower is faster)".to_owned(),
        revisions: axis.iter().map(|row| row.version.clone()).collect(),
        lines,
    }
}

/// Returns the regressions of today's benchmarks, against their baselines and between neighbouring revisions.
pub(crate) fn regressions<'a>(papers: &Histories<'a>) -> Vec<Regression<'a>> {
    let mut found: Vec<Regression<'a>> = Vec::new();
    let mut add = |row: &'a Row, older: &'a str, change: Ratio, newest: Option<f64>| {
        let (bench, commits) = (&*row.bench, [older, &row.revision]);
        let is_listed = found
            .iter()
            .any(|it| (it.bench, it.commits) == (bench, commits));
        found.extend((change.is_regression() && !is_listed).then(|| Regression {
            bench,
            // The older row may come from another machine.
            before: row.seconds / change.0[0],
            after: row.seconds,
            change: change.0,
            commits,
            newest,
        }));
    };
    for history in papers.values() {
        for (row, baseline, since) in history.since_baseline() {
            add(row, baseline, since, Some(since.0[0]));
        }
        let all = history.benchmarks.iter().map(|(_, series)| series);
        let current = all.filter(|series| matches!(series.last(), Some(Some(_))));
        for pair in current.flat_map(|series| series.windows(2)) {
            if let [Some(before), Some(after)] = pair
                && let Some(change) = after.change
            {
                let newest = before.ratio.map(|ratio| 1.0 / ratio.0[0]);
                add(after.row, &before.row.revision, change, newest);
            }
        }
    }
    found
}

/// Returns a chart for each paper, with a line for each group of its benchmarks.
pub(crate) fn paper_charts(papers: &Histories<'_>) -> Vec<Chart> {
    fn group(name: &str) -> &str {
        name.split('/').next().unwrap_or_default()
    }
    let of_paper = |(paper, history): (&&str, &PaperHistory<'_>)| {
        let axis = &history.revisions;
        let groups: BTreeSet<&str> = history.newest().map(|(name, _)| group(name)).collect();
        let line = |own: &str| {
            (
                own.to_owned(),
                history.line(axis, |name| group(name) == own),
            )
        };
        let lines = groups.into_iter().map(line).collect();
        chart(format!("history-{paper}"), paper, axis, lines)
    };
    papers.iter().map(of_paper).collect()
}

/// Returns a chart with a line for each timed core paper, over the revisions of them all.
pub(crate) fn overview(papers: &Histories<'_>, core: &[&str]) -> Option<Chart> {
    let timed = || core.iter().filter_map(|paper| papers.get_key_value(paper));
    let mut axis: Vec<&Row> = Vec::new();
    for (_, history) in timed() {
        // A revision that is new to the axis goes before its successor, and after all older days.
        let mut end = axis.len();
        for row in history.revisions.iter().rev() {
            let known = axis.iter().position(|it| it.revision == row.revision);
            end = known.unwrap_or_else(|| axis[..end].partition_point(|it| it.date <= row.date));
            if known.is_none() {
                axis.insert(end, row);
            }
        }
    }
    let lines =
        timed().map(|(paper, history)| ((*paper).to_owned(), history.line(&axis, |_| true)));
    let lines = lines.collect();
    (!axis.is_empty()).then(|| chart("releases".to_owned(), "the core papers", &axis, lines))
}

/// Returns the geometric means of some ratios and of their intervals' ends; `None` if there are none.
pub(crate) fn geometric_mean(ratios: &[Ratio]) -> Option<[f64; 3]> {
    let mean = |index: usize| {
        let sum: f64 = ratios.iter().map(|ratio| libm::log(ratio.0[index])).sum();
        libm::exp(sum / ratios.len() as f64)
    };
    (!ratios.is_empty()).then(|| std::array::from_fn(mean))
}
