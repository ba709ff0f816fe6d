//! Metric recording for a running cell.

use std::sync::atomic::{AtomicBool, Ordering};

use crate::experiment::CellError;
use crate::record::Records;

/// A collector of one cell's metrics, from which the manifest selects those it needs. Non-finite
/// values are valid data.
#[derive(Debug)]
pub struct Recorder<'a> {
    stop: &'a AtomicBool,
    records: Records,
}

impl<'a> Recorder<'a> {
    /// Creates an empty recorder. Once `stop` is true, the next recording interrupts the cell.
    pub fn new(stop: &'a AtomicBool) -> Self {
        Self {
            stop,
            records: Records::default(),
        }
    }

    /// Records a scalar metric.
    ///
    /// # Errors
    /// Fails if the metric was already recorded or the run is interrupted.
    pub fn scalar(&mut self, metric: &str, value: f64) -> Result<(), CellError> {
        self.check_stop()?;
        let before = self
            .records
            .scalars
            .insert(metric.to_owned(), canonical_nan(value));
        if before.is_some() || self.records.curves.contains_key(metric) {
            return Err(CellError::Bug(format!(
                "metric `{metric}` is recorded twice"
            )));
        }
        Ok(())
    }

    /// Records several scalar metrics.
    ///
    /// # Errors
    /// As [`Recorder::scalar`].
    pub fn scalars(&mut self, values: &[(&str, f64)]) -> Result<(), CellError> {
        values
            .iter()
            .try_for_each(|(metric, value)| self.scalar(metric, *value))
    }

    /// Records metrics at `step`. Each metric's steps must be strictly increasing.
    ///
    /// # Errors
    /// Fails if `step` does not increase, a metric was already recorded as a scalar, or the run is
    /// interrupted.
    pub fn at(&mut self, step: u64, values: &[(&str, f64)]) -> Result<(), CellError> {
        self.check_stop()?;
        for (metric, value) in values {
            if !self.records.curves.contains_key(*metric) {
                let is_scalar = self.records.scalars.contains_key(*metric);
                self.records.curves.entry((*metric).to_owned()).or_default();
                if is_scalar {
                    let message = format!("metric `{metric}` is recorded as both scalar and curve");
                    return Err(CellError::Bug(message));
                }
            }

            let Some(curve) = self.records.curves.get_mut(*metric) else {
                continue;
            };
            if curve.steps.last().is_some_and(|last| *last >= step) {
                let message = format!("metric `{metric}` is recorded at step {step} out of order");
                return Err(CellError::Bug(message));
            }
            curve.steps.push(step);
            curve.values.push(canonical_nan(*value));
        }
        Ok(())
    }

    /// Checks whether the run has been interrupted. Every recording also does this.
    ///
    /// # Errors
    /// [`CellError::Interrupted`].
    pub fn check_stop(&self) -> Result<(), CellError> {
        if self.stop.load(Ordering::Relaxed) {
            Err(CellError::Interrupted)
        } else {
            Ok(())
        }
    }

    /// Returns the metrics recorded so far.
    pub const fn records(&self) -> &Records {
        &self.records
    }

    /// Restores the records from a snapshot.
    pub(crate) fn restore(&mut self, records: Records) {
        self.records = records;
    }

    /// Consumes the recorder and returns its records.
    pub fn finish(self) -> Records {
        self.records
    }
}

/// Maps every NaN to one bit pattern, because the pattern that an operation produces depends on the
/// CPU.
const fn canonical_nan(value: f64) -> f64 {
    if value.is_nan() { f64::NAN } else { value }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn takes_metrics_in_order_and_stops_on_request() {
        let stop = AtomicBool::new(false);
        let mut recorder = Recorder::new(&stop);
        let both = [("loss", 1.0), ("norm", -f64::NAN)];
        assert!(recorder.at(1, &both).is_ok());
        assert_eq!(
            recorder.records().curves["norm"].values[0].to_bits(),
            f64::NAN.to_bits()
        );
        let is_bug = |result| matches!(result, Err(CellError::Bug(_)));
        assert!(is_bug(recorder.at(1, &[("loss", 1.0)])));
        assert!(recorder.scalar("share", 0.5).is_ok());
        assert!(is_bug(recorder.scalar("share", 0.5)));
        assert!(is_bug(recorder.scalar("loss", 0.5)));
        assert!(is_bug(recorder.at(2, &[("share", 0.5)])));
        stop.store(true, Ordering::Relaxed);
        assert_eq!(
            recorder.at(3, &[("loss", 1.0)]),
            Err(CellError::Interrupted)
        );
        assert_eq!(recorder.finish().curves["loss"].values, [1.0]);
    }
}
