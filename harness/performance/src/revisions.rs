//! Paired timings of revisions, from `just bench-history`, with one chart per paper.

mod charts;
mod row;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::Path;

use serde::Serialize;

pub(crate) use self::charts::{overview, paper_charts};
pub(crate) use self::row::{Ratio, Row, read};
use crate::PerformanceError;
use crate::regression::Regression;
use crate::template;

/// The file name in the performance report's directory.
pub const REVISIONS_FILE: &str = "revisions.csv";

/// The most revisions in a paper's table. Its chart has all of them.
const MAX_LISTED: usize = 10;

/// One benchmark at one revision.
pub(crate) struct Timing<'a> {
    pub(crate) row: &'a Row,
    /// The index of the previous revision, with which this one was compared.
    previous: Option<usize>,
    /// The time relative to the previous revision's.
    pub(crate) change: Option<Ratio>,
    /// The time relative to the newest revision's. `None` if the workload has changed since.
    pub(crate) ratio: Option<Ratio>,
}

impl<'a> Timing<'a> {
    /// Completes a row from those of the `earlier` revisions. `default_ratio` applies if it has no ratio.
    fn new(row: &'a Row, earlier: &[Option<&Row>], default_ratio: Option<Ratio>) -> Self {
        let previous = match &row.previous {
            Some(commit) => earlier
                .iter()
                .position(|other| other.is_some_and(|other| other.revision == *commit)),
            None => earlier.len().checked_sub(1),
        };
        let change = row.change().or_else(|| {
            let preceding = earlier.last().copied().flatten()?;
            Some(row.ratio()?.divided_by(preceding.ratio()?))
        });
        Self {
            row,
            previous,
            change,
            ratio: row.ratio().or(default_ratio),
        }
    }

    /// Returns the time relative to the baseline's. In older files, the baseline is the previous revision.
    fn since(&self) -> Option<Ratio> {
        self.row.since().or(self.change)
    }
}

/// A revision, its mean change, and the revision that it was compared with unless that is the preceding one.
type Step<'a> = (&'a Row, Option<[f64; 3]>, Option<&'a str>);

/// The tables of one paper on the history page.
#[derive(Serialize)]
struct Section<'a> {
    slug: &'a str,
    revisions: Vec<Step<'a>>,
    /// Each benchmark's name, newest time, and ratio to its baseline.
    benchmarks: Vec<(&'a str, f64, Option<Ratio>)>,
}

/// A benchmark's timing at each revision of its paper.
type Series<'a> = Vec<Option<Timing<'a>>>;

/// The timings of one paper.
#[derive(Default)]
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
            let by_revision: Vec<_> = revisions
                .iter()
                .map(|first| {
                    rows.iter()
                        .find(|other| other.bench == row.bench && other.revision == first.revision)
                })
                .collect();
            benchmarks.push((name, series(&by_revision)));
        }
    }
    papers
}

/// Returns a benchmark's changes and ratios. Older files have only one of them, from which the other follows.
fn series<'a>(rows: &[Option<&'a Row>]) -> Series<'a> {
    let mut timings = Vec::new();
    // The ratio that follows from the next revision's ratio and change.
    let mut chained = Some(Ratio::ONE);
    for (index, row) in rows.iter().enumerate().rev() {
        let timing = row.map(|row| Timing::new(row, &rows[..index], chained));
        chained = timing
            .as_ref()
            .filter(|timing| timing.previous == index.checked_sub(1))
            .and_then(|timing| Some(timing.ratio?.divided_by(timing.change?)));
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
    let rows = read(folder)?;
    let papers = histories(&rows);
    let sections: Vec<_> = papers
        .iter()
        .map(|(slug, history)| history.section(slug))
        .collect();
    let values = BTreeMap::from([("papers", sections)]);

    let page = include_str!("../templates/history.md.j2");
    let text = template::render(&folder.join(REVISIONS_FILE), page, &values)?;
    Ok(vec![("history.md".to_owned(), text)])
}

impl<'a> PaperHistory<'a> {
    /// Returns the timings at the newest revision, with the names of their benchmarks.
    pub(crate) fn newest(&self) -> impl Iterator<Item = (&'a str, &Timing<'a>)> {
        self.benchmarks
            .iter()
            .filter_map(|(name, series)| Some((*name, series.last()?.as_ref()?)))
    }

    /// Returns each benchmark's baseline and its newest time relative to that.
    pub(crate) fn since_baseline(&self) -> impl Iterator<Item = (&'a Row, &'a str, Ratio)> {
        self.newest().filter_map(move |(_, timing)| {
            let row = timing.row;
            let previous = timing
                .previous
                .map(|index| &*self.revisions[index].revision);
            let baseline = row.baseline.as_deref().or(previous)?;
            Some((row, baseline, timing.since()?))
        })
    }

