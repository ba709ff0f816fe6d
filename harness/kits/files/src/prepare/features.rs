//! Chooses the columns that can be features, and reports the others.

use harness_cell::user_file::excerpt;

use super::{MAX_CATEGORIES, Preparer};
use crate::column::Column;
use crate::number::{amount, unsupported_notation};
use crate::obstacles::list;
use crate::options::DecimalSign;

/// This many distinct values can be categories even in a short table.
const FEW_CATEGORIES: usize = 10;

/// The indices of the feature columns, grouped by what prevents their use.
#[derive(Default)]
struct ColumnGroups {
    usable: Vec<usize>,
    /// Columns without any value that can be read.
    unreadable: Vec<usize>,
    /// Numbers with a few cells of text.
    mixed: Vec<usize>,
    /// Numbers in a notation that is not read.
    misspelt: Vec<usize>,
    /// Text with too many distinct values.
    free_text: Vec<usize>,
}

impl Preparer<'_> {
    /// Returns the indices of the numeric and categorical feature columns, and reports the others.
    pub(super) fn usable_features(&mut self, label: Option<usize>) -> Vec<usize> {
        let groups = self.group_columns(label);
        self.report_mixed(&groups.mixed);
        self.report_notation(&groups.misspelt);
        self.report_unusable("cannot use", &groups.unreadable, |column| {
            column.unreadable().unwrap_or("has no values").to_owned()
        });
        self.report_unusable(
            "too many distinct text values to encode in",
            &groups.free_text,
            example,
        );
        groups.usable
    }

    /// Groups the feature columns. Those with formatted numbers are reported instead.
    fn group_columns(&mut self, label: Option<usize>) -> ColumnGroups {
        let mut groups = ColumnGroups::default();
        for (index, column) in self.columns.iter().enumerate() {
            if Some(index) == label {
                continue;
            }

            let group = if column.is_numeric() {
                &mut groups.usable
            } else if column.first_text.is_none() {
                &mut groups.unreadable
            } else if self.suggest_thousands(column) {
                continue;
            } else if column.is_mostly_text_or_repeats() && has_few_values(column) {
                &mut groups.usable
            } else if has_unsupported_notation(column) {
                &mut groups.misspelt
            } else if column.is_mostly_text_or_repeats() {
                &mut groups.free_text
            } else {
                &mut groups.mixed
            };
            group.push(index);
        }
        groups
    }

    /// Reports numeric columns with text. If it starts on the same line in several, blames that line.
    fn report_mixed(&mut self, indices: &[usize]) {
        let unit = self.unit;
        let mut lines = Vec::new();
        let mut errors = Vec::new();
        for column in indices.iter().map(|index| &self.columns[*index]) {
            if let Some((line, cell)) = &column.first_text {
                lines.push(*line);
                errors.push(column.parse_error(unit, *line, cell));
            }
        }

        if let [line, _, ..] = lines[..]
            && lines.iter().all(|other| *other == line)
        {
            let problem = format!(
                "{unit} {line} has text in numeric {}; if it is not data, delete it",
                self.describe(indices, example)
            );
            self.obstacles.add_problem(problem);
        } else if !indices.is_empty() {
            let problem = format!("{}; correct the file or drop the column", list(errors));
            self.suggest_without(problem, indices);
        }
    }

    fn report_unusable(&mut self, problem: &str, indices: &[usize], detail: fn(&Column) -> String) {
        if !indices.is_empty() {
            let problem = format!("{problem} {}", self.describe(indices, detail));
            self.suggest_without(problem, indices);
        }
    }

    /// Reports columns of numbers in a notation that is not read. They hold data, so dropping them is not suggested.
    fn report_notation(&mut self, indices: &[usize]) {
        if let [first, others @ ..] = indices
            && let Some((line, cell)) = &self.columns[*first].first_text
        {
            let mut problem = self.columns[*first].parse_error(self.unit, *line, cell);
            if !others.is_empty() {
                problem = format!(
                    "{problem}, and also correct {}",
                    self.describe(others, example)
                );
            }
            self.obstacles.add_problem(problem);
        }
    }

    /// Reports a column of formatted numbers, such as `$19,000`, and returns whether it is one.
    fn suggest_thousands(&mut self, column: &Column) -> bool {
        if column.is_nominal {
            return false;
        }

        let cell = column.first_text.as_ref().map_or("", |(_, cell)| cell);
        let (_, words) = column.classes().unwrap_or_default();
        let options: Vec<String> = [DecimalSign::Comma, DecimalSign::Point]
            .into_iter()
            .filter(|sign| amount(cell, *sign).is_some() && are_numbers(&words, *sign))
            .map(|sign| format!("thousands={}", sign.name()))
            .collect();
        let Some(likeliest) = options.first() else {
            return false;
        };

        let problem = format!(
            "column {} has formatted numbers such as `{}`; name the sign that groups thousands with `thousands=SIGN`",
            column.shown(),
            excerpt(cell)
        );
        self.obstacles.add(problem, [likeliest]);
        if options.len() > 1 {
            self.obstacles.offer(options);
        }
        true
    }

    /// Notes the categorical features that are encoded, or asks the user what to do with them.
    pub(super) fn check_categories(&mut self, used: &[usize]) {
        let mut categorical = used.to_vec();
        categorical.retain(|index| !self.columns[*index].is_numeric());
        if categorical.is_empty() {
            return;
        }

        if self.choices.one_hot {
            let names = categorical.iter().map(|index| self.columns[*index].shown());
            self.remarks
                .push(format!("one-hot encoded {}", list(names)));
        } else {
            let problem = format!(
                "categorical {}; encode with `categories=one-hot`, or drop with `without=COLUMN`",
                self.describe(&categorical, example)
            );
            self.obstacles.add(problem, ["categories=one-hot"]);
        }
    }
}

/// Returns whether a column's values recur often enough to be categories.
fn has_few_values(column: &Column) -> bool {
    let rows = column.rows();
    column
        .distinct(MAX_CATEGORIES)
        .is_some_and(|count| count <= (rows / 2).max(FEW_CATEGORIES) && count < rows)
}

/// Returns whether all words are numbers or missing, if this sign groups thousands.
fn are_numbers(words: &[String], thousands: DecimalSign) -> bool {
    words.iter().all(|word| {
        word.is_empty() || word.parse::<f64>().is_ok() || amount(word, thousands).is_some()
    })
}

/// Returns whether a column's first text is a number such as `(0.742)`.
fn has_unsupported_notation(column: &Column) -> bool {
    let first = column.first_text.as_ref();
    first.is_some_and(|(_, cell)| unsupported_notation(cell).is_some())
}

/// Returns a text value of a column, for messages.
fn example(column: &Column) -> String {
    match &column.first_text {
        Some((_, cell)) => format!("`{}`, …", excerpt(cell)),
        None => "numeric".to_owned(),
    }
}
