//! Compares runs with published points.
//!
//! Each point is one part of its claim. Its number is our interpolated value, divided by the published one or minus it.

use std::borrow::Cow;

use super::finding::{Finding, Measured, Part, Verdict};
use super::group::{Group, series_groups};
use super::part::signed_distance;
use super::reason::Reason;
use super::reduce::{self, Labelled};
use crate::axes::Axes;
use crate::grid::product;
use crate::interpolation::Interpolated;
use crate::model::{
    At, Claim, CurveMatch, ExperimentSpec, FigureX, POSITION, PublishedPoint, PublishedPoints,
    Statistic, Test,
};
use crate::run::Run;
use crate::size::Size;
use crate::statistics::median;
use crate::value::Value;

/// Interpolation may use up to this fraction of the tolerance.
const MAX_INTERPOLATION_ERROR: f64 = 0.5;
/// Fewer points than this say nothing about a constant factor.
const MIN_POINTS_FOR_FACTOR: usize = 3;

impl PublishedPoints {
    /// Returns our curve in one replicate, ordered by position. Over an axis, each run gives one point.
    ///
    /// # Errors
    /// A run lacks a metric.
    pub fn our_curve(
        &self,
        metric: &str,
        runs: &[(Axes, &Run)],
    ) -> Result<Vec<(f64, f64)>, Measured> {
        let mut curve = Vec::new();
        for (label, run) in runs {
            if let FigureX::Axis(axis) = &self.x {
                let value = reduce::read(run, metric, &At::Last)?;
                curve.extend(label.get(axis).and_then(Value::as_f64).zip(Some(value)));
                continue;
            }
            for (step, value) in reduce::curve(run, metric)?.points() {
                let x = match &self.x {
                    FigureX::Metric(cost) => reduce::read(run, cost, &At::Step(step))?,
                    _ => step as f64,
                };
                curve.push((x, value));
            }
        }
        curve.sort_by(|a, b| a.0.total_cmp(&b.0));
        Ok(curve)
    }

    /// Returns the positions that the runs at these grid points cover; `None` for a cost, which only the runs tell.
    fn planned_range(&self, spec: &ExperimentSpec, points: &[Axes]) -> Option<(f64, f64)> {
        let values = |axis| points.iter().filter_map(move |it| it.get(axis)?.as_f64());
        match &self.x {
            FigureX::Metric(_) => None,
            FigureX::Axis(axis) => values(axis)
                .reduce(f64::min)
                .zip(values(axis).reduce(f64::max)),
            FigureX::Step => {
                let schedule = spec.record.as_ref()?;
                let last = values(&schedule.until).reduce(f64::min)?;
                Some((schedule.first_step(last as u64) as f64, last))
            }
        }
    }
}

/// A published point that an experiment cannot be compared with at some size.
pub(crate) struct Uncovered<'a> {
    pub(crate) point: &'a PublishedPoint,
    /// The positions that its series covers; `None` if the grid lacks the series.
    pub(crate) range: Option<(f64, f64)>,
}

impl Test {
    /// Returns the first published point of this test that lies outside the experiment at one size.
    pub(crate) fn uncovered(&self, spec: &ExperimentSpec, size: Size) -> Option<Uncovered<'_>> {
        let published = &self.statistic.curve_match()?.published;
        let groups = series_groups(product::points(spec, size), self).into_iter();
        let ranges: Vec<_> = groups
            .map(|group| (published.planned_range(spec, &group.points), group.values))
            .collect();

        published.points.iter().find_map(|point| {
            let mut series = ranges.iter().filter(|(_, it)| point.belongs_to(it));
            if series.clone().next().is_none() {
                return Some(Uncovered { point, range: None });
            }
            let is_outside =
                |range: &(f64, f64)| published.scales.within(point.x, *range).is_none();
            let range = series.find_map(|(range, _)| range.filter(is_outside));
            range.is_some().then_some(Uncovered { point, range })
        })
    }

    /// Says why a comparison with published points must wait for the full size.
    pub(super) fn deferred_match(&self, spec: &ExperimentSpec, size: Size) -> Option<String> {
        let point = self.uncovered(spec, size)?.point;
        let label = self.shown_group(&point.series.clone().with(POSITION, point.x));
        Some(format!(
            "this size does not reach the published point {label}, so the test needs `--size full`"
        ))
    }
}

