//! Finds the column that holds the class labels.

use std::collections::BTreeSet;

use crate::column::Column;
use crate::names::has_part;
use crate::obstacles::list;

/// A column with more distinct values than this is unlikely to hold classes.
pub(crate) const FEW_CLASSES: usize = 20;

/// Names that identify the label column, the most reliable first.
const LABEL_NAMES: [&str; 7] = [
    "label", "labels", "class", "classes", "target", "species", "category",
];
/// Words in a name that suggest the label column.
const LABEL_HINTS: [&str; 7] = [
    "label",
    "class",
    "target",
    "outcome",
    "survived",
    "diagnosis",
    "churn",
];

pub(crate) fn is_label_name(name: &str) -> bool {
    LABEL_NAMES
        .iter()
        .any(|label_name| name.eq_ignore_ascii_case(label_name))
}

pub(crate) fn has_label_name(column: &Column) -> bool {
    is_label_name(column.name_or_empty())
}

pub(crate) fn has_label_hint(column: &Column) -> bool {
    has_part(column.name_or_empty(), &LABEL_HINTS)
}

/// Returns whether a column's name suggests a feature that has two values, as labels do.
pub(crate) fn is_attribute(column: &Column) -> bool {
    has_part(column.name_or_empty(), &["sex", "gender"])
}

fn is_named(column: &Column, name: &str) -> bool {
    column.name_or_empty().eq_ignore_ascii_case(name)
}

fn is_discrete(column: &Column) -> bool {
    column.distinct(FEW_CLASSES).is_some()
}

/// Returns the indices of the columns that could hold the labels, the likeliest first. A single
/// index is certain enough to use without asking.
pub(crate) fn candidates(columns: &[Column]) -> Vec<usize> {
    let last = columns.len().saturating_sub(1);
    let mut text = text_candidates(columns);
    let named = named_candidates(columns, !text.is_empty());

    let mut candidates = match (text.as_slice(), named.as_slice()) {
        // Without text columns, the names compete with the convention that labels come last.
        ([], []) => vec![last],
        ([], &[best, ..]) => {
            if best == last || (has_label_name(&columns[best]) && !is_discrete(&columns[last])) {
                vec![best]
            } else {
                [&named[..], &[last]].concat()
            }
        }
        // The only text column competes with a last column of 0 and 1.
        (&[only], []) => {
            let is_kind = is_named(&columns[only], "kind") || is_named(&columns[only], "type");
            if !is_kind && is_binary(&columns[last]) {
                vec![last, only]
            } else {
                vec![only]
            }
        }
        // A name decides if the position or the type agrees with it.
        (_, &[only]) if only == last || text == [only] => vec![only],
        // Several text columns are probably categorical features.
        ([_, _, ..], &[only]) if has_label_name(&columns[only]) && !is_binary(&columns[last]) => {
            vec![only]
        }
        ([_, _, ..], []) if columns[last].distinct(2).is_some() => vec![last],
        _ => {
            let mut all = named;
            if is_discrete(&columns[last]) || columns[last].is_numeric() {
                all.push(last);
            }
            text.sort_by_cached_key(|index| !is_discrete(&columns[*index]));
            all.extend(text);
            all
        }
    };

    let mut seen = BTreeSet::new();
    candidates.retain(|index| seen.insert(*index));
    candidates
}

/// Returns the text columns whose values recur, or else the only boolean column.
fn text_candidates(columns: &[Column]) -> Vec<usize> {
    let mut text = Vec::new();
    let mut booleans = Vec::new();
    for (index, column) in columns.iter().enumerate() {
        // A column of mostly distinct words names the rows.
        let limit = FEW_CLASSES.max(column.rows() / 2);
        if column.is_text() && column.distinct(limit).is_some() {
            text.push(index);
        }
        if column.is_boolean {
            booleans.push(index);
        }
    }

    if text.is_empty() && booleans.len() == 1 {
        booleans
    } else {
        text
    }
}

/// Returns the columns whose names suggest labels, the most reliable name first. The last column
/// wins a tie.
fn named_candidates(columns: &[Column], has_text_candidates: bool) -> Vec<usize> {
    let last = columns.len().saturating_sub(1);
    // Beside `x`, the name `y` is a coordinate.
    let has_x = columns.iter().any(|column| is_named(column, "x"));

    let mut ranked = Vec::new();
    for (index, column) in columns.iter().enumerate() {
        if let Some(rank) = LABEL_NAMES.iter().position(|name| is_named(column, name)) {
            if index == last || !has_text_candidates || column.is_text() || is_discrete(column) {
                ranked.push((rank, index));
            }
        } else {
            let has_hint = has_label_hint(column) || (!has_x && is_named(column, "y"));
            if has_hint && is_discrete(column) {
                ranked.push((LABEL_NAMES.len(), index));
            }
        }
    }

    ranked.sort_by_key(|&(rank, index)| (rank, index != last));
    ranked.into_iter().map(|(_, index)| index).collect()
}

/// Returns whether the first column is likelier to hold the labels than the last, as in many UCI
/// files: it has a suitable number of classes and differs from the next column, while the last one
/// has too few or too many classes, or the same values as the column before it.
pub(crate) fn are_labels_first(columns: &[Column], max_classes: usize) -> bool {
    let [first, second, .., last] = columns else {
        return false;
    };
    if !has_suitable_classes(first, max_classes) || is_attribute(first) {
        return false;
    }

    let is_last_suitable = has_suitable_classes(last, max_classes);
    if last.distinct(1).is_some() && !is_last_suitable {
        return !has_label_hint(last);
    }

    let name = last.name_or_empty();
    let before_last = &columns[columns.len() - 2];
    let is_last_named =
        has_label_hint(last) || has_part(name, &LABEL_NAMES) || has_part(name, &["y"]);
    let is_word_after_numbers = last.is_text() && !before_last.is_text() && !first.is_text();
    if is_last_named || is_word_after_numbers {
        return false;
    }

    !have_same_classes(first, second, max_classes)
        && (!is_last_suitable || have_same_classes(last, before_last, max_classes))
}

/// Like [`Column::has_classes`], but also counts the markers that must be classes.
fn has_suitable_classes(column: &Column, max_classes: usize) -> bool {
    column
        .distinct(max_classes)
        .is_some_and(|count| count + column.implied_classes().len() >= 2)
}

/// Returns whether two columns have the same values, or both have more than `max_classes`.
fn have_same_classes(a: &Column, b: &Column, max_classes: usize) -> bool {
    let [a, b] = [a, b].map(|column| {
        let mut names = column.class_names(max_classes)?;
        names.retain(|name| !name.is_empty());
        Some(names)
    });
    a == b
}

/// Returns whether a column holds 0 and 1, or −1 and 1.
fn is_binary(column: &Column) -> bool {
    column
        .class_names(2)
        .is_some_and(|names| names == ["0", "1"] || names == ["-1", "1"])
}

/// Asks the user to choose among several candidates.
pub(crate) fn ambiguity(columns: &[Column], candidates: &[usize]) -> String {
    let described = candidates.iter().map(|index| {
        let column = &columns[*index];
        let shown = column.shown();
        match column.distinct(FEW_CLASSES) {
            Some(1) => format!("{shown} (1 value)"),
            Some(count) => format!("{shown} ({count} values)"),
            None if column.is_numeric() => format!("{shown} (continuous)"),
            None => format!("{shown} (many values)"),
        }
    });
    format!(
        "the labels could be in column {}; choose with `label=COLUMN`",
        list(described)
    )
}
