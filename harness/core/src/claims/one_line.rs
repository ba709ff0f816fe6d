//! Judges one-line claims. Their measurements are the values of single runs, labelled with the whole grid point,
//! because settings are chosen by their means and runs need not be paired.

use std::collections::BTreeMap;

use super::finding::{IDENTICAL_CAUSE, Measured, Measurement, Part, PartState};
use super::part::{self, Levels};
use crate::axes::Axes;
use crate::grid;
use crate::model::{Claim, Combine, Criterion, Statistic, Test};
use crate::statistics::best::{MIN_RUNS, Sample, Side};

/// The relative spread up to which replicates count as identical: a few roundings in single precision.
const ROUNDING: f64 = 1e-6;

/// The measurements of one grid point.
type Setting<'a> = &'a [&'a Measurement];

/// Judges the parts of a test. Each comes with the reason why its runs cannot decide it, if there is one.
pub(super) fn judge(
    test: &Test,
    settings: &[Setting<'_>],
    looks: u32,
) -> Vec<(Part, Option<String>)> {
    let groups = grouped(test, settings);
    let levels = Levels::new(groups.len(), looks);
    let judge = |(group, settings): (Axes, Vec<Setting<'_>>)| {
        let empty = Part {
            group,
            ..part::judge(test, &[], levels)
        };
        if let Some(contrast) = Contrast::new(test, &settings) {
            return contrast.judge(empty, levels);
        }
        let reason = format!(
            "only one side has runs at {}; `where` selects the settings to compare",
            empty.group
        );
        (empty, Some(reason))
    };
    groups.into_iter().map(judge).collect()
}

/// Says which settings one part of a one-line claim compares, and by which interval. The measurements must be in the
/// order of a report.
pub fn describe_contrast(
    claim: &Claim,
    part: &Part,
    measurements: &[Measurement],
) -> Option<String> {
    let test = claim.tests.first()?;
    let rows: Vec<&Measurement> = measurements
        .iter()
        .filter(|row| row.claim == claim.id)
        .collect();
    let settings: Vec<Setting<'_>> = rows.chunk_by(|a, b| a.group == b.group).collect();
    let contrast = Contrast::new(test, grouped(test, &settings).get(&part.group)?)?;
    let sides = contrast.measured().map(|(side, labels)| {
        let choice = match labels.len() {
            1 => String::new(),
            count => format!(", best of {count} settings"),
        };
        format!(
            "{} (n = {}{choice})",
            labels[side.chosen],
            side.best().values.len()
        )
    });
    let sides: Vec<String> = sides.collect();
    let [first, second] = &contrast.sides;
    let interval = match sides.len() {
        1 => "t interval",
        _ if first.best().is_paired(second.best()) => "t interval, paired by seed",
        _ => "Welch's interval, since the runs do not share all seeds",
    };
    let is_tuned = contrast.labels.iter().any(|labels| labels.len() > 1);
    let widened = if is_tuned {
        ", widened for the choice of settings"
    } else {
        ""
    };
    Some(format!("{}; {interval}{widened}.", sides.join(" against ")))
}

fn grouped<'a>(test: &Test, settings: &[Setting<'a>]) -> BTreeMap<Axes, Vec<Setting<'a>>> {
    let mut groups: BTreeMap<Axes, Vec<Setting<'a>>> = BTreeMap::new();
    for rows in settings {
        let group = rows[0].group.only(test.each.iter().map(String::as_str));
        groups.entry(group).or_default().push(rows);
    }
    groups
}

/// The two sides of one part. A comparison with a number has the constant 0 as its second side.
struct Contrast {
    sides: [Side; 2],
    /// The names of each side's settings.
    labels: [Vec<String>; 2],
    /// The factor that makes higher values better.
    sign: f64,
}

