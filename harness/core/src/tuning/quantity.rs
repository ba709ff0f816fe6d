//! The numbers that tests read from single runs, by which the check of tuning compares a pool's candidates.

use std::collections::BTreeMap;

use super::Tuner;
use crate::axes::Axes;
use crate::claims::{groups, reduce_runs};
use crate::encoding::Encode as _;
use crate::model::{At, Claim, Combine, Reading, Statistic, Test};
use crate::run::{Outcome, Records, Run};

/// A number that is read from one run.
#[derive(Clone, Debug, PartialEq)]
pub struct Quantity {
    /// Its name in the table of candidates. A final value has the name of its metric.
    pub name: String,
    statistic: Statistic,
}

impl Quantity {
    /// Returns its value; `None` if the run diverged, ran out of budget or has no finite one.
    pub fn of(&self, run: &Run) -> Option<f64> {
        if !matches!(run.outcome, Outcome::Done | Outcome::Converged { .. }) {
            return None;
        }
        let value = reduce_runs(&self.statistic, &[(Axes::new(), run)], &[], &[]);
        value.ok().filter(|value| value.is_finite())
    }

    /// Returns the name of the metric that it reads.
    pub fn metric(&self) -> &str {
        self.statistic.metric().unwrap_or_default()
    }

    /// Returns the point at which it reads a curve, unless that is the end or it reads several.
    pub fn earlier_point(&self) -> Option<&At> {
        let at = &self.statistic.reading()?.at;
        (!matches!(at, At::Last | At::RatioFrom(_))).then_some(at)
    }
}

/// Returns a statistic that reads one cell in place of this one, and how a test combines its values.
fn of_one_cell(statistic: &Statistic) -> Option<(Statistic, Combine)> {
    let mut single = match statistic {
        Statistic::Trend { metric, points, .. } if points.is_empty() => {
            let combine = combine_of(statistic)?;
            Statistic::Value(last_value(metric, combine))
        }
        other => other
            .reading()
            .map_or_else(|| other.clone(), |it| Statistic::Value(it.clone())),
    };
    let (Statistic::Value(Reading { combine, .. })
    | Statistic::Slope { combine, .. }
    | Statistic::Bound { combine, .. }
    | Statistic::Trend { combine, .. }) = &mut single
    else {
        return None;
    };
    let combine = std::mem::replace(combine, Combine::Only);
    Some((single, combine))
}

/// Returns a statistic's `combine`; `None` for one in the paper's own code.
pub const fn combine_of(statistic: &Statistic) -> Option<Combine> {
    match statistic {
        Statistic::Value(reading)
        | Statistic::SlopeOverAxis { reading, .. }
        | Statistic::Compare { reading, .. } => Some(reading.combine),
        Statistic::Slope { combine, .. }
        | Statistic::Bound { combine, .. }
        | Statistic::Trend { combine, .. } => Some(*combine),
        Statistic::Match(_) => Some(Combine::Only),
        Statistic::Custom { .. } => None,
    }
}

fn last_value(metric: &str, combine: Combine) -> Reading {
    Reading {
        metric: metric.to_owned(),
        at: At::Last,
        combine,
    }
}

