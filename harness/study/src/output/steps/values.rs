//! The values of a metric, with what their lines say about them.

use std::ops::Range;

use crate::log::{Lines, Permanence};

/// Words that may announce an evaluation before or after training.
const ANNOUNCEMENTS: [&str; 12] = [
    "after",
    "baseline",
    "before",
    "best",
    "complete",
    "final",
    "finished",
    "initial",
    "restored",
    "restoring",
    "sanity",
    "untrained",
];
/// The number of lines, up to a value's own, in which an announcement may be.
const ANNOUNCEMENT_LINES: usize = 4;

/// One value of a metric.
#[derive(Clone, Copy, Debug)]
pub(super) struct Value {
    /// The first row of its line.
    pub(super) row: usize,
    pub(super) number: f64,
    pub(super) permanence: Permanence,
}

impl Value {
    /// Returns whether the next value replaces this one if both are at the same step.
    pub(super) fn is_replaced_by(&self, next: &Self) -> bool {
        match self.permanence {
            Permanence::Permanent => false,
            Permanence::Bar => next.permanence != Permanence::Permanent,
            Permanence::Redrawn => true,
        }
    }
}

/// All values of a metric, of which there is at least one.
pub(super) struct Values<'a> {
    pub(super) all: Vec<Value>,
    /// The indices of those whose lines do not call them initial or final. The range is never empty.
    pub(super) regular: Range<usize>,
    pub(super) lines: &'a Lines,
}

impl<'a> Values<'a> {
    pub(super) fn new(numbers: &[(usize, f64)], lines: &'a Lines) -> Self {
        let value = |&(row, number): &(usize, f64)| Value {
            row: lines.first_row(row),
            number,
            permanence: lines.permanence(row),
        };
        let line = |row| lines.get(row).unwrap_or_default();
        let middle = line(numbers[(numbers.len() - 1) / 2].0);
        let says = |row, word| has_word(line(row), word) && !has_word(middle, word);
        let is_best = |word: &str| word.eq_ignore_ascii_case("best");
        let is_summary = |row| says(row, "best") && words(line(row)).next().is_some_and(is_best);

        let rows = numbers.iter().map(|&(row, _)| row);
        let initial = rows.clone().take_while(|&row| says(row, "initial"));
        let is_final = |&row: &usize| says(row, "final") || is_summary(row);
        Self {
            all: numbers.iter().map(value).collect(),
            regular: initial.count()..numbers.len() - rows.rev().take_while(is_final).count(),
            lines,
        }
    }

    pub(super) fn regular(&self) -> &[Value] {
        &self.all[self.regular.clone()]
    }

    /// Numbers the values from 1. Several progress bars give one value each, but a single bar is the whole curve.
    pub(super) fn numbered(&self) -> Vec<(u64, f64)> {
        let is_lasting = |value: &Value| value.permanence != Permanence::Redrawn;
        let keeps_all = self
            .all
            .windows(2)
            .filter(|pair| !is_lasting(&pair[0]) && is_lasting(&pair[1]))
            .count()
            < 2;
        let (earlier, last) = self.all.split_at(self.all.len() - 1);
        let kept = earlier
            .iter()
            .filter(|value| keeps_all || is_lasting(value));
        (1..)
            .zip(kept.chain(last).map(|value| value.number))
            .collect()
    }

    /// Returns whether the first or else the last regular value is introduced unlike all others, as it is after
    /// `Evaluating the final model`.
    pub(super) fn end_stands_out(&self, is_first: bool) -> bool {
        let lasting = self
            .regular()
            .iter()
            .filter(|value| value.permanence != Permanence::Redrawn);
        let rows: Vec<usize> = lasting.map(|value| value.row).collect();
        if rows.len() < 2 {
            return false;
        }
        let last = rows.len() - 1;
        let (end, others) = if is_first {
            (0, 1..rows.len())
        } else {
            (last, 0..last)
        };

        let first_word = |index: usize| words(self.lines.get(rows[index])?).next();
        if others
            .clone()
            .all(|other| first_word(other) != first_word(end))
        {
            return true;
        }

        let is_announced = |index: usize, word| {
            let lines = self
                .lines
                .back_from(rows[index], rows[..index].last().copied());
            lines
                .take(ANNOUNCEMENT_LINES)
                .any(|line| has_word(line, word))
        };
        ANNOUNCEMENTS.iter().any(|word| {
            is_announced(end, word) && !others.clone().any(|other| is_announced(other, word))
        })
    }
}

/// Returns the names and words of a line. Units such as that of `2ms/step` belong to their number.
fn words(line: &str) -> impl Iterator<Item = &str> {
    line.split(|c: char| !c.is_alphanumeric() && !matches!(c, '_' | '/' | '='))
        .filter(|word| word.starts_with(char::is_alphabetic))
        .filter_map(|word| word.split('=').next())
}

fn has_word(line: &str, word: &str) -> bool {
    words(line).any(|other| other.eq_ignore_ascii_case(word))
}
