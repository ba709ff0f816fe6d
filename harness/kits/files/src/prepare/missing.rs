//! Handles the missing values of the features and labels.

use super::Preparer;
use crate::column::Column;
use crate::missing::word_marker;

impl Preparer<'_> {
    /// Drops the rows with missing values. Unless the user asked for that, reports them, and
    /// suggests dropping the columns that would cost more than a quarter of the rows.
    pub(super) fn drop_missing(&mut self, used: &mut Vec<usize>, label: Option<usize>) {
        let encoded = self.missing_categories(used);
        let mut order = used.clone();
        order.retain(|index| encoded.binary_search(index).is_err());
        order.sort_by_key(|index| self.columns[*index].missing);

        // A row without a label is lost whichever features are used.
        let before = self.kept_row_count();
        let mut incomplete = Vec::new();
        if let Some(label) = label {
            let rows = self.columns[label].missing_rows();
            if !rows.is_empty() {
                self.drop_rows(&rows);
                incomplete.push(label);
            }
        }

        let labelled = self.kept_row_count();
        let mut remaining = labelled;
        let mut sparse = Vec::new();
        for index in order {
            let rows = self.columns[index].missing_rows();
            let lost = rows.iter().filter(|row| self.is_kept[**row]).count();
            let is_costly = lost > 0 && 4 * (remaining - lost) < 3 * labelled;
            if is_costly && !self.choices.drop_missing {
                sparse.push(index);
            } else if !rows.is_empty() {
                self.drop_rows(&rows);
                remaining -= lost;
                incomplete.push(index);
            }
        }

        if remaining < before {
            incomplete.sort_unstable();
            self.report_dropped_rows(before, &incomplete, label);
        }
        if !sparse.is_empty() {
            sparse.sort_unstable();
            let problem = format!(
                "missing values in {} would cost more than a quarter of the rows",
                self.describe(&sparse, |column| self.missing_cells(column))
            );
            self.suggest_without(problem, &sparse);
            used.retain(|index| sparse.binary_search(index).is_err());
        }
    }

    fn drop_rows(&mut self, rows: &[usize]) {
        for row in rows {
            self.is_kept[*row] = false;
        }
    }

    /// Reports how many of the rows that were kept `before` have no value in an `incomplete` column.
    fn report_dropped_rows(&mut self, before: usize, incomplete: &[usize], label: Option<usize>) {
        let dropped = before - self.kept_row_count();
        let marker = label.and_then(|label| self.columns[label].markers().next());
        let as_class = marker.map_or_else(String::new, |marker| {
            format!("; if `{marker}` is a class, list it and the others with `class=NAME`")
        });

        if self.choices.drop_missing {
            let remark = format!("dropped {dropped} of {before} rows for missing values{as_class}");
            self.remarks.push(remark);
        } else {
            let problem = format!(
                "missing values in {}; `missing=drop` drops {dropped} of {before} rows{as_class}",
                self.describe(incomplete, |column| self.missing_cells(column))
            );
            self.obstacles.add(problem, ["missing=drop"]);
        }
    }

    /// Returns the categorical features whose missing values form a category. Suggests that if one
    /// of them would otherwise cost more than a tenth of the rows.
    fn missing_categories(&mut self, used: &[usize]) -> Vec<usize> {
        let mut indices = used.to_vec();
        indices.retain(|index| {
            let column = &self.columns[*index];
            !column.is_numeric() && column.missing > 0
        });
        if indices.is_empty() {
            return indices;
        }

        let described = self.describe(&indices, |column| self.missing_cells(column));
        if self.choices.missing_as_category {
            self.remarks
                .push(format!("missing values are a category in {described}"));
            return indices;
        }

        let rows = self.is_kept.len();
        let costly_counts = rows / 10 + 1..=rows / 2;
        let is_costly = indices
            .iter()
            .any(|index| costly_counts.contains(&self.columns[*index].missing));
        if self.choices.drop_missing || !is_costly {
            return Vec::new();
        }
        let problem =
            format!("missing values in {described}; `missing=category` keeps them as a category");
        self.obstacles.add(problem, ["missing=category"]);
        indices
    }

    /// Describes the missing values of a column.
    fn missing_cells(&self, column: &Column) -> String {
        let count = column.missing;
        let unit = self.unit;
        match &column.first_missing {
            Some((line, cell)) if word_marker(cell).is_some() && !column.is_numeric() => {
                format!("{count}, first `{cell}` on {unit} {line}")
            }
            Some((line, _)) => format!("{count}, first on {unit} {line}"),
            None => count.to_string(),
        }
    }
}
