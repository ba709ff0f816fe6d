//! Reads a test's criterion and estimand.

use super::keys::PROBABILITY;
use super::range::read_interval;
use super::reader::{Node, Table};
use crate::diagnostics::Problem;
use crate::model::{Combine, Criterion, ENDED, Estimand, Statistic, Test};

/// The keys that state a criterion.
const KEYS: [&str; 5] = ["within", "at-least", "at-most", "above", "below"];

/// Reads the criterion of a statistic.
pub(super) fn criterion(table: &Table<'_>, statistic: &Statistic) -> Option<Criterion> {
    match statistic {
        Statistic::Bound { upper, .. } => {
            let given = table.get("slack");
            let high = given.map_or(Some(0.0), |node| slack(node, *upper))?;
            Some(Criterion {
                high,
                ..Criterion::ALL
            })
        }
        Statistic::Trend { .. } => Some(Criterion {
            low: 0.0,
            open: true,
            ..Criterion::ALL
        }),
        Statistic::Match(curve_match) => Some(curve_match.tolerance.criterion()),
        _ => interval(table),
    }
}

/// Reads the slack of a bound. The limit is (1 + slack) × an upper bound, or (1 − slack) × a lower one.
fn slack(node: Node<'_>, upper: bool) -> Option<f64> {
    let slack = node.number()?;
    if !upper && slack >= 1.0 {
        let message =
            format!("a lower bound with `slack = {slack}` cannot fail for a positive metric");
        let note = format!(
            "the limit is (1 − slack) × the bound; to allow a factor of {}, set `slack = {}`",
            1.0 + slack,
            slack / (1.0 + slack)
        );
        node.reject(message, note);
        return None;
    }
    if upper && slack <= -1.0 {
        let message =
            format!("an upper bound with `slack = {slack}` cannot be met by a positive metric");
        let note = "the limit is (1 + slack) × the bound; to require half of the bound, set `slack = -0.5`";
        node.reject(message, note);
        return None;
    }
    Some(slack)
}

/// Reads exactly one of `within`, `at-least`, `at-most`, `above` and `below`.
fn interval(table: &Table<'_>) -> Option<Criterion> {
    if let Some(slack) = table.get("slack") {
        let note = "a bound is a metric: `at-most = \"bound\"`";
        slack.at_key().reject("`slack` without a bound", note);
    }

    let only = table.one_of(
        &KEYS,
        "criterion",
        "for an interval give within = [low, high]",
    )?;
    if only.key == "within" {
        return within(only);
    }

    let limit = only.number()?;
    let open = matches!(only.key, "above" | "below");
    let (low, high) = match only.key {
        "at-least" | "above" => (limit, Criterion::ALL.high),
        _ => (Criterion::ALL.low, limit),
    };
    Some(Criterion { low, high, open })
}

fn within(node: Node<'_>) -> Option<Criterion> {
    let limits = node.array("two numbers, [low, high]")?;
    // Equal limits are allowed: they select a single number.
    let (low, high) = if let [low, high] = limits.as_slice()
        && let (Some(low), Some(high)) = (low.number(), high.number())
        && low.total_cmp(&high).is_eq()
    {
        (low, high)
    } else {
        read_interval(node)?
    };

    Some(Criterion {
        low,
        high,
        open: false,
    })
}

/// Rejects a criterion that the test's possible values could never meet or never miss.
pub(super) fn check_attainable(test: &Test, criterion: Criterion, node: Node<'_>) {
    let reading = match &test.statistic {
        Statistic::Value(reading) => reading,
        Statistic::Bound { metric, bound, .. } if metric == bound => {
            let location = KEYS.into_iter().find_map(|key| node.get(key));
            return reject_own_reference(location.unwrap_or(node), metric);
        }
        Statistic::Slope {
            metric,
            against: Some(other),
            x_log,
            y_log,
            ..
        } if metric == other && x_log == y_log => {
            return reject_own_reference(node.child("against"), metric);
        }
        _ => return,
    };
    if !reading.metric.starts_with(ENDED) {
        return;
    }

    let combine = reading.combine;
    // Any combination but the mean gives 0 or 1, and the spread of such numbers is meaningless.
    if combine == Combine::Spread {
        let note = "allowed: max, min, mean, median";
        node.child("combine")
            .reject("an outcome has no spread", note);
        return;
    }

    if criterion.holds(0.0) == criterion.holds(1.0) && combine != Combine::Mean {
        let message = if criterion.holds(0.0) {
            "this criterion cannot fail"
        } else {
            "this criterion cannot be met"
        };
        let location = KEYS
            .into_iter()
            .find_map(|key| node.get(key))
            .unwrap_or(node);
        let note = "an outcome metric is 1 for a cell with that outcome, else 0";
        location.reject(message, note);
    }
}

fn reject_own_reference(location: Node<'_>, metric: &str) {
    let message = format!("this test compares `{metric}` with itself, so its result is fixed");
    location.reject(message, "name another metric");
}

/// Reads `"mean" | "median" | "surely" | "deterministic" | { share = p } | { violations = p }`.
pub(super) fn estimand(node: Node<'_>) -> Option<Estimand> {
    const WORDS: [(&str, Estimand); 4] = [
        ("mean", Estimand::Mean),
        ("median", Estimand::Median),
        ("surely", Estimand::Surely),
        ("deterministic", Estimand::Deterministic),
    ];
    const NOTE: &str = "allowed: \"mean\", \"median\", \"surely\", \"deterministic\", { share = 0.9 }, { violations = 0.1 }";

    if node.value.is_str() {
        return node.word(&WORDS);
    }
    let keys = node.value.as_table().map(toml::map::Map::len);
    if keys != Some(1) {
        let message = "`estimand` must be a word or a table with one key";
        node.reject(message, NOTE);
        return None;
    }

    let table = node.table(&PROBABILITY)?;
    let proportion = table.get("share");
    let violations = table.get("violations");
    let given = proportion.or(violations)?;
    let p = given.number()?;
    if p <= 0.0 || p >= 1.0 {
        let message = format!("`{}` must lie between 0 and 1", given.key);
        let problem = Problem::new(given.span, message).label(format!("this is {p}"));
        node.push(problem.note("for all replicates use \"surely\""));
        return None;
    }

    Some(if proportion.is_some() {
        Estimand::Share { at_least: p }
    } else {
        Estimand::ViolationsAtMost { p }
    })
}
