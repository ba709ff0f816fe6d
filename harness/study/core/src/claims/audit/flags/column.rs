//! One unused column in the runs that a part compares, and the ways in which it divides them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use harness_core::Run;
use harness_core::statistics::{mean, student_t_quantile};

use super::parts::{Compared, Kept, Member};
use crate::model::{Flag, FlagKind};

/// The number of a column's most frequent values that are examined. Among more numbers, only 0 is a code.
const MAX_VALUES: usize = 6;
/// The ratio of the fractions of runs that the sides lose, above which a split concerns one side.
const ONE_SIDED_RATIO: usize = 3;

/// The flags of each side's runs in one column. A run without one has the empty value.
pub(super) struct Column<'a> {
    pub(super) name: &'a str,
    sides: [Vec<Flag<'a>>; 2],
}

/// A division of the runs into those that are kept and those that may have failed.
pub(super) struct Split<'a> {
    pub(super) column: &'a str,
    pub(super) value: &'a str,
    /// Whether the runs with that value are the ones that are kept.
    pub(super) keeps_value: bool,
    /// Whether the column marks all kept runs as successful.
    pub(super) keeps_success: bool,
    pub(super) kept: Kept,
}

impl<'a> Column<'a> {
    pub(super) fn new(name: &'a str, part: &Compared<'a>) -> Self {
        let empty = Flag {
            column: name,
            value: "",
            kind: FlagKind::Plain,
        };
        let flag = |run: &'a Run| Flag::all(run).find(|flag| flag.column == name);
        let sides = part.sides.each_ref().map(|members| {
            let flags = members.iter().map(|member| flag(member.run));
            flags.map(|flag| flag.unwrap_or(empty)).collect()
        });
        Self { name, sides }
    }

