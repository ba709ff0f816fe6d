//! Finds the slips in a table that would give a wrong verdict: a name spelt in two ways, and rows pasted twice.

use std::collections::BTreeMap;

use harness_core::Axes;
use harness_study_core::DataDoubt;

use super::{Row, Table, runs};
use crate::columns::Columns;

pub(super) fn add(table: &mut Table, columns: &Columns, points: &[Axes]) {
    let doubts = [
        columns.doubt.clone(),
        spelling(table, points),
        copies(table, columns),
    ];
    table.imported.doubts.extend(doubts.into_iter().flatten());
}

/// Finds two values of an axis that differ only in case or punctuation, such as `Adam` and `adam`.
fn spelling(table: &Table, points: &[Axes]) -> Option<DataDoubt> {
    table.study.axes.iter().find_map(|axis| {
        let mut seen = BTreeMap::new();
        let mut texts = points
            .iter()
            .filter_map(|point| point.get(&axis.name)?.as_text());
        texts.find_map(|text| {
            let plain = text
                .trim_end_matches('.')
                .to_lowercase()
                .replace(['_', ' '], "-");
            let first = *seen.entry(plain).or_insert(text);
            (first != text).then(|| DataDoubt {
                fact: format!(
                    "`{first}` and `{text}` could be one value of `{}` or two",
                    axis.column
                ),
                remedy: "spell them alike, or rename one".to_owned(),
            })
        })
    })
}

/// Finds a setting whose runs have no seeds and all occur equally often. Single equal scores can be real, but that
/// pattern is not.
fn copies(table: &Table, columns: &Columns) -> Option<DataDoubt> {
    let mut copied = Vec::new();
    for range in table.settings.values() {
        let groups = equal_runs(table, &table.rows[range.clone()]);
        if let [first, _, ..] = groups.as_slice()
            && first.len() > 1
            && groups.iter().all(|group| group.len() == first.len())
        {
            copied.push((groups.len(), first[0].index, first[1].index));
        }
    }

    // Two scores may well occur equally often, but hardly in every setting.
    let is_everywhere = copied.len() == table.settings.len();
    let (_, original, copy) = copied
        .into_iter()
        .find(|(distinct, ..)| *distinct > 2 || is_everywhere)?;
    Some(DataDoubt {
        fact: format!(
            "every run of a setting has a copy ({} equals {})",
            columns.position(copy),
            columns.position(original)
        ),
        remedy: "delete the copies, or number the runs in a column and name it in `seed`"
            .to_owned(),
    })
}

/// Groups a setting's runs without a seed by their numbers, and returns the first row of each.
pub(super) fn equal_runs(table: &Table, rows: &[Row]) -> Vec<Vec<Row>> {
    let metrics = |row: Row| table.metrics.iter().map(move |values| values[row.index]);
    let is_finite = |row: &Row| metrics(*row).flatten().any(f64::is_finite);
    let unseeded = runs(rows).filter(|run| run[0].replicate as usize >= table.seeds.len());

    let mut groups = BTreeMap::<Vec<_>, Vec<Row>>::new();
    for run in unseeded.filter(|run| run.iter().any(is_finite)) {
        let numbers = run
            .iter()
            .flat_map(|row| metrics(*row).chain([Some(row.step)]));
        let bits = numbers.map(|number| number.map(f64::to_bits)).collect();
        groups.entry(bits).or_default().push(run[0]);
    }
    let mut groups: Vec<_> = groups.into_values().collect();
    groups.sort_by_key(|group| group[0].index);
    groups
}
