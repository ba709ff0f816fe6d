//! Linear and logarithmic ranges, such as `{ log = [1e-9, 1e3], per-decade = 1 }`.

use super::keys::RANGE;
use super::reader::{Node, Table};
use crate::diagnostics::Problem;
use crate::value::Value;

/// The maximum number of values in a range; more is treated as a mistake.
const MAX_VALUES: usize = 10_000;

/// The digits after the leading one to which the values of each kind of range are rounded.
const LOG_DIGITS: usize = 5;
const LINEAR_DIGITS: usize = 11;

/// Returns whether a table is a range, as opposed to values by size.
pub fn is_range(node: Node<'_>) -> bool {
    node.has("log") || node.has("linear")
}

/// Expands a range, or reads any other value with `list`; `None` if it is invalid.
pub fn values_or(node: Node<'_>, list: fn(Node<'_>) -> Option<Vec<Value>>) -> Option<Vec<Value>> {
    if !is_range(node) {
        return list(node);
    }

    let table = node.table(&RANGE)?;
    let mut numbers = match (table.get("log"), table.get("linear")) {
        (Some(limits), None) => logarithmic(&table, limits)?,
        (None, Some(limits)) => linear(&table, limits)?,
        _ => {
            node.problem("a range is either `log` or `linear`");
            return None;
        }
    };

    if table.flag("whole") {
        for number in &mut numbers {
            *number = libm::round(*number);
        }
    }

    let mut values: Vec<Value> = numbers.into_iter().map(Value::from).collect();
    values.dedup();
    Some(values)
}

/// Expands a `log` range into the rounded values low · 10^(i · step), where `per-decade` or
/// `points` sets the step. Reports an invalid range and returns `None`.
fn logarithmic(table: &Table<'_>, limits: Node<'_>) -> Option<Vec<f64>> {
    let (low, high) = read_interval(limits)?;
    if low <= 0.0 {
        limits.problem("the ends of `log` must be above 0");
        return None;
    }

    let decades = libm::log10(high) - libm::log10(low);
    let (count, step) = match (table.get("per-decade"), table.get("points")) {
        (Some(node), None) => {
            let count = node.integer(1, 1000)? as f64;
            // The last value is `high` if a step lands on it, else the largest step below it.
            let steps = libm::floor(decades * count + 1e-9);
            (steps as usize + 1, 1.0 / count)
        }
        (None, Some(node)) => {
            let count = node.integer(2, MAX_VALUES as i64)? as usize;
            (count, decades / (count - 1) as f64)
        }
        _ => {
            let message = "a `log` range needs exactly one of `per-decade` and `points`";
            table.node.problem(message);
            return None;
        }
    };
    if count > MAX_VALUES {
        table.node.problem(format!(
            "the range has {count} values; allowed: up to {MAX_VALUES}"
        ));
        return None;
    }

    let value = |index: usize| round(low * libm::pow(10.0, index as f64 * step), LOG_DIGITS);
    Some((0..count).map(value).collect())
}

fn linear(table: &Table<'_>, limits: Node<'_>) -> Option<Vec<f64>> {
    let (low, high) = read_interval(limits)?;
    if let Some(node) = table.get("per-decade") {
        let note = "give `points`, the total number of values";
        node.at_key()
            .reject("`per-decade` cannot be used with `linear`", note);
        return None;
    }
    let Some(points) = table.get("points") else {
        table.node.problem("a `linear` range needs `points`");
        return None;
    };

    let count = points.integer(2, MAX_VALUES as i64)? as usize;
    let last = (count - 1) as f64;
    let value = |index: usize| round(low + (high - low) * (index as f64 / last), LINEAR_DIGITS);
    Some((0..count).map(value).collect())
}

/// Reads `[low, high]` with low < high.
pub(super) fn read_interval(node: Node<'_>) -> Option<(f64, f64)> {
    let limits = node.array("two numbers, [low, high]")?;
    let [low, high] = limits.as_slice() else {
        node.problem(format!("`{}` must be two numbers, [low, high]", node.key));
        return None;
    };

    let (low, high) = (low.number()?, high.number()?);
    if low >= high {
        let problem = Problem::new(node.span, format!("{low} is not less than {high}"));
        node.push(problem.label(format!("did you mean [{high}, {low}]?")));
        return None;
    }
    Some((low, high))
}

/// Rounds to `digits` digits after the leading one, so that values look as if typed.
fn round(number: f64, digits: usize) -> f64 {
    // A formatted number always parses.
    format!("{number:.digits$e}").parse().unwrap_or(number)
}
