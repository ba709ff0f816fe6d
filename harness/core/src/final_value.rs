//! The final value of a run. Its readers differ only in how they treat a run that ended badly.
//!
//! | Function | Readers | Diverged | Out of budget | NaN |
//! |---|---|---|---|---|
//! | [`recorded`] | overlays | as recorded | as recorded | NaN |
//! | [`ranked`] | tables, figures | a finite scalar, or else worst | as recorded | worst |
//! | [`regular`] | sweeps, a user's table | none | as recorded | none |
//! | [`finite`] | tuning | none | none | none |

use std::collections::BTreeSet;

use crate::axes::Axes;
use crate::model::{Columns, Manifest};
use crate::run::{Outcome, Run};

/// The values of a metric that are better.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Better {
    /// The default.
    Lower,
    /// Declared by `better = "higher"`.
    Higher,
}

impl Better {
    /// Returns the worst value.
    pub const fn worst(self) -> f64 {
        match self {
            Self::Lower => f64::INFINITY,
            Self::Higher => f64::NEG_INFINITY,
        }
    }

    /// Returns the value by which a number that a run has recorded is ranked among its replicates.
    pub const fn rank(self, run: &Run, value: f64) -> f64 {
        // NaN sorts after +∞, so it is already the worst where lower is better.
        let is_undefined = value.is_nan() && matches!(self, Self::Higher);
        if is_undefined || (value.is_infinite() && has_diverged(run)) {
            self.worst()
        } else {
            value
        }
    }
}

/// The better direction of each metric of one experiment.
#[derive(Debug)]
pub struct Directions<'a> {
    maximised: BTreeSet<String>,
    columns: &'a dyn Columns,
}

impl<'a> Directions<'a> {
    /// Reads the directions that a manifest declares.
    pub fn new(manifest: &'a Manifest, experiment: &str) -> Self {
        // The direction of a user's column may depend on the task.
        let spec = manifest
            .experiment(experiment)
            .filter(|_| !manifest.has_external_runs());
        Self {
            maximised: spec.map(|spec| spec.maximised.clone()).unwrap_or_default(),
            columns: manifest.columns(),
        }
    }

    /// Returns whether an `[[experiment]]` declares that higher values of a metric are better.
    pub fn is_maximised(&self, metric: &str) -> bool {
        self.maximised.contains(metric)
    }

    /// Returns the direction of a metric at a grid point.
    pub fn at(&self, point: &Axes, metric: &str) -> Better {
        let declared = self.columns.is_higher_better(metric, &[point]);
        if declared.unwrap_or_else(|| self.is_maximised(metric)) {
            Better::Higher
        } else {
            Better::Lower
        }
    }
}

/// Returns whether a run has diverged.
pub const fn has_diverged(run: &Run) -> bool {
    matches!(run.outcome, Outcome::Diverged { .. })
}

/// Returns a scalar, or the last value of a curve.
pub fn recorded(run: &Run, metric: &str) -> Option<f64> {
    let scalar = run.records.scalars.get(metric);
    let value = scalar.or_else(|| run.records.curves.get(metric)?.values.last());
    value.copied()
}

/// Returns the value by which a run is ranked among its replicates.
pub fn ranked(run: &Run, metric: &str, better: Better) -> Option<f64> {
    if has_diverged(run) && !run.records.scalars.contains_key(metric) {
        return Some(better.worst());
    }
    recorded(run, metric).map(|value| better.rank(run, value))
}

/// Returns the value of a run that did not diverge, unless it is NaN.
pub fn regular(run: &Run, metric: &str) -> Option<f64> {
    match run.outcome {
        Outcome::Diverged { .. } | Outcome::Failed { .. } | Outcome::Skipped { .. } => None,
        _ => recorded(run, metric).filter(|value| !value.is_nan()),
    }
}

/// Returns the finite value of a run that neither diverged nor ran out of budget.
pub fn finite(run: &Run, metric: &str) -> Option<f64> {
    let is_in_budget = !matches!(run.outcome, Outcome::OutOfBudget { .. });
    regular(run, metric).filter(|value| value.is_finite() && is_in_budget)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cell::Cell;
    use crate::run::{Curve, Records};

    /// Returns a run whose curve `curve` and scalar `scalar` both end at a value.
    fn run(outcome: Outcome, value: f64) -> Run {
        let curve = Curve {
            steps: vec![0, 1],
            values: vec![0.1, value],
        };
        Run {
            cell: Cell {
                paper: "paper".into(),
                experiment: "train".into(),
                axes: Axes::new(),
                replicate: 0,
            },
            outcome,
            records: Records {
                scalars: [("scalar".to_owned(), value)].into(),
                curves: [("curve".to_owned(), curve)].into(),
            },
        }
    }

    #[test]
    fn each_policy_treats_a_bad_end_as_the_table_says() {
        let (infinity, worst) = (f64::INFINITY, Some(f64::NEG_INFINITY));
        let diverged = || Outcome::Diverged { step: 2 };
        let out_of_budget = Outcome::OutOfBudget { step: 2 };
        let half = Some(0.5);

        for (outcome, value, metric, expected) in [
            (Outcome::Done, 0.5, "curve", [half, half, half]),
            (Outcome::Done, 0.5, "absent", [None, None, None]),
            (Outcome::Done, f64::NAN, "curve", [worst, None, None]),
            (
                Outcome::Done,
                infinity,
                "curve",
                [Some(infinity), Some(infinity), None],
            ),
            (out_of_budget, 0.5, "curve", [half, half, None]),
            (diverged(), 0.5, "curve", [worst, None, None]),
            (diverged(), 0.5, "absent", [worst, None, None]),
            (diverged(), 0.5, "scalar", [half, None, None]),
            (diverged(), infinity, "scalar", [worst, None, None]),
        ] {
            let run = run(outcome, value);
            let found = [
                ranked(&run, metric, Better::Higher),
                regular(&run, metric),
                finite(&run, metric),
            ];
            assert_eq!(found, expected, "{metric} {value} {:?}", run.outcome);
        }

        let run = run(diverged(), 0.5);
        assert_eq!(recorded(&run, "curve"), half);
        assert_eq!(ranked(&run, "curve", Better::Lower), Some(infinity));
    }
}
