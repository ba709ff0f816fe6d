//! The charts of the history. They have no confidence bands, which would overlap; the tables give the intervals.

use std::collections::BTreeSet;

use super::{Histories, PaperHistory, Row};
use crate::chart::{Chart, ChartPoint};

/// The number of commit hashes that fit below a chart.
const MAX_HASHES: usize = 7;

/// A label for the newest revision that is short enough to leave space for the release before it.
const LAST: &str = "last";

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
        let linked = (0..levels.len()).filter(is_linked);
        linked
            .map(|index| (index, [levels[index].1 / unit; 3]))
            .collect()
    }

    /// Returns a line for each part of the history that no comparison links to the newest revision, as after a squash.
    fn unlinked_lines(&self) -> Vec<(String, Vec<ChartPoint>)> {
        let (mut lines, mut starts) = (Vec::new(), BTreeSet::new());
        for (end, row) in self.revisions.iter().enumerate().rev() {
            let points = self.line(|_| true, end, end);
            if starts.insert(points[0].0) && starts.len() > 1 && points.len() > 1 {
                lines.push((format!("all, relative to {}", row.version), points));
            }
        }
        lines
    }

    /// Returns a chart with a line for each group of benchmarks.
    fn chart(&self, paper: &str) -> Chart {
        fn group(name: &str) -> &str {
            name.split('/').next().unwrap_or_default()
        }
        let newest = self.revisions.len() - 1;
        let baselines = self
            .since_baseline()
            .filter_map(|(_, commit, _)| self.position(commit));
        let first_linked = || self.line(|_| true, newest, newest)[0].0;
        let baseline = baselines.min().unwrap_or_else(first_linked);
        let groups: BTreeSet<&str> = self.newest().map(|(name, _)| group(name)).collect();
        let line = |own: &str| {
            (
                own.to_owned(),
                self.line(|name| group(name) == own, baseline, newest),
            )
        };
        let mut lines: Vec<_> = groups.into_iter().map(line).collect();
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
            LAST.clone_into(&mut revisions[newest]);
        }
        Chart {
            stem: format!("history-{paper}"),
            title: format!("Benchmark times of {paper} by revision"),
            y_label,
            revisions,
            lines,
        }
    }
}

/// Returns a chart for each paper.
pub(crate) fn paper_charts(papers: &Histories<'_>) -> Vec<Chart> {
    papers
        .iter()
        .map(|(paper, history)| history.chart(paper))
        .collect()
}

/// Returns a chart of the core papers by release. Their newest revisions may differ, and share the last position.
pub(crate) fn overview(papers: &Histories<'_>, core: &[&str]) -> Option<Chart> {
    let timed = || core.iter().filter_map(|paper| papers.get_key_value(paper));
    let mut axis: Vec<&Row> = Vec::new();
    for (_, history) in timed() {
        // A release that is new to the axis goes before its successor, and after all older days.
        let mut end = axis.len();
        for row in history
            .revisions
            .iter()
            .rev()
            .filter(|row| row.is_release())
        {
            let known = axis.iter().position(|it| it.revision == row.revision);
            end = known.unwrap_or_else(|| axis[..end].partition_point(|it| it.date <= row.date));
            if known.is_none() {
                axis.insert(end, row);
            }
        }
    }
    // The reference is the last of the releases that the most papers have.
    let having = |row: &Row| {
        timed()
            .filter_map(|(_, it)| it.position(&row.revision))
            .count()
    };
    let reference = axis.iter().max_by_key(|row| having(row))?;
    let lines = timed().filter_map(|(paper, history)| {
        let own = history.position(&reference.revision)?;
        let on_axis = |(index, ratio): ChartPoint| {
            let commit = &history.revisions[index].revision;
            let release = axis.iter().position(|row| row.revision == *commit);
            let last = (index + 1 == history.revisions.len()).then_some(axis.len());
            Some((release.or(last)?, ratio))
        };
        let points = history.line(|_| true, own, own).into_iter();
        Some(((*paper).to_owned(), points.filter_map(on_axis).collect()))
    });
    let labels = axis.iter().map(|row| row.version.as_str()).chain([LAST]);
    Some(Chart {
        stem: "releases".to_owned(),
        title: "Benchmark times of the core papers by release".to_owned(),
        y_label: format!("time relative to {} (above 1 is slower)", reference.version),
        revisions: labels.map(str::to_owned).collect(),
        lines: lines.collect(),
    })
}
