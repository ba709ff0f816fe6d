//! Turns a table into numeric features and class labels. If that needs a decision, every obstacle is
//! reported at once, with options that resolve them all.

mod labels;

use std::collections::BTreeMap;
use std::mem::take;

use harness_cell::user_file::excerpt;

use crate::column::Column;
use crate::label::is_label_name;
use crate::limits::{check_shape, check_table};
use crate::number::{ungrouped, unsupported_notation, word_marker};
use crate::obstacles::{Obstacles, list};
use crate::options::DecimalSign;
use crate::table::{Table, retain};

/// The maximum number of categories in a column that is one-hot encoded.
const MAX_CATEGORIES: usize = 100;

/// The user's decisions on how a table becomes features and labels.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Preparation {
    /// The label column: its name, or its number from 1.
    pub label: Option<String>,
    /// Whether a categorical column becomes one 0/1 column per category, or a single one for two categories.
    pub one_hot: bool,
    /// Whether rows with a missing value are dropped.
    pub drop_missing: bool,
    /// Whether the missing values of a categorical feature form a category of their own.
    pub missing_as_category: bool,
    /// Splits a numeric target into two classes: up to this value, and above it.
    pub threshold: Option<f64>,
    /// The classes whose rows are kept; all if empty. A marker such as `None` is a class if it is listed.
    pub classes: Vec<String>,
    /// The class that is set against all others.
    pub positive: Option<String>,
    /// The columns whose numbers are names of categories: their names, or their numbers from 1.
    pub categorical: Vec<String>,
}

/// Features and labels.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Prepared {
    /// The features, column by column.
    pub features: Vec<Vec<f64>>,
    /// Each row's index into `classes`.
    pub labels: Vec<u32>,
    /// The sorted class names.
    pub classes: Vec<String>,
    /// The label column's name or number, for messages.
    pub label_column: String,
    /// Notes for the user on how the file was read.
    pub remarks: Vec<String>,
}

/// Each row's index into a list of names, and that list.
type Levels = (Vec<u32>, Vec<String>);

/// The state of one preparation.
struct Preparer<'a> {
    columns: &'a [Column],
    unit: &'static str,
    choices: &'a Preparation,
    /// Whether each row is used.
    is_kept: Vec<bool>,
    /// The number of columns with each lower-case name.
    name_counts: BTreeMap<String, usize>,
    obstacles: Obstacles,
    remarks: Vec<String>,
}

impl Table<'_> {
    /// Returns the features and labels. `max_classes` is `None` for data without labels.
    ///
    /// # Errors
    /// Everything that prevents the table from being used.
    pub fn prepare(
        mut self,
        choices: &Preparation,
        max_classes: Option<usize>,
    ) -> Result<Prepared, Obstacles> {
        for wanted in &choices.categorical {
            let index = self.place_of(wanted, "categorical")?;
            self.columns[index].is_nominal = true;
        }
        let (obstacles, remarks) = (take(&mut self.obstacles), take(&mut self.remarks));
        let mut preparer = Preparer::new(&self, choices, obstacles, remarks);
        let (mut label, mut levels) = (None, None);
        if let Some(max_classes) = max_classes {
            let candidates = self.label_candidates(choices.label.as_deref())?;
            let index = preparer.choose_label(candidates, max_classes);
            let with_markers = preparer.with_markers_as_classes(index, max_classes);
            let (obstacles, mut remarks) = (preparer.obstacles, preparer.remarks);
            if let Some(column) = with_markers {
                self.columns[index] = column;
            }
            remarks.extend(self.convert_nominal(index, choices.one_hot));
            preparer = Preparer::new(&self, choices, obstacles, remarks);
            (label, levels) = (Some(index), preparer.label_levels(index, max_classes));
        }
        let mut used = preparer.usable_features(label, levels.as_ref());
        preparer.drop_missing(&mut used, label.filter(|_| levels.is_some()));
        let mut prepared = Prepared::default();
        if let (Some(label), Some(levels), Some(max_classes)) = (label, levels, max_classes) {
            prepared.label_column = self.columns[label].shown();
            (prepared.labels, prepared.classes) = kept_levels(levels, &preparer.is_kept);
            preparer.check_classes(&prepared, max_classes);
        }
        preparer.check_categories(&used);
        if !preparer.obstacles.is_empty() {
            return Err(preparer.obstacles);
        }
        let is_kept = preparer.is_kept;
        prepared.remarks = preparer.remarks;
        let rows = is_kept.iter().filter(|is_kept| **is_kept).count();
        let width = |index: &usize| match &self.columns[*index] {
            column if column.is_numeric() => 1,
            column => column.distinct(MAX_CATEGORIES).unwrap_or_default(),
        };
        check_shape(rows, used.iter().map(width).sum())?;
        let categorical = used.iter();
        let categorical = categorical.filter(|index| !self.columns[**index].is_numeric());
        check_table(rows, categorical.map(width).sum())?;
        retain(&mut self.columns, |index| {
            used.binary_search(&index).is_ok()
        });
        for column in self.columns {
            prepared.features.extend(encode(column, &is_kept));
        }
        Ok(prepared)
    }

    /// Turns the features that are declared nominal into categories. Without `one_hot`, returns a note instead.
    fn convert_nominal(&mut self, label: usize, one_hot: bool) -> Option<String> {
        let mut names = Vec::new();
        for (index, column) in self.columns.iter_mut().enumerate() {
            if index == label || !column.is_nominal {
                continue;
            }
            if one_hot {
                column.convert_to_categories();
            } else if column.is_numeric() && column.distinct(2).is_none() {
                names.push(column.shown());
            }
        }
        let names = list(names);
        (!names.is_empty()).then(|| {
            format!("read the nominal {names} as numbers; `categories=one-hot` encodes them")
        })
    }
}

