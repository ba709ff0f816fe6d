//! Experiments and their recording schedules.

use std::collections::{BTreeMap, BTreeSet};

use super::figure::{Figure, TableSpec};
use super::{Domain, Looks, Seconds, Target, TuningDefaults, TuningSpec};
use crate::axes::Axes;
use crate::record::Records;
use crate::seeds::Scope;
use crate::size::{PerSize, Size};
use crate::stored_names;
use crate::value::Value;

/// The metrics that an experiment's claims, figures and tables may name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Declared {
    /// Names of the metrics recorded once, sorted.
    pub scalars: Vec<String>,
    /// Names of the metrics recorded over steps, sorted.
    pub curves: Vec<String>,
}

impl Declared {
    /// Drops the metrics that are not declared, and returns the declared ones that were not recorded.
    ///
    /// Scalars named `GROUP:NAME` are kept without a declaration. They describe one cell, such as the
    /// setting that tuning chose, and cannot be named by claims. So are the other readings of a script's log.
    pub fn pick(&self, records: &mut Records) -> Vec<&str> {
        records
            .scalars
            .retain(|name, _| name.contains(':') || self.scalars.binary_search(name).is_ok());
        records.curves.retain(|name, _| {
            name.starts_with(stored_names::READING) || self.curves.binary_search(name).is_ok()
        });

        let scalars = self
            .scalars
            .iter()
            .filter(|name| !records.scalars.contains_key(*name));
        let curves = self
            .curves
            .iter()
            .filter(|name| !records.curves.contains_key(*name));
        scalars.chain(curves).map(String::as_str).collect()
    }
}

/// One `[[experiment]]`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ExperimentSpec {
    /// Unique in the paper.
    pub name: String,
    /// The name of the code that it runs; its own name by default.
    pub runs: String,
    /// The question that it answers; may be empty.
    pub question: String,
    /// A paragraph written after looking at the results; may be empty.
    pub analysis: String,
    /// A remark that accompanies its results wherever they are shown.
    pub note: Option<String>,
    /// Whether it runs only when it is named.
    pub is_on_request: bool,
    /// The product grid, by axis.
    pub axes: BTreeMap<String, PerSize<Vec<Value>>>,
    /// Points that the grid is multiplied with; empty means one point without axes. A method's cases
    /// lack the axes that only other methods have.
    pub cases: Vec<Axes>,
    /// The number of independent runs of each point.
    pub replicates: PerSize<u32>,
    /// Its looks, if it declares more than one.
    pub looks: Option<Looks>,
    /// The axes on which each setting gets its best value.
    pub tuning: Option<TuningSpec>,
    /// The values that tuned axes accept, by axis.
    pub domains: BTreeMap<String, Domain>,
    /// Axes whose values compete on the same randomness: no stream depends on them.
    pub paired: Vec<String>,
    /// The random streams that the code may draw from.
    pub streams: BTreeMap<String, Scope>,
    /// The datasets that its cells may read.
    pub datasets: Vec<String>,
    /// The minimum size of each optional dataset, and under an empty name the experiment's own. At smaller
    /// sizes the experiment has no cells.
    pub later: BTreeMap<String, Size>,
    /// The metrics by name.
    pub metrics: Declared,
    /// The description of each metric, in words or as a formula.
    pub descriptions: BTreeMap<String, String>,
    /// The metrics whose higher values are better.
    pub maximised: BTreeSet<String>,
    /// The value of metrics under guessing.
    pub chance: BTreeMap<String, f64>,
    /// The scalars that are derived from its curves.
    pub targets: Vec<Target>,
    /// The meaning of the metric `seconds`.
    pub seconds: Seconds,
    /// The schedule for recording curves; `None` if there are none.
    pub record: Option<Schedule>,
    /// The figures of its report section.
    pub figures: Vec<Figure>,
    /// The tables of its report section.
    pub tables: Vec<TableSpec>,
    /// The settings with which `tune` and `--tune` choose.
    pub tuning_defaults: TuningDefaults,
}

impl ExperimentSpec {
    /// Returns whether a metric is the scalar of a target.
    pub fn is_target(&self, metric: &str) -> bool {
        self.targets.iter().any(|target| target.name == metric)
    }

    /// Returns a metric's value under guessing, if it is declared.
    pub fn chance(&self, metric: &str) -> Option<f64> {
        self.chance.get(metric).copied()
    }

    /// Returns the axis whose value is the last recorded step.
    pub fn schedule_axis(&self) -> Option<&str> {
        self.record.as_ref().map(|schedule| schedule.until.as_str())
    }

