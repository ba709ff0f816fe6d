//! Tunes the methods and baselines of `[own-data]` on a user's table, and compares them.

use std::collections::BTreeMap;

use harness_core::axes::Axes;
use harness_core::final_value::{self, Better, Directions};
use harness_core::grid;
use harness_core::manifest::{Contender, ExperimentSpec, FigureX, Manifest, OwnData};
use harness_core::run::{Run, RunTable, has_results};
use harness_core::size::Size;
use harness_core::statistics::{Interval, median_interval};
use harness_formats::reduce::ExperimentRuns;
use harness_formats::summaries::{Band, Summary};

use crate::figure::Plot;
use crate::results::{Report, file_stem};

/// The confidence level of all intervals.
pub(crate) const LEVEL: f64 = 0.95;

/// The results of the experiment of `[own-data]`.
pub(crate) struct Comparison<'a> {
    pub(crate) own: &'a OwnData,
    pub(crate) spec: &'a ExperimentSpec,
    pub(crate) directions: Directions<'a>,
    /// The axis that holds the budget or the target.
    pub(crate) along: &'a str,
    /// One for each combination of the axes that are neither tuned nor name a method.
    pub(crate) groups: Vec<Group<'a>>,
    /// The runs that have metrics, by grid point.
    runs: BTreeMap<&'a Axes, Vec<&'a Run>>,
}

/// The methods and baselines under the same conditions.
pub(crate) struct Group<'a> {
    pub(crate) conditions: Axes,
    /// The method that the answer is about comes first.
    pub(crate) methods: Vec<Entry<'a>>,
    pub(crate) baselines: Vec<Entry<'a>>,
}

/// A method or baseline at its best setting.
pub(crate) struct Entry<'a> {
    pub(crate) name: &'a str,
    pub(crate) point: Axes,
    /// The settings that were tried.
    pub(crate) candidates: Vec<Axes>,
    runs: Vec<&'a Run>,
    /// The metric by replicate, negated if larger is better. A run without a finite value has +∞.
    costs: BTreeMap<u32, f64>,
    sign: f64,
}

/// The answer to the question.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    Yes,
    No,
    Undecided,
}

fn median(values: impl IntoIterator<Item = f64>) -> f64 {
    let summary = Summary::of(values.into_iter().collect(), Band::Range);
    summary.map_or(f64::NAN, |summary| summary.median)
}

impl Entry<'_> {
    fn cost(&self) -> f64 {
        median(self.costs.values().copied())
    }

    /// Returns the median of the deciding metric.
    pub(crate) fn value(&self) -> f64 {
        self.sign * self.cost()
    }

    /// Returns the confidence interval of [`Self::value`].
    pub(crate) fn interval(&self) -> Interval {
        let values: Vec<f64> = self.costs.values().map(|cost| self.sign * cost).collect();
        median_interval(&values, LEVEL)
    }

    /// Returns the median of another metric. A run without a value is the worst.
    pub(crate) fn median_of(&self, metric: &str, better: Better) -> f64 {
        let values = self
            .runs
            .iter()
            .map(|run| final_value::regular(run, metric));
        median(values.map(|value| value.unwrap_or(better.worst())))
    }

    /// Returns the number of runs, and of those without a finite value.
    pub(crate) fn counts(&self) -> (usize, usize) {
        let failed = self.costs.values().filter(|cost| cost.is_infinite());
        (self.costs.len(), failed.count())
    }

    /// Returns the costs of both entries in each replicate that they share.
    fn pairs(&self, other: &Self) -> Vec<(f64, f64)> {
        self.costs
            .iter()
            .filter_map(|(index, cost)| Some((*cost, *other.costs.get(index)?)))
            .collect()
    }

    /// Returns the confidence interval of the median amount by which this entry's cost exceeds the other's.
    fn gap_to(&self, other: &Self) -> Interval {
        let gaps: Vec<f64> = self
            .pairs(other)
            .into_iter()
            .map(|(a, b)| a - b)
            // Two runs without a finite value are a tie.
            .map(|gap| if gap.is_nan() { 0.0 } else { gap })
            .collect();
        median_interval(&gaps, LEVEL)
    }

    /// Returns the median ratio of the metric to the other entry's, with its interval. Both must be positive and
    /// finite in every replicate.
    pub(crate) fn ratio_to(&self, other: &Self) -> Option<(f64, Interval)> {
        let is_usable = |cost: f64| cost.is_finite() && self.sign * cost > 0.0;
        let ratios: Vec<f64> = self
            .pairs(other)
            .into_iter()
            .map(|(a, b)| (is_usable(a) && is_usable(b)).then_some(a / b))
            .collect::<Option<_>>()?;
        let interval = median_interval(&ratios, LEVEL);
        (!ratios.is_empty()).then(|| (median(ratios), interval))
    }
}