impl Tuner<'_> {
    /// Returns the name of the report's table of all candidates.
    pub fn candidates_table_name(&self) -> String {
        format!("{}{CANDIDATES}", self.experiment.name)
    }

    /// Returns a metric at one point of its curve. A scalar has only its final value.
    pub fn quantity(&self, metric: &str, at: &At) -> Quantity {
        let is_curve = self.experiment.metrics.curves.iter().any(|it| it == metric);
        let at = if is_curve { at.clone() } else { At::Last };
        let name = match at {
            At::Last => metric.to_owned(),
            At::Step(step) => format!("{metric} at step {step}"),
            At::Share(fraction) => format!("{metric} at {fraction} of the run"),
            At::Max => format!("{metric} at its maximum"),
            At::Min => format!("{metric} at its minimum"),
            At::RatioFrom(step) => format!("{metric} relative to step {step}"),
        };
        let reading = Reading {
            at,
            ..last_value(metric, Combine::Only)
        };
        Quantity {
            name,
            statistic: Statistic::Value(reading),
        }
    }

    /// Returns what a test reads from each run; `None` if it counts outcomes, the paper's own code computes it, or it is
    /// a running time, which only the winners have.
    pub fn judged_by(&self, test: &Test) -> Option<Quantity> {
        if test.statistic.reads_outcomes() || self.experiment.tests_time(test) {
            return None;
        }
        Some(match of_one_cell(&test.statistic)?.0 {
            Statistic::Value(reading) => self.quantity(&reading.metric, &reading.at),
            statistic => Quantity {
                name: statistic.encoded(),
                statistic,
            },
        })
    }

    /// Returns what should rank the candidates for a test: the metric of `tune-on`, at the step that the test reads.
    /// If that metric has no value there, the test's own takes its place.
    pub fn ranking_for(&self, test: &Test) -> Quantity {
        let last = self.quantity(&self.spec.metric, &At::Last);
        let Some(judged) = self.judged_by(test) else {
            return last;
        };
        match judged.earlier_point() {
            Some(at @ (At::Step(_) | At::Share(_))) => {
                let earlier = self.quantity(&self.spec.metric, at);
                if earlier == last { judged } else { earlier }
            }
            Some(at @ (At::Min | At::Max))
                if judged.metric() == self.spec.metric
                    && (*at == At::Max) == self.spec.larger_is_better =>
            {
                judged
            }
            _ => last,
        }
    }

    /// Returns the rows of the table of candidates, by grid point and name.
    pub fn candidate_quantities(&self, claims: &[Claim]) -> BTreeMap<(Axes, String), Quantity> {
        let mut rows = BTreeMap::new();
        let mut add = |points: &[Axes], quantity: Quantity| {
            for point in points {
                rows.insert((point.clone(), quantity.name.clone()), quantity.clone());
            }
        };
        add(
            &self.all_pools(claims).concat(),
            self.quantity(&self.spec.metric, &At::Last),
        );

        let tests = claims.iter().flat_map(|claim| &claim.tests);
        for test in tests.filter(|test| test.experiment == self.experiment.name) {
            for group in groups(self.experiment, test, self.size) {
                let pools = self.group_pools(test, &group, None);
                if pools.iter().all(|pool| pool.len() == 1) {
                    continue;
                }
                let ranking = self.ranking_for(test);
                let last = self.quantity(ranking.metric(), &At::Last);
                for quantity in [ranking, last].into_iter().chain(self.judged_by(test)) {
                    add(&pools.concat(), quantity);
                }
            }
        }
        rows
    }

    /// Computes a test's statistic as if the runs of each side had these values of [`Self::judged_by`]. Returns NaN if
    /// it is undefined.
    pub fn statistic_at(&self, test: &Test, sides: &[Vec<(&Axes, f64)>]) -> f64 {
        let metric = test.statistic.metric().unwrap_or_default();
        let statistic = match of_one_cell(&test.statistic) {
            Some((Statistic::Value(_), _)) => test.statistic.clone(),
            Some((_, combine)) => Statistic::Value(last_value(metric, combine)),
            None => return f64::NAN,
        };

        // A scalar stands for every point of a curve.
        let run = |(point, value): &(&Axes, f64)| Run {
            cell: self.cell(point, 0),
            outcome: Outcome::Done,
            records: Records {
                scalars: [(metric.to_owned(), *value)].into(),
                ..Records::default()
            },
        };
        let runs: Vec<Vec<Run>> = sides
            .iter()
            .map(|side| side.iter().map(run).collect())
            .collect();
        let mut labelled = runs.iter().map(|side| {
            let runs = side.iter().map(|run| (run.cell.axes.clone(), run));
            runs.collect::<Vec<_>>()
        });

        let method = labelled.next().unwrap_or_default();
        let baselines: Vec<_> = labelled.map(Some).collect();
        reduce_runs(&statistic, &method, &baselines, &[]).unwrap_or(f64::NAN)
    }
}

/// The end of the name of a table of candidates.
pub const CANDIDATES: &str = ".candidates";
/// The end of the name of an experiment's table of choices.
pub const CHOICES: &str = ".tuning";