impl Statistic {
    /// Returns the statistic of the part with these values, which compares only its own published point.
    pub(super) fn in_group(&self, group: &Axes) -> Cow<'_, Self> {
        let Self::Match(whole) = self else {
            return Cow::Borrowed(self);
        };
        Cow::Owned(Self::Match(CurveMatch {
            metric: whole.metric.clone(),
            curve: whole.curve.clone(),
            published: PublishedPoints {
                x: whole.published.x.clone(),
                scales: whole.published.scales,
                points: Vec::from_iter(whole.point(group).cloned()),
            },
            tolerance: whole.tolerance,
        }))
    }
}

impl CurveMatch {
    /// Divides the group of one series into a group for each of its published points.
    pub(super) fn groups_of<'a>(&'a self, series: &'a Group) -> impl Iterator<Item = Group> + 'a {
        let points = self.published.points.iter();
        points
            .filter(|point| point.belongs_to(&series.values))
            .map(|point| Group {
                values: series.values.clone().with(POSITION, point.x),
                ..series.clone()
            })
    }

    /// Over an axis, narrows a point's group to the stretch around it without a run that `has_diverged`. The grid
    /// values on both sides of the point always stay, so only their divergence makes it miss.
    pub(super) fn before_divergence(
        &self,
        group: &Group,
        has_diverged: impl Fn(&Axes) -> bool,
    ) -> Option<Group> {
        let FigureX::Axis(axis) = &self.published.x else {
            return None;
        };
        let x = self.point(&group.values)?.x;
        let position = |point: &Axes| point.get(axis).and_then(Value::as_f64);
        let grid = || group.points.iter().filter_map(position);
        let below = grid().filter(|it| *it <= x).reduce(f64::max).unwrap_or(x);
        let above = grid().filter(|it| *it >= x).reduce(f64::min).unwrap_or(x);

        let diverged = group.points.iter().filter(|point| has_diverged(point));
        let diverged: Vec<f64> = diverged.filter_map(position).collect();
        let is_cut_off = |it: f64| {
            let separates = |end: &f64| (it..below).contains(end) || above < *end && *end <= it;
            diverged.iter().any(separates)
        };
        let mut narrowed = group.clone();
        narrowed
            .points
            .retain(|point| !position(point).is_some_and(is_cut_off));
        Some(narrowed)
    }

