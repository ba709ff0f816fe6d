//! Measures a test of a target at the two ends of its costs; see [`bracket`](crate::claims::bracket).

use std::collections::BTreeMap;

use super::{Group, Source, with_controls};
use crate::axes::Axes;
use crate::claims::finding::{Measured, Sink};
use crate::claims::row_kind::{CostBound, CostKind, RowKind};
use crate::model::{Arrival, Claim, Comparison, Control, Doubt, HeadStart, Statistic, Target};
use crate::run::{Curve, Outcome, Run, RunTable};
use crate::statistics::mean;
use crate::value::Value;

/// The factor by which runs may differ in their number of checkpoints, or in length, and still be logged alike.
const UNEVEN: f64 = 1.25;
/// The value of a statistic that is undefined at its lowest end, and at its highest.
pub(super) const EXTREMES: [f64; 2] = [f64::NEG_INFINITY, f64::INFINITY];

/// A run that a part reads.
pub struct Member<'a> {
    /// Its grid point as the claim names it, before a control is applied.
    pub label: &'a Axes,
    /// The run.
    pub run: &'a Run,
}

impl Source<'_> {
    /// Records the two ends of one group of a test, and counts its runs by what is known about their costs.
    pub(super) fn record_ends(
        &self,
        claim: &Claim,
        group: &Group,
        replicates: u32,
        sink: Sink<'_>,
    ) {
        let Some(target) = self.target else { return };
        for control in with_controls(claim, self.test) {
            let Ok(group) = self.tuned(group, control) else {
                continue;
            };
            let confirms = claim.is_one_line && self.design.confirms(self.test);
            let members = self.members(&group, control, replicates, confirms);
            let costs = Costs::new(target, &self.test.statistic, &members);
            let own = RowKind::under(control.map(|control| control.name.as_str()));
            let audit = self.design.manifest.audit();
            costs.record_counts(&own, audit.doubt_costs(target, &members), sink);
            if claim.is_one_line {
                costs.record_curves(sink);
            }

            let ends = [CostBound::Lowest, CostBound::Highest]
                .into_iter()
                .zip(EXTREMES);
            let ends = ends.map(|(bound, extreme)| (bound, extreme, None));
            let outlasted = costs.lost_side(&group).filter(|_| claim.is_one_line);
            let outlasted = outlasted.map(|(end, cost)| (CostBound::Outlasted, end, Some(cost)));
            for (bound, extreme, lost) in ends.chain(outlasted) {
                let table = costs.table(&self.test.statistic, &group, extreme > 0.0, lost);
                let source = self.at_end(&table, extreme);
                source.record_end(claim, &group, control, replicates, bound, sink);
            }
        }
    }

    /// Returns a source that reads the runs of one end, in which an undefined statistic has the value `extreme`.
    pub(super) fn at_end<'t>(&'t self, table: &'t RunTable, extreme: f64) -> Source<'t> {
        Source {
            table,
            tuner: None,
            skip_reason: self.skip_reason.clone(),
            extreme: Some(extreme),
            ..*self
        }
    }

    /// Records the measurements of one group as those of an end.
    pub(super) fn record_end(
        &self,
        claim: &Claim,
        group: &Group,
        control: Option<&Control>,
        replicates: u32,
        bound: CostBound,
        sink: Sink<'_>,
    ) {
        let own = RowKind::under(control.map(|control| control.name.as_str()));
        // The audit's other facts do not depend on the costs.
        let mut renamed = |kind: RowKind, axes: &Axes, replicate, value| {
            if kind == own || kind == RowKind::Confirmation {
                sink(RowKind::Bound(bound, kind.into()), axes, replicate, value);
            }
        };
        if claim.is_one_line {
            self.record_single_runs(claim, std::slice::from_ref(group), replicates, &mut renamed);
        } else {
            let audit = self.design.manifest.audit();
            audit.record_replicates(self, group, control, replicates, &mut renamed);
        }
    }

    /// Returns the runs of a group, those of the first side first.
    pub(super) fn members<'g>(
        &'g self,
        group: &'g Group,
        control: Option<&Control>,
        replicates: u32,
        confirms: bool,
    ) -> Vec<Member<'g>> {
        let mut members = Vec::new();
        for label in group.all_points() {
            let run = |replicate| self.table.get(&self.cell(label, control, replicate));
            let mut runs: Vec<&Run> = (0..replicates).filter_map(run).collect();
            if confirms {
                runs.extend((replicates..).map_while(run));
            }
            members.extend(runs.into_iter().map(|run| Member { label, run }));
        }
        members
    }
}

