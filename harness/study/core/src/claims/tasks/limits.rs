//! Lower confidence limits for the lead of one side across tasks.
//!
//! They compare that side's held-out runs with the other side's best, and count a task on which it diverged as lost.

use harness_core::statistics::{mean, standard_deviation, student_t_quantile};

use super::scores::Score;
use super::signed_rank::Differences;

/// The relative difference, in percent, up to which two means tie: the rounding error of a sum.
const TIE: f64 = 1e-10;

/// The unit of a task's difference.
#[derive(Clone, Copy, Debug)]
pub(super) enum Unit {
    /// Percent of the mean of both magnitudes, so between −200 and 200.
    Relative,
    /// The same on every task.
    Fixed(f64),
}

impl Unit {
    fn size(self, a: f64, b: f64) -> f64 {
        match self {
            Self::Relative => 0.01 * a.abs().midpoint(b.abs()),
            Self::Fixed(unit) => unit,
        }
    }

    /// Returns the lead of a mean over another. Both are −∞ if they diverged.
    pub(super) fn lead(self, a: f64, b: f64) -> f64 {
        match (self, a - b) {
            (Self::Relative, lead) if lead.is_infinite() => lead.signum() * 200.0,
            (_, lead) if lead.is_infinite() || lead.abs() > TIE * Self::Relative.size(a, b) => {
                lead / self.size(a, b)
            }
            _ => 0.0,
        }
    }

    fn cautious_lead(self, [a, b]: [&Score; 2]) -> f64 {
        match a.cautious() {
            runs if runs.diverged > 0 => self.lead(f64::NEG_INFINITY, 0.0),
            runs => self.lead(runs.mean, b.best.mean),
        }
    }

    /// Returns the first side's lead on each task, followed by the invented leads.
    pub(super) fn leads(self, pairs: &[[&Score; 2]], invented: &[f64]) -> Vec<f64> {
        pairs
            .iter()
            .map(|[a, b]| self.lead(a.best.mean, b.best.mean))
            .chain(invented.iter().copied())
            .collect()
    }

    /// Like [`Self::leads`], but without the advantage that tuning gives the first side.
    fn cautious_leads(self, pairs: &[[&Score; 2]], invented: &[f64]) -> Vec<f64> {
        pairs
            .iter()
            .map(|pair| self.cautious_lead(*pair))
            .chain(invented.iter().copied())
            .collect()
    }

    /// Invents the first side's lead on a task that it lacks: one standard deviation below its worst, and below `limit`.
    pub(super) fn pessimistic_lead(self, pairs: &[[&Score; 2]], limit: f64) -> f64 {
        let leads = self.cautious_leads(pairs, &[]);
        let worst = leads.iter().copied().fold(f64::INFINITY, f64::min);
        // `max` replaces the NaN of a single task.
        limit
            .next_down()
            .min(worst - standard_deviation(&leads).max(0.0))
    }
}

/// The lead of the first side.
pub(super) struct Estimate {
    /// The point estimate, which is not corrected for tuning.
    pub(super) centre: f64,
    uncertainty: Uncertainty,
}

enum Uncertainty {
    Tasks {
        differences: Differences,
        drops_ties: bool,
    },
    Seeds {
        lead: f64,
        error: f64,
        degrees: f64,
    },
}

impl Estimate {
    /// Treats the tasks as a random sample, by Wilcoxon's test. `invented` holds further leads.
    pub(super) fn over_tasks(
        pairs: &[[&Score; 2]],
        invented: &[f64],
        unit: Unit,
        drops_ties: bool,
    ) -> Self {
        let mut leads = unit.leads(pairs, invented);
        let mut cautious_leads = unit.cautious_leads(pairs, invented);
        if drops_ties {
            leads.retain(|lead| *lead != 0.0);
            cautious_leads.retain(|lead| *lead != 0.0);
        }

        Self {
            centre: Differences::new(&leads).estimate(),
            uncertainty: Uncertainty::Tasks {
                differences: Differences::new(&cautious_leads),
                drops_ties,
            },
        }
    }

    /// Treats the tasks as fixed and their runs as independent, by the Welch–Satterthwaite equation.
    pub(super) fn over_seeds(pairs: &[[&Score; 2]], invented: &[f64], unit: Unit) -> Self {
        let mut variance = 0.0;
        let mut weights = 0.0;
        for [a, b] in pairs {
            let (a, b) = (a.cautious(), &b.best);
            let difference = a.difference(b);
            let error = difference.error / unit.size(a.mean, b.mean) / pairs.len() as f64;
            if a.diverged > 0 || a.has_fewer(2) || b.has_fewer(2) {
                variance = f64::INFINITY;
            } else if error > 0.0 {
                variance += error * error;
                weights += libm::pow(error, 4.0) / difference.degrees;
            }
        }
        let degrees = variance * variance / weights;

        Self {
            centre: mean(&unit.leads(pairs, invented)),
            uncertainty: Uncertainty::Seeds {
                lead: mean(&unit.cautious_leads(pairs, invented)),
                error: variance.sqrt(),
                degrees: if degrees.is_finite() { degrees } else { 1.0 },
            },
        }
    }

    /// Returns the lower end of the two-sided confidence interval.
    pub(super) fn lower_limit(&self, level: f64) -> f64 {
        match self.uncertainty {
            Uncertainty::Tasks {
                ref differences,
                drops_ties: true,
            } => differences.lower_limit_against_zero(level),
            Uncertainty::Tasks {
                ref differences, ..
            } => differences.lower_limit(level),
            // `max` replaces the NaN of infinite terms.
            Uncertainty::Seeds {
                lead,
                error,
                degrees,
            } => (lead - student_t_quantile(0.5 + 0.5 * level, degrees) * error)
                .max(f64::NEG_INFINITY),
        }
    }

    /// Returns the one-sided p-value of Wilcoxon's test, if that is used without a margin.
    pub(super) fn p_value(&self) -> Option<f64> {
        match &self.uncertainty {
            Uncertainty::Tasks {
                differences,
                drops_ties,
            } => drops_ties.then(|| differences.p_value()),
            Uncertainty::Seeds { .. } => None,
        }
    }
}
