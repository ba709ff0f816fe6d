//! Decides which failed runs affect a test.

use std::collections::BTreeMap;

use harness_core::axes::Axes;
use harness_core::claims::{At, Combine, Statistic};

use super::Failure;
use super::symptom::{Quantity, Symptom};

/// Returns the failures among `points` that enter a statistic.
///
/// If it takes the best of several settings, the losing ones do not count.
pub(super) fn affecting<'a>(
    statistic: &Statistic,
    points: &[Axes],
    failures: &'a [Failure],
) -> Vec<&'a Failure> {
    let mut affecting = Vec::new();
    for (pool, takes_best) in pools(statistic, points) {
        let failed: Vec<&Failure> = pool
            .iter()
            .filter_map(|point| {
                failures
                    .iter()
                    .find(|failure| failure.point == **point && is_relevant(failure, statistic))
            })
            .collect();
        let typical = failed.iter().filter(|failure| failure.is_typical);
        if !takes_best || typical.count() == pool.len() {
            affecting.extend(failed);
        }
    }
    affecting
}

/// Returns whether a failure concerns a statistic. A large error, unlike a large loss, concerns only its own metric.
fn is_relevant(failure: &Failure, statistic: &Statistic) -> bool {
    failure.symptom == Symptom::AtChance
        || Quantity::of(&failure.metric) == Some(Quantity::Loss)
        || statistic.metric() == Some(&failure.metric)
}

/// Splits the points into the sets that are reduced to one number, each with whether only its best counts.
fn pools<'a>(statistic: &Statistic, points: &'a [Axes]) -> Vec<(Vec<&'a Axes>, bool)> {
    let quantity = statistic.metric().and_then(Quantity::of);
    let takes_best = |combine: Combine| match combine {
        Combine::Min => quantity != Some(Quantity::Accuracy),
        Combine::Max => matches!(quantity, None | Some(Quantity::Accuracy)),
        _ => false,
    };

    match statistic {
        // How a run ends says nothing about an earlier step or its best checkpoint.
        Statistic::Value(reading)
        | Statistic::SlopeOverAxis { reading, .. }
        | Statistic::Compare { reading, .. }
            if !matches!(reading.at, At::Last | At::RatioFrom(_)) =>
        {
            Vec::new()
        }
        Statistic::Value(reading) => pools_along(points, None, takes_best(reading.combine)),
        Statistic::SlopeOverAxis { reading, axis, .. } => {
            pools_along(points, Some(axis), takes_best(reading.combine))
        }
        Statistic::Slope { combine, .. } | Statistic::Bound { combine, .. } => {
            pools_along(points, None, takes_best(*combine))
        }
        Statistic::Trend { axis, combine, .. } => {
            pools_along(points, axis.as_ref(), takes_best(*combine))
        }
        Statistic::Compare {
            reading,
            numerator,
            denominators,
            ..
        } => {
            let (method, baselines) = points
                .iter()
                .partition(|point| point.overlaid(numerator) == **point);
            let is_tuned = takes_best(reading.combine);
            vec![
                (method, is_tuned),
                (baselines, is_tuned || denominators.len() > 1),
            ]
        }
        // A published curve may show a method that fails.
        Statistic::Match(_) => Vec::new(),
        // A paper's own statistic may tune over its cells.
        Statistic::Custom { .. } => vec![(points.iter().collect(), true)],
    }
}

/// Returns a pool for each value of an axis, or else one for all points.
fn pools_along<'a>(
    points: &'a [Axes],
    axis: Option<&String>,
    takes_best: bool,
) -> Vec<(Vec<&'a Axes>, bool)> {
    let mut pools: BTreeMap<_, Vec<&Axes>> = BTreeMap::new();
    for point in points {
        let value = axis.and_then(|axis| point.get(axis));
        pools.entry(value).or_default().push(point);
    }
    pools.into_values().map(|pool| (pool, takes_best)).collect()
}
