//! Reads a test's statistic, which reduces one replicate's runs to one number.

use super::axes;
use super::experiment::ExperimentDraft;
use super::figure::scale;
use super::keys::AT;
use super::reader::{Node, Table, forbid};
use crate::axes::Axes;
use crate::diagnostics::Problem;
use crate::model::{At, Combine, Comparison, ENDED, Reading, Statistic};
use crate::run::Outcome;

const COMBINATIONS: [(&str, Combine); 5] = [
    ("max", Combine::Max),
    ("min", Combine::Min),
    ("mean", Combine::Mean),
    ("median", Combine::Median),
    ("spread", Combine::Spread),
];

/// The default windows, as fractions of the last step.
const BOUND_WINDOW: (f64, f64) = (0.0, 1.0);
const SLOPE_WINDOW: (f64, f64) = (0.01, 1.0);

/// Reads the statistic that a key names; `None` if it is invalid.
pub(super) fn statistic(
    table: &Table<'_>,
    key: &'static str,
    experiment: Option<&ExperimentDraft<'_>>,
) -> Option<Statistic> {
    Some(match key {
        "slope" => slope(table),
        "ratio" => compare(table, key, Comparison::Ratio, experiment)?,
        "difference" => compare(table, key, Comparison::Difference, experiment)?,
        "increasing" => trend(table, key, true)?,
        "decreasing" => trend(table, key, false)?,
        "statistic" => Statistic::Custom {
            check: table.name(key),
        },
        _ => value(table, key),
    })
}

/// Reads a metric's value, or its excess over another metric.
fn value(table: &Table<'_>, key: &'static str) -> Statistic {
    forbid(table.node, &["x-range"], "needs `matches`");
    if let Some(bound) = bound(table) {
        return bound;
    }
    if let Some(window) = table.get("window") {
        let note = "`at` says where a curve is read";
        window.at_key().reject("`window` without a bound", note);
    }
    Statistic::Value(reading(table, key))
}

/// Returns the default name of a test.
pub(super) fn name(statistic: &Statistic) -> String {
    match statistic {
        Statistic::Value(reading) => match reading.metric.strip_prefix(ENDED) {
            Some(outcome) => outcome.to_owned(),
            None => reading.metric.clone(),
        },
        Statistic::Slope { metric, .. } => format!("slope of {metric}"),
        Statistic::SlopeOverAxis { reading, axis, .. } => {
            format!("slope of {} over {axis}", reading.metric)
        }
        Statistic::Compare {
            reading,
            comparison,
            ..
        } => match comparison {
            Comparison::Ratio => format!("ratio of {}", reading.metric),
            Comparison::Difference => format!("difference of {}", reading.metric),
        },
        Statistic::Bound {
            metric,
            bound,
            upper: true,
            ..
        } => format!("{metric} at most {bound}"),
        Statistic::Bound { metric, bound, .. } => format!("{metric} at least {bound}"),
        Statistic::Trend {
            metric,
            increasing: true,
            ..
        } => format!("{metric} increases"),
        Statistic::Trend { metric, .. } => format!("{metric} decreases"),
        Statistic::Match(curve_match) => curve_match.curve.clone(),
        Statistic::Custom { check } => check.clone(),
    }
}

/// Reads the metric under a key, with `at` and `combine`.
fn reading(table: &Table<'_>, key: &str) -> Reading {
    Reading {
        metric: metric(table, key),
        at: table.get("at").and_then(at).unwrap_or(At::Last),
        combine: combine(table),
    }
}

/// Reads the name of a metric or an outcome.
fn metric(table: &Table<'_>, key: &str) -> String {
    let Some(node) = table.get(key) else {
        return String::new();
    };
    let text = node.value.as_str();
    let Some(outcome) = text.and_then(|text| text.strip_prefix(ENDED)) else {
        return table.name(key);
    };

    if !Outcome::NAMES.contains(&outcome) {
        node.unknown("outcome", outcome, Outcome::NAMES);
        return String::new();
    }
    format!("{ENDED}{outcome}")
}

/// Reads a bound test, whose criterion is another metric.
fn bound(table: &Table<'_>) -> Option<Statistic> {
    let bound = ["at-most", "at-least"]
        .into_iter()
        .filter_map(|key| table.get(key))
        .find(|node| node.value.is_str())?;

    let others = ["at-most", "at-least", "within", "above", "below", "at"];
    for other in others.into_iter().filter(|key| *key != bound.key) {
        if let Some(other) = table.get(other) {
            let message = format!("`{}` conflicts with a bound", other.key);
            let note = format!("`{}` names a metric, which is the bound", bound.key);
            other.at_key().reject(message, note);
        }
    }

    Some(Statistic::Bound {
        metric: table.name("metric"),
        bound: bound.name().unwrap_or_default().to_owned(),
        window: window(table).unwrap_or(BOUND_WINDOW),
        combine: combine(table),
        upper: bound.key == "at-most",
    })
}

