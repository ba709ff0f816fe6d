//! Chooses the label column and checks its classes.

use harness_cell::user_file::excerpt;

use super::{Levels, Prepared, Preparer, quoted};
use crate::column::{Column, canonical_value, check_spelling};
use crate::label::{
    FEW_CLASSES, ambiguity, are_labels_first, has_label_hint, is_attribute, is_label_name,
};
use crate::number::word_marker;
use crate::obstacles::list;

impl Preparer<'_> {
    pub(super) fn choose_label(&mut self, mut candidates: Vec<usize>, max_classes: usize) -> usize {
        let columns = self.columns;
        let fits = |index: &usize, max_classes| columns[*index].distinct(max_classes) >= Some(2);
        let is_guess = self.choices.label.is_none() && self.choices.threshold.is_none();
        // Many UCI files have their labels first.
        if let [only] = candidates[..]
            && is_guess
            && !self.columns[only]
                .name
                .as_deref()
                .is_some_and(is_label_name)
            && self.columns[only]
                .distinct(FEW_CLASSES.max(max_classes))
                .is_none()
        {
            let mut outer_columns = [self.columns.len() - 1, 0].into_iter();
            let other = outer_columns.find(|index| fits(index, FEW_CLASSES));
            candidates.splice(0..0, other);
        }
        if is_guess {
            self.suggest_inner(&mut candidates, max_classes);
        }
        let last = self.columns.len() - 1;
        let is_last_or_open = candidates.len() > 1 || candidates[0] == last;
        if is_guess && is_last_or_open && are_labels_first(self.columns, max_classes) {
            self.suggest_first(&mut candidates, max_classes);
        }
        if candidates.len() == 1 {
            return candidates[0];
        }
        // Of the other columns, only one whose name suggests labels outranks the likeliest.
        let mut named = candidates
            .iter()
            .filter(|index| has_label_hint(&self.columns[**index]));
        let best = named.find(|index| fits(index, max_classes));
        let best = *best.unwrap_or(&candidates[0]);
        let problem = ambiguity(self.columns, &candidates);
        self.obstacles.add(problem, [self.option("label", best)]);
        // Beside several columns of classes, a measurement is no likely label unless its name says so.
        let is_likely =
            |index: &usize| fits(index, FEW_CLASSES) || has_label_hint(&self.columns[*index]);
        if candidates.iter().filter(|index| is_likely(index)).count() > 1 {
            candidates.retain(is_likely);
        }
        let choices: Vec<String> = candidates
            .iter()
            .map(|index| self.option("label", *index))
            .collect();
        self.obstacles.offer(choices);
        best
    }

    /// Puts the columns with a suitable number of classes first, if every candidate is continuous.
    /// Splitting one of those would leave the real labels among the features.
    fn suggest_inner(&self, candidates: &mut Vec<usize>, max_classes: usize) {
        let is_unnamed_measurement = |index: &usize| {
            let column = &self.columns[*index];
            column.is_numeric()
                && is_continuous(column, max_classes)
                && !has_label_hint(column)
                && !column.name.as_deref().is_some_and(is_label_name)
        };
        if !self.choices.classes.is_empty() || !candidates.iter().all(is_unnamed_measurement) {
            return;
        }
        let fits = |index: &usize| self.columns[*index].distinct(max_classes) >= Some(2);
        let mut suitable: Vec<usize> = (0..self.columns.len()).filter(fits).collect();
        suitable.sort_by_key(|index| is_attribute(&self.columns[*index]));
        candidates.splice(0..0, suitable);
    }

    /// Makes the first column the likeliest label. If the table can be read as it is, only adds a note.
    fn suggest_first(&mut self, candidates: &mut Vec<usize>, max_classes: usize) {
        let likeliest = &self.columns[candidates[0]];
        let is_usable = likeliest.distinct(max_classes) >= Some(2)
            || !likeliest.implied_classes().is_empty()
            || !self.choices.classes.is_empty();
        let needs_encoding = !self.choices.one_hot && self.columns[0].is_text();
        if candidates.len() == 1 && is_usable && !needs_encoding {
            self.remarks.push(format!(
                "if the labels are in the first column, pass `{}`",
                self.option("label", 0)
            ));
        } else {
            candidates.retain(|index| *index != 0);
            candidates.insert(0, 0);
        }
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
        if classes.is_empty()
            && self.choices.classes.is_empty()
            && !self.choices.drop_missing
            && column.is_text()
            && column.missing > column.rows() / 10
            && let Some(column) = column.with_markers_as_classes(&markers)
            && column.missing == 0
            && let Some((_, names)) = column.distinct(max_classes).and_then(|_| column.classes())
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
        let values = column.values().filter(|_| column.is_numeric());
        let threshold = match (self.choices.threshold, values) {
            (Some(_), None) => {
                let problem =
                    format!("`threshold` needs numeric labels, but column {shown} has others");
                self.obstacles.add_problem(problem);
                return None;
            }
            (None, Some(values))
                if self.choices.classes.is_empty()
                    && self.choices.positive.is_none()
                    && is_continuous(column, max_classes) =>
            {
                let [low, median, high] = range_and_median(values);
                let problem = format!(
                    "column {shown} is a continuous (regression) target from {low} to {high}, but \
                     classes are needed; split it with `threshold=VALUE`, or choose another column \
                     with `label=COLUMN`"
                );
                self.obstacles.add(problem, [format!("threshold={median}")]);
                Some(median)
            }
            (given, _) => given,
        };
        if let Some((threshold, values)) = threshold.zip(values) {
            let codes = values.iter().map(|value| u32::from(*value > threshold));
            let names = vec![format!("≤ {threshold}"), format!("> {threshold}")];
            return Some((codes.collect(), names));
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
        if !self.choices.classes.is_empty() {
            let mut is_chosen = vec![false; names.len()];
            for wanted in &self.choices.classes {
                is_chosen[self.find_class(wanted, &names, &shown)?] = true;
            }
            self.is_kept = codes.iter().map(|code| is_chosen[*code as usize]).collect();
            let dropped = codes.len() - self.kept_row_count();
            self.remarks
                .push(format!("dropped {dropped} rows of other classes"));
        }
        let Some(wanted) = &self.choices.positive else {
            return Some((codes, names));
        };
        let positive = self.find_class(wanted, &names, &shown)?;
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
            let (wanted, names) = (excerpt(&wanted), quoted(names));
            self.obstacles.add_problem(format!(
                "column {column} has no class `{wanted}`; it has {names}"
            ));
        }
        code
    }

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
        let mut sizes: Vec<(usize, &String)> = names.iter().map(|name| (0, name)).collect();
        for label in &prepared.labels {
            sizes[*label as usize].0 += 1;
        }
        sizes.sort_by_key(|(size, _)| std::cmp::Reverse(*size));
        let largest = sizes.iter().take(max_classes);
        self.obstacles.add(
            format!("{problem}; keep some with `class=NAME`, set one against the rest with `positive=NAME`, or choose another column with `label=COLUMN`"),
            largest.map(|(_, name)| class_option(name)),
        );
    }
}

fn class_option(name: &str) -> String {
    format!("class={}", name.replace(char::is_control, "?"))
}

/// Returns whether a numeric column looks like a regression target rather than `max_classes` classes.
fn is_continuous(column: &Column, max_classes: usize) -> bool {
    let mut values = column.values().unwrap_or_default().iter();
    column.distinct(max_classes).is_none()
        && (column
            .distinct(FEW_CLASSES.min(column.rows() / 2))
            .is_none()
            || values.any(|value| value.fract().abs() > 0.0))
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
