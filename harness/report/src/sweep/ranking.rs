//! The table of a timed run as a ranking: each problem's solvers, sorted by their time to the target.

use std::collections::BTreeMap;

use harness_core::axes::Axes;
use harness_core::manifest::SECONDS;
use harness_core::statistics::median_is_bounded;
use harness_core::timing::{Place, Ranking};
use harness_formats::summaries::{Summary, TableRow};
use serde_json::{Value, json};

use super::LEVEL;
use super::table::{Row, SweepTable};
use crate::column::three_digits;
use crate::json::json_number;
use crate::names::Medium;

/// The metrics under which the table of a sweep stores a [`Place`]. No manifest can declare a name with a space.
pub(super) const RANK: &str = "rank by time";
pub(super) const RATIO: &str = "ratio to fastest";

/// Returns the stored form of some places.
pub(super) fn rows(places: BTreeMap<&Axes, Place>) -> impl Iterator<Item = TableRow> {
    places.into_iter().flat_map(|(axes, place)| {
        let [best, worst] = place.ranks.map(f64::from);
        let entries = [(RANK, [best, best, worst]), (RATIO, place.ratio)];
        entries.map(|(metric, [median, low, high])| TableRow {
            axes: axes.clone(),
            metric: metric.to_owned(),
            y: Summary {
                n: place.pairs,
                median,
                low,
                high,
            },
        })
    })
}

/// Formats a row's rank, as in `2` or `2–3 (tie)`.
pub(super) fn format_rank(row: &Row) -> String {
    match row.values.get(RANK) {
        Some(rank) if rank.low < rank.high => format!("{}–{} (tie)", rank.low, rank.high),
        Some(rank) => rank.median.to_string(),
        None => "–".to_owned(),
    }
}

/// Formats a ratio as `2.31× [2.10, 2.55]`.
pub(super) fn format_ratio(ratio: Option<&Summary>) -> String {
    match ratio.filter(|it| it.n > 0).map(three_digits) {
        Some([ratio, low, high]) if low == high => format!("{ratio}×"),
        Some([ratio, low, high]) => format!("{ratio}× [{low}, {high}]"),
        None => "–".to_owned(),
    }
}

/// Adds a row's place to the JSON object of its time.
pub(super) fn add_place(object: &mut Value, row: &Row) {
    if let (Some(rank), Some(ratio)) = (row.values.get(RANK), row.values.get(RATIO)) {
        object["rank"] = json!(rank.median as u32);
        object["ratio"] = json_number(ratio.median);
        object["ratio_low"] = json_number(ratio.low);
        object["ratio_high"] = json_number(ratio.high);
    }
}

impl SweepTable {
    /// Returns the ranking of a timed run; `None` if it has no target or only one method.
    ///
    /// A run's total time and the last value of the target's curve are left out, because they only say where it stopped.
    pub fn ranked(&self) -> Option<Self> {
        let ranking = self.ranking.as_ref()?;
        let target = &ranking.target;
        let mut table = self.clone();
        table.is_ranked = true;
        let omitted = [target.name.as_str(), &target.metric, SECONDS];
        table.metrics.retain(|it| !omitted.contains(&it.as_str()));
        let first = [target.name.clone(), RATIO.to_owned()];
        table.metrics.splice(..0, first);

        let axes = self.axes.concat().into_iter();
        let (problem, solver) = axes.partition(|axis| ranking.problem.contains(axis));
        table.axes = [problem, solver];

        let position = |row: &Row| {
            let problem = ranking.problem_of(&row.axes);
            self.points()
                .position(|it| ranking.problem_of(it) == problem)
        };
        let median = |row: &Row, metric: &str| {
            let known = row.values.get(metric).filter(|it| it.n > 0);
            // Positive numbers sort like their bits.
            known.map_or(u64::MAX, |it| it.median.to_bits())
        };
        let key = |row: &Row| (position(row), median(row, RATIO), median(row, &target.name));
        table.rows.sort_by_cached_key(key);
        Some(table)
    }

    /// Returns what the table is ranked by, if it is the result of [`Self::ranked`].
    pub fn ranked_by(&self) -> Option<&Ranking> {
        self.ranking.as_ref().filter(|_| self.is_ranked)
    }

    /// Returns the number of first columns that name the problem in a ranked table.
    pub(crate) const fn problem_axis_count(&self) -> usize {
        self.axes[0].len()
    }

    /// Explains the times, the ratios and the ranks.
    pub(super) fn explain_ranks(&self, medium: Medium<'_>) -> String {
        let mut ranks = self.rows.iter().filter_map(|row| row.values.get(RANK));
        let Some(pairs) = ranks.clone().map(|rank| rank.n).max() else {
            return "No solver reached the target.".to_owned();
        };
        let unit = if self.is_over_rounds() {
            "round"
        } else {
            "run"
        };
        let mut text = if pairs == 1 {
            format!("Times and ratios come from a single {unit}, so the ranks ignore noise.")
        } else {
            format!("Times and ratios are medians of {pairs} paired {unit}s.")
                + &self.explain_brackets(median_is_bounded(pairs, LEVEL), medium)
        };
        text += " A ratio's brackets also allow for an arrival between two checkpoints.";
        if ranks.any(|rank| rank.low < rank.high) {
            text += " Solvers tie if noise, the checkpoints or unattributed time could reverse their order.";
        }
        text
    }
}