/// Reads a comparison with one baseline, or with the best of several.
fn compare(
    table: &Table<'_>,
    key: &'static str,
    comparison: Comparison,
    experiment: Option<&ExperimentDraft<'_>>,
) -> Option<Statistic> {
    let numerator = table.require("numerator").map(axes::point);
    let denominator = table.require("denominator");
    let denominators: Option<Vec<Axes>> =
        denominator.map(|node| node.items().into_iter().map(axes::point).collect());
    let reading = reading(table, key);

    let several = denominator.is_some_and(|node| node.value.is_array());
    if let Some(node) = table.get("against") {
        node.word(&[("best", ())])?;
        if !several {
            let note = "denominator = [{ … }, { … }]";
            node.at_key()
                .reject("`against` needs several denominators", note);
            return None;
        }
    } else if several && let Some(node) = denominator {
        let note = "give `against = \"best\"`";
        node.reject("several denominators need `against`", note);
        return None;
    }
    if several && denominators.as_ref().is_some_and(Vec::is_empty) {
        denominator?.problem("`denominator` names no cells");
        return None;
    }

    let larger_is_better =
        experiment.is_some_and(|draft| draft.spec.maximised.contains(&reading.metric));
    Some(Statistic::Compare {
        reading,
        numerator: numerator?,
        denominators: denominators?,
        larger_is_better,
        comparison,
    })
}

fn combine(table: &Table<'_>) -> Combine {
    table
        .word("combine", &COMBINATIONS)
        .unwrap_or(Combine::Only)
}

/// Reads `"last" | "max" | "min" | { share | step | ratio-from }`.
pub(super) fn at(node: Node<'_>) -> Option<At> {
    const NOTE: &str = "allowed: \"last\", \"max\", \"min\", { share = 0.1 }, { step = 100 }, { ratio-from = 100 }";

    if node.value.is_str() {
        let words = [("last", &At::Last), ("max", &At::Max), ("min", &At::Min)];
        return node.word(&words).cloned();
    }

    let Some(entries) = node.value.as_table() else {
        node.reject("`at` must be a word or a table with one key", NOTE);
        return None;
    };
    let table = node.table(&AT)?;
    if entries.is_empty() {
        node.reject("`at` must have one key", NOTE);
    } else if entries.len() > 1 {
        node.reject("`at` must have exactly one key", NOTE);
    }

    if let Some(fraction) = table.get("share") {
        fraction_of_run(fraction).map(At::Share)
    } else if let Some(step) = table.get("step") {
        Some(At::Step(step.integer(0, i64::MAX)? as u64))
    } else {
        let step = table.integer("ratio-from", 0, i64::MAX)?;
        Some(At::RatioFrom(step as u64))
    }
}

/// Reads a fraction of the last step.
fn fraction_of_run(node: Node<'_>) -> Option<f64> {
    let fraction = node.number()?;
    if !(0.0..=1.0).contains(&fraction) {
        let message = format!("`{}` must be between 0 and 1", node.key);
        let problem = Problem::new(node.span, message).label(format!("this is {fraction}"));
        node.push(problem.note("it is a fraction of the last step"));
        return None;
    }
    Some(fraction)
}

/// Reads `window = [lo, hi]`, as fractions of the last step.
fn window(table: &Table<'_>) -> Option<(f64, f64)> {
    let node = table.get("window")?;
    let limits = node.array("two fractions of the last step")?;
    let [low, high] = limits.as_slice() else {
        node.problem("`window` must be two fractions of the last step, [low, high]");
        return None;
    };
    let (Some(low), Some(high)) = (fraction_of_run(*low), fraction_of_run(*high)) else {
        return None;
    };

    if low > high {
        let note = "give [low, high] with low not above high";
        node.reject(format!("the window from {low} to {high} is empty"), note);
        return None;
    }
    Some((low, high))
}

/// Reads a slope over the axis that `over` names or, without that key, over the steps of a run.
fn slope(table: &Table<'_>) -> Statistic {
    let x_log = scale(table, "x-scale");
    let y_log = scale(table, "y-scale");

    if table.node.has("over") {
        for key in ["against", "window"] {
            if let Some(node) = table.get(key) {
                let message = format!("`{key}` conflicts with `over`");
                let note = "a slope is taken over the steps of a run or over an axis";
                node.at_key().reject(message, note);
            }
        }
        return Statistic::SlopeOverAxis {
            axis: table.name("over"),
            reading: reading(table, "slope"),
            x_log,
            y_log,
        };
    }

    if let Some(node) = table.get("at") {
        let note = "the slope over the steps of a run reads them all; see `window`";
        node.at_key().reject("`at` without `over`", note);
    }

    let against = table.get("against").and_then(Node::name);
    Statistic::Slope {
        metric: metric(table, "slope"),
        against: against.filter(|name| *name != "step").map(str::to_owned),
        x_log,
        y_log,
        window: window(table).unwrap_or(SLOPE_WINDOW),
        combine: combine(table),
    }
}

fn trend(table: &Table<'_>, key: &'static str, increasing: bool) -> Option<Statistic> {
    let metric = metric(table, key);
    let combine = combine(table);
    let over = table.get("over");
    let points = table.get("points");
    let node = table.node;
    if over.is_some() == points.is_some() {
        let message = "a trend needs exactly one of `points` and `over`";
        let note = "points = [0.1, 1.0] reads one run at fractions of its last step; over = \"n\" compares runs";
        node.reject(message, note);
        return None;
    }

    let points = match points {
        Some(points) => increasing_fractions(points)?,
        None => Vec::new(),
    };
    Some(Statistic::Trend {
        metric,
        points,
        axis: match over {
            Some(over) => Some(over.name()?.to_owned()),
            None => None,
        },
        increasing,
        combine,
    })
}

fn increasing_fractions(node: Node<'_>) -> Option<Vec<f64>> {
    let items = node.array("fractions of the last step")?;
    let fractions: Vec<f64> = items
        .into_iter()
        .map(fraction_of_run)
        .collect::<Option<_>>()?;
    if fractions.len() < 2 || !fractions.is_sorted_by(|a, b| a < b) {
        node.problem("`points` must be at least two fractions of the last step, increasing");
        return None;
    }
    Some(fractions)
}
