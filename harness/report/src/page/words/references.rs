//! Resolves the references in a manifest's sentences and captions, such as `{C2.accuracy}`.

use std::collections::BTreeSet;
use std::mem::take;

use harness_core::axes::Axes;
use harness_core::claims::{Estimand, Part};
use harness_core::grid;
use harness_core::manifest::{Format, Piece, Quantity, Sentence, Shown};

use super::{MeasuredNumber, WRITTEN_DIGITS, format_number, formatted, with_interval};
use crate::number::significant;
use crate::results::{Results, file_stem};

/// Fills in a sentence's numbers; `None` if one of them was not measured.
pub(crate) fn fill_in_numbers(results: &Results<'_>, sentence: &Sentence) -> Option<String> {
    let pieces = sentence.0.iter().map(|piece| match piece {
        Piece::Words(words) => Some(words.clone()),
        Piece::Number(shown) => shown_text(results, shown),
    });
    pieces.collect()
}

/// Formats a measured number to the digits that its interval allows, and a setting in full.
fn shown_text(results: &Results<'_>, shown: &Shown) -> Option<String> {
    match setting(results, &shown.quantity).filter(|_| shown.over.is_none()) {
        Some(MeasuredNumber { value, .. })
            if shown.format == Format::Plain && (1e-4..1e6).contains(&value) =>
        {
            Some(value.to_string())
        }
        Some(number) => formatted(&shown.format, number, |number| {
            significant(number.value, WRITTEN_DIGITS)
        }),
        None => format_number(&shown.format, evaluate(results, shown)?),
    }
}

/// Returns the value of the axis that a quantity names, if all the selected grid points share it.
fn setting(results: &Results<'_>, quantity: &Quantity) -> Option<MeasuredNumber> {
    let Quantity::Last {
        experiment,
        metric,
        point,
    } = quantity
    else {
        return None;
    };
    let spec = results.manifest.experiment(experiment)?;
    if spec.descriptions.contains_key(metric) {
        return None;
    }
    let points = grid::points(spec, results.size);
    let selected = points.iter().filter(|axes| has_values(axes, point));
    let values: BTreeSet<_> = selected.filter_map(|axes| axes.get(metric)).collect();
    let value = only(values.into_iter())?.as_f64()?;
    MeasuredNumber::new(value, value, value)
}

/// Fills in a caption's references. Other braces are text.
pub(crate) fn fill_in_caption(results: &Results<'_>, caption: &str) -> String {
    let filled = Sentence::parse(caption).and_then(|sentence| fill_in_numbers(results, &sentence));
    filled.as_deref().unwrap_or(caption).trim().to_owned()
}

/// Like [`fill_in_numbers`], with the confidence interval of each number that has one.
pub(in crate::page) fn fill_in_intervals(
    results: &Results<'_>,
    sentence: &Sentence,
) -> Option<String> {
    let (mut text, mut pending) = (String::new(), String::new());
    for piece in &sentence.0 {
        match piece {
            // The interval follows a unit that is attached to the number, as in `81× [70, 95]`.
            Piece::Words(words) => {
                let (unit, rest) =
                    words.split_at(words.len() - words.trim_start_matches('×').len());
                text.extend([unit, &take(&mut pending), rest]);
            }
            Piece::Number(shown) => {
                let plain = shown_text(results, shown)?;
                let number = interval(results, shown).unwrap_or(plain);
                let end = number.find(" [").filter(|_| number.ends_with(']'));
                let (estimate, limits) = number.split_at(end.unwrap_or(number.len()));
                text.extend([&take(&mut pending), estimate]);
                limits.clone_into(&mut pending);
            }
        }
    }
    Some(text + &pending)
}

/// Formats the estimate of a claim, or its reciprocal, with its interval. A table's band and a quotient have none.
fn interval(results: &Results<'_>, shown: &Shown) -> Option<String> {
    let limits = |quantity| {
        let part = part_of(results, quantity)?;
        let has_interval = matches!(part.estimand, Estimand::Mean | Estimand::Median);
        has_interval.then_some([part.estimate, part.low, part.high])
    };
    let numbers = match (&shown.quantity, &shown.over) {
        (quantity, None) => limits(quantity)?,
        (Quantity::One, Some(over)) => {
            let [value, low, high] = limits(over).filter(|[_, low, _]| *low > 0.0)?;
            [value, high, low].map(f64::recip)
        }
        _ => return None,
    };
    with_interval(&shown.format, numbers)
}

/// Returns the part of a claim to which a quantity refers.
fn part_of<'r>(results: &'r Results<'_>, quantity: &Quantity) -> Option<&'r Part> {
    let Quantity::Estimate { claim, test, group } = quantity else {
        return None;
    };
    let parts = results.finding(claim)?.parts.iter();
    only(parts.filter(|part| part.test == *test && has_values(&part.group, group)))
}

/// Returns the first number of a sentence, unrounded.
pub(in crate::page) fn first_number(results: &Results<'_>, sentence: &Sentence) -> Option<f64> {
    let first = sentence.0.iter().find_map(|piece| match piece {
        Piece::Number(shown) => Some(shown),
        Piece::Words(_) => None,
    });
    Some(evaluate(results, first?)?.value)
}

fn evaluate(results: &Results<'_>, shown: &Shown) -> Option<MeasuredNumber> {
    let number = look_up(results, &shown.quantity)?;
    match &shown.over {
        Some(over) => number.divided_by(look_up(results, over)?),
        None => Some(number),
    }
}

/// Looks up a measured number.
fn look_up(results: &Results<'_>, quantity: &Quantity) -> Option<MeasuredNumber> {
    match quantity {
        Quantity::One => MeasuredNumber::new(1.0, 1.0, 1.0),
        Quantity::Own => None,
        Quantity::Estimate { .. } => part_of(results, quantity).and_then(MeasuredNumber::of),
        Quantity::Last {
            experiment,
            metric,
            point,
        } => {
            let tables = &results.manifest.experiment(experiment)?.tables;
            let mut found = tables.iter().filter_map(|table| {
                let stem = file_stem(experiment, &table.id);
                let rows = results.report.tables.get(&stem)?.rows.iter();
                only(rows.filter(|row| row.metric == *metric && has_values(&row.axes, point)))
            });
            // Another table may show the same row.
            match found.next() {
                Some(row) => MeasuredNumber::new(row.y.median, row.y.low, row.y.high),
                None => setting(results, quantity),
            }
        }
    }
}

fn has_values(axes: &Axes, wanted: &Axes) -> bool {
    let mut wanted = wanted.iter();
    wanted.all(|(name, value)| axes.get(name) == Some(value))
}

/// Returns the item if there is exactly one.
fn only<T>(mut items: impl Iterator<Item = T>) -> Option<T> {
    let first = items.next()?;
    items.next().is_none().then_some(first)
}