impl Contrast {
    /// Returns `None` if a side has no runs or a run is unusable.
    fn new(test: &Test, settings: &[Setting<'_>]) -> Option<Self> {
        let (reading, first, second) = match &test.statistic {
            Statistic::Compare {
                reading,
                numerator,
                denominators,
                ..
            } => (reading, numerator.clone(), denominators.first()),
            Statistic::Value(reading) => (reading, Axes::new(), None),
            _ => return None,
        };
        let sign = if reading.combine == Combine::Max {
            1.0
        } else {
            -1.0
        };
        let side = |values: &Axes| {
            let (mut samples, mut labels) = (Vec::new(), Vec::new());
            for rows in settings
                .iter()
                .filter(|rows| grid::has(&rows[0].group, values))
            {
                let numbers = rows.iter().map(|row| match &row.value {
                    Measured::Number(number) => Some(sign * number),
                    other => other.is_usable().then_some(f64::NAN),
                });
                let replicates = rows.iter().map(|row| row.replicate).collect();
                samples.push(Sample::new(replicates, numbers.collect::<Option<_>>()?));
                let point = &rows[0].group;
                labels.push(if point.is_empty() {
                    "the only setting".to_owned()
                } else {
                    point.to_string()
                });
            }
            Some((Side::new(samples)?, labels))
        };
        let first = side(&first)?;
        let second = second.map_or_else(|| Some((Side::zero(), Vec::new())), side)?;
        Some(Self {
            sides: [first.0, second.0],
            labels: [first.1, second.1],
            sign,
        })
    }

    /// Returns the sides that consist of runs.
    fn measured(&self) -> impl Iterator<Item = (&Side, &Vec<String>)> {
        self.sides
            .iter()
            .zip(&self.labels)
            .filter(|(_, labels)| !labels.is_empty())
    }

    fn judge(&self, empty: Part, levels: Levels) -> (Part, Option<String>) {
        // Swapping the sides undoes the sign.
        let [first, second] = &self.sides;
        let (plus, minus) = if self.sign > 0.0 {
            (first, second)
        } else {
            (second, first)
        };
        let (a, b) = (plus.best(), minus.best());
        let (criterion, estimate) = (empty.criterion, a.mean - b.mean);
        let inner = plus.interval(minus, levels.meet);
        let identical = self.identical();
        let state = match identical {
            Some(_) => PartState::Undecided,
            None => part::state(&criterion, &inner, &plus.interval(minus, levels.miss)),
        };
        let is_open = state == PartState::Undecided;
        let reason = identical.or_else(|| self.unbounded().filter(|_| is_open));
        let needed = (is_open && reason.is_none()).then(|| needed(plus, minus, &criterion, levels));
        let part = Part {
            n: self
                .measured()
                .map(|(side, _)| side.best().values.len())
                .min()
                .unwrap_or(0),
            estimate,
            low: inner.low,
            high: inner.high,
            coverage: inner.coverage,
            smallest: a.min - b.max,
            largest: a.max - b.min,
            margin: if is_open && reason.is_some() {
                0.0
            } else {
                part::margin(&criterion, &inner)
            },
            state,
            needed: needed.flatten(),
            ..empty
        };
        (part, reason)
    }

    /// Explains why the runs are no independent evidence, if they are not.
    fn identical(&self) -> Option<String> {
        for (side, labels) in self.measured() {
            let (best, n) = (side.best(), side.best().values.len());
            if n > 1 && best.diverged == 0 && best.max - best.min <= ROUNDING * best.mean.abs() {
                return Some(format!(
                    "all {n} runs of {} give identical results; {IDENTICAL_CAUSE}",
                    labels[side.chosen]
                ));
            }
        }
        let [a, b] = [0, 1].map(|index| self.sides[index].best());
        (a.is_paired(b) && a.values == b.values && a.diverged == 0 && !a.has_fewer(2)).then(|| {
            "both sides give identical results for every seed; the script probably ignores the argument that should \
             distinguish them".to_owned()
        })
    }

    /// Explains an infinite end of the interval.
    fn unbounded(&self) -> Option<String> {
        for (side, labels) in self.measured() {
            for (index, (sample, label)) in side.samples.iter().zip(labels).enumerate() {
                let (n, is_chosen) = (sample.values.len(), index == side.chosen);
                if side.is_contender(sample)
                    && sample.has_fewer(if is_chosen { MIN_RUNS } else { 2 })
                {
                    return Some(format!(
                        "at least {MIN_RUNS} seeds are needed, and {label} has {n}"
                    ));
                }
                if is_chosen && sample.diverged > 0 {
                    return Some(format!(
                        "{} of the {n} runs of {label} diverged",
                        sample.diverged
                    ));
                }
            }
        }
        None
    }
}

/// Estimates the runs per setting that would decide a part, if means and variances stayed the same.
fn needed(plus: &Side, minus: &Side, criterion: &Criterion, levels: Levels) -> Option<u64> {
    let estimate = plus.best().mean - minus.best().mean;
    let above = |limit: f64, level| plus.runs_to_exceed(minus, limit, level);
    let below = |limit: f64, level| minus.runs_to_exceed(plus, -limit, level);
    if criterion.lies_above(estimate) {
        below(criterion.low, levels.miss)
    } else if criterion.lies_below(estimate) {
        above(criterion.high, levels.miss)
    } else {
        Some(above(criterion.low, levels.meet)?.max(below(criterion.high, levels.meet)?))
    }
}