impl<'a> Preparer<'a> {
    fn new(
        table: &'a Table<'_>,
        choices: &'a Preparation,
        obstacles: Obstacles,
        remarks: Vec<String>,
    ) -> Self {
        let mut name_counts = BTreeMap::new();
        for name in table.columns.iter().flat_map(|column| &column.name) {
            *name_counts.entry(name.to_ascii_lowercase()).or_default() += 1;
        }
        Self {
            columns: &table.columns,
            unit: table.unit,
            choices,
            is_kept: vec![true; table.rows()],
            name_counts,
            obstacles,
            remarks,
        }
    }

    /// Formats an option that selects a column.
    fn option(&self, name: &str, index: usize) -> String {
        let column = &self.columns[index];
        let selector = column.selector();
        if self.name_counts.get(&selector.to_ascii_lowercase()) > Some(&1) {
            return format!("{name}={}", column.place);
        }
        format!("{name}={selector}")
    }

    /// Adds a problem that dropping these columns resolves.
    fn suggest_without(&mut self, problem: String, indices: &[usize]) {
        let options = indices.iter().map(|index| self.option("without", *index));
        let options: Vec<String> = options.collect();
        self.obstacles.add(problem, options);
    }

    /// Lists columns for a message, each with a detail in parentheses.
    fn describe(&self, indices: &[usize], detail: impl Fn(&Column) -> String) -> String {
        let columns = indices.iter().map(|index| &self.columns[*index]);
        let listed = list(columns.map(|column| format!("{} ({})", column.shown(), detail(column))));
        let plural = if indices.len() == 1 { "" } else { "s" };
        format!("column{plural} {listed}")
    }

    fn kept_row_count(&self) -> usize {
        self.is_kept.iter().filter(|is_kept| **is_kept).count()
    }

