//! Turns values with the steps that were printed beside them into a curve, whose steps must increase.

use crate::is_natural;

/// A step and its value.
pub(super) type Point = (f64, f64);

/// The steps of evaluations before and after training, which sort before and after every printed step.
pub(super) const BEFORE: f64 = f64::NEG_INFINITY;
pub(super) const AFTER: f64 = f64::INFINITY;
/// The number of values that may follow training: a final evaluation, and a repeat of the best one.
const MAX_FINAL: usize = 2;

/// How well a counter fits some values, best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fit {
    /// Each value has a step of its own.
    Distinct,
    /// Several values share a step.
    Repeats,
    /// A step is fractional or negative.
    Fractional,
    Restarts,
    /// All values have the same step.
    Constant,
}

/// The values before, during and after training.
#[derive(Debug)]
pub(super) struct Sequence {
    initial: Vec<Point>,
    training: Vec<Point>,
    last: Vec<Point>,
    /// The counter's highest step.
    end: f64,
    pub(super) fit: Fit,
}

impl Sequence {
    /// Separates the evaluations before and after training. If the steps are `exact`, a value that shares the first or
    /// the last step is no such evaluation.
    pub(super) fn new(points: &[Point], end: f64, exact: bool) -> Self {
        let points = without_repeats(points);
        let mut start = points.iter().take_while(|point| point.0 <= BEFORE).count();
        let mut stop = points.len()
            - points
                .iter()
                .rev()
                .take_while(|point| point.0 >= AFTER)
                .count();

        // LightGBM ends by repeating its best line.
        if let [earlier @ .., previous, last] = &points[start..stop]
            && last.0 < previous.0
            && earlier.first().is_some_and(|first| first.0 < previous.0)
            && points[start..stop - 1].is_sorted_by_key(|point| point.0)
        {
            stop -= 1;
        }

        let steps: Vec<&[Point]> = points[start..stop]
            .chunk_by(|a, b| a.0.total_cmp(&b.0).is_eq())
            .collect();
        if let [first, middle @ .., last] = steps.as_slice()
            && !exact
            && middle.iter().all(|values| values.len() == 1)
            && first.len() <= if middle.is_empty() { 1 } else { 2 }
            && last.len() <= 1 + MAX_FINAL
        {
            start += first.len() - 1;
            stop -= last.len() - 1;
        }

        let training = &points[start..stop];
        let fit = if steps.len() <= 1 && (training.len() != 1 || points.len() == 1) {
            Fit::Constant
        } else if !training.is_sorted_by_key(|point| point.0) {
            Fit::Restarts
        } else if !training.iter().all(|point| is_natural(point.0)) {
            Fit::Fractional
        } else if training.len() > steps.len() || start > 1 || points.len() - stop > MAX_FINAL {
            Fit::Repeats
        } else {
            Fit::Distinct
        };
        Self {
            initial: points[..start].to_vec(),
            training: training.to_vec(),
            last: points[stop..].to_vec(),
            end,
            fit,
        }
    }

    /// Returns the number of values outside training.
    pub(super) const fn extras(&self) -> usize {
        self.initial.len() + self.last.len()
    }

    /// Returns whether an evaluation before training competes with another value for step 0.
    pub(super) fn has_two_starts(&self) -> bool {
        !self.initial.is_empty() && self.training.first().is_some_and(|first| first.0 <= 0.0)
    }

    /// Returns the curve in which a value replaces earlier ones at the same or a later step.
    pub(super) fn keeping_last(&self) -> Vec<(u64, f64)> {
        let mut curve: Vec<(u64, f64)> = Vec::new();
        for (step, value) in self.rounded() {
            while curve.pop_if(|last| last.0 >= step).is_some() {}
            curve.push((step, value));
        }
        self.with_final_values(curve)
    }

    /// Returns the curve with the first value at each step.
    pub(super) fn keeping_first(&self) -> Vec<(u64, f64)> {
        let mut curve: Vec<(u64, f64)> = self.rounded().collect();
        curve.dedup_by(|next, kept| next.0 <= kept.0);
        self.with_final_values(curve)
    }

    /// Returns the values up to the end of training. Epoch 0.5 is part of epoch 1.
    fn rounded(&self) -> impl Iterator<Item = (u64, f64)> {
        let initial = self.initial.iter().map(|point| (0, point.1));
        initial.chain(
            self.training
                .iter()
                .map(|point| (round_up(point.0), point.1)),
        )
    }

    /// Appends the final evaluations after the last step, as in a table.
    fn with_final_values(&self, mut curve: Vec<(u64, f64)>) -> Vec<(u64, f64)> {
        let end = round_up(self.end).max(curve.last().map_or(0, |last| last.0));
        for (step, &(_, value)) in (end + 1..).zip(&self.last) {
            if curve
                .last()
                .is_none_or(|last| last.1.to_bits() != value.to_bits())
            {
                curve.push((step, value));
            }
        }
        curve
    }
}

/// Rounds a step up, and keeps it so far below the largest integer that further steps can follow.
fn round_up(step: f64) -> u64 {
    (step.ceil() as u64).min(u64::MAX / 2)
}

/// Removes the evaluations that several processes print, and reminders of the best one so far.
fn without_repeats(points: &[Point]) -> Vec<Point> {
    let bits = |point: &Point| (point.0.to_bits(), point.1.to_bits());

    let mut kept: Vec<Point> = Vec::with_capacity(points.len());
    for (index, point) in points.iter().enumerate() {
        if let Some(previous) = kept.last() {
            let is_reminder = point.0 < previous.0
                && points
                    .get(index + 1)
                    .is_some_and(|next| next.0 > previous.0)
                && kept
                    .get(kept.partition_point(|earlier| earlier.0 < point.0))
                    .map(bits)
                    == Some(bits(point));
            if is_reminder || bits(previous) == bits(point) {
                continue;
            }
        }
        kept.push(*point);
    }
    kept
}