    /// Returns whether a metric is a curve, or for `None` whether any metric is.
    pub(crate) fn has_start(&self, metric: Option<&str>) -> bool {
        self.metrics
            .curves
            .iter()
            .any(|name| metric.is_none_or(|metric| metric == name))
    }

    /// Returns a dataset that needs a larger size, in which case the experiment has no cells.
    pub fn waits_for(&self, size: Size) -> Option<&str> {
        self.later
            .iter()
            .find(|(_, from)| size < **from)
            .map(|(name, _)| name.as_str())
    }

    /// Returns the sorted names of all axes, including those of the cases.
    pub fn axis_names(&self) -> Vec<&str> {
        let mut names: Vec<&str> = self.axes.keys().map(String::as_str).collect();
        names.extend(self.case_axes());
        names.sort_unstable();
        names
    }

    /// Returns the names of the axes that any case has.
    pub fn case_axes(&self) -> BTreeSet<&str> {
        let runs = self.cases.chunk_by(|a, b| a.names().eq(b.names()));
        runs.flat_map(|run| run[0].names()).collect()
    }

    /// Returns whether some cases have an axis, and others do not.
    pub fn is_partial_axis(&self, name: &str) -> bool {
        let having = self.cases.iter().filter(|case| case.get(name).is_some());
        (1..self.cases.len()).contains(&having.count())
    }

    /// Returns the distinct values of an axis at one size, sorted.
    pub fn axis_values(&self, name: &str, size: Size) -> Vec<Value> {
        let mut values: Vec<Value> = match self.axes.get(name) {
            Some(values) => values.at(size).clone(),
            None => self
                .cases
                .iter()
                .filter_map(|case| case.get(name))
                .cloned()
                .collect(),
        };
        values.sort();
        values.dedup();
        values
    }
}

/// The steps at which curves are recorded: `record = { … }`.
#[derive(Clone, Debug, PartialEq)]
pub struct Schedule {
    /// The spacing of the steps.
    pub spacing: Spacing,
    /// The axis whose value is the last step.
    pub until: String,
    /// Whether step 0 is recorded too.
    pub from_zero: bool,
}

/// The spacing of recorded steps.
#[derive(Clone, Debug, PartialEq)]
pub enum Spacing {
    /// `per-decade = k`: the distinct values of round(10^(i/k)), i ≥ 0.
    PerDecade(u32),
    /// `every = k`: k, 2k, 3k, …
    Every(u64),
    /// `points = k`: k steps at equal distances.
    Points(u32),
}

impl Schedule {
    /// Returns the first of [`Self::steps`], without listing them.
    pub(crate) fn first_step(&self, last: u64) -> u64 {
        match self.spacing {
            Spacing::Every(stride) => self.steps(last.min(stride))[0],
            Spacing::PerDecade(_) | Spacing::Points(_) => self.steps(last)[0],
        }
    }

    /// Returns the steps for a run of `last` steps. They increase strictly and end with `last`.
    pub fn steps(&self, last: u64) -> Vec<u64> {
        let mut steps: Vec<u64> = match self.spacing {
            // Twenty decades cover every `u64`.
            Spacing::PerDecade(count) => (0..=count.saturating_mul(20))
                .map(|index| libm::round(libm::pow(10.0, f64::from(index) / f64::from(count))))
                .map(|step| step as u64)
                .take_while(|step| *step < last)
                .collect(),
            Spacing::Every(stride) => {
                let stride = stride.max(1);
                (stride..last).step_by(stride as usize).collect()
            }
            Spacing::Points(count) => {
                let count = u64::from(count.max(1));
                let step_at = |index: u64| u128::from(last) * u128::from(index) / u128::from(count);
                (1..count)
                    .map(|index| step_at(index) as u64)
                    .filter(|step| *step > 0)
                    .collect()
            }
        };

        if self.from_zero {
            steps.push(0);
        }
        steps.push(last);
        steps.sort_unstable();
        steps.dedup();
        steps
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn schedules_end_at_the_last_step() {
        let schedule = |spacing, from_zero| Schedule {
            spacing,
            until: "t".into(),
            from_zero,
        };
        let decades = schedule(Spacing::PerDecade(2), false);
        assert_eq!(decades.steps(100), [1, 3, 10, 32, 100]);
        assert_eq!(decades.steps(1), [1]);
        assert_eq!(schedule(Spacing::Every(4), true).steps(10), [0, 4, 8, 10]);
        assert_eq!(schedule(Spacing::Points(4), false).steps(10), [2, 5, 7, 10]);
        let fine = schedule(Spacing::PerDecade(10), false).steps(1000);
        assert_eq!(fine[..10], [1, 2, 3, 4, 5, 6, 8, 10, 13, 16]);
    }
}