    /// Returns the indices of the numeric and categorical feature columns, and reports the others.
    fn usable_features(&mut self, label: Option<usize>, levels: Option<&Levels>) -> Vec<usize> {
        let [
            mut used,
            mut unreadable,
            mut mixed,
            mut misspelt,
            mut free_text,
            mut copies,
        ] = [const { Vec::new() }; 6];
        let is_refused = !self.obstacles.is_empty();
        for (index, column) in self.columns.iter().enumerate() {
            let is_copy = || levels.is_some_and(|levels| is_copy_of(column, levels));
            let is_categorical =
                |count: usize| count <= (column.rows() / 2).max(10) && count < column.rows();
            let has_few_values = || column.distinct(MAX_CATEGORIES).is_some_and(is_categorical);
            let group = if Some(index) == label {
                continue;
            } else if column.is_numeric() {
                let is_named = column.name.as_deref().is_some_and(is_label_name);
                if is_refused && is_named && is_copy() {
                    &mut copies
                } else {
                    &mut used
                }
            } else if column.first_text.is_none() {
                &mut unreadable
            } else if self.suggest_thousands(column) {
                continue;
            } else if has_unsupported_notation(column)
                && !(column.is_mostly_text_or_repeats() && has_few_values())
            {
                &mut misspelt
            } else if !column.is_mostly_text_or_repeats() {
                &mut mixed
            } else if !has_few_values() {
                &mut free_text
            } else if !self.choices.one_hot && is_copy() {
                &mut copies
            } else {
                &mut used
            };
            group.push(index);
        }
        let line = |index: &usize| {
            self.columns[*index]
                .first_text
                .as_ref()
                .map(|first| first.0)
        };
        if let [first, _, ..] = &mixed[..]
            && mixed.iter().all(|index| line(index) == line(first))
        {
            let (unit, line) = (self.unit, line(first).unwrap_or_default());
            let problem = format!(
                "{unit} {line} has text in numeric {}; if it is not data, delete it",
                self.describe(&mixed, example)
            );
            self.obstacles.add_problem(problem);
        } else if !mixed.is_empty() {
            let columns = mixed.iter().map(|index| &self.columns[*index]);
            let cells = columns.filter_map(|column| {
                Some(column.parse_error(self.unit, column.first_text.as_ref()?))
            });
            let problem = format!("{}; correct the file or drop the column", list(cells));
            self.suggest_without(problem, &mixed);
        }
        self.report_notation(&misspelt);
        let reason = |column: &Column| column.unreadable().unwrap_or("has no values").to_owned();
        for (indices, problem, detail) in [
            (unreadable, "cannot use", reason as fn(&Column) -> String),
            (
                free_text,
                "too many distinct text values to encode in",
                example,
            ),
            (copies, "the labels are repeated in", example),
        ] {
            if !indices.is_empty() {
                let problem = format!("{problem} {}", self.describe(&indices, detail));
                self.suggest_without(problem, &indices);
            }
        }
        used
    }

