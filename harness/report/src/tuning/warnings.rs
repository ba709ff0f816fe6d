//! Warns of grids that are too narrow or too coarse. No warning changes a verdict.

use harness_core::claims::{Claim, Comparison, Estimand, Finding, Part, Statistic, Test};
use harness_core::manifest::Manifest;
use harness_core::{Size, Value};

use super::{Choice, Choices, first_few, number, suggest};
use crate::results::{JudgedClaim, Report};
use crate::templates::code;

/// Returns the warnings about the tuning of a report, as sentences of Markdown. Those about controls appear only on
/// the experiment's page.
#[doc(hidden)]
pub fn tuning_warnings(
    manifest: &Manifest,
    size: Size,
    report: &Report,
    findings: &[JudgedClaim],
) -> Vec<String> {
    let mut warnings = Vec::new();
    for experiment in &manifest.experiments {
        let Some(choices) = Choices::read(manifest, experiment, size, report) else {
            continue;
        };
        warnings.extend(edge_warnings(&choices, &choices.in_grid()));
        for (claim, finding) in manifest.claims.iter().zip(findings) {
            warnings.extend(claim_warnings(&choices, claim, finding));
        }
    }
    warnings
}

/// Warns of choices at the edge of their grid, and of those among candidates that all failed.
pub(crate) fn edge_warnings(choices: &Choices<'_>, selected: &[Choice<'_>]) -> Vec<String> {
    // A smoke test is too short to show the best value.
    if choices.size == Size::Smoke {
        return Vec::new();
    }
    let experiment = code(&choices.tuner.experiment.name);
    let (sound, lost): (Vec<Choice<'_>>, Vec<_>) = selected
        .iter()
        .partition(|choice| choice.pilots().median.is_finite());

    let mut warnings = Vec::new();
    for axis in &choices.tuner.spec.axes {
        let edges: Vec<String> = sound
            .iter()
            .filter_map(|choice| describe_edge(choices, *choice, axis))
            .collect();
        if !edges.is_empty() {
            warnings.push(format!(
                "In {experiment}, the best {} lies at the edge of its grid: {}.",
                code(axis),
                first_few(edges)
            ));
        }
    }

    if !lost.is_empty() {
        let names = lost.iter().map(|choice| {
            format!(
                "{}{}",
                choices.name(*choice),
                smaller_values(choices, *choice)
            )
        });
        warnings.push(format!(
            "In {experiment}, at least half of the pilots diverged or had no finite {} at every tuned value for {}.",
            code(&choices.tuner.spec.metric),
            first_few(names.collect())
        ));
    }
    warnings
}

/// Names a choice that lies at an edge, with the values to add.
fn describe_edge(choices: &Choices<'_>, choice: Choice<'_>, axis: &str) -> Option<String> {
    let spec = &choices.tuner.spec;
    let [neighbour] = choice.neighbours(axis, &spec.metric)[..] else {
        return None;
    };

    // If the neighbour does exactly as well, the metric has reached its limit or ignores this axis.
    let own = choice.measured(&spec.metric)?;
    let pairs = [
        (own.median, neighbour.y.median),
        (own.low, neighbour.y.low),
        (own.high, neighbour.y.high),
    ];
    if pairs.into_iter().all(|(a, b)| spec.are_tied(a, b)) {
        return None;
    }

    let edge = number(choice.point(), axis)?;
    let values = suggest::beyond(
        edge,
        number(&neighbour.axes, axis)?,
        are_integers(choices, axis),
    );
    (!values.is_empty()).then(|| {
        format!(
            "{} for {} (add {})",
            Value::from(edge),
            choices.name(choice),
            listed(values)
        )
    })
}

/// Suggests values below the grid of a setting that always diverged, as a parenthesis; empty unless one axis is tuned.
fn smaller_values(choices: &Choices<'_>, choice: Choice<'_>) -> String {
    let pools = choices.tuner.grid_pools();
    if let [axis] = &choices.tuner.spec.axes[..]
        && let Some([first, second, ..]) = pools
            .iter()
            .map(Vec::as_slice)
            .find(|pool| pool.contains(choice.point()))
        && let Some((edge, neighbour)) = number(first, axis).zip(number(second, axis))
        && edge > 0.0
    {
        return format!(
            " (try {})",
            listed(suggest::beyond(
                edge,
                neighbour,
                are_integers(choices, axis)
            ))
        );
    }
    String::new()
}

/// Warns of each axis on which a finer grid could move one of a claim's ratios across its limit.
pub(crate) fn claim_warnings(
    choices: &Choices<'_>,
    claim: &Claim,
    finding: &Finding,
) -> Vec<String> {
    let experiment = &choices.tuner.experiment.name;
    let mut warnings = Vec::new();
    if choices.size == Size::Smoke {
        return warnings;
    }

    for axis in &choices.tuner.spec.axes {
        let mut remedies = Vec::new();
        for test in claim
            .tests
            .iter()
            .filter(|test| test.experiment == *experiment)
        {
            for part in finding.parts.iter().filter(|part| part.test == test.name) {
                remedies.extend(refinements(choices, test, part, axis));
            }
        }
        if !remedies.is_empty() {
            warnings.push(format!(
                "In {}, the grid of {} is so coarse that a finer one could change the verdict of {}: add {}.",
                code(experiment),
                code(axis),
                claim.id,
                first_few(remedies)
            ));
        }
    }
    warnings
}

/// Returns the values to add for each side of a ratio whose grid is too coarse.
///
/// If a whole step of the grid changes the metric by a factor r, half a step may change it by √r. That matters if
/// the estimate is nearer to its limit. Distances are logarithms of such factors.
fn refinements(choices: &Choices<'_>, test: &Test, part: &Part, axis: &str) -> Vec<String> {
    let Statistic::Compare {
        reading,
        comparison: Comparison::Ratio,
        larger_is_better,
        ..
    } = &test.statistic
    else {
        return Vec::new();
    };
    if matches!(
        part.estimand,
        Estimand::Share { .. } | Estimand::ViolationsAtMost { .. }
    ) {
        return Vec::new();
    }
    let metric = &reading.metric;
    let slack = distance(part.estimate, part.criterion.low)
        .min(distance(part.estimate, part.criterion.high));

    let contenders = contenders(choices, test, part, metric);
    let baselines = contenders
        .iter()
        .filter(|contender| contender.is_baseline)
        .map(|contender| contender.median);
    let best_baseline = baselines.reduce(if *larger_is_better {
        f64::max
    } else {
        f64::min
    });

    let remedies = contenders.iter().filter_map(|contender| {
        // A weaker baseline must first catch up with the best one.
        let lag = match best_baseline {
            Some(best) if contender.is_baseline => distance(contender.median, best),
            _ => 0.0,
        };
        let neighbours = contender.choice.neighbours(axis, metric);
        let step = neighbours
            .iter()
            .map(|row| distance(row.y.median, contender.median))
            .reduce(f64::min)?;
        if step / 2.0 <= slack + lag {
            return None;
        }

        let chosen = number(contender.choice.point(), axis)?;
        let values = neighbours
            .iter()
            .filter_map(|row| number(&row.axes, axis))
            .map(|other| suggest::between(chosen, other, are_integers(choices, axis)));
        Some(format!(
            "{} for {}",
            listed(values),
            choices.name(contender.choice)
        ))
    });
    remedies.collect()
}

/// A tuned setting on one side of a ratio.
struct Contender<'a> {
    choice: Choice<'a>,
    /// The final median of the ratio's metric.
    median: f64,
    is_baseline: bool,
}

