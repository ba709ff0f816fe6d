//! Audits the unused columns of words, codes and booleans. Whatever its name, such a column may mark failed runs.
//!
//! [`measure`] examines the columns and records only its conclusions, so a report quotes no other value of them.
//! [`apply`] adds those conclusions to a judged part.

mod column;
mod parts;

use std::collections::{BTreeMap, BTreeSet};

use harness_core::claims::audit::{Comparison, Design, Facts};
use harness_core::claims::{Measured, Measurement, Reason, RowKind};
use harness_core::diagnostics::listed;
use harness_core::manifest::Claim;
use harness_core::{Outcome, RunTable};

use self::column::Column;
use self::parts::Compared;
use crate::model::{Flag, FlagKind, Study};

/// The chance that unrelated columns, however many, pass the test of [`column::Split::is_beyond_chance`] in one view.
const FALSE_ALARMS: f64 = 0.05;
/// The number of columns that a note names.
const MAX_NAMED: usize = 6;

/// Returns the doubts and notes about the flags of the runs behind a claim's `measurements`.
pub(in crate::claims) fn measure(
    study: &Study,
    design: &Design<'_>,
    claim: &Claim,
    table: &RunTable,
    measurements: &[Measurement],
) -> Vec<Measurement> {
    let mut rows = Vec::new();
    let names = varying_columns(table);
    if names.is_empty() {
        return rows;
    }

    parts::for_each(study, design, claim, table, measurements, &mut |part| {
        let columns: Vec<_> = names.iter().map(|name| Column::new(name, part)).collect();
        let conclusion = unknown_status(study, &columns)
            .or_else(|| deciding_runs(study, part, &columns))
            .map(|doubt| (RowKind::FlagDoubt, doubt))
            .or_else(|| Some((RowKind::FlagNote, differences(part, &columns)?)));
        rows.extend(conclusion.map(|(kind, reason)| Measurement {
            claim: claim.id.clone(),
            test: part.test.name.clone(),
            group: part.group.clone(),
            kind,
            replicate: 0,
            value: Measured::Absent(reason),
        }));
    });
    rows
}

/// Withholds a decided part if [`measure`] has recorded a doubt about it, and otherwise adds the note.
pub(in crate::claims) fn apply(facts: &Facts<'_>, result: &mut Comparison) {
    for kind in [RowKind::FlagDoubt, RowKind::FlagNote] {
        for row in facts.rows(&kind, &result.part.group) {
            match &row.value {
                Measured::Absent(reason) if kind == RowKind::FlagDoubt && result.is_decided() => {
                    result.leave_undecided(reason.to_string());
                }
                Measured::Absent(reason) => result.notes.push(reason.to_string()),
                _ => {}
            }
        }
    }
}

/// Returns the columns in which some runs differ. A value that all runs share favours no setting.
fn varying_columns(table: &RunTable) -> Vec<&str> {
    let mut counts = BTreeMap::<(&str, &str), usize>::new();
    let mut exempt = BTreeSet::new();
    let runs = table.runs().iter();
    let finished = runs.filter(|run| run.outcome == Outcome::Done);
    for flag in finished.clone().flat_map(Flag::all) {
        *counts.entry((flag.column, flag.value)).or_default() += 1;
        exempt.extend((flag.kind == FlagKind::Exempt).then_some(flag.column));
    }

    let all = finished.count();
    counts.retain(|(column, _), count| *count < all && !exempt.contains(column));
    let mut names: Vec<&str> = counts.into_keys().map(|(column, _)| column).collect();
    names.dedup();
    names
}

/// Describes the words of a script's status that have no known meaning. A table with such words is not imported.
fn unknown_status(study: &Study, columns: &[Column<'_>]) -> Option<Reason> {
    columns.iter().find_map(|column| {
        let words = column.values_of(FlagKind::UnknownStatus);
        let fact = format!(
            "`{}` in `{}` does not say whether a run finished",
            words.first()?,
            column.name
        );
        let has_success = !column.values_of(FlagKind::Success).is_empty();
        let remedy = study.how_to_declare(column.name, &words, has_success);
        Some(Reason::unsettled(fact, remedy))
    })
}

/// Describes some runs that a column sets apart, and without which the estimate lies on the other side of the claim's
/// limit.
///
/// Leaving out the runs of one host can do that by chance. So one of three signs of failure is needed too: the
/// remaining runs are marked as successful, the others have clearly different results, or they are mostly of one side.
fn deciding_runs(study: &Study, part: &Compared<'_>, columns: &[Column<'_>]) -> Option<Reason> {
    let splits: Vec<_> = columns.iter().flat_map(|it| it.splits(part)).collect();
    let level = FALSE_ALARMS / splits.len() as f64;
    let split = splits.iter().find(|split| {
        let is_suspect = split.keeps_success
            || split.is_beyond_chance(part, level)
            // The side's remaining seeds may just be the hard ones, so the other side keeps only those too.
            || split.is_one_sided() && (part.changes_without)(&split.kept_in_pairs(part));
        is_suspect && (part.changes_without)(&split.kept)
    })?;

    let (name, value) = (split.column, split.value);
    let entry = format!("{name}={value}");
    let (verb, declaration) = if split.keeps_value {
        ("is not", study.how_to_call_finished(&[&entry]))
    } else {
        ("is", study.how_to_call_unfinished(&[&entry]))
    };
    let fact = format!(
        "the result is reversed without the runs whose `{name}` {verb} {}",
        quoted(value)
    );
    let remedy = format!(
        "{declaration} if those runs failed, or {} if they count",
        study.how_to_ignore(name)
    );
    Some(Reason::unsettled(fact, remedy))
}

/// Names the columns in which one side's runs all have a value that most of the other side's lack. All of them may
/// have failed, and no comparison within that side can show it.
fn differences(part: &Compared<'_>, columns: &[Column<'_>]) -> Option<Reason> {
    let mut columns: Vec<_> = columns.iter().filter(|it| it.divides_sides(part)).collect();
    columns.sort_by_key(|it| (it.values_of(FlagKind::Success).is_empty(), it.is_numeric()));

    let describe = |column: &&Column<'_>| {
        let [first, second] = [0, 1].map(|side| {
            let values = column.by_frequency(side).into_iter();
            listed(values.map(|(value, _)| quoted(value)), 3, ", ")
        });
        format!("`{}` ({first} against {second})", column.name)
    };
    let list = listed(columns.iter().map(describe), MAX_NAMED, ", ");
    (!list.is_empty()).then(|| format!("the compared runs also differ in {list}").into())
}

fn quoted(value: &str) -> String {
    if value.is_empty() {
        "empty".to_owned()
    } else {
        format!("`{value}`")
    }
}