impl<'a> Group<'a> {
    /// Tunes every contender over the grid points that have these conditions; `None` if the first method has no run.
    fn new(
        own: &'a OwnData,
        conditions: Axes,
        points: &[Axes],
        runs: &BTreeMap<&Axes, Vec<&'a Run>>,
    ) -> Option<Self> {
        let entry = |contender| tune(own, contender, points, runs);
        let (first, others) = own.methods.split_first()?;
        let mut methods = vec![entry(first)?];
        methods.extend(others.iter().filter_map(entry));
        Some(Self {
            conditions,
            methods,
            baselines: own.baselines.iter().filter_map(entry).collect(),
        })
    }

    /// Returns the baseline with the best median; the first among equals.
    pub(crate) fn best_baseline(&self) -> Option<&Entry<'a>> {
        self.baselines
            .iter()
            .min_by(|a, b| a.cost().total_cmp(&b.cost()))
    }

    pub(crate) fn entries(&self) -> impl Iterator<Item = &Entry<'a>> {
        self.methods.iter().chain(&self.baselines)
    }

    /// Decides whether the first method is better than every baseline, or else meets the criterion.
    pub(crate) fn answer(&self, own: &OwnData) -> Answer {
        let method = &self.methods[0];
        let (_, failed_runs) = method.counts();
        let (is_yes, is_no) = match (&own.within, self.best_baseline()) {
            (Some(range), _) if failed_runs == 0 => {
                let Interval { low, high, .. } = method.interval();
                let is_inside = range.contains(&low) && range.contains(&high);
                (is_inside, high < *range.start() || low > *range.end())
            }
            (None, Some(best)) => {
                // The baseline with the best median need not be the hardest one to beat run by run.
                let beats_all = self
                    .baselines
                    .iter()
                    .all(|baseline| method.gap_to(baseline).high < 0.0);
                (beats_all, method.gap_to(best).low >= 0.0)
            }
            _ => (false, false),
        };

        match (is_yes, is_no) {
            (true, _) => Answer::Yes,
            (_, true) => Answer::No,
            _ => Answer::Undecided,
        }
    }
}

impl<'a> Comparison<'a> {
    /// Returns `None` unless the manifest has the experiment and its first method has results.
    pub(crate) fn new(manifest: &'a Manifest, size: Size, table: &'a RunTable) -> Option<Self> {
        let own = manifest.own_data.as_ref()?;
        let spec = manifest.experiment(&own.experiment)?;
        let along = match &spec.figures.first()?.x {
            FigureX::Axis(axis) => axis.as_str(),
            FigureX::Step | FigureX::Metric(_) => spec.schedule_axis()?,
        };

        let mut runs: BTreeMap<&Axes, Vec<&Run>> = BTreeMap::new();
        for run in table.runs() {
            if run.cell.experiment == spec.name && has_results(&run.outcome) {
                runs.entry(&run.cell.axes).or_default().push(run);
            }
        }

        // The conditions of a grid point are its axes that are neither tuned nor name a contender.
        let mut free = own.tune.clone();
        for contender in own.contenders() {
            free.extend(contender.axes.names().map(str::to_owned));
        }
        let mut by_conditions: BTreeMap<Axes, Vec<Axes>> = BTreeMap::new();
        for point in grid::points(spec, size) {
            by_conditions
                .entry(point.without(&free))
                .or_default()
                .push(point);
        }
        let mut groups: Vec<Group<'a>> = by_conditions
            .into_iter()
            .filter_map(|(conditions, points)| Group::new(own, conditions, &points, &runs))
            .collect();

        // The manifest lists budgets and targets from the easiest to the hardest.
        let order = spec.axes.get(along).map(|values| values.at(size));
        groups.sort_by_key(|group| {
            let value = group.conditions.get(along);
            order.and_then(|values| values.iter().position(|other| Some(other) == value))
        });

        (!groups.is_empty()).then_some(Self {
            own,
            spec,
            directions: Directions::new(manifest, &spec.name),
            along,
            groups,
            runs,
        })
    }

