//! The top of the front page: a row for each timed paper, and the known slowdowns.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::input::Input;
use crate::peers::{Compared, PeerTime};
use crate::revisions::{Histories, PaperHistory, Ratio, Row, geometric_mean};
use crate::{PerformanceError, table};

/// The file that lists the slowdowns which no recorded benchmark shows.
const SLOWDOWNS_FILE: &str = "slowdowns.csv";

#[derive(Serialize)]
pub(crate) struct Summary<'a> {
    papers: Vec<PaperRow<'a>>,
    /// The labels of the papers' newest revisions, oldest first.
    revisions: Vec<&'a str>,
    slowdowns: Vec<Slowdown>,
    peers: Vec<Compared<'a>>,
    /// The heading and the anchor of each section on the page of other measurements.
    measurements: Vec<(String, String)>,
}

#[derive(Serialize)]
struct PaperRow<'a> {
    paper: &'a str,
    /// The processor. A paper has one row for each that measured it.
    cpu: &'a str,
    /// The time of size quick.
    seconds: Option<f64>,
    /// Our time divided by the fastest peer's, in the cell where that ratio is highest.
    peer_ratio: Option<Vec<f64>>,
    /// The time of the benchmark `forms/fast` divided by that of `forms/plain`.
    form_ratio: Option<Vec<f64>>,
    progress: Option<Progress<'a>>,
    /// The label of the newest revision in the history, if there is one.
    revision: &'a str,
}

/// The change of a paper's benchmarks since their baselines.
#[derive(Serialize)]
struct Progress<'a> {
    /// The label of the oldest baseline. A newer benchmark starts at its own first commit.
    since: &'a str,
    /// The geometric mean of the new times divided by the old.
    ratio: [f64; 3],
    benchmarks: usize,
    regressions: usize,
    /// The number of benchmarks whose confidence interval admits a regression.
    undecided: usize,
}

/// A case in which we are slower than we were, or than an alternative.
#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct Slowdown {
    what: String,
    /// The page with the measurement, relative to the report's folder.
    link: String,
}

impl Slowdown {
    /// Describes a cell that took longer than its peer.
    fn behind(row: &PeerTime) -> Self {
        let comparison = if row.low.is_some_and(|low| low <= 1.0) {
            "only about as fast as"
        } else {
            "slower than"
        };
        Self {
            what: format!(
                "{}'s cell `{}` is {comparison} {}",
                row.paper, row.experiment, row.peer
            ),
            link: "times.md#against-optimised-python".to_owned(),
        }
    }
}

impl<'a> Summary<'a> {
    /// Summarises the `core` papers and those with a history.
    pub(crate) fn read(
        input: &Input<'a>,
        folder: &Path,
        core: &[&'a str],
        histories: &Histories<'a>,
    ) -> Result<Self, PerformanceError> {
        let mut slowdowns: Vec<Slowdown> = table::read(&folder.join(SLOWDOWNS_FILE))?;
        let peers: Vec<_> = input.peers.iter().map(Compared::new).collect();
        let behind = peers.iter().filter(|peer| peer.ratio[0] > 1.0);
        slowdowns.extend(behind.map(|peer| Slowdown::behind(peer.time)));

        let others = histories.keys().filter(|paper| !core.contains(paper));
        let mut papers = Vec::new();
        for &paper in core.iter().chain(others) {
            let history = histories.get(paper);
            for cpu in processors(input, paper, history) {
                papers.push(PaperRow::new(input, &peers, paper, history, cpu));
            }
        }

        let mut newest: Vec<&'a Row> = histories
            .values()
            .filter_map(|history| history.revisions.last().copied())
            .collect();
        newest.sort_by_key(|&row| row.sort_key());

        Ok(Self {
            papers,
            revisions: newest.into_iter().map(|row| row.version.as_str()).collect(),
            slowdowns,
            peers,
            measurements: sections(
                &fs::read_to_string(folder.join("measurements.md")).unwrap_or_default(),
            ),
        })
    }
}

/// Returns the second-level headings of a Markdown page, each with GitHub's anchor.
fn sections(page: &str) -> Vec<(String, String)> {
    let headings = page.lines().filter_map(|line| line.strip_prefix("## "));
    let sections = headings.map(|heading| {
        let mut anchor = heading.to_lowercase().replace(' ', "-");
        anchor.retain(|c| c.is_alphanumeric() || matches!(c, '-' | '_'));
        (heading.to_owned(), anchor)
    });
    sections.collect()
}

/// Returns the processors of a paper's current figures, or one empty name if it has none.
fn processors<'a>(
    input: &Input<'a>,
    paper: &str,
    history: Option<&PaperHistory<'a>>,
) -> Vec<&'a str> {
    let seconds = input.seconds.iter().filter(|row| row.paper == paper);
    let peers = input.peers.iter().filter(|row| row.paper == paper);
    let mut others: BTreeSet<&str> = seconds.map(|row| row.cpu.as_str()).collect();
    others.extend(peers.map(|row| row.cpu.as_str()));

    let newest = history.and_then(|history| history.revisions.last().copied());
    let first = newest
        .map(|row| row.cpu.as_str())
        .or(others.first().copied())
        .unwrap_or_default();
    others.remove(first);
    [first].into_iter().chain(others).collect()
}