/// Returns the runs of one part with the costs that make its statistic highest, or lowest.
pub(super) fn with_extreme_costs(
    target: &Target,
    statistic: &Statistic,
    group: &Group,
    members: &[Member<'_>],
    is_highest: bool,
) -> RunTable {
    Costs::new(target, statistic, members).table(statistic, group, is_highest, None)
}

/// The costs of the runs of one part.
struct Costs<'a> {
    target: &'a Target,
    members: &'a [Member<'a>],
    /// The target's `stays`, unless the runs are logged unevenly.
    stays: Option<bool>,
    is_even: bool,
    has_shared_clock: bool,
    /// The start that cancels in a difference, by replicate; empty if there is none.
    common_starts: BTreeMap<u32, f64>,
}

impl<'a> Costs<'a> {
    fn new(target: &'a Target, statistic: &Statistic, members: &'a [Member<'a>]) -> Self {
        let common_starts = match statistic.comparison() {
            Some(Comparison::Difference) => common_starts(target, members),
            _ => None,
        };
        let mut costs = Self {
            target,
            members,
            stays: target.stays,
            is_even: true,
            has_shared_clock: share_a_clock(target, members),
            common_starts: common_starts.unwrap_or_default(),
        };
        costs.is_even = costs.are_logged_alike();
        // On a noisy curve, more checkpoints see an earlier first hit, and fewer or shorter ones an earlier last crossing.
        if !costs.is_even {
            costs.stays = None;
        }
        costs
    }

    /// Returns whether all runs have about the same checkpoints, by their steps or by their costs.
    fn are_logged_alike(&self) -> bool {
        let runs = self.members.iter().map(|member| member.run);
        let runs = runs.filter(|run| self.arrival(run).is_some_and(|it| !it.value.is_nan()));
        let curves = |name: &'a String| {
            let runs = runs.clone();
            runs.filter_map(move |run| run.records.curves.get(name))
        };

        let steps: Vec<Vec<f64>> = curves(&self.target.metric)
            .map(|curve| curve.steps.iter().map(|step| *step as f64).collect())
            .collect();
        let needs_same_end = self.stays == Some(true);
        are_alike(&steps, needs_same_end)
            || self.target.cost.as_ref().is_some_and(|cost| {
                // Only the costs at the metric's own steps say how often it is logged.
                let pairs = curves(cost).zip(curves(&self.target.metric));
                let costs = pairs.map(|(cost, metric)| {
                    let at = |step: &u64| Some(cost.values[cost.steps.binary_search(step).ok()?]);
                    metric.steps.iter().map(at).collect::<Option<Vec<f64>>>()
                });
                let costs: Option<Vec<_>> = costs.collect();
                costs.is_some_and(|costs| are_alike(&costs, needs_same_end))
            })
    }

    /// Returns `None` if a run failed, was skipped or lacks a curve.
    fn arrival(&self, run: &Run) -> Option<Arrival> {
        match run.outcome {
            Outcome::Failed { .. } | Outcome::Skipped { .. } => None,
            Outcome::Diverged { .. } => Some(Arrival::DIVERGED),
            _ => {
                let mut arrival = self
                    .target
                    .arrival(&run.outcome, &run.records, self.stays)?;
                // A clock does not say when the run began, so only its growth is certain.
                if let Some(start) = self.target.head_start(&run.records)
                    && (start.is_nearly_constant || self.has_shared_clock)
                {
                    let unknown = match self.common_starts.get(&run.cell.replicate) {
                        Some(common) => start.origin - common,
                        None => start.first,
                    };
                    arrival.earliest = (arrival.earliest - unknown).max(0.0);
                }
                Some(arrival)
            }
        }
    }

    /// Returns the earliest cost of a run that diverged only after another run had ended, and might have done so too.
    fn before_late_divergence(&self, run: &Run) -> Option<f64> {
        let metric = &self.target.metric;
        let mut records = run.records.clone();
        let curve = records.curves.get_mut(metric)?;
        let length = curve.values.iter().rposition(|value| value.is_finite())? + 1;
        curve.steps.truncate(length);
        curve.values.truncate(length);

        let end = curve.steps[length - 1];
        let mut runs = self.members.iter().map(|member| member.run);
        let has_outlasted = runs.any(|other| {
            self.arrival(other).is_some_and(|it| !it.value.is_nan())
                && other.records.curves[metric].steps.last() <= Some(&end)
        });
        let arrival = self.target.arrival(&Outcome::Done, &records, None)?;
        has_outlasted.then_some(arrival.earliest)
    }

