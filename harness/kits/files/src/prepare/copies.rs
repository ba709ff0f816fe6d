//! Refuses the features that give the labels away.

use std::collections::BTreeMap;

use super::{Prepared, Preparer};
use crate::column::Column;

/// With fewer rows, a column could match the labels by chance.
const MIN_ROWS: usize = 10;

impl Preparer<'_> {
    /// Reports the `used` columns that repeat the labels, and removes them.
    pub(super) fn check_copies(
        &mut self,
        used: &mut Vec<usize>,
        label: usize,
        prepared: &Prepared,
    ) {
        if self.choices.keeps_copies
            || prepared.labels.len() < MIN_ROWS.max(2 * prepared.classes.len())
        {
            return;
        }

        let copies: Vec<usize> = used
            .extract_if(.., |index| {
                let column = &self.columns[*index];
                !column.is_feature
                    && (self.repeats_labels(column, prepared)
                        || self.repeats_unmerged(column, &self.columns[label])
                        || self.orders_classes(column, prepared))
            })
            .collect();
        if copies.is_empty() {
            return;
        }

        let columns = self.describe(&copies, |column| {
            let how = if column.may_identify {
                "numbers the rows class by class"
            } else {
                "repeats them"
            };
            how.to_owned()
        });
        let problem = format!(
            "the labels can be read from {columns}; drop a copy with `without=COLUMN`, or train on it with `keep=COLUMN`"
        );
        self.suggest_without(problem, &copies);
    }

    /// Returns whether a feature that a column gives has one value in each class.
    fn repeats_labels(&self, column: &Column, prepared: &Prepared) -> bool {
        let labels = prepared.labels.iter();
        if let Some(values) = column.values() {
            return is_constant_in_classes(labels.zip(self.kept(values)));
        }

        let (codes, categories) = column.classes().unwrap_or_default();
        (0..categories.len() as u32).any(|category| {
            let indicator = self.kept(&codes).map(|code| code == category);
            is_constant_in_classes(labels.clone().zip(indicator))
        })
    }

    /// Returns whether a column renames the classes that the option `positive` has merged.
    fn repeats_unmerged(&self, column: &Column, label: &Column) -> bool {
        if self.choices.positive.is_none() {
            return false;
        }
        let (labels, classes) = label.classes().unwrap_or_default();
        column.distinct(classes.len()) == Some(classes.len())
            && 2 * classes.len() <= labels.len()
            && column
                .classes()
                .is_some_and(|(codes, _)| is_constant_in_classes(labels.iter().zip(codes)))
    }

    /// Returns whether a likely identifier rises through a table that is sorted by class.
    fn orders_classes(&self, column: &Column, prepared: &Prepared) -> bool {
        column.may_identify
            && prepared.classes.len() > 1
            && prepared.labels.chunk_by(PartialEq::eq).count() == prepared.classes.len()
            && column
                .values()
                .is_some_and(|values| self.kept(values).is_sorted())
    }

    /// Returns the values in the rows that are used.
    fn kept<T: Copy>(&self, values: &[T]) -> impl Iterator<Item = T> {
        let rows = values.iter().zip(&self.is_kept);
        rows.filter_map(|(value, is_kept)| is_kept.then_some(*value))
    }
}

/// Returns whether values differ between classes, but not within any.
fn is_constant_in_classes<'a, T: Copy + PartialEq>(
    mut rows: impl Iterator<Item = (&'a u32, T)>,
) -> bool {
    let mut of_class = BTreeMap::new();
    rows.all(|(label, value)| *of_class.entry(label).or_insert(value) == value)
        && of_class
            .values()
            .any(|value| Some(value) != of_class.values().next())
}
