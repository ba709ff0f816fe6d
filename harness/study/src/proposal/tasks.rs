//! Proposes how tasks are compared: the direction of each, and the scale of their differences.

use std::collections::BTreeSet;

use harness_core::statistics::median;

use super::Proposal;
use crate::columns::{Column, Columns, number, refined};
use crate::names::Name;

/// The names of a column that says what a score is.
const DESCRIPTIONS: &str = "metric metrics measure scoring scorer direction goal mode better maximize maximise minimize minimise";
/// The metrics that have the units of their task, or no upper limit.
const UNBOUNDED: &str = "loss losses mse rmse mae perplexity ppl regret cost time runtime seconds";
/// Tasks have different scales if their typical scores differ by more than the first factor. Scores that could be
/// fractions or percentages need the second.
const MAX_SPANS: [f64; 2] = [10.0, 1000.0];

/// Returns whether a cell such as `rmse` or `max` says that higher is better.
fn direction(header: &Name, cell: &str) -> Option<bool> {
    let name = Name::new(cell);
    if name.is("true false 1 0 yes no") {
        let is_higher = header.has("higher greater larger maximize maximise");
        (is_higher || header.has("lower smaller minimize minimise"))
            .then_some(is_higher == name.is("true 1 yes"))
    } else if name.is("max maximize maximise higher min minimize minimise lower") {
        Some(name.is("max maximize maximise higher"))
    } else {
        name.higher_is_better()
    }
}

impl Proposal {
    /// Takes the direction of metrics such as `score` from a column that says what they are. Returns its name.
    pub(super) fn choose_directions<'a>(&mut self, columns: &'a Columns) -> Option<&'a str> {
        let is_description = |column: &&Column| {
            let header = Name::new(&column.name);
            let mut known = column
                .cells()
                .map(|cell| direction(&header, cell).is_some());
            if header.has(DESCRIPTIONS) {
                known.any(|known| known)
            } else {
                column.varies() && known.all(|known| known)
            }
        };
        let is_generic = |metric: &(String, Option<bool>)| {
            metric.1.is_none() || Name::new(&metric.0).quantity() == ["score"]
        };
        if !self.metrics.iter().any(is_generic) {
            return None;
        }
        // The methods `max` and `min` describe no score.
        let is_free = |column: &&Column| {
            !self.uses(&column.name)
                || self.tasks.as_ref() == Some(&column.name)
                || Name::new(&column.name).has(DESCRIPTIONS)
        };
        let column = columns.loaded().filter(is_free).find(is_description)?;
        let (header, (descriptions, codes)) = (Name::new(&column.name), column.levels());
        let directions: Vec<Option<bool>> = descriptions
            .iter()
            .map(|value| direction(&header, &value.to_string()))
            .collect();
        let tasks = self.tasks.as_ref().and_then(|name| columns.get(name).ok());
        let (tasks, task_codes) = tasks.map_or((Vec::new(), vec![0; columns.rows]), Column::levels);
        let is_per_task = refined(&task_codes, &codes).0 == tasks.len().max(1);
        let known: BTreeSet<bool> = directions.iter().flatten().copied().collect();
        if !is_per_task {
            self.unconfirmed.extend((known.len() > 1).then(|| format!(
                "The values of {} differ in their direction, but the study has only one; give each its own column (metrics).",
                column.name
            )));
            return None;
        }
        let with = |wanted: bool| -> BTreeSet<usize> {
            let rows = task_codes.iter().zip(&codes);
            rows.filter(|(_, code)| directions[**code as usize].unwrap_or(true) == wanted)
                .map(|(task, _)| *task as usize)
                .collect()
        };
        let is_higher = with(true).len() >= with(false).len();
        let reversed: Vec<_> = with(!is_higher)
            .into_iter()
            .filter_map(|task| tasks.get(task).cloned())
            .collect();
        for metric in self.metrics.iter_mut().filter(|metric| is_generic(metric)) {
            metric.1 = Some(is_higher);
            self.reversed
                .extend((!reversed.is_empty()).then(|| (metric.0.clone(), reversed.clone())));
        }
        let unknown = descriptions
            .iter()
            .zip(&directions)
            .filter(|(_, direction)| direction.is_none());
        self.unconfirmed.extend(unknown.map(|(value, _)| {
            format!(
                "Higher values are assumed to be better where {} is {value} (metrics, reversed).",
                column.name
            )
        }));
        if self.tasks.as_ref() != Some(&column.name) {
            self.axes.retain(|axis| axis.0 != column.name);
        }
        Some(&column.name)
    }

    /// Returns whether the first metric has one sign, is never 0, and differs in scale between tasks.
    pub(super) fn has_relative_scale(&self, columns: &Columns) -> bool {
        let column = |name: Option<&String>| columns.get(name?).ok();
        let (Some(tasks), Some(metric)) = (
            column(self.tasks.as_ref()),
            column(self.metrics.first().map(|metric| &metric.0)),
        ) else {
            return false;
        };
        let (names, codes) = tasks.levels();
        let mut scores = vec![Vec::new(); names.len()];
        for (cell, task) in metric.cells().zip(codes) {
            scores[task as usize].extend(number(cell).filter(|score| score.is_finite()));
        }
        let all = || scores.iter().flatten();
        let sizes = scores
            .iter()
            .filter(|scores| !scores.is_empty())
            .map(|scores| median(scores).abs());
        let span = sizes.clone().fold(0.0, f64::max) / sizes.fold(f64::INFINITY, f64::min);
        let is_bounded = all().all(|score| (0.0..=100.0).contains(score))
            && !Name::new(&metric.name).has(UNBOUNDED);
        (all().all(|score| *score > 0.0) || all().all(|score| *score < 0.0))
            && (span > MAX_SPANS[usize::from(is_bounded)] || !self.reversed.is_empty())
    }
}
