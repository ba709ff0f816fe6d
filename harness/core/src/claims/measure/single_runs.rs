//! Measures the single runs that a one-line claim reads.

use super::{Group, Source};
use crate::claims::finding::{Measured, Sink};
use crate::claims::reason::Reason;
use crate::claims::reduce::{self, recorded};
use crate::claims::row_kind::RowKind;
use crate::model::Claim;
use crate::run::Run;

impl Source<'_> {
    /// Measures the runs of each group, without the candidates that tuning rejects.
    pub(super) fn record_single_runs(
        &self,
        claim: &Claim,
        groups: &[Group],
        replicates: u32,
        sink: Sink<'_>,
    ) {
        let audit = self.design.manifest.audit();
        for group in groups {
            match self.tuned(group, None) {
                Ok(tuned) => audit.record_runs(self, claim, &tuned, replicates, sink),
                Err(reason) => {
                    for point in group.all_points() {
                        sink(RowKind::Claim, point, 0, reason.clone());
                    }
                }
            }
        }
    }

    /// Passes the value of each run in one group to `sink`.
    pub(in crate::claims) fn record_values(&self, group: &Group, replicates: u32, sink: Sink<'_>) {
        let Some(reading) = self.test.statistic.reading() else {
            return;
        };
        for point in group.all_points() {
            for replicate in 0..replicates {
                let run = self.run(point, None, replicate);
                let value = run
                    .clone()
                    .and_then(|run| reduce::read(run, &reading.metric, &reading.at));
                let is_late = run.is_ok_and(|run| has_diverged_later(run, &reading.metric, &value));
                sink(RowKind::Claim, point, replicate, to_measured(value));
                if is_late {
                    sink(
                        RowKind::DivergedLater,
                        point,
                        replicate,
                        to_measured(Ok(f64::NAN)),
                    );
                }
            }
        }
    }
}

/// Returns whether a run diverged only after the value that was read from it.
pub fn has_diverged_later(run: &Run, metric: &str, value: &Result<f64, Measured>) -> bool {
    let last = recorded(run, metric).last();
    value.as_ref().is_ok_and(|value| value.is_finite())
        && last.is_some_and(|last| !last.is_finite())
}

/// Converts the value of a run to a measurement, in which NaN is the worst result.
pub fn to_measured(value: Result<f64, Measured>) -> Measured {
    match value {
        Ok(number) if number.is_nan() => Measured::Worst(Reason::NotANumber(None)),
        Ok(number) => Measured::Number(number),
        Err(reason) => reason,
    }
}