    /// Compares one replicate with the only point of a statistic from [`Statistic::in_group`].
    pub(super) fn compare(&self, runs: &[Labelled<'_>]) -> Result<Interpolated, Measured> {
        let [point] = &self.published.points[..] else {
            let problem = format!("curve `{}` has no such point", self.curve);
            return Err(Measured::NotComputable(problem));
        };
        let curve = self.published.our_curve(&self.metric, runs)?;
        let Some(ours) = self.published.scales.interpolate(&curve, point.x) else {
            return Err(self.outside(&curve));
        };

        let compare = |value| self.tolerance.compare(value, point.y);
        Ok(Interpolated {
            value: compare(ours.value),
            alternatives: ours.alternatives.map(compare),
            ..ours
        })
    }

    /// Explains a point that a run did not reach. All such points of a run get the same reason.
    fn outside(&self, curve: &[(f64, f64)]) -> Measured {
        let [first, last] =
            [curve.first(), curve.last()].map(|it| three_digits(it.map_or(f64::NAN, |it| it.0)));
        Measured::Absent(Reason::unsettled(
            format!(
                "curve `{}` has points outside a run, which covers {} = {first} to {last}",
                self.curve,
                self.published.x.name()
            ),
            format!("run longer, or add `x-range = [{first}, {last}]` to the test"),
        ))
    }

    /// Explains a point that misses the value at the end of our runs, but lies just beyond it.
    fn just_outside(&self, x: f64) -> Measured {
        let remedy = if x == 0.0 && self.published.x == FigureX::Step {
            "add `from-zero = true` to `record`, and record step 0"
        } else {
            "extend the experiment to it"
        };
        let (curve, x) = (&self.curve, three_digits(x));
        let name = self.published.x.name();
        let fact =
            format!("the point of curve `{curve}` at {name} = {x} lies just outside our runs");
        Measured::Absent(Reason::unsettled(fact, remedy))
    }

    /// Refuses a point, given each replicate's comparison, if interpolation or a move to the end of a run could decide it.
    pub(super) fn check_checkpoints(&self, replicates: &[Interpolated]) -> Result<(), Measured> {
        if replicates.is_empty() {
            return Ok(());
        }
        let typical = |number: &dyn Fn(&Interpolated) -> f64| {
            median(&replicates.iter().map(number).collect::<Vec<_>>())
        };
        // The median over replicates keeps the curvature, and removes most of the noise.
        let [before, after] = [0, 1].map(|side| typical(&|it| it.alternatives[side] - it.value));
        let error = before.abs().max(after.abs());

        let criterion = self.tolerance.criterion();
        let is_large = error > MAX_INTERPOLATION_ERROR * (criterion.high - criterion.low) / 2.0;
        let miss = -signed_distance(&criterion, typical(&|it| it.value));
        let x = self.published.points.first().map_or(f64::NAN, |it| it.x);
        if miss > 0.0 && 2 * replicates.iter().filter(|it| it.is_moved).count() >= replicates.len()
        {
            return Err(self.just_outside(x));
        }
        if !is_large || miss > 2.0 * error {
            return Ok(());
        }

        let remedy = match &self.published.x {
            FigureX::Axis(axis) => format!("give the axis `{axis}` the published values"),
            FigureX::Step if x.fract() != 0.0 => {
                "record the steps beside each point, and check that x counts steps".to_owned()
            }
            _ => "make the experiment's `record` denser".to_owned(),
        };
        let fact = format!(
            "the points of our curve are too far apart to compare it with curve `{}` at this tolerance",
            self.curve
        );
        Err(Measured::Absent(Reason::unsettled(fact, remedy)))
    }

    /// Returns the part that is furthest from its published point.
    pub fn furthest<'a>(&self, parts: impl Iterator<Item = &'a Part>) -> Option<&'a Part> {
        let distance = |part: &Part| self.tolerance.needed_for(part.estimate);
        parts.min_by(|a, b| distance(b).total_cmp(&distance(a)))
    }

    /// Returns the factor by which our curve is too high, if most parts miss, but none would without that factor.
    fn constant_factor<'a>(&self, parts: impl Iterator<Item = &'a Part>) -> Option<f64> {
        let criterion = self.tolerance.criterion();
        let mut pairs = Vec::new();
        for part in parts {
            let published = self.point(&part.group)?.y;
            let ours = if self.tolerance.is_ratio() {
                published * part.estimate
            } else {
                published + part.estimate
            };
            pairs.push((ours, published));
        }
        if pairs.len() < MIN_POINTS_FOR_FACTOR {
            return None;
        }

        let ratios: Vec<f64> = pairs.iter().map(|(ours, it)| ours / it).collect();
        let factor = median(&ratios);
        let matching = |factor: f64| {
            let numbers = pairs
                .iter()
                .map(|(ours, it)| self.tolerance.compare(ours / factor, *it));
            numbers.filter(|number| criterion.holds(*number)).count()
        };
        let explains_miss = matching(factor) == pairs.len() && 2 * matching(1.0) < pairs.len();
        (factor > 0.0 && explains_miss).then_some(factor)
    }
}

/// Returns a note for each curve that a claim misses by a nearly constant factor.
pub(super) fn factor_notes(claim: &Claim, finding: &Finding) -> Vec<String> {
    let note = |test: &Test| {
        let curve_match = test.statistic.curve_match()?;
        let parts = finding.parts.iter().filter(|part| part.test == test.name);
        let factor = curve_match.constant_factor(parts)?;
        let (size, direction) = if factor > 1.0 {
            (factor, "higher")
        } else {
            (factor.recip(), "lower")
        };
        Some(format!(
            "our `{}` is {direction} than the published curve by a nearly constant factor of {}, so the paper may \
             scale it differently",
            curve_match.metric,
            three_digits(size)
        ))
    };
    let is_missed = finding.verdict == Verdict::NotReproduced;
    let tests = claim.tests.iter().filter(|_| is_missed);
    tests.filter_map(note).collect()
}

fn three_digits(number: f64) -> Value {
    // A formatted number always parses.
    Value::from(format!("{number:.2e}").parse().unwrap_or(number))
}