    /// Returns a method or baseline at every setting that was tried, including its best.
    pub(super) fn settings(&self, best: &Entry<'a>) -> Vec<Entry<'a>> {
        settings(self.own, best.name, &best.candidates, &self.runs)
    }

    /// Returns the groups that the answer is about: those at the last value of [`Self::along`] at which any method or
    /// baseline has a finite value.
    pub(crate) fn leading(&self) -> impl Iterator<Item = &Group<'a>> {
        let last = self
            .groups
            .iter()
            .rfind(|group| group.entries().any(|entry| entry.value().is_finite()))
            .or(self.groups.first());
        let value = last.and_then(|group| group.conditions.get(self.along));
        self.groups
            .iter()
            .filter(move |group| group.conditions.get(self.along) == value)
    }
}

/// Returns a contender at the one of its grid points that has the best median.
fn tune<'a>(
    own: &OwnData,
    contender: &'a Contender,
    points: &[Axes],
    runs: &BTreeMap<&Axes, Vec<&'a Run>>,
) -> Option<Entry<'a>> {
    let candidates: Vec<Axes> = points
        .iter()
        .filter(|point| contender.has(point))
        .cloned()
        .collect();
    let entries = settings(own, &contender.name, &candidates, runs).into_iter();
    entries.min_by(|a, b| a.cost().total_cmp(&b.cost()))
}

/// Returns a contender at each of its grid points that has runs.
fn settings<'a>(
    own: &OwnData,
    name: &'a str,
    candidates: &[Axes],
    runs: &BTreeMap<&Axes, Vec<&'a Run>>,
) -> Vec<Entry<'a>> {
    let sign = if own.is_larger_better { -1.0 } else { 1.0 };
    let entries = candidates.iter().filter_map(|point| {
        let runs = runs.get(point)?.clone();
        let costs = runs.iter().map(|run| {
            let cost = match final_value::regular(run, &own.metric) {
                Some(value) if value.is_finite() => sign * value,
                _ => f64::INFINITY,
            };
            (run.cell.replicate, cost)
        });
        Some(Entry {
            name,
            point: point.clone(),
            candidates: candidates.to_vec(),
            costs: costs.collect(),
            runs,
            sign,
        })
    });
    entries.collect()
}

/// Draws the figures of the experiment from the tuned settings only.
pub(crate) fn collect(manifest: &Manifest, size: Size, table: &RunTable, report: &mut Report) {
    let Some(comparison) = Comparison::new(manifest, size, table) else {
        return;
    };

    let entries = comparison.groups.iter().flat_map(Group::entries);
    let spec = ExperimentSpec {
        axes: BTreeMap::new(),
        cases: entries.map(|entry| entry.point.clone()).collect(),
        ..comparison.spec.clone()
    };
    let source = ExperimentRuns::new(manifest, &spec, size, table);
    for figure in &spec.figures {
        let stem = file_stem(&spec.name, &figure.id);
        report.figures.insert(stem, source.figure(figure));
    }
}

/// Gives the series of the experiment's plots the names that the answer uses.
pub(crate) fn name_series(manifest: &Manifest, experiment: &str, plot: &mut Plot) {
    let own_data = match &manifest.own_data {
        Some(own_data) if own_data.experiment == experiment => own_data,
        _ => return,
    };
    for contender in own_data.contenders() {
        let axes = &contender.axes;
        for series in plot.series.iter_mut().filter(|series| series.axes == *axes) {
            series.name.clone_from(&contender.name);
        }
    }
}
