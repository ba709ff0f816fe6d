//! Finds the column that holds the class labels.

use crate::column::{Column, name_parts};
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

pub(crate) fn has_label_hint(column: &Column) -> bool {
    let parts = name_parts(column.name.as_deref().unwrap_or_default());
    parts
        .iter()
        .any(|part| LABEL_HINTS.contains(&part.as_str()))
}

/// Returns whether a column's name suggests a feature that has two values, as labels do.
pub(crate) fn is_attribute(column: &Column) -> bool {
    let parts = name_parts(column.name.as_deref().unwrap_or_default());
    parts.iter().any(|part| part == "sex" || part == "gender")
}

/// Returns the indices of the columns that could hold the labels, the likeliest first. A single
/// index is certain enough to use without asking.
pub(crate) fn candidates(columns: &[Column]) -> Vec<usize> {
    let last = columns.len().saturating_sub(1);
    let indices = || 0..columns.len();
    let name = |index: usize| columns[index].name.as_deref().unwrap_or_default();
    let is_named = |index: usize, wanted: &str| name(index).eq_ignore_ascii_case(wanted);
    let is_discrete = |index: usize| columns[index].distinct(FEW_CLASSES).is_some();

    // A column of mostly distinct words names the rows.
    let may_be_classes = |column: &Column| {
        let limit = FEW_CLASSES.max(column.rows() / 2);
        column.is_text() && column.distinct(limit).is_some()
    };
    let mut text: Vec<usize> = indices().filter(|i| may_be_classes(&columns[*i])).collect();
    let booleans: Vec<usize> = indices().filter(|i| columns[*i].is_boolean).collect();
    if text.is_empty() && booleans.len() == 1 {
        text = booleans;
    }
    let has_x = indices().any(|index| is_named(index, "x"));
    let rank = |index: usize| {
        if let Some(rank) = LABEL_NAMES
            .iter()
            .position(|label_name| is_named(index, label_name))
        {
            let is_plausible =
                index == last || text.is_empty() || columns[index].is_text() || is_discrete(index);
            return is_plausible.then_some(rank);
        }
        let has_hint = has_label_hint(&columns[index]) || !has_x && is_named(index, "y");
        (has_hint && is_discrete(index)).then_some(LABEL_NAMES.len())
    };
    let mut named: Vec<usize> = indices().filter(|index| rank(*index).is_some()).collect();
    named.sort_by_cached_key(|index| (rank(*index), *index != last));

    let mut found = match (text.as_slice(), named.as_slice()) {
        ([], []) => vec![last],
        ([], [best, ..]) if *best == last || is_label_name(name(*best)) && !is_discrete(last) => {
            vec![*best]
        }
        ([], _) => [&named[..], &[last]].concat(),
        (&[only], []) => {
            let is_kind = is_named(only, "kind") || is_named(only, "type");
            if !is_kind && is_binary(&columns[last]) {
                vec![last, only]
            } else {
                vec![only]
            }
        }
        (_, &[only]) if only == last || text == [only] => vec![only],
        ([_, _, ..], &[only]) if is_label_name(name(only)) && !is_binary(&columns[last]) => {
            vec![only]
        }
        ([_, _, ..], []) if columns[last].distinct(2).is_some() => vec![last],
        _ => {
            text.sort_by_cached_key(|index| !is_discrete(*index));
            let last = Some(last).filter(|last| is_discrete(*last) || columns[*last].is_numeric());
            named.into_iter().chain(last).chain(text).collect()
        }
    };
    let mut seen = vec![false; last + 1];
    found.retain(|index| !std::mem::replace(&mut seen[*index], true));
    found
}

/// Returns whether the first column is likelier to hold the labels than the last, as in many UCI
/// files: it has a suitable number of classes and differs from the next column, while the last one
/// has too few or too many classes, or the same values as the column before it.
pub(crate) fn are_labels_first(columns: &[Column], max_classes: usize) -> bool {
    let [first, second, .., last] = columns else {
        return false;
    };
    let fits = |column: &Column| {
        let implied = column.implied_classes().len();
        column.distinct(max_classes).map(|count| count + implied) >= Some(2)
    };
    let values = |column: &Column| {
        let (_, mut names) = column
            .distinct(max_classes)
            .and_then(|_| column.classes())?;
        names.retain(|name| !name.is_empty());
        Some(names)
    };
    let has_name = |column: &Column, names: &[&str]| {
        let parts = name_parts(column.name.as_deref().unwrap_or_default());
        parts.iter().any(|part| names.contains(&part.as_str()))
    };
    if !fits(first) || is_attribute(first) {
        return false;
    }
    if last.distinct(1).is_some() && !fits(last) {
        return !has_label_hint(last);
    }
    let is_named = has_label_hint(last) || has_name(last, &LABEL_NAMES) || has_name(last, &["y"]);
    let is_like_features = values(last) == values(&columns[columns.len() - 2]);
    let is_word_after_numbers =
        last.is_text() && !columns[columns.len() - 2].is_text() && !first.is_text();
    !is_named
        && !is_word_after_numbers
        && values(first) != values(second)
        && (!fits(last) || is_like_features)
}

/// Returns whether a column holds 0 and 1, or −1 and 1.
fn is_binary(column: &Column) -> bool {
    let classes = column.distinct(2).and_then(|_| column.classes());
    classes.is_some_and(|(_, names)| names == ["0", "1"] || names == ["-1", "1"])
}

/// Asks the user to choose among several candidates.
pub(crate) fn ambiguity(columns: &[Column], candidates: &[usize]) -> String {
    let described = candidates.iter().map(|index| {
        let (column, shown) = (&columns[*index], columns[*index].shown());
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
