//! The charts of the history. They have no confidence bands, which would overlap; the tables give the intervals.

use std::collections::BTreeSet;

use super::{Histories, PaperHistory, Row};
use crate::chart::{Chart, ChartPoint};

/// The number of commit hashes that fit below a chart.
const MAX_HASHES: usize = 7;

/// The label of an unreleased newest revision. It is short, to leave space for the release before it.
const UNRELEASED: &str = "dev";

impl PaperHistory<'_> {
    /// Returns the mean time of the selected benchmarks at each revision that comparisons link to the revision `end`.
    /// Times are relative to the revision `reference` if that is among them, and otherwise to the first.
    fn line(
        &self,
        is_selected: impl Fn(&str) -> bool,
        reference: usize,
        end: usize,
    ) -> Vec<ChartPoint> {
        // For each revision: the first one of its chain of comparisons, and its time relative to that.
        let mut levels: Vec<(usize, f64)> = Vec::new();
        for index in 0..self.revisions.len() {
            levels.push(match self.step(index, &is_selected) {
                Some((previous, change)) => (levels[previous].0, levels[previous].1 * change[0]),
                None => (index, 1.0),
            });
        }

        let is_linked = |index: &usize| levels[*index].0 == levels[end].0;
        let unit = if is_linked(&reference) {
            levels[reference].1
        } else {
            1.0
        };
        (0..levels.len())
            .filter(is_linked)
            .map(|index| (index, [levels[index].1 / unit; 3]))
            .collect()
    }

    /// Returns a line for each part of the history that no comparison links to the newest revision, as after a squash.
    fn unlinked_lines(&self) -> Vec<(String, Vec<ChartPoint>)> {
        let mut lines = Vec::new();
        let mut starts = BTreeSet::new();
        for (end, row) in self.revisions.iter().enumerate().rev() {
            let points = self.line(|_| true, end, end);
            let is_new_chain = starts.insert(points[0].0);
            // The first chain is that of the newest revision.
            if is_new_chain && starts.len() > 1 && points.len() > 1 {
                lines.push((format!("all, relative to {}", row.version), points));
            }
        }
        lines
    }

    /// Returns a chart with a line for each group of benchmarks.
    fn chart(&self, paper: &str) -> Chart {
        let newest = self.revisions.len() - 1;
        let baselines = self
            .since_baseline()
            .filter_map(|(_, commit, _)| self.position(commit));
        let first_linked = || self.line(|_| true, newest, newest)[0].0;
        let baseline = baselines.min().unwrap_or_else(first_linked);

        let groups: BTreeSet<&str> = self.newest().map(|(name, _)| group_of(name)).collect();
        let mut lines = Vec::new();
        for group in groups {
            let points = self.line(|name| group_of(name) == group, baseline, newest);
            lines.push((group.to_owned(), points));
        }
        if lines.iter().any(|(_, points)| points.len() > 1) {
            lines.retain(|(_, points)| points.len() > 1);
        }
        lines.extend(self.unlinked_lines());

        let mut revisions: Vec<String> = self
            .revisions
            .iter()
            .map(|row| row.version.clone())
            .collect();
        let y_label = format!(
            "time relative to {} (above 1 is slower)",
            revisions[baseline]
        );
        if revisions.len() > MAX_HASHES && !self.revisions[newest].is_release() {
            UNRELEASED.clone_into(&mut revisions[newest]);
        }

        Chart {
            stem: format!("history-{paper}"),
            title: format!("Benchmark times of {paper} by revision"),
            y_label,
            revisions,
            lines,
        }
    }

    /// Returns the mean times relative to `reference` at the releases of `axis`. An unreleased newest revision gets the
    /// position after those.
    fn line_over_releases(&self, axis: &[&Row], reference: &Row) -> Option<Vec<ChartPoint>> {
        let reference = self.position_of_release(reference)?;
        let mut points = Vec::new();
        for (index, ratio) in self.line(|_| true, reference, reference) {
            let version = &self.revisions[index].version;
            if let Some(release) = axis.iter().position(|row| row.version == *version) {
                points.push((release, ratio));
            } else if index + 1 == self.revisions.len() {
                points.push((axis.len(), ratio));
            }
        }
        Some(points)
    }

    /// Finds a release by its name, because another paper may have been timed for it at another commit.
    fn position_of_release(&self, release: &Row) -> Option<usize> {
        let mut rows = self.revisions.iter();
        rows.position(|row| row.version == release.version)
    }
}

fn group_of(benchmark: &str) -> &str {
    benchmark.split('/').next().unwrap_or_default()
}

/// Returns a chart for each paper.
pub(crate) fn paper_charts(papers: &Histories<'_>) -> Vec<Chart> {
    papers
        .iter()
        .map(|(paper, history)| history.chart(paper))
        .collect()
}

/// Merges the releases of several papers into one sequence, oldest first.
fn merge_releases<'a>(histories: impl Iterator<Item = &'a PaperHistory<'a>>) -> Vec<&'a Row> {
    let mut axis: Vec<&Row> = Vec::new();
    for history in histories {
        // A release that is new to the axis goes before its successor, and after all older ones.
        let mut end = axis.len();
        for row in history
            .revisions
            .iter()
            .rev()
            .filter(|row| row.is_release())
        {
            if let Some(index) = axis.iter().position(|other| other.version == row.version) {
                end = index;
            } else {
                end = axis[..end].partition_point(|other| other.sort_key() <= row.sort_key());
                axis.insert(end, row);
            }
        }
    }
    axis
}

/// Returns a chart of the core papers by release. Their newest revisions may differ, and share the last position.
pub(crate) fn overview(papers: &Histories<'_>, core: &[&str]) -> Option<Chart> {
    let timed: Vec<_> = core
        .iter()
        .filter_map(|paper| papers.get_key_value(paper))
        .collect();
    let axis = merge_releases(timed.iter().map(|(_, history)| *history));

    // The reference is the last of the releases that the most papers have.
    let reference = axis.iter().max_by_key(|row| {
        timed
            .iter()
            .filter_map(|(_, history)| history.position_of_release(row))
            .count()
    })?;
    let mut newest = timed
        .iter()
        .filter_map(|(_, history)| history.revisions.last());
    let unreleased = newest.any(|row| !row.is_release()).then_some(UNRELEASED);
    let lines = timed.into_iter().filter_map(|(paper, history)| {
        let points = history.line_over_releases(&axis, reference)?;
        Some(((*paper).to_owned(), points))
    });

    let labels = axis
        .iter()
        .map(|row| row.version.as_str())
        .chain(unreleased);
    Some(Chart {
        stem: "releases".to_owned(),
        title: "Benchmark times of the core papers by release".to_owned(),
        y_label: format!("time relative to {} (above 1 is slower)", reference.version),
        revisions: labels.map(str::to_owned).collect(),
        lines: lines.collect(),
    })
}
