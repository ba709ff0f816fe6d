//! Reduces the usable runs of one replicate to one number.
//!
//! - A step that is given as a fraction of the last one means the nearest recorded step, and the earlier one on a tie.
//! - A fit on a logarithmic scale omits step 0, and ends where the metric has converged to 0. Any other value without a
//!   logarithm leaves the claim untested.
//! - An infinite value or a constant x makes the slope NaN, and NaN propagates through maxima and minima.
//! - A metric that equals its bound has an excess of 0, even if the bound is 0.
//! - A bound with a gap, or one that is infinite throughout, leaves the claim untested.
//! - A window with fewer than two points, an unrecorded step or a missing metric is an error.
//! - The `spread` of several cells is max/min − 1.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

use super::bound::{self, Pair};
use super::finding::Measured;
use super::floor::{self, TINY};
use super::reason::Reason;
use crate::axes::Axes;
use crate::model::{At, Combine, Comparison, ENDED, Manifest, Reading, Statistic, Test};
use crate::paper::{Check, CheckView};
use crate::run::{Curve, Run};
use crate::statistics::{fit_line, mean, median};
use crate::value::Value;

/// A run with the axis values under which the claim refers to it.
pub(super) type Labelled<'a> = (Axes, &'a Run);

/// Computes the statistic of one replicate; NaN where it is undefined. An error is a fault of the manifest
/// or the code, or a value that has no logarithm.
pub(crate) fn number(
    statistic: &Statistic,
    runs: &[Labelled<'_>],
    against: &[Option<Vec<Labelled<'_>>>],
    checks: &[Check],
) -> Result<f64, Measured> {
    match statistic {
        Statistic::Value(reading) => read_all(reading, runs),
        Statistic::Slope { combine, .. } => {
            combine_runs(*combine, runs, |run| slope(statistic, run))
        }
        Statistic::SlopeOverAxis {
            reading,
            axis,
            x_log,
            y_log,
        } => {
            let points = values_along(axis, runs, |runs| read_all(reading, runs))?;
            fit(&points, *x_log, *y_log).ok_or_else(|| {
                Measured::Absent(Reason::Other(format!(
                    "the {} reads a value of 0 or less, which has no logarithm; narrow `where`, or use a linear scale",
                    describe(statistic)
                )))
            })
        }
        Statistic::Compare {
            reading,
            comparison,
            larger_is_better,
            ..
        } => {
            let method = read_all(reading, runs)?;
            let baseline = best_baseline(reading, against, *larger_is_better)?;
            Ok(match comparison {
                Comparison::Ratio => floor::ratio(method, baseline),
                Comparison::Difference => method - baseline,
            })
        }
        Statistic::Bound {
            metric,
            bound,
            upper,
            window,
            combine,
        } => excess(runs, [metric, bound], *upper, *window, *combine),
        Statistic::Trend {
            metric,
            points,
            axis,
            increasing,
            combine,
        } => match axis {
            Some(axis) if points.is_empty() => {
                let values = values_along(axis, runs, |runs| {
                    combine_runs(*combine, runs, |run| read(run, metric, &At::Last))
                })?;
                Ok(smallest_rise(values.iter().map(|(_, y)| *y), *increasing))
            }
            _ => combine_runs(*combine, runs, |run| {
                trend_over_steps(run, metric, points, *increasing)
            }),
        },
        Statistic::Match(curve_match) => Ok(curve_match.compare(runs)?.value),
        Statistic::Custom { check } => custom(check, runs, checks),
    }
}

/// Refuses a comparison that rounding errors would decide. An external program that declares no tolerance gets [`TINY`].
pub(super) fn check_sides(
    manifest: &Manifest,
    test: &Test,
    runs: &[Labelled<'_>],
    against: &[Option<Vec<Labelled<'_>>>],
) -> Result<(), Measured> {
    let Statistic::Compare {
        reading,
        comparison,
        larger_is_better,
        ..
    } = &test.statistic
    else {
        return Ok(());
    };
    let declared = manifest.paper.native_arithmetic;
    let default = if manifest.worker.is_some() { TINY } else { 0.0 };
    let floor = declared.map_or(default, |tolerance| tolerance.absolute);

    let method = read_all(reading, runs)?.abs();
    let baseline = best_baseline(reading, against, *larger_is_better)?.abs();
    let needs_sign = test.criterion.holds(-floor) != test.criterion.holds(floor);
    let are_tiny = method <= floor && baseline <= floor && method + baseline > 0.0;
    if are_tiny && (needs_sign || *comparison == Comparison::Ratio) {
        return Err(Measured::Absent(Reason::Other(format!(
            "both values of `{}` are within {floor:e} of 0, so they may be rounding errors; compare them at an \
             earlier step, or lower `absolute` in `paper.native-arithmetic`",
            reading.metric
        ))));
    }
    Ok(())
}

/// Returns the best reading among the baselines. One that diverged is `None`, and counts as the worst.
fn best_baseline(
    reading: &Reading,
    baselines: &[Option<Vec<Labelled<'_>>>],
    larger_is_better: bool,
) -> Result<f64, Measured> {
    let mut values = Vec::new();
    for baseline in baselines {
        values.push(match baseline {
            Some(runs) => read_all(reading, runs)?,
            None if larger_is_better => f64::NEG_INFINITY,
            None => f64::INFINITY,
        });
    }

    Ok(if larger_is_better {
        max_or_nan(&values)
    } else {
        min_or_nan(&values)
    })
}

/// Returns the smallest rise of a curve between these fractions of its last step.
fn trend_over_steps(
    run: &Run,
    metric: &str,
    fractions: &[f64],
    increasing: bool,
) -> Result<f64, Measured> {
    let values: Vec<f64> = fractions
        .iter()
        .map(|fraction| read(run, metric, &At::Share(*fraction)))
        .collect::<Result<_, _>>()?;
    if values.len() < 2 {
        return Err(not_computable(run, "a trend needs two points"));
    }
    Ok(smallest_rise(values.into_iter(), increasing))
}

/// Describes a statistic in a few words.
pub(super) fn describe(statistic: &Statistic) -> String {
    match statistic {
        Statistic::Value(reading) => format!("`{}`", reading.metric),
        Statistic::Slope { metric, .. } => format!("slope of `{metric}`"),
        Statistic::SlopeOverAxis { reading, axis, .. } => {
            format!("slope of `{}` over `{axis}`", reading.metric)
        }
        Statistic::Compare { reading, .. } => format!("comparison of `{}`", reading.metric),
        Statistic::Bound { metric, bound, .. } => format!("`{metric}` against `{bound}`"),
        Statistic::Trend { metric, .. } => format!("trend of `{metric}`"),
        Statistic::Match(it) => format!("`{}` against curve `{}`", it.metric, it.curve),
        Statistic::Custom { check } => format!("check `{check}`"),
    }
}

fn not_computable(run: &Run, problem: &str) -> Measured {
    Measured::NotComputable(format!("{}: {problem}", run.cell))
}

fn read_all(reading: &Reading, runs: &[Labelled<'_>]) -> Result<f64, Measured> {
    combine_runs(reading.combine, runs, |run| {
        read(run, &reading.metric, &reading.at)
    })
}

/// Reads one number from a run: an outcome as 0 or 1, a scalar, or a point of a curve.
pub fn read(run: &Run, metric: &str, at: &At) -> Result<f64, Measured> {
    if let Some(outcome) = metric.strip_prefix(ENDED) {
        return Ok(f64::from(u8::from(run.outcome.name() == outcome)));
    }
    if let Some(value) = run.records.scalars.get(metric) {
        return Ok(*value);
    }

    let curve = curve(run, metric)?;
    let last = curve.values[curve.values.len() - 1];
    match at {
        At::Last => Ok(last),
        At::Share(fraction) => {
            let wanted = fraction * last_step(curve);
            let distance = |(step, _): &(u64, f64)| (*step as f64 - wanted).abs();
            let nearest = curve
                .points()
                .min_by(|a, b| distance(a).total_cmp(&distance(b)));
            Ok(nearest.map_or(f64::NAN, |(_, value)| value))
        }
        At::Step(step) => at_step(run, metric, curve, *step),
        At::Max => Ok(max_or_nan(&curve.values)),
        At::Min => Ok(min_or_nan(&curve.values)),
        At::RatioFrom(step) => Ok(last / at_step(run, metric, curve, *step)?),
    }
}

/// Returns a recorded curve, which is never empty.
pub fn curve<'a>(run: &'a Run, metric: &str) -> Result<&'a Curve, Measured> {
    run.records
        .curves
        .get(metric)
        .filter(|curve| !curve.values.is_empty() && curve.values.len() == curve.steps.len())
        .ok_or_else(|| not_computable(run, &format!("metric `{metric}` was not recorded")))
}

/// Returns all values of a scalar or a curve.
pub fn recorded<'a>(run: &'a Run, metric: &str) -> &'a [f64] {
    if let Some(scalar) = run.records.scalars.get(metric) {
        std::slice::from_ref(scalar)
    } else if let Some(curve) = run.records.curves.get(metric) {
        &curve.values
    } else {
        &[]
    }
}

fn last_step(curve: &Curve) -> f64 {
    curve.steps.last().map_or(0.0, |step| *step as f64)
}

fn at_step(run: &Run, metric: &str, curve: &Curve, step: u64) -> Result<f64, Measured> {
    curve
        .steps
        .binary_search(&step)
        .map(|index| curve.values[index])
        .map_err(|_| {
            not_computable(
                run,
                &format!("metric `{metric}` was not recorded at step {step}"),
            )
        })
}

/// Returns the points whose steps lie between two fractions of the last step.
fn in_window(curve: &Curve, window: (f64, f64)) -> impl Iterator<Item = (u64, f64)> + '_ {
    let last = last_step(curve);
    // In floating point, 0.07 × 100 is not exactly 7, but step 7 should be included.
    let slack = 1e-12 * last;
    let steps = (window.0 * last - slack)..=(window.1 * last + slack);
    curve
        .points()
        .filter(move |(step, _)| steps.contains(&(*step as f64)))
}

fn scale(value: f64, log: bool) -> f64 {
    match log {
        false => value,
        true if value > 0.0 => libm::log(value),
        true => f64::NAN,
    }
}

/// Fits a slope on the given scales; `None` if all values are finite, but one has no logarithm.
fn fit(points: &[(f64, f64)], x_log: bool, y_log: bool) -> Option<f64> {
    let scaled: Vec<_> = points
        .iter()
        .map(|(x, y)| (scale(*x, x_log), scale(*y, y_log)))
        .collect();
    if are_finite(points) && !are_finite(&scaled) {
        return None;
    }
    Some(fit_line(&scaled).map_or(f64::NAN, |line| line.slope))
}

fn are_finite(points: &[(f64, f64)]) -> bool {
    points.iter().all(|(x, y)| x.is_finite() && y.is_finite())
}

/// Fits the slope of a [`Statistic::Slope`] to one run.
fn slope(statistic: &Statistic, run: &Run) -> Result<f64, Measured> {
    let Statistic::Slope {
        metric,
        against,
        x_log,
        y_log,
        window,
        ..
    } = statistic
    else {
        return Ok(f64::NAN);
    };

    let values = curve(run, metric)?;
    let mut steps = Vec::new();
    let mut points = Vec::new();
    for (step, y) in in_window(values, *window) {
        let x = match against {
            Some(other) => at_step(run, other, curve(run, other)?, step)?,
            None => step as f64,
        };
        // A count of steps or passes starts at 0, which has no logarithm.
        if *x_log && step == 0 && x <= 0.0 {
            continue;
        }
        steps.push(step);
        points.push((x, y));
    }

    if points.len() < 2 {
        let problem = format!("the slope of `{metric}` needs two recorded steps in its window");
        return Err(not_computable(run, &problem));
    }
    if let Some(other) = against {
        let pairs = steps.iter().zip(&points).map(|(step, &(other, value))| {
            let step = Some(*step);
            Pair { step, value, other }
        });
        let (subject, pairs) = (format!("`{other}`"), pairs.collect::<Vec<_>>());
        bound::check_gaps(&subject, &pairs, last_step(values), |x| !x.is_nan())?;
    }
    if let Some(slope) = fit(&points, *x_log, *y_log) {
        return Ok(slope);
    }

    if *y_log && let Some(end) = floor::first_step(values) {
        points.truncate(steps.partition_point(|step| *step < end));
        if points.len() < 2 {
            return Err(Measured::Absent(Reason::Other(format!(
                "`{metric}` converges to 0 too early to fit its slope; start `window` earlier, or record more steps"
            ))));
        }
    }
    fit(&points, *x_log, *y_log).ok_or_else(|| {
        Measured::Absent(Reason::Other(format!(
            "the slope of `{metric}` reads a value of 0 or less, which has no logarithm; narrow `window`, or use a linear scale"
        )))
    })
}

/// Returns the largest relative excess of each run over its bound, combined.
fn excess(
    runs: &[Labelled<'_>],
    [metric, bound]: [&str; 2],
    upper: bool,
    window: (f64, f64),
    combine: Combine,
) -> Result<f64, Measured> {
    let subject = format!("the bound `{bound}`");
    let is_vacuous = |limit: f64| limit.total_cmp(&bound::vacuous(upper)).is_eq();
    let can_fail = Cell::new(false);
    let excess = combine_runs(combine, runs, |run| {
        let pairs = beside_bound(run, metric, bound, window)?;
        let last = curve(run, metric).map_or(0.0, last_step);
        bound::check_gaps(&subject, &pairs, last, |it| {
            it.is_finite() || is_vacuous(it)
        })?;
        if pairs
            .iter()
            .any(|it| !is_vacuous(it.other) || !it.value.is_finite())
        {
            can_fail.set(true);
        }
        let excesses: Vec<f64> = pairs.iter().map(|it| bound::excess(*it, upper)).collect();
        Ok(max_or_nan(&excesses))
    })?;

    if can_fail.get() {
        return Ok(excess);
    }
    Err(Measured::Absent(Reason::Other(format!(
        "{subject} is infinite wherever it is read, so the test cannot fail; record a finite bound"
    ))))
}

/// Pairs a metric's values in a window with its bound.
fn beside_bound(
    run: &Run,
    metric: &str,
    bound: &str,
    window: (f64, f64),
) -> Result<Vec<Pair>, Measured> {
    let scalar_bound = run.records.scalars.get(bound).copied();
    if let Some(&value) = run.records.scalars.get(metric) {
        let Some(other) = scalar_bound else {
            let problem = format!("bound `{bound}` is not a scalar as `{metric}` is");
            return Err(not_computable(run, &problem));
        };
        let step = None;
        return Ok(vec![Pair { step, value, other }]);
    }

    let mut pairs = Vec::new();
    for (step, value) in in_window(curve(run, metric)?, window) {
        let other = match scalar_bound {
            Some(limit) => limit,
            None => at_step(run, bound, curve(run, bound)?, step)?,
        };
        let step = Some(step);
        pairs.push(Pair { step, value, other });
    }

    if pairs.is_empty() {
        let problem = format!("no step of `{metric}` lies in the window of its bound");
        return Err(not_computable(run, &problem));
    }
    Ok(pairs)
}

/// Returns the smallest difference between neighbours, which is positive if the values go the claimed way.
fn smallest_rise(values: impl Iterator<Item = f64>, increasing: bool) -> f64 {
    let values: Vec<f64> = values.collect();
    let rises: Vec<f64> = values
        .windows(2)
        .map(|pair| {
            if increasing {
                pair[1] - pair[0]
            } else {
                pair[0] - pair[1]
            }
        })
        .collect();
    min_or_nan(&rises)
}

/// Computes one number for each value of a numeric axis, in ascending order of the axis.
fn values_along(
    axis: &str,
    runs: &[Labelled<'_>],
    value: impl Fn(&[Labelled<'_>]) -> Result<f64, Measured>,
) -> Result<Vec<(f64, f64)>, Measured> {
    let mut by_value: BTreeMap<Value, Vec<Labelled<'_>>> = BTreeMap::new();
    for (label, run) in runs {
        let axis_value = label
            .get(axis)
            .ok_or_else(|| not_computable(run, &format!("axis `{axis}` is missing")))?;
        by_value
            .entry(axis_value.clone())
            .or_default()
            .push((label.clone(), *run));
    }
    if by_value.len() < 2 {
        let problem = format!("axis `{axis}` needs two values to compare");
        return Err(Measured::NotComputable(problem));
    }

    let mut points = Vec::new();
    for (axis_value, runs) in &by_value {
        let x = axis_value.as_f64().ok_or_else(|| {
            Measured::NotComputable(format!("axis `{axis}` is not numeric: {axis_value}"))
        })?;
        points.push((x, value(runs)?));
    }
    Ok(points)
}

/// Computes `value` for each run and reduces the results to one number.
fn combine_runs(
    combine: Combine,
    runs: &[Labelled<'_>],
    value: impl Fn(&Run) -> Result<f64, Measured>,
) -> Result<f64, Measured> {
    let values: Vec<f64> = runs
        .iter()
        .map(|(_, run)| value(run))
        .collect::<Result<_, _>>()?;
    if values.is_empty() {
        return Err(Measured::NotComputable("no cell is selected".to_owned()));
    }

    Ok(match combine {
        Combine::Only if values.len() > 1 => {
            let labels: Vec<String> = runs.iter().map(|(label, _)| label.to_string()).collect();
            return Err(Measured::NotComputable(format!(
                "one cell expected, {} selected ({}); narrow `where`, list axes in `each`, or say \
                 how to `combine`",
                values.len(),
                labels.join("; ")
            )));
        }
        Combine::Only => values[0],
        Combine::Max => max_or_nan(&values),
        Combine::Min => min_or_nan(&values),
        Combine::Mean => mean(&values),
        Combine::Median => median(&values),
        Combine::Spread => {
            let min = min_or_nan(&values);
            if min > 0.0 {
                max_or_nan(&values) / min - 1.0
            } else {
                f64::NAN
            }
        }
    })
}

/// Returns the maximum. Unlike `f64::max`, it propagates NaN.
fn max_or_nan(values: &[f64]) -> f64 {
    numbers(values).max_by(f64::total_cmp).unwrap_or(f64::NAN)
}

/// Returns the minimum. Unlike `f64::min`, it propagates NaN.
fn min_or_nan(values: &[f64]) -> f64 {
    numbers(values).min_by(f64::total_cmp).unwrap_or(f64::NAN)
}

/// Returns all values, or none if one is NaN.
fn numbers(values: &[f64]) -> impl Iterator<Item = f64> {
    let has_nan = values.iter().any(|value| value.is_nan());
    values.iter().copied().filter(move |_| !has_nan)
}

fn custom(name: &str, runs: &[Labelled<'_>], checks: &[Check]) -> Result<f64, Measured> {
    let Some(check) = checks.iter().find(|check| check.name == name) else {
        return Err(Measured::NotComputable(format!(
            "the paper has no check `{name}`"
        )));
    };

    let view = CheckView {
        runs: runs.to_vec(),
    };
    catch_unwind(AssertUnwindSafe(|| (check.evaluate)(&view)))
        .map_err(|_| Measured::NotComputable(format!("check `{name}` panicked")))
}
