//! Finds the columns of a wide table that are named after methods or tasks.
//!
//! A name such as `N-BEATS`, `TimeMixer` or `MAE` suggests another role, so the values decide: a column holds results
//! if they resemble those beside them.

use harness_core::statistics::median;

use super::candidate::Candidate;
use crate::columns::number;
use crate::table::totals::is_summary_label;

/// Columns have one scale if their medians differ by at most this factor.
const MAX_RATIO: f64 = 10.0;
/// A result resembles the others in its row if it is within this factor of their range.
const MAX_ROW_RATIO: f64 = 3.0;
/// From this number on, columns with unfamiliar names are more likely tasks than metrics, whatever their scales.
const MANY: usize = 5;

/// Returns whether a column is named after a result other than a cost.
pub(super) fn has_result(all: &[Candidate<'_>]) -> bool {
    all.iter().any(is_quality)
}

fn is_quality(candidate: &Candidate<'_>) -> bool {
    candidate.is_result() && !candidate.name.is_cost()
}

fn is_index(candidate: &Candidate<'_>) -> bool {
    let name = &candidate.name;
    (name.is_seed() || name.is_run() || name.is_fold() || name.is_step()) && candidate.is_integer()
}

/// Returns whether a column's name suggests no role.
fn is_unfamiliar(candidate: &Candidate<'_>) -> bool {
    let name = &candidate.name;
    !(name.is_result()
        || name.is_counter()
        || name.is_setting()
        || name.is_incidental()
        || name.is_step())
}

/// Returns the columns of results; `None` if the table has a column per metric. With `has_methods`, its rows are methods.
pub(super) fn members<'a, 'c>(
    all: &'a [Candidate<'c>],
    has_methods: bool,
) -> Option<Vec<&'a Candidate<'c>>> {
    let eligible = all.iter().filter(|candidate| {
        candidate.is_numeric
            && !(candidate.is_placeholder
                || candidate.name.is_task()
                || is_index(candidate)
                || is_summary_label(&candidate.column.name))
    });

    // Beside fractions, integers are usually sizes. Tasks, however, may have any scale.
    let has_fractions = !has_methods
        && eligible
            .clone()
            .any(|candidate| is_unfamiliar(candidate) && !candidate.is_integer());
    let mut plain: Vec<&Candidate<'_>> = eligible
        .clone()
        .filter(|candidate| is_unfamiliar(candidate) && !(has_fractions && candidate.is_integer()))
        .collect();
    if !has_methods && let Some(limit) = scale_limit(&plain) {
        plain.retain(|candidate| size(candidate).is_none_or(|size| size <= limit));
    }

    let is_kept =
        |candidate: &Candidate<'_>| plain.iter().any(|other| std::ptr::eq(*other, candidate));
    let members: Vec<&Candidate<'_>> = eligible
        .filter(|candidate| is_kept(candidate) || resembles(candidate, &plain))
        .collect();
    is_wide(all, &members, &plain, has_methods).then_some(members)
}

/// Returns whether the `members` are methods or tasks, rather than metrics. The `plain` ones have unfamiliar names.
fn is_wide(
    all: &[Candidate<'_>],
    members: &[&Candidate<'_>],
    plain: &[&Candidate<'_>],
    has_methods: bool,
) -> bool {
    let has_tasks = all.iter().any(|candidate| candidate.name.is_task());
    let labels = all
        .iter()
        .filter(|candidate| !candidate.is_numeric || candidate.is_placeholder);

    // `MAE` is a method if nothing else names the methods, or if it stands among many of them.
    let mut names = all.iter().filter(|candidate| is_quality(candidate));
    let are_acronyms = names.all(|other| other.column.name.matches(char::is_uppercase).count() > 1);
    let needed = if has_tasks && labels.count() <= 1 && are_acronyms {
        1
    } else {
        3
    };
    let results = all.iter().filter(|candidate| is_quality(candidate)).count();
    let has_metrics = needed * results > members.len().saturating_sub(results)
        || results > members.iter().filter(|member| is_quality(member)).count();

    // These are the reward and the length of an episode in the monitor files of Stable-Baselines.
    let is_monitor = plain.iter().all(|member| member.name.is("r l"));
    let is_long = has_methods && (has_tasks || all.iter().any(is_index));
    members.len() > 1
        && (has_tasks || has_one_scale(plain) || results == 0 && plain.len() >= MANY)
        && !(has_metrics || is_monitor || is_long)
}

/// Returns the median magnitude of a column.
fn size(candidate: &Candidate<'_>) -> Option<f64> {
    let values: Vec<f64> = candidate
        .column
        .cells()
        .filter_map(number)
        .map(f64::abs)
        .filter(|value| value.is_finite())
        .collect();
    (!values.is_empty()).then(|| median(&values))
}

/// Returns the size at which the scale of most columns ends, if there are larger columns of another scale. Smaller
/// ones stay, since a method may score about 0.
fn scale_limit(columns: &[&Candidate<'_>]) -> Option<f64> {
    let mut sizes: Vec<f64> = columns.iter().filter_map(|column| size(column)).collect();
    sizes.sort_by(f64::total_cmp);
    sizes
        .windows(2)
        .skip((sizes.len() / 2).max(1))
        .find(|pair| pair[0] > 0.0 && pair[1] > MAX_RATIO * pair[0])
        .map(|pair| pair[0])
}

fn has_one_scale(columns: &[&Candidate<'_>]) -> bool {
    let sizes = columns.iter().filter_map(|member| size(member));
    sizes.clone().fold(0.0, f64::max) <= MAX_RATIO * sizes.fold(f64::INFINITY, f64::min)
}

/// Returns whether a column holds the same kind of values as the plain ones, in most rows.
fn resembles(candidate: &Candidate<'_>, plain: &[&Candidate<'_>]) -> bool {
    let column = candidate.column;
    // `Ours_std` and `Ours time` describe `Ours`.
    let describes = |other: &&Candidate<'_>| {
        let rest = column.name.strip_prefix(&other.column.name);
        rest.is_some_and(|rest| rest.starts_with(['_', ' ', '.']))
    };
    let levels = |candidate: &Candidate<'_>| candidate.column.levels().0.len();
    // Settings and counts repeat, or are integers, where results are not.
    let is_coarser = |other: &&Candidate<'_>| {
        2 * levels(candidate) <= levels(other) || candidate.is_integer() && !other.is_integer()
    };
    if plain.iter().any(describes) || plain.iter().all(is_coarser) {
        return false;
    }

    let votes = column.cells().enumerate().filter_map(|(row, cell)| {
        let value = number(cell)?;
        let others = plain
            .iter()
            .filter_map(|other| number(other.column.cell(row)));
        let ends = others.flat_map(|other| [other / MAX_ROW_RATIO, other * MAX_ROW_RATIO]);
        let range = ends.clone().reduce(f64::min)?..=ends.reduce(f64::max)?;
        Some(if range.contains(&value) { 1 } else { -1 })
    });
    votes.sum::<i64>() > 0
}