    /// If all runs of one side diverged before they arrived, returns the end at which that side is early, and the cost
    /// of the longest run. That bounds their costs, like the length of a run that never arrives.
    fn lost_side(&self, group: &Group) -> Option<(f64, f64)> {
        let is_lost = |run: &Run| {
            self.arrival(run).is_some_and(|it| it.value.is_nan())
                && !self.target.is_ever_met(&run.records)
        };
        let side = [true, false].into_iter().position(|is_first| {
            let members = self.members.iter();
            let mut side = members.filter(|it| group.points.contains(it.label) == is_first);
            side.clone().next().is_some() && side.all(|member| is_lost(member.run))
        })?;
        let runs = self.members.iter().map(|member| &member.run.records);
        let lengths = runs.filter_map(|records| self.target.length(records));
        Some((EXTREMES[side], lengths.reduce(f64::max)?))
    }

    fn kind(&self, arrival: Arrival) -> CostKind {
        match arrival.value {
            value if value.is_nan() => CostKind::Diverged,
            _ if arrival.doubt == Some(Doubt::Stopped) => CostKind::Stopped,
            _ if arrival.doubt == Some(Doubt::Rounded) => CostKind::Rounded,
            f64::INFINITY => CostKind::Unreached,
            value if value < arrival.latest && !self.is_even => CostKind::Uneven,
            value if value < arrival.latest => CostKind::Left,
            value if value <= 0.0 => CostKind::AtStart,
            _ if arrival.doubt == Some(Doubt::First) => CostKind::AtFirst,
            value if value > arrival.earliest => CostKind::Between,
            _ => CostKind::Exact,
        }
    }

    /// Counts the runs of each kind. All of them also have the kind `shared`.
    fn record_counts(&self, own: &RowKind, shared: Option<CostKind>, sink: Sink<'_>) {
        // Steps that start together are beyond doubt, but another cost may still be that of one step.
        let is_start_clear = self.target.cost.is_none() && !self.common_starts.is_empty();
        let mut counts: BTreeMap<(CostKind, &Axes), f64> = BTreeMap::new();
        for &Member { label, run } in self.members {
            if let Some(mut arrival) = self.arrival(run) {
                // The range that a clock adds is no gap between checkpoints.
                let logged = self.target.arrival(&run.outcome, &run.records, self.stays);
                arrival.earliest = logged.unwrap_or(arrival).earliest;
                let has_head_start = self.target.has_head_start(&run.records);
                let head_start = (has_head_start && !is_start_clear).then_some(CostKind::HeadStart);
                for kind in [self.kind(arrival)]
                    .into_iter()
                    .chain(head_start)
                    .chain(shared)
                {
                    *counts.entry((kind, label)).or_default() += 1.0;
                }
            }
        }
        for ((kind, label), count) in counts {
            let row = RowKind::Count(kind, own.clone().into());
            sink(row, label, 0, Measured::Number(count));
        }
    }

    /// Records a number that tells runs apart although they reach the target at the same checkpoint.
    fn record_curves(&self, sink: Sink<'_>) {
        for &Member { label, run } in self.members {
            if self.arrival(run).is_some_and(|it| !it.value.is_nan())
                && let Some(curve) = run.records.curves.get(&self.target.metric)
            {
                let value = Measured::Number(weighted_mean(curve));
                sink(RowKind::Curve, label, run.cell.replicate, value);
            }
        }
    }

    /// Returns the runs with the costs that make a statistic highest, or lowest. `lost` is the earliest cost of a divergence.
    fn table(
        &self,
        statistic: &Statistic,
        group: &Group,
        is_highest: bool,
        lost: Option<f64>,
    ) -> RunTable {
        let runs = self.members.iter().map(|&Member { label, run }| {
            let is_late = is_highest == raises(statistic, group, label);
            let mut run = Run::clone(run);
            let cost = match self.arrival(&run) {
                None => return run,
                // A divergence stays the worst value at one end, so it can refute its own side but never wins for the other.
                Some(arrival) if arrival.value.is_nan() && !is_late => 'lost: {
                    if let Some(cost) = self.before_late_divergence(&run).or(lost) {
                        break 'lost cost;
                    }
                    if !matches!(run.outcome, Outcome::Diverged { .. }) {
                        let steps = &run.records.curves[&self.target.metric].steps;
                        let step = steps.last().copied().unwrap_or_default();
                        run.outcome = Outcome::Diverged { step };
                    }
                    return run;
                }
                Some(arrival) if arrival.value.is_nan() => f64::INFINITY,
                Some(arrival) if is_late => arrival.latest,
                Some(arrival) => arrival.earliest,
            };
            run.outcome = Outcome::Done;
            run.records.scalars.insert(self.target.name.clone(), cost);
            run
        });
        // A control may put a cell on both sides. It keeps its first cost, because it cannot differ from itself.
        RunTable::new(runs.collect())
    }
}