/// Returns the tuned settings of a part that a finer grid could improve.
fn contenders<'a>(
    choices: &Choices<'a>,
    test: &Test,
    part: &Part,
    metric: &str,
) -> Vec<Contender<'a>> {
    let mut contenders = Vec::new();
    for (side, pools) in choices
        .tuner
        .part_pools(test, &part.group)
        .iter()
        .enumerate()
    {
        for choice in pools.iter().filter_map(|pool| choices.among(pool)) {
            let median = choice
                .measured(metric)
                .map_or(f64::NAN, |summary| summary.median);
            // A result in rounding error cannot improve.
            if median.is_finite() && median > 0.0 && !choices.tuner.spec.are_tied(median, 0.0) {
                contenders.push(Contender {
                    choice,
                    median,
                    is_baseline: side > 0,
                });
            }
        }
    }
    contenders
}

/// Returns |ln(a/b)|; infinite if that is undefined.
fn distance(a: f64, b: f64) -> f64 {
    let distance = libm::log(a / b).abs();
    if distance.is_nan() {
        f64::INFINITY
    } else {
        distance
    }
}

fn are_integers(choices: &Choices<'_>, axis: &str) -> bool {
    let values = choices.tuner.experiment.axis_values(axis, choices.size);
    values.iter().all(|value| matches!(value, Value::Int(_)))
}

fn listed(values: impl IntoIterator<Item = f64>) -> String {
    let words: Vec<String> = values
        .into_iter()
        .map(|value| Value::from(value).to_string())
        .collect();
    words.join(" and ")
}