    /// Reports columns of numbers in a notation that is not read. They hold data, so dropping them is not suggested.
    fn report_notation(&mut self, indices: &[usize]) {
        if let [first, others @ ..] = indices
            && let Some(cell) = &self.columns[*first].first_text
        {
            let mut problem = self.columns[*first].parse_error(self.unit, cell);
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
        let cell = column.first_text.as_ref().map_or("", |first| &first.1);
        let words = column.classes().unwrap_or_default().1;
        let mut signs = vec![DecimalSign::Comma, DecimalSign::Point];
        signs.retain(|sign| {
            let is_number = |word: &str| {
                word.is_empty() || word.parse::<f64>().is_ok() || ungrouped(word, *sign).is_some()
            };
            !column.is_nominal
                && ungrouped(cell, *sign).is_some()
                && words.iter().all(|word| is_number(word))
        });
        let options = signs
            .iter()
            .map(|sign| format!("thousands={}", sign.name()));
        if !signs.is_empty() {
            let problem = format!(
                "column {} has formatted numbers such as `{}`; name the sign that groups thousands with `thousands=SIGN`",
                column.shown(),
                excerpt(cell)
            );
            self.obstacles.add(problem, options.clone().take(1));
            self.obstacles.offer(options.filter(|_| signs.len() > 1));
        }
        !signs.is_empty()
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
        let is_costly =
            |index: &usize| (rows / 10 + 1..=rows / 2).contains(&self.columns[*index].missing);
        if self.choices.drop_missing || !indices.iter().any(is_costly) {
            return Vec::new();
        }
        let problem =
            format!("missing values in {described}; `missing=category` keeps them as a category");
        self.obstacles.add(problem, ["missing=category"]);
        indices
    }

    /// Describes the missing values of a column.
    fn missing_cells(&self, column: &Column) -> String {
        let (count, unit) = (column.missing, self.unit);
        match &column.first_missing {
            Some((line, cell)) if word_marker(cell).is_some() && !column.is_numeric() => {
                format!("{count}, first `{cell}` on {unit} {line}")
            }
            Some((line, _)) => format!("{count}, first on {unit} {line}"),
            None => count.to_string(),
        }
    }

    /// Drops the rows with missing values. Unless the user asked for that, reports them, and
    /// suggests dropping the columns that would cost more than a quarter of the rows.
    fn drop_missing(&mut self, used: &mut Vec<usize>, label: Option<usize>) {
        let encoded = self.missing_categories(used);
        let mut order = used.clone();
        order.retain(|index| encoded.binary_search(index).is_err());
        order.sort_by_key(|index| self.columns[*index].missing);
        let before = self.kept_row_count();
        let (mut remaining, mut incomplete, mut sparse) = (before, Vec::new(), Vec::new());
        let mut labelled = before;
        for index in label.into_iter().chain(order) {
            let all = self.columns[index].missing_rows();
            let rows: Vec<usize> = all
                .iter()
                .copied()
                .filter(|row| self.is_kept[*row])
                .collect();
            if 4 * (remaining - rows.len()) < 3 * labelled
                && !rows.is_empty()
                && Some(index) != label
                && !self.choices.drop_missing
            {
                sparse.push(index);
            } else if !all.is_empty() {
                rows.iter().for_each(|row| self.is_kept[*row] = false);
                remaining -= rows.len();
                incomplete.push(index);
            }
            if Some(index) == label {
                labelled = remaining;
            }
        }
        let dropped = before - remaining;
        let marker = label.and_then(|label| self.columns[label].markers().next());
        let as_class = marker.map_or_else(String::new, |marker| {
            format!("; if `{marker}` is a class, list it and the others with `class=NAME`")
        });
        if dropped > 0 && self.choices.drop_missing {
            let remark = format!("dropped {dropped} of {before} rows for missing values{as_class}");
            self.remarks.push(remark);
        } else if dropped > 0 {
            incomplete.sort_unstable();
            let problem = format!(
                "missing values in {}; `missing=drop` drops {dropped} of {before} rows{as_class}",
                self.describe(&incomplete, |column| self.missing_cells(column))
            );
            self.obstacles.add(problem, ["missing=drop"]);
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

    fn check_categories(&mut self, used: &[usize]) {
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

/// Returns whether a column's first text is a number such as `(0.742)`.
fn has_unsupported_notation(column: &Column) -> bool {
    let first = column.first_text.as_ref();
    first.is_some_and(|(_, cell)| unsupported_notation(cell).is_some())
}

/// Returns a text value of a column, for messages.
fn example(column: &Column) -> String {
    let first = column.first_text.as_ref();
    first.map_or_else(
        || "numeric".to_owned(),
        |(_, cell)| format!("`{}`, …", excerpt(cell)),
    )
}

fn quoted(names: &[String]) -> String {
    list(names.iter().map(|name| format!("`{}`", excerpt(name))))
}

/// Returns whether a column's values correspond one to one to the labels, in too many rows for chance.
fn is_copy_of(column: &Column, (labels, names): &Levels) -> bool {
    if labels.len() < 30 || column.distinct(names.len()) != Some(names.len()) {
        return false;
    }
    let mut matches = BTreeMap::new();
    let codes = column.classes().unwrap_or_default().0;
    let mut pairs = codes.into_iter().zip(labels);
    pairs.all(|(code, label)| *matches.entry(code).or_insert(label) == label)
}

/// Restricts levels to the kept rows, and renumbers those that remain.
fn kept_levels((mut codes, mut names): Levels, is_kept: &[bool]) -> Levels {
    retain(&mut codes, |row| is_kept[row]);
    let mut occurs = vec![false; names.len()];
    codes.iter().for_each(|code| occurs[*code as usize] = true);
    let ranks = occurs.iter().scan(0, |next, occurs| {
        Some(std::mem::replace(next, *next + u32::from(*occurs)))
    });
    let ranks: Vec<u32> = ranks.collect();
    for code in &mut codes {
        *code = ranks[*code as usize];
    }
    retain(&mut names, |code| occurs[code]);
    (codes, names)
}

/// Returns the kept rows of a numeric column, or one indicator column per category. Of two, the first is redundant.
fn encode(column: Column, is_kept: &[bool]) -> Vec<Vec<f64>> {
    if column.is_numeric() {
        let mut values = column.into_values().unwrap_or_default();
        retain(&mut values, |row| is_kept[row]);
        return vec![values];
    }
    let (codes, names) = kept_levels(column.classes().unwrap_or_default(), is_kept);
    let indicator = |category| {
        codes
            .iter()
            .map(|code| f64::from(*code == category))
            .collect()
    };
    (u32::from(names.len() == 2)..names.len() as u32)
        .map(indicator)
        .collect()
}
