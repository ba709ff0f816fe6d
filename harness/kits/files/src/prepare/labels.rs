//! Chooses the label column and checks its classes.

use harness_cell::user_file::excerpt;

use super::{Levels, Prepared, Preparer, quoted};
use crate::column::{Column, canonical_value};
use crate::label::{
    FEW_CLASSES, ambiguity, are_labels_first, has_label_hint, has_label_name, is_attribute,
};
use crate::missing::word_marker;
use crate::names::check_spelling;
use crate::obstacles::list;

impl Preparer<'_> {
    /// Returns the index of the label column. If the user must choose, returns the likeliest.
    pub(super) fn choose_label(&mut self, mut candidates: Vec<usize>, max_classes: usize) -> usize {
        let is_guess = self.choices.label.is_none() && self.choices.threshold.is_none();
        if is_guess {
            self.suggest_outer(&mut candidates, max_classes);
            self.suggest_inner(&mut candidates, max_classes);

            let is_last_or_open = candidates.len() > 1 || candidates[0] == self.columns.len() - 1;
            if is_last_or_open && are_labels_first(self.columns, max_classes) {
                candidates.retain(|index| *index != 0);
                candidates.insert(0, 0);
            }
        }

        match candidates[..] {
            [only] => only,
            _ => self.ask_for_label(&candidates, max_classes),
        }
    }

    /// Reports that several columns could hold the labels, and returns the likeliest.
    fn ask_for_label(&mut self, candidates: &[usize], max_classes: usize) -> usize {
        let columns = self.columns;

        // Of the other columns, only one whose name suggests labels outranks the likeliest.
        let best = candidates
            .iter()
            .copied()
            .find(|&i| has_label_hint(&columns[i]) && columns[i].has_classes(max_classes))
            .unwrap_or(candidates[0]);
        let problem = ambiguity(columns, candidates);
        self.obstacles.add(problem, [self.option("label", best)]);

        // Beside several columns of classes, a measurement is no likely label unless its name says so.
        let mut likely = candidates.to_vec();
        likely.retain(|&i| columns[i].has_classes(FEW_CLASSES) || has_label_hint(&columns[i]));
        let offered = if likely.len() > 1 {
            &likely
        } else {
            candidates
        };
        let choices: Vec<String> = offered
            .iter()
            .map(|index| self.option("label", *index))
            .collect();
        self.obstacles.offer(choices);
        best
    }

    /// Prefers the last or the first column to a single candidate with too many values. Many UCI
    /// files have their labels first.
    fn suggest_outer(&self, candidates: &mut Vec<usize>, max_classes: usize) {
        let [only] = candidates[..] else {
            return;
        };
        let column = &self.columns[only];
        if has_label_name(column) || column.distinct(FEW_CLASSES.max(max_classes)).is_some() {
            return;
        }

        let outer = [self.columns.len() - 1, 0]
            .into_iter()
            .find(|index| self.columns[*index].has_classes(FEW_CLASSES));
        if let Some(index) = outer {
            candidates.insert(0, index);
        }
    }

    /// Puts the columns with a suitable number of classes first, if every candidate is continuous.
    /// Splitting one of those would leave the real labels among the features.
    fn suggest_inner(&self, candidates: &mut Vec<usize>, max_classes: usize) {
        let are_unnamed_measurements = candidates.iter().all(|index| {
            let column = &self.columns[*index];
            column.is_numeric()
                && is_continuous(column, max_classes)
                && !has_label_hint(column)
                && !has_label_name(column)
        });
        if !self.choices.classes.is_empty() || !are_unnamed_measurements {
            return;
        }

        let mut suitable: Vec<usize> = (0..self.columns.len())
            .filter(|index| self.columns[*index].has_classes(max_classes))
            .collect();
        suitable.sort_by_key(|index| is_attribute(&self.columns[*index]));
        candidates.splice(0..0, suitable);
    }

    /// Returns the label column with markers such as `None` as classes, if the user chose them or
    /// the column would otherwise have a single class. Suggests a frequent marker as a class.
    pub(super) fn with_markers_as_classes(
        &mut self,
        index: usize,
        max_classes: usize,
    ) -> Option<Column> {
        let column = &self.columns[index];
        let mut classes: Vec<&str> = column.implied_classes();
        if !classes.is_empty() {
            let names = list(classes.iter().map(|class| format!("`{class}`")));
            self.remarks
                .push(format!("read {names} as a class, not as a missing value"));
        }

        let markers: Vec<&str> = column.markers().collect();
        let is_undecided =
            classes.is_empty() && self.choices.classes.is_empty() && !self.choices.drop_missing;
        let is_often_missing = column.is_text() && column.missing > column.rows() / 10;
        if is_undecided
            && is_often_missing
            && let Some(column) = column.with_markers_as_classes(&markers)
            && column.missing == 0
            && let Some(names) = column.class_names(max_classes)
        {
            let problem = format!(
                "`{}` in column {} could be a class or a missing value; list the classes with \
                 `class=NAME`, or pass `missing=drop`",
                markers[0],
                column.shown()
            );
            self.obstacles
                .add(problem, names.iter().map(|name| class_option(name)));
            return Some(column);
        }

        let chosen = self.choices.classes.iter().chain(&self.choices.positive);
        classes.extend(chosen.filter_map(|class| word_marker(class)));
        column.with_markers_as_classes(&classes)
    }

    /// Returns the classes of the label column, and drops the rows of classes that were not chosen.
    pub(super) fn label_levels(&mut self, index: usize, max_classes: usize) -> Option<Levels> {
        let column = &self.columns[index];
        let shown = column.shown();
        if column.missing == column.rows() {
            let problem =
                format!("column {shown} has no labels; choose another with `label=COLUMN`");
            self.obstacles.add_problem(problem);
            return None;
        }

        if column.is_numeric() {
            if let Some(threshold) = self.choose_threshold(column, max_classes) {
                return Some(split_at_threshold(column, threshold));
            }
        } else if self.choices.threshold.is_some() {
            let problem =
                format!("`threshold` needs numeric labels, but column {shown} has others");
            self.obstacles.add_problem(problem);
            return None;
        }

        let Some((codes, names)) = column.classes() else {
            let problem = column
                .unreadable()
                .unwrap_or("has too many distinct values");
            self.obstacles.add_problem(format!(
                "column {shown} {problem}; choose other labels with `label=COLUMN`"
            ));
            return None;
        };
        self.select_classes(codes, names, &shown)
    }

    /// Returns the user's threshold for numeric labels. If they need one, suggests their median.
    fn choose_threshold(&mut self, column: &Column, max_classes: usize) -> Option<f64> {
        let choices = self.choices;
        let is_decided = choices.threshold.is_some()
            || !choices.classes.is_empty()
            || choices.positive.is_some();
        if is_decided || !is_continuous(column, max_classes) {
            return choices.threshold;
        }

        let shown = column.shown();
        let [low, median, high] = range_and_median(column.values()?);
        let problem = format!(
            "column {shown} is a continuous (regression) target from {low} to {high}, but \
             classes are needed; split it with `threshold=VALUE`, or choose another column \
             with `label=COLUMN`"
        );
        self.obstacles.add(problem, [format!("threshold={median}")]);
        Some(median)
    }

    /// Applies the options `class` and `positive`. Returns `None` if one names an unknown class.
    fn select_classes(
        &mut self,
        codes: Vec<u32>,
        names: Vec<String>,
        column: &str,
    ) -> Option<Levels> {
        if !self.choices.classes.is_empty() {
            let mut is_chosen = vec![false; names.len()];
            for wanted in &self.choices.classes {
                is_chosen[self.find_class(wanted, &names, column)?] = true;
            }
            self.is_kept = codes.iter().map(|code| is_chosen[*code as usize]).collect();
            let dropped = codes.len() - self.kept_row_count();
            self.remarks
                .push(format!("dropped {dropped} rows of other classes"));
        }

        let Some(wanted) = &self.choices.positive else {
            return Some((codes, names));
        };
        let positive = self.find_class(wanted, &names, column)?;
        let codes = codes
            .iter()
            .map(|code| u32::from(*code as usize == positive));
        let name = &names[positive];
        Some((codes.collect(), vec![format!("not {name}"), name.clone()]))
    }

    /// Returns the index of a class that the user named, or reports that the column lacks it.
    fn find_class(&mut self, wanted: &str, names: &[String], column: &str) -> Option<usize> {
        let wanted = canonical_value(wanted);
        let code = names.iter().position(|name| *name == wanted);
        if code.is_none() {
            let wanted = excerpt(&wanted);
            let names = quoted(names);
            self.obstacles.add_problem(format!(
                "column {column} has no class `{wanted}`; it has {names}"
            ));
        }
        code
    }

    /// Reports too few or too many classes, and classes that differ only in spelling.
    pub(super) fn check_classes(&mut self, prepared: &Prepared, max_classes: usize) {
        let names = &prepared.classes;
        // Among many classes, the user must first choose some.
        if names.len() <= 2 * max_classes + 1
            && let Err(problem) = check_spelling(names.iter().map(String::as_str))
        {
            return self.obstacles.add_problem(problem);
        }
        if (2..=max_classes).contains(&names.len()) {
            return;
        }
        if prepared.labels.is_empty() {
            let problem =
                "no row is left; drop the columns with many missing values with `without=COLUMN`";
            return self.obstacles.add_problem(problem.to_owned());
        }

        let expected = if max_classes == 2 {
            "2".to_owned()
        } else {
            format!("2 to {max_classes}")
        };
        let problem = format!(
            "expected {expected} classes, found {} in column {} ({})",
            names.len(),
            prepared.label_column,
            quoted(names)
        );
        if !self.choices.classes.is_empty() {
            return self.obstacles.add_problem(problem);
        }
        if names.len() < 2 {
            let problem = format!("{problem}; choose another column with `label=COLUMN`");
            return self.obstacles.add_problem(problem);
        }

        // A class of one row cannot be in both the training and the test set.
        let largest: Vec<&str> = recurring_classes(prepared).take(max_classes).collect();
        if largest.len() < 2 {
            let mut columns = 0..self.columns.len();
            let other = columns.rfind(|index| self.columns[*index].has_classes(max_classes));
            let option = other.map_or_else(
                || "label=COLUMN".to_owned(),
                |index| self.option("label", index),
            );
            return self.obstacles.add_problem(format!(
                "{problem}; too few of its values repeat, so choose another column, as with `{option}`"
            ));
        }

        self.obstacles.add(
            format!("{problem}; keep some with `class=NAME`, set one against the rest with `positive=NAME`, or choose another column with `label=COLUMN`"),
            largest.into_iter().map(class_option),
        );
    }
}

