//! Reduces one run of a study to the number that is compared.

use harness_core::claims::{Measured, audit};
use harness_core::manifest::At;
use harness_core::run::Curve;
use harness_core::statistics::mean;
use harness_core::{Outcome, Run};

use crate::model::{Checkpoint, Field, Scoring, Study};

impl Study {
    /// Returns a run's value of a metric under the study's `at`: NaN if it diverged, and `None` if it has no value.
    pub fn score(&self, run: &Run, metric: &Field) -> Option<f64> {
        match run.outcome {
            Outcome::Diverged { .. } => Some(f64::NAN),
            _ => score(&self.scoring, run, &metric.name, &At::Last).ok(),
        }
    }

    /// Returns whether [`Self::score`] reads the last value of a curve.
    pub const fn scores_final_value(&self) -> bool {
        self.scoring.checkpoint.is_none()
    }

    /// Names the value that [`Self::score`] reads, as the start of a heading.
    pub fn score_name(&self) -> String {
        match &self.scoring.checkpoint {
            None => "Final".to_owned(),
            Some(Checkpoint::Best(metric)) => format!("At the best {}", metric.column),
            Some(Checkpoint::Last(count)) => format!("Last {count}"),
        }
    }
}

/// Reads a metric at the checkpoint, or else `at`.
pub(super) fn score(scoring: &Scoring, run: &Run, metric: &str, at: &At) -> Result<f64, Measured> {
    let value = audit::read(run, metric, at)?;
    let (Some(checkpoint), Some(curve)) = (&scoring.checkpoint, run.records.curves.get(metric))
    else {
        return Ok(value);
    };

    match checkpoint {
        Checkpoint::Last(count) => Ok(mean(
            &curve.values[curve.values.len().saturating_sub(*count)..],
        )),
        Checkpoint::Best(other) => {
            let step = best_step(
                audit::curve(run, &other.name)?,
                other.is_higher_better_at(&run.cell.axes),
            );
            Ok(step.map_or(f64::NAN, |step| value_at(curve, step)))
        }
    }
}

/// Returns the first step with the best finite value.
pub(super) fn best_step(curve: &Curve, higher_is_better: bool) -> Option<u64> {
    let cost = |value: f64| if higher_is_better { -value } else { value };
    curve
        .points()
        .filter(|(_, value)| value.is_finite())
        .min_by(|(_, a), (_, b)| cost(*a).total_cmp(&cost(*b)))
        .map(|(step, _)| step)
}

/// Returns the number of points up to a step. The first always counts, since a test metric may be logged only once.
fn points_until(curve: &Curve, step: u64) -> usize {
    curve.steps.partition_point(|logged| *logged <= step).max(1)
}

pub(super) fn value_at(curve: &Curve, step: u64) -> f64 {
    curve.values[points_until(curve, step) - 1]
}

/// Returns a run as if it had ended at a step.
pub(super) fn truncated(run: &Run, step: u64) -> Run {
    let mut run = run.clone();
    for curve in run.records.curves.values_mut() {
        let count = points_until(curve, step);
        curve.steps.truncate(count);
        curve.values.truncate(count);
    }
    run
}