    /// Returns the name of a commit's release, or else the start of its hash.
    pub(crate) fn label(&self, commit: &'a str) -> &'a str {
        let row = self.revisions.iter().find(|row| row.revision == commit);
        row.map_or(commit.get(..7).unwrap_or(commit), |row| &row.version)
    }

    pub(crate) fn position(&self, commit: &str) -> Option<usize> {
        self.revisions.iter().position(|row| row.revision == commit)
    }

    /// Returns the index of the revision that this one was compared with, and the selected benchmarks' mean change.
    fn step(&self, index: usize, is_selected: impl Fn(&str) -> bool) -> Option<(usize, [f64; 3])> {
        let steps: Vec<_> = self
            .benchmarks
            .iter()
            .filter(|(name, _)| is_selected(name))
            .filter_map(|(_, series)| series[index].as_ref())
            .filter_map(|timing| timing.previous.zip(timing.change))
            .collect();

        let latest = steps.iter().map(|(previous, _)| *previous).max()?;
        let changes: Vec<Ratio> = steps
            .iter()
            .filter(|(previous, _)| *previous == latest)
            .map(|(_, change)| *change)
            .collect();
        Some((latest, geometric_mean(&changes)?))
    }

    /// Returns the index at which the table of revisions starts: the second newest release, unless that is too far back.
    fn first_listed(&self) -> usize {
        let count = self.revisions.len();
        let mut releases = (0..count).filter(|&index| self.revisions[index].is_release());
        let start = releases.nth_back(1).unwrap_or(0);
        start.max(count.saturating_sub(MAX_LISTED))
    }

    fn section(&self, slug: &'a str) -> Section<'a> {
        let revisions = self.revisions.iter().enumerate().map(|(index, row)| {
            let (previous, change) = self.step(index, |_| true).unzip();
            let other = previous.filter(|previous| previous + 1 != index);
            (
                *row,
                change,
                other.map(|other| self.revisions[other].version.as_str()),
            )
        });
        let benchmarks = self
            .newest()
            .map(|(name, timing)| (name, timing.row.seconds, timing.since()));
        Section {
            slug,
            revisions: revisions.skip(self.first_listed()).collect(),
            benchmarks: benchmarks.collect(),
        }
    }
}

/// Returns the regressions of today's benchmarks, each with its narrowest range of commits: between neighbouring
/// revisions, or since the baseline if none of those steps is one. A paper's newest come first.
pub(crate) fn regressions<'a>(papers: &Histories<'a>) -> Vec<Regression<'a>> {
    let mut regressions = Vec::new();
    for history in papers.values() {
        let first = regressions.len();
        for (_, series) in &history.benchmarks {
            let Some(Some(last)) = series.last() else {
                continue;
            };
            let baseline = last.row.baseline.as_deref();
            let start = baseline.and_then(|commit| history.position(commit));

            let mut is_located = false;
            for (index, after) in series.iter().enumerate() {
                if let Some(after) = after
                    && let Some((previous, change)) = after.previous.zip(after.change)
                    && let Some(before) = &series[previous]
                    && change.is_regression()
                {
                    let newest = before.ratio.map(|ratio| 1.0 / ratio.0[0]);
                    regressions.push(regression(
                        history,
                        after.row,
                        &before.row.revision,
                        change,
                        newest,
                    ));
                    is_located |= start.map_or(index + 1 == series.len(), |start| index > start);
                }
            }

            if let Some((baseline, since)) = baseline.zip(last.since())
                && since.is_regression()
                && !is_located
            {
                regressions.push(regression(
                    history,
                    last.row,
                    baseline,
                    since,
                    Some(since.0[0]),
                ));
            }
        }
        regressions[first..].sort_by_key(|it| Reverse(history.position(it.commits[1])));
    }
    regressions
}

/// Describes a row's change since the revision `older`.
fn regression<'a>(
    history: &PaperHistory<'a>,
    row: &'a Row,
    older: &'a str,
    change: Ratio,
    newest: Option<f64>,
) -> Regression<'a> {
    let revisions = history.revisions.iter().copied();
    let mut later = revisions.skip_while(|other| other.revision != row.revision);
    let release = later.find(|other| other.is_release());
    Regression {
        bench: &row.bench,
        paper: row.split().0,
        date: &row.date,
        release: release.map(|other| other.version.as_str()),
        cpu: Some(&row.cpu),
        // The older row may come from another machine.
        before: row.seconds / change.0[0],
        after: row.seconds,
        change: change.0,
        commits: [older, &row.revision],
        newest,
    }
}

/// Returns the geometric means of some ratios and of their intervals' ends; `None` if there are none.
pub(crate) fn geometric_mean(ratios: &[Ratio]) -> Option<[f64; 3]> {
    if ratios.is_empty() {
        return None;
    }
    Some(std::array::from_fn(|index| {
        let sum: f64 = ratios.iter().map(|ratio| libm::log(ratio.0[index])).sum();
        libm::exp(sum / ratios.len() as f64)
    }))
}
