//! Finds the column of steps, by its name and by how it rises within runs.

use std::cmp::Reverse;

use super::candidate::Candidate;
use crate::STEPS;
use crate::columns::{number, refine};
use crate::names::Name;

/// With fewer values, a column whose name is not a usual one could as well be a setting.
pub(super) const FEW_STEPS: usize = 10;

/// How a column changes within groups of rows.
pub(super) struct Course {
    /// Whether it rises, and falls only where another run could start.
    pub(super) rises: bool,
    /// Whether it rises through the whole table, as a row number does.
    pub(super) counts_rows: bool,
    /// The number of distinct values.
    pub(super) levels: usize,
    /// The number of distinct pairs of group and value.
    pub(super) points: usize,
}

impl Course {
    pub(super) fn new(candidate: &Candidate<'_>, groups: &[u32]) -> Self {
        // The first and the latest value of each group.
        let mut ends: Vec<Option<(f64, f64)>> = vec![None; groups.len()];
        let (mut ascents, mut restarts, mut descents) = (0, 0, 0);
        let mut previous = f64::NEG_INFINITY;
        let mut counts_rows = true;

        for (cell, group) in candidate.column.cells().zip(groups) {
            let Some(value) = number(cell) else { continue };
            let (first, latest) = ends[*group as usize].get_or_insert((value, value));
            ascents += usize::from(value > *latest);
            descents += usize::from(value < *latest);
            restarts += usize::from(value < *latest && value.total_cmp(first).is_eq());
            counts_rows &= value > previous;
            *latest = value;
            previous = value;
        }

        let (values, codes) = candidate.column.levels();
        Self {
            rises: ascents > descents && (descents == restarts || ascents >= FEW_STEPS * descents),
            counts_rows,
            levels: values.len(),
            points: refine(groups, &codes).count,
        }
    }
}

/// Returns the position of a usual name of steps.
pub(super) fn rank(candidate: &Candidate<'_>) -> Option<usize> {
    let last = Name::new(candidate.column.name.rsplit('.').next()?).whole;
    STEPS
        .iter()
        .position(|name| *name == last || *name == candidate.name.whole)
}

/// Returns the index of the step among `candidates`, and whether it is certain. `runs` groups the rows by all that
/// is known to tell runs apart. `is_complete` says that no group holds several runs.
pub(super) fn choose(
    candidates: &[Candidate<'_>],
    runs: &[u32],
    is_complete: bool,
) -> Option<(usize, bool)> {
    let run_count = runs.iter().max().map_or(0, |last| *last as usize + 1);
    let mut possible = Vec::new();
    for (index, candidate) in candidates.iter().enumerate() {
        let name = &candidate.name;
        if !candidate.is_numeric
            || candidate.is_placeholder
            || candidate.is_result() && !name.is_cost()
        {
            continue;
        }

        let course = Course::new(candidate, runs);
        let is_usual = rank(candidate).is_some();
        let is_long = course.levels >= FEW_STEPS;
        let is_step = if is_usual {
            course.rises || is_complete
        } else if name.is_step() {
            course.rises && (is_long || !name.is_setting())
        } else {
            // An index that restarts for each method may number its seeds.
            course.rises
                && is_long
                && !name.is_setting()
                && !course.counts_rows
                && (is_complete || !name.is_unnamed())
        };
        if !is_step || course.points <= run_count {
            continue;
        }

        let is_certain = name.is_step()
            && (is_usual || is_long)
            && (course.rises || 2 * course.levels <= course.points);
        // The finest steps first; among equals, those that the runs share.
        let order = (
            !name.is_step(),
            name.is_cost(),
            Reverse(course.points),
            course.levels,
            rank(candidate).unwrap_or(usize::MAX),
        );
        possible.push((order, index, is_certain));
    }

    let (_, index, is_certain) = possible.into_iter().min()?;
    Some((index, is_certain))
}