/// Returns where the runs of each replicate began, if all runs began within one checkpoint of each other, as they do when
/// they continue one model. It suffices that this holds for each replicate, if that has a run of every setting.
fn common_starts(target: &Target, members: &[Member<'_>]) -> Option<BTreeMap<u32, f64>> {
    let mut replicates: BTreeMap<u32, Vec<HeadStart>> = BTreeMap::new();
    for Member { run, .. } in members {
        // A run that diverged at once does not show where it began.
        let curve = run.records.curves.get(&target.metric);
        if curve.is_some_and(|it| it.values.iter().skip(1).any(|value| value.is_finite())) {
            let starts = replicates.entry(run.cell.replicate).or_default();
            starts.push(target.head_start(&run.records)?);
        }
    }

    let common = |starts: &[HeadStart]| {
        let first = starts.iter().map(|it| it.first).reduce(f64::min)?;
        let origins = starts.iter().map(|it| it.origin);
        let is_common = origins.clone().all(|origin| origin <= first);
        is_common.then(|| origins.fold(first, f64::min))
    };
    let of_all = common(&replicates.values().flatten().copied().collect::<Vec<_>>());
    let settings = members.chunk_by(|a, b| a.label == b.label).count();
    let is_paired = replicates.values().all(|starts| starts.len() == settings);
    let starts = replicates.iter().map(|(replicate, starts)| {
        let own = if is_paired { common(starts) } else { None };
        Some((*replicate, of_all.or(own)?))
    });
    starts.collect()
}

/// Returns whether the costs of some setting's runs follow one another, or all follow those of another setting, unlike
/// those of a set-up that each run repeats.
fn share_a_clock(target: &Target, members: &[Member<'_>]) -> bool {
    let settings = || members.chunk_by(|a, b| a.label == b.label);
    let ends = settings().filter_map(|setting| {
        let runs = setting.iter().map(|member| &member.run.records);
        runs.filter_map(|it| target.last_cost(it)).reduce(f64::max)
    });
    let first_end = ends.fold(f64::INFINITY, f64::min);

    settings().any(|setting| {
        let runs = setting.iter().map(|member| &member.run.records);
        let mut starts: Vec<_> = runs.filter_map(|it| target.head_start(it)).collect();
        starts.sort_by(|a, b| a.first.total_cmp(&b.first));
        let follows = starts.first().is_some_and(|it| first_end <= it.first);
        follows || starts.len() > 2 && starts.is_sorted_by(|a, b| a.last <= b.first)
    })
}

/// Returns whether each run has about as many checkpoints as the longest has up to the same position.
fn are_alike(positions: &[Vec<f64>], needs_same_end: bool) -> bool {
    let end = |run: &[f64]| run.last().copied().unwrap_or_default();
    let Some(longest) = positions.iter().max_by(|a, b| end(a).total_cmp(&end(b))) else {
        return true;
    };
    positions.iter().all(|run| {
        let own = run.len() as f64;
        let other = longest.partition_point(|position| *position <= end(run)) as f64;
        own.max(other) <= UNEVEN * own.min(other) + 1.0
            && (!needs_same_end || end(longest) <= UNEVEN * end(run))
    })
}

/// Returns the mean of a curve's finite values, weighted by their index so that their order matters.
fn weighted_mean(curve: &Curve) -> f64 {
    let values = (1_u32..).map(f64::from).zip(&curve.values);
    let (total, weights) = values
        .filter(|(_, value)| value.is_finite())
        .fold((0.0, 0.0), |(total, weights), (weight, value)| {
            (total + weight * value, weights + weight)
        });
    total / weights
}

/// Returns whether a statistic grows with the cost at a grid point.
pub(super) fn raises(statistic: &Statistic, group: &Group, label: &Axes) -> bool {
    let Statistic::SlopeOverAxis { axis, x_log, .. } = statistic else {
        return group.points.contains(label);
    };
    let x = |point: &Axes| {
        let x = point.get(axis).and_then(Value::as_f64).unwrap_or(f64::NAN);
        if *x_log { libm::log(x) } else { x }
    };
    let mut distinct: Vec<f64> = group.points.iter().map(x).collect();
    distinct.sort_by(f64::total_cmp);
    distinct.dedup();
    x(label) >= mean(&distinct)
}