/// Returns the names of the classes that have several rows, the largest first.
fn recurring_classes(prepared: &Prepared) -> impl Iterator<Item = &str> {
    let mut sizes: Vec<(usize, &String)> = prepared.classes.iter().map(|name| (0, name)).collect();
    for label in &prepared.labels {
        sizes[*label as usize].0 += 1;
    }
    sizes.retain(|(size, _)| *size > 1);
    sizes.sort_by_key(|(size, _)| std::cmp::Reverse(*size));
    sizes.into_iter().map(|(_, name)| name.as_str())
}

/// Splits a numeric column into the values up to a threshold and those above it.
fn split_at_threshold(column: &Column, threshold: f64) -> Levels {
    let values = column.values().unwrap_or_default();
    let codes = values.iter().map(|value| u32::from(*value > threshold));
    let names = vec![format!("≤ {threshold}"), format!("> {threshold}")];
    (codes.collect(), names)
}

fn class_option(name: &str) -> String {
    format!("class={}", name.replace(char::is_control, "?"))
}

/// Returns whether a numeric column looks like a regression target rather than `max_classes` classes.
fn is_continuous(column: &Column, max_classes: usize) -> bool {
    if column.distinct(max_classes).is_some() {
        return false;
    }
    let values = column.values().unwrap_or_default();
    let limit = FEW_CLASSES.min(column.rows() / 2);
    column.distinct(limit).is_none() || values.iter().any(|value| value.fract().abs() > 0.0)
}

/// Returns the minimum, a median that is below the maximum, and the maximum.
fn range_and_median(values: &[f64]) -> [f64; 3] {
    let mut sorted: Vec<f64> = values.iter().copied().filter(|v| !v.is_nan()).collect();
    sorted.sort_by(f64::total_cmp);
    let high = sorted[sorted.len() - 1];
    let below = sorted.partition_point(|value| *value < high);
    let middle = ((sorted.len() - 1) / 2).min(below.saturating_sub(1));
    [sorted[0], sorted[middle], high]
}