    fn flags(&self) -> impl Iterator<Item = &Flag<'a>> {
        self.sides.iter().flatten()
    }

    /// Returns the distinct values of one kind.
    pub(super) fn values_of(&self, kind: FlagKind) -> Vec<&'a str> {
        let flags = self.flags().filter(|flag| flag.kind == kind);
        Vec::from_iter(flags.map(|flag| flag.value).collect::<BTreeSet<_>>())
    }

    /// Returns a side's values with their counts, most frequent first.
    pub(super) fn by_frequency(&self, side: usize) -> Vec<(&'a str, usize)> {
        let mut counts = BTreeMap::<&str, usize>::new();
        for flag in &self.sides[side] {
            *counts.entry(flag.value).or_default() += 1;
        }
        let mut counts = Vec::from_iter(counts);
        counts.sort_by_key(|(_, count)| Reverse(*count));
        counts
    }

    pub(super) fn is_numeric(&self) -> bool {
        self.flags()
            .all(|flag| flag.value.is_empty() || flag.value.parse::<f64>().is_ok())
    }

    /// Returns whether all runs of a task have the same value, as in a column of the tasks' domains.
    fn describes_tasks(&self, part: &Compared<'_>) -> bool {
        let mut values = BTreeMap::new();
        let mut flags = part.sides.iter().flatten().zip(self.flags());
        flags.all(|(member, flag)| *values.entry(member.task).or_insert(flag.value) == flag.value)
    }

    /// Returns the ways to leave out the runs with one value, or all others. There may be several words for failure.
    pub(super) fn splits(&self, part: &Compared<'_>) -> Vec<Split<'a>> {
        let has_success = self.flags().any(|flag| flag.kind == FlagKind::Success);
        if !has_success && self.describes_tasks(part) {
            return Vec::new();
        }

        // A value that no side repeats may only name a run.
        let mut values = [self.by_frequency(0), self.by_frequency(1)].concat();
        values.sort_by_key(|(_, count)| Reverse(*count));
        let mut seen = BTreeSet::new();
        values.retain(|(value, count)| *count > 1 && seen.insert(*value));
        values.truncate(MAX_VALUES);

        // Many numbers are counts, unless the usual one is 0, as in LAPACK's `info`.
        let distinct: BTreeSet<&str> = self.flags().map(|flag| flag.value).collect();
        if distinct.len() > MAX_VALUES && self.is_numeric() {
            values.truncate(1);
            values.retain(|(value, _)| *value == "0");
        }

        let mut splits: Vec<Split<'a>> = Vec::new();
        for keeps_value in [false, true] {
            for (value, _) in &values {
                let split = self.split(value, keeps_value);
                splits.extend(split.filter(|new| splits.iter().all(|old| old.kept != new.kept)));
            }
        }
        splits
    }

    /// Returns `None` unless each side keeps a run and some run is left out, or if only failures could remain.
    fn split(&self, value: &'a str, keeps_value: bool) -> Option<Split<'a>> {
        let is_kept = |flag: &Flag<'_>| (flag.value == value) == keeps_value;
        let is_success = |flag: &&Flag<'_>| flag.kind == FlagKind::Success;
        let (kept, dropped): (Vec<_>, Vec<_>) = self.flags().partition(|flag| is_kept(flag));

        let is_empty = |side: &Vec<Flag<'_>>| !side.is_empty() && !side.iter().any(is_kept);
        let loses_success = dropped.iter().any(is_success) && !kept.iter().any(is_success);
        if dropped.is_empty() || self.sides.iter().any(is_empty) || loses_success {
            return None;
        }
        Some(Split {
            column: self.name,
            value,
            keeps_value,
            keeps_success: kept.iter().all(is_success),
            kept: self
                .sides
                .each_ref()
                .map(|side| side.iter().map(is_kept).collect()),
        })
    }

    /// Returns whether all runs of one side have a value that most of the other side's lack, and that is worth showing.
    pub(super) fn divides_sides(&self, part: &Compared<'_>) -> bool {
        (0..2).any(|side| {
            let [(value, 2..)] = self.by_frequency(side)[..] else {
                return false;
            };
            let others = &self.sides[1 - side];
            let shared = others.iter().filter(|flag| flag.value == value).count();
            2 * shared < others.len()
                && !self.flags().all(|it| it.value.starts_with(Flag::DIGEST))
                && !repeats_an_axis(value, part.sides[side][0].run)
        })
    }
}

/// Returns whether a value is the name of the run's method, or has it as a word.
fn repeats_an_axis(value: &str, run: &Run) -> bool {
    let mut names = run.cell.axes.iter().filter_map(|(_, it)| it.as_text());
    names.any(|name| {
        let mut words = value.split(|c: char| !c.is_alphanumeric()).chain([value]);
        words.any(|word| word.eq_ignore_ascii_case(name))
    })
}

impl Split<'_> {
    /// Returns whether one side loses a much larger fraction of its runs than the other.
    pub(super) fn is_one_sided(&self) -> bool {
        let [first, second] = [0, 1].map(|side| {
            let lost = self.kept[side].iter().filter(|is_kept| !**is_kept);
            lost.count() * self.kept[1 - side].len()
        });
        first.max(second) > ONE_SIDED_RATIO * first.min(second)
    }

    /// Returns the runs that are kept if each run that is left out takes the other side's run of that seed with it.
    pub(super) fn kept_in_pairs(&self, part: &Compared<'_>) -> Kept {
        let pair = |member: &Member<'_>| (member.task, member.run.cell.replicate);
        let members = part.sides.iter().flatten().zip(self.kept.iter().flatten());
        let lost: BTreeSet<_> = members
            .filter(|(_, is_kept)| !**is_kept)
            .map(|(member, _)| pair(member))
            .collect();
        let is_kept = |member| !lost.contains(&pair(member));
        part.sides
            .each_ref()
            .map(|side| side.iter().map(is_kept).collect())
    }

    /// Returns whether the runs that are left out differ from the other runs of their side, by a t test at this level.
    pub(super) fn is_beyond_chance(&self, part: &Compared<'_>, level: f64) -> bool {
        part.sides.iter().zip(&self.kept).any(|(members, kept)| {
            (0..2).any(|view| {
                let mut groups = [Vec::new(), Vec::new()];
                for (member, is_kept) in members.iter().zip(kept) {
                    let lead = member.leads[view];
                    groups[usize::from(*is_kept)].extend(lead.is_finite().then_some(lead));
                }
                have_different_means(&groups, level)
            })
        })
    }
}

/// Applies Student's two-sided test with a pooled variance, so that one group may be a single run.
fn have_different_means(groups: &[Vec<f64>; 2], level: f64) -> bool {
    let [m, n] = groups.each_ref().map(|group| group.len() as f64);
    let degrees = m + n - 2.0;
    if groups.iter().any(Vec::is_empty) || degrees < 1.0 {
        return false;
    }

    let means = groups.each_ref().map(|group| mean(group));
    let deviations = groups
        .iter()
        .zip(means)
        .flat_map(|(group, mean)| group.iter().map(move |value| value - mean));
    let variance = deviations.map(|it| it * it).sum::<f64>() / degrees;
    let error = (variance * (1.0 / m + 1.0 / n)).sqrt();
    (means[0] - means[1]).abs() > student_t_quantile(1.0 - level / 2.0, degrees) * error
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_test_of_two_means_agrees_with_scipy() {
        // `ttest_ind([1, 2, 4], [5, 7, 8, 10])` gives p = 0.015563.
        let groups = [vec![1.0, 2.0, 4.0], vec![5.0, 7.0, 8.0, 10.0]];
        assert!(have_different_means(&groups, 0.015_57));
        assert!(!have_different_means(&groups, 0.015_56));
    }
}
