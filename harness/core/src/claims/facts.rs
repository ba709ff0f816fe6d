//! The rows that describe a test's runs beside their values.

use std::rc::Rc;

use super::finding::{Measured, Measurement};
use super::reason::Reason;
use super::row_kind::RowKind;
use crate::axes::Axes;
use crate::statistics::best::MIN_RUNS;

/// The audit's rows for one test, ordered by kind, grid point and replicate.
#[derive(Clone)]
pub struct Facts<'a>(Rc<[&'a Measurement]>);

impl<'a> Facts<'a> {
    pub(super) fn new(rows: impl Iterator<Item = &'a Measurement>) -> Self {
        let mut rows: Vec<_> = rows.filter(|row| !row.is_claim()).collect();
        rows.sort_by_key(|row| (&row.kind, &row.group, row.replicate));
        Self(rows.into())
    }

    /// Returns the rows of one kind at a grid point, ordered by replicate.
    pub fn rows(&self, kind: &RowKind, point: &Axes) -> &[&'a Measurement] {
        let order = |row: &&Measurement| (&row.kind, &row.group).cmp(&(kind, point));
        let rows = &self.0[self.0.partition_point(|row| order(row).is_lt())..];
        &rows[..rows.partition_point(|row| order(row).is_eq())]
    }

    /// Returns whether the test reads a target.
    pub fn reads_target(&self) -> bool {
        self.0
            .iter()
            .any(|row| matches!(row.kind, RowKind::Count(..)))
    }

    /// Returns the number of one kind about the run that a row measures.
    pub fn about(&self, run: &Measurement, kind: &RowKind) -> Option<f64> {
        let rows = self.rows(kind, &run.group);
        let index = rows.binary_search_by_key(&run.replicate, |fact| fact.replicate);
        number(rows[index.ok()?])
    }

    /// Returns each kind that has rows, in order.
    pub fn kinds(&self) -> impl Iterator<Item = &'a RowKind> + '_ {
        let mut rest = &self.0[..];
        std::iter::from_fn(move || {
            let kind = &rest.first().copied()?.kind;
            rest = &rest[rest.partition_point(|row| row.kind == *kind)..];
            Some(kind)
        })
    }

    /// Returns the grid points that lack a run, each once.
    pub(super) fn incomplete(&self) -> impl Iterator<Item = &'a Axes> + '_ {
        self.0
            .chunk_by(|a, b| a.kind == b.kind && a.group == b.group)
            .filter(|rows| rows[0].kind == RowKind::Missing)
            .map(|rows| &rows[0].group)
    }
}

/// Returns a row's number, NaN for a divergence, or `None` if it is unusable.
pub fn number(row: &Measurement) -> Option<f64> {
    match &row.value {
        Measured::Number(number) if number.is_finite() => Some(*number),
        other => other.is_usable().then_some(f64::NAN),
    }
}

/// Returns whether a replicate has no number because a table lacks one of its runs.
pub const fn is_missing(row: &Measurement) -> bool {
    matches!(row.value, Measured::Absent(Reason::MissingRun(_)))
}

/// Returns whether enough replicates are complete to judge a part without the others.
pub fn has_enough(rows: &[&Measurement]) -> bool {
    rows.iter().filter(|row| !is_missing(row)).count() >= MIN_RUNS
}
