//! Proposes how tasks are compared: the direction of each, and the scale of their differences.

use std::collections::BTreeSet;

use harness_core::statistics::median;

use super::Proposal;
use crate::columns::{Column, Columns, number, refine};
use crate::names::Name;

/// The names of a column that says what a score is.
const DESCRIPTIONS: &str = "metric metrics measure scoring scorer direction goal mode better maximize maximise minimize minimise";
/// The metrics that have the units of their task, or no upper limit.
const UNBOUNDED: &str = "loss losses mse rmse mae perplexity ppl regret cost time runtime seconds";
/// Tasks have different scales if their typical scores differ by more than this factor.
const MAX_SPAN: f64 = 10.0;
/// The same for scores that could be fractions or percentages.
const MAX_BOUNDED_SPAN: f64 = 1000.0;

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

/// Returns whether a column says what the scores beside it are.
fn is_description(column: &Column) -> bool {
    let header = Name::new(&column.name);
    let has_direction = |cell| direction(&header, cell).is_some();
    if header.has(DESCRIPTIONS) {
        column.cells().any(has_direction)
    } else {
        column.varies() && column.cells().all(has_direction)
    }
}

/// Returns whether a metric's name leaves its direction open.
fn is_generic(name: &str, higher_is_better: Option<bool>) -> bool {
    higher_is_better.is_none() || Name::new(name).quantity() == ["score"]
}

impl Proposal {
    /// Returns the column that says what the scores are, if some metric's name does not.
    fn description_column<'a>(&self, columns: &'a Columns) -> Option<&'a Column> {
        if !self
            .metrics
            .iter()
            .any(|(name, direction)| is_generic(name, *direction))
        {
            return None;
        }

        columns.loaded().find(|column| {
            // The methods `max` and `min` describe no score.
            let is_free = !self.uses(&column.name)
                || self.tasks.as_ref() == Some(&column.name)
                || Name::new(&column.name).has(DESCRIPTIONS);
            is_free && is_description(column)
        })
    }

    /// Takes the direction of metrics such as `score` from a column that says what they are. Returns its name.
    pub(super) fn choose_directions<'a>(&mut self, columns: &'a Columns) -> Option<&'a str> {
        let column = self.description_column(columns)?;
        let header = Name::new(&column.name);
        let (descriptions, codes) = column.levels();
        let directions: Vec<Option<bool>> = descriptions
            .iter()
            .map(|value| direction(&header, &value.to_string()))
            .collect();

        let tasks = self.tasks.as_ref().and_then(|name| columns.get(name).ok());
        let (tasks, task_codes) = tasks.map_or((Vec::new(), vec![0; columns.rows]), Column::levels);
        let is_per_task = refine(&task_codes, &codes).count == tasks.len().max(1);
        if !is_per_task {
            if directions.contains(&Some(true)) && directions.contains(&Some(false)) {
                self.unconfirmed.push(format!("The values of {} differ in their direction, but the study has only one; give each its own column (metrics).", column.name));
            }
            return None;
        }

        // The direction of most tasks becomes that of the metric.
        let mut higher = BTreeSet::new();
        let mut lower = BTreeSet::new();
        for (&task, &code) in task_codes.iter().zip(&codes) {
            match directions[code as usize] {
                Some(false) => lower.insert(task as usize),
                Some(true) | None => higher.insert(task as usize),
            };
        }
        let is_higher = higher.len() >= lower.len();
        let minority = if is_higher { lower } else { higher };
        let reversed: Vec<_> = minority
            .into_iter()
            .filter_map(|task| tasks.get(task).cloned())
            .collect();

        for (name, direction) in &mut self.metrics {
            if is_generic(name, *direction) {
                *direction = Some(is_higher);
                if !reversed.is_empty() {
                    self.reversed.push((name.clone(), reversed.clone()));
                }
            }
        }

        for (value, direction) in descriptions.iter().zip(&directions) {
            if direction.is_none() {
                self.unconfirmed.push(format!("Higher values are assumed to be better where {} is {value} (metrics, reversed).", column.name));
            }
        }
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
        let max_span = if is_bounded {
            MAX_BOUNDED_SPAN
        } else {
            MAX_SPAN
        };

        let has_one_sign = all().all(|score| *score > 0.0) || all().all(|score| *score < 0.0);
        has_one_sign && (span > max_span || !self.reversed.is_empty())
    }
}