/// Returns the newest time of `forms/fast` relative to `forms/plain`, with its interval if that was measured.
fn form_ratio(history: &PaperHistory<'_>) -> Option<Vec<f64>> {
    let (_, fast) = history.newest().find(|(name, _)| *name == "forms/fast")?;
    let (_, plain) = history.newest().find(|(name, _)| *name == "forms/plain")?;
    Some(match fast.row.plain() {
        Some(Ratio(numbers)) => numbers.into(),
        None => vec![fast.row.seconds / plain.row.seconds],
    })
}

impl<'a> PaperRow<'a> {
    /// Summarises a paper's timings on `cpu`, ignoring those from other processors.
    fn new(
        input: &Input<'a>,
        peers: &[Compared<'a>],
        paper: &'a str,
        history: Option<&PaperHistory<'a>>,
        cpu: &'a str,
    ) -> Self {
        let seconds = input
            .seconds
            .iter()
            .filter(|row| row.paper == paper && row.cpu == cpu);
        let ratios = peers
            .iter()
            .filter(|peer| peer.time.paper == paper && peer.time.cpu == cpu)
            .map(|peer| &peer.ratio);

        // The history belongs to the processor that timed its newest revision.
        let history =
            history.filter(|history| history.revisions.last().is_some_and(|row| row.cpu == cpu));
        let newest = history.and_then(|history| history.revisions.last().copied());

        Self {
            paper,
            cpu,
            seconds: seconds.map(|row| row.seconds).reduce(|a, b| a + b),
            peer_ratio: ratios.max_by(|a, b| a[0].total_cmp(&b[0])).cloned(),
            form_ratio: history.and_then(form_ratio),
            progress: history.and_then(Progress::new),
            revision: newest.map_or("", |row| &row.version),
        }
    }
}

impl<'a> Progress<'a> {
    /// Returns `None` if no benchmark has a baseline.
    fn new(history: &PaperHistory<'a>) -> Option<Self> {
        let (baselines, changes): (Vec<&str>, Vec<Ratio>) = history
            .since_baseline()
            .map(|(_, baseline, ratio)| (baseline, ratio))
            .unzip();
        // A baseline without timings of its own is the commit that added a benchmark.
        let oldest = baselines
            .into_iter()
            .min_by_key(|commit| history.position(commit).unwrap_or(usize::MAX))?;
        Some(Self {
            since: history.label(oldest),
            ratio: geometric_mean(&changes)?,
            benchmarks: changes.len(),
            regressions: changes
                .iter()
                .filter(|change| change.is_regression())
                .count(),
            undecided: changes
                .iter()
                .filter(|change| change.admits_regression())
                .count(),
        })
    }
}
