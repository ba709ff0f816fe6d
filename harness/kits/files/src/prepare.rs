//! Turns a table into numeric features and class labels. If that needs a decision, every obstacle is
//! reported at once, with options that resolve them all.

mod copies;
mod features;
mod labels;
mod missing;

use std::collections::BTreeMap;
use std::mem::take;

use harness_cell::user_file::excerpt;

use crate::column::Column;
use crate::limits::{check_shape, check_table};
use crate::obstacles::{Obstacles, list};
use crate::table::{Table, retain};

/// The maximum number of categories in a column that is one-hot encoded.
const MAX_CATEGORIES: usize = 100;

/// The user's decisions on how a table becomes features and labels.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "independent options")]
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
    /// Whether every feature may repeat the labels, as in a table that has been prepared before.
    pub keeps_copies: bool,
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

impl Table {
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
        let label = match max_classes {
            Some(max_classes) => Some(self.settle_label(choices, max_classes)?),
            None => None,
        };

        // Choose the rows and the feature columns.
        let mut preparer = Preparer::new(&mut self, choices);
        let levels = match (label, max_classes) {
            (Some(label), Some(max_classes)) => preparer.label_levels(label, max_classes),
            _ => None,
        };
        let mut used = preparer.usable_features(label);
        let usable_label = if levels.is_some() { label } else { None };
        preparer.drop_missing(&mut used, usable_label);

        let mut prepared = Prepared::default();
        if let (Some(label), Some(levels), Some(max_classes)) = (label, levels, max_classes) {
            prepared.label_column = preparer.columns[label].shown();
            (prepared.labels, prepared.classes) = kept_levels(levels, &preparer.is_kept);
            preparer.check_classes(&prepared, max_classes);
            preparer.check_copies(&mut used, label, &prepared);
        }
        preparer.check_categories(&used);
        if !preparer.obstacles.is_empty() {
            return Err(preparer.obstacles);
        }

        let is_kept = preparer.is_kept;
        prepared.remarks = preparer.remarks;
        retain(&mut self.columns, |index| {
            used.binary_search(&index).is_ok()
        });
        check_encoded_size(&self.columns, &is_kept)?;
        for column in self.columns {
            prepared.features.extend(encode(column, &is_kept));
        }
        Ok(prepared)
    }

    /// Chooses the label column, converts the columns whose reading depends on that choice, and
    /// returns its index.
    fn settle_label(&mut self, choices: &Preparation, max_classes: usize) -> Result<usize, String> {
        let candidates = self.label_candidates(choices.label.as_deref())?;
        let mut preparer = Preparer::new(self, choices);
        let label = preparer.choose_label(candidates, max_classes);
        let with_markers = preparer.with_markers_as_classes(label, max_classes);

        let Preparer {
            obstacles, remarks, ..
        } = preparer;
        if let Some(column) = with_markers {
            self.columns[label] = column;
        }
        self.obstacles = obstacles;
        self.remarks = remarks;
        self.convert_nominal(label, choices.one_hot);
        Ok(label)
    }

    /// Turns the features that are declared nominal into categories. Without `one_hot`, asks for that instead.
    fn convert_nominal(&mut self, label: usize, one_hot: bool) {
        let mut names = Vec::new();
        for (index, column) in self.columns.iter_mut().enumerate() {
            if index == label || !column.is_nominal || column.is_feature {
                continue;
            }
            if one_hot {
                column.convert_to_categories();
            } else if column.is_numeric() && column.distinct(2).is_none() {
                names.push(column.shown());
            }
        }

        if !names.is_empty() {
            let problem = format!(
                "the numbers in the nominal {} name categories; encode them with `categories=one-hot`, \
                 or read them as numbers with `keep=COLUMN`",
                list(names)
            );
            self.obstacles.add(problem, ["categories=one-hot"]);
        }
    }
}

impl<'a> Preparer<'a> {
    /// Starts with all rows, and takes over the table's obstacles and remarks.
    fn new(table: &'a mut Table, choices: &'a Preparation) -> Self {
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
            obstacles: take(&mut table.obstacles),
            remarks: take(&mut table.remarks),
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
        let options: Vec<String> = indices
            .iter()
            .map(|index| self.option("without", *index))
            .collect();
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
}

fn quoted(names: &[String]) -> String {
    list(names.iter().map(|name| format!("`{}`", excerpt(name))))
}

/// Checks that the features are within the limits, and that the new indicator columns fit in memory.
fn check_encoded_size(columns: &[Column], is_kept: &[bool]) -> Result<(), String> {
    let mut numeric = 0;
    let mut indicators = 0;
    for column in columns {
        if column.is_numeric() {
            numeric += 1;
        } else {
            indicators += column.distinct(MAX_CATEGORIES).unwrap_or_default();
        }
    }

    let rows = is_kept.iter().filter(|is_kept| **is_kept).count();
    check_shape(rows, numeric + indicators)?;
    check_table(rows, indicators)
}

/// Restricts levels to the kept rows, and renumbers those that remain.
fn kept_levels(levels: Levels, is_kept: &[bool]) -> Levels {
    let (mut codes, mut names) = levels;
    retain(&mut codes, |row| is_kept[row]);
    let mut occurs = vec![false; names.len()];
    for code in &codes {
        occurs[*code as usize] = true;
    }

    let mut ranks = Vec::with_capacity(names.len());
    let mut next_rank = 0;
    for &is_present in &occurs {
        ranks.push(next_rank);
        next_rank += u32::from(is_present);
    }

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
    let first_category = u32::from(names.len() == 2);
    (first_category..names.len() as u32)
        .map(|category| {
            codes
                .iter()
                .map(|code| f64::from(*code == category))
                .collect()
        })
        .collect()
}
