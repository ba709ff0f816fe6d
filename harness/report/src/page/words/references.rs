//! Resolves the references in a manifest's sentences and captions, such as `{C2.accuracy}`.

use std::collections::BTreeSet;
use std::mem::take;

use harness_core::axes::Axes;
use harness_core::claims::{Criterion, Estimand, Finding, Part, PartState, Statistic, Test};
use harness_core::grid;
use harness_core::manifest::{Format, OtherRun, Piece, Quantity, Sentence, Shown};

use super::bound::Bound;
use super::close_numbers::format_among;
use super::other_runs::other_part;
use super::{
    MeasuredNumber, WRITTEN_DIGITS, first_shown, format_criterion, format_passing_range,
    format_with, points, with_interval,
};
use crate::number::significant;
use crate::results::{Results, file_stem};
use crate::tuning::Choices;

/// The prefix of the custom statistics whose estimates are shown as ratios under a format such as `more|fewer`.
const LOG_RATIO: &str = "log-ratio";

/// The words directly after a reference that add its confidence interval, or omit it.
const INTERVAL_MARKERS: [(&str, bool); 2] = [("[CI]", true), ("[no CI]", false)];

/// Fills in a sentence's numbers; `None` if one of them was not measured.
pub(crate) fn fill_in_numbers(results: &Results<'_>, sentence: &Sentence) -> Option<String> {
    fill_in(results, sentence, false)
}

/// Formats a measured number to the digits that its interval allows, and a setting in full.
fn shown_text(results: &Results<'_>, sentence: &Sentence, shown: &Shown) -> Option<String> {
    if let Some(bound) = bound(results, shown) {
        return Some(bound.format(&shown.format));
    }
    if shown.over.is_none()
        && let Some(number) = setting(results, &shown.quantity)
    {
        if shown.format == Format::Plain && (1e-4..1e6).contains(&number.value) {
            return Some(with_comma(number.value));
        }
        return format_with(&shown.format, number, |number| {
            significant(number.value, WRITTEN_DIGITS)
        });
    }

    let others = sentence.0.iter().filter_map(|piece| match piece {
        Piece::Number(other) if other != shown && other.format == shown.format => {
            evaluate(results, other)
        }
        _ => None,
    });
    format_among(&shown.format, evaluate(results, shown)?, others)
}

/// Looks up the bound that replaces an estimate or its reciprocal, if runs did not reach its target.
fn bound(results: &Results<'_>, shown: &Shown) -> Option<Bound> {
    let of = |quantity: &Quantity| {
        let Quantity::Estimate { claim, test, .. } = quantity else {
            return None;
        };
        let test = declared_test(results, claim, test)?;
        let part = part_of(results, quantity, &shown.format)?;
        Bound::of(results.manifest, test, &part)
    };
    match (&shown.quantity, &shown.over) {
        (quantity, None) => of(quantity),
        (Quantity::One, Some(over)) => of(over)?.reciprocal(),
        _ => None,
    }
}

/// Formats a setting below a million, with a comma if it has five or six digits before the point.
fn with_comma(value: f64) -> String {
    let mut text = value.to_string();
    if value >= 1e4 {
        text.insert(text.find('.').unwrap_or(text.len()) - 3, ',');
    }
    text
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

    let mut points = grid::points(spec, results.size);
    points.retain(|axes| grid::has(axes, point));
    if let Some(choices) = Choices::read(results.manifest, spec, results.size, &results.report)
        && choices.tuner.spec.axes.contains(metric)
    {
        points = choices.chosen(&points, &choices.tuner.spec.axes);
    }
    let values: BTreeSet<_> = points.iter().filter_map(|axes| axes.get(metric)).collect();
    let value = only(values.into_iter())?.as_f64()?;
    MeasuredNumber::new(value, value, value)
}

/// Fills in a caption's references, and omits the sentences whose numbers were not measured. Other braces are text.
pub(crate) fn fill_in_caption(results: &Results<'_>, caption: &str) -> String {
    let is_known = |quantity: &Quantity| match quantity {
        Quantity::Estimate { claim, test, .. } => declared_test(results, claim, test).is_some(),
        Quantity::Last { experiment, .. } => results.manifest.experiment(experiment).is_some(),
        Quantity::One => true,
        Quantity::Own => false,
    };
    let Some(text) = Sentence::parse(caption).filter(|text| text.quantities().all(is_known)) else {
        return caption.trim().to_owned();
    };
    let sentences = text.sentences().into_iter();
    let filled: String = sentences
        .filter_map(|sentence| fill_in_numbers(results, &sentence))
        .collect();
    filled.trim().to_owned()
}

/// Like [`fill_in_numbers`], with the confidence interval of each number that has one.
pub(in crate::page) fn fill_in_intervals(
    results: &Results<'_>,
    sentence: &Sentence,
) -> Option<String> {
    fill_in(results, sentence, true)
}

/// Removes the [`INTERVAL_MARKERS`], and returns for each piece whether it is shown with an interval.
fn without_markers(sentence: &Sentence, default: bool) -> (Sentence, Vec<bool>) {
    let mut pieces = sentence.0.clone();
    let mut has_interval = vec![default; pieces.len()];
    for (index, piece) in pieces.iter_mut().enumerate().skip(1) {
        for (marker, is_shown) in INTERVAL_MARKERS {
            if let Piece::Words(words) = piece
                && words.starts_with(marker)
            {
                words.replace_range(..marker.len(), "");
                has_interval[index - 1] = is_shown;
            }
        }
    }
    (Sentence(pieces), has_interval)
}

fn fill_in(results: &Results<'_>, sentence: &Sentence, with_intervals: bool) -> Option<String> {
    let (sentence, has_interval) =
        &without_markers(&sentence.resolved(results.manifest), with_intervals);
    let mut text = String::new();
    // The interval of the last number, until it is written.
    let mut pending = String::new();
    for (piece, has_interval) in sentence.0.iter().zip(has_interval) {
        match piece {
            // The interval follows a unit that is attached to the number, as in `81× [70, 95]`.
            Piece::Words(words) => {
                let (unit, rest) =
                    words.split_at(words.len() - words.trim_start_matches('×').len());
                text.extend([unit, &take(&mut pending), rest]);
            }
            Piece::Number(shown) => {
                let plain = shown_text(results, sentence, shown)?;
                let number = interval(results, shown)
                    .filter(|_| *has_interval)
                    .unwrap_or(plain);
                let number = points::number(sentence, shown, number);
                let (estimate, limits) = match number.find(" [") {
                    Some(start) if number.ends_with(']') => number.split_at(start),
                    _ => (number.as_str(), ""),
                };
                text.extend([&take(&mut pending), estimate]);
                limits.clone_into(&mut pending);
            }
        }
    }
    Some(text + &pending)
}

/// An estimate of a claim that has a confidence interval, on the scale on which a sentence shows it.
struct Estimate<'a> {
    claim: &'a str,
    /// The estimate and the ends of its interval.
    numbers: [f64; 3],
    criterion: Criterion,
}

impl<'a> Estimate<'a> {
    /// Looks up an estimate or its reciprocal. A table's band and a quotient have no interval.
    fn of(results: &Results<'_>, shown: &'a Shown) -> Option<Self> {
        match (&shown.quantity, &shown.over) {
            (quantity, None) => Self::of_quantity(results, quantity, &shown.format),
            (Quantity::One, Some(over)) => {
                Self::of_quantity(results, over, &shown.format)?.reciprocal()
            }
            _ => None,
        }
    }

    fn of_quantity(results: &Results<'_>, quantity: &'a Quantity, format: &Format) -> Option<Self> {
        let Quantity::Estimate { claim, .. } = quantity else {
            return None;
        };
        let part = part_of(results, quantity, format)?;
        matches!(part.estimand, Estimand::Mean | Estimand::Median).then_some(Self {
            claim,
            numbers: [part.estimate, part.low, part.high],
            criterion: part.criterion,
        })
    }

    /// Returns `None` unless the whole interval is positive.
    fn reciprocal(self) -> Option<Self> {
        let [value, low, high] = self.numbers;
        let invert = |limit: f64| match limit {
            f64::INFINITY => f64::NEG_INFINITY,
            _ if limit > 0.0 => limit.recip(),
            _ => f64::INFINITY,
        };
        (low > 0.0).then(|| Self {
            claim: self.claim,
            numbers: [value, high, low].map(f64::recip),
            criterion: Criterion {
                low: invert(self.criterion.high),
                high: invert(self.criterion.low),
                open: self.criterion.open,
            },
        })
    }
}

fn interval(results: &Results<'_>, shown: &Shown) -> Option<String> {
    let estimate = Estimate::of(results, shown).filter(|_| bound(results, shown).is_none())?;
    with_interval(&shown.format, estimate.numbers)
}

/// Formats a criterion with `words`, in the format and the unit of `shown`, which is a sentence's piece with this index.
fn criterion_of(
    sentence: &Sentence,
    (index, shown): (usize, &Shown),
    criterion: &Criterion,
    words: fn(&Format, &Criterion) -> String,
) -> String {
    let is_factor =
        matches!(sentence.0.get(index + 1), Some(Piece::Words(words)) if words.starts_with('×'));
    let unit = if is_factor { "×" } else { "" };

    let Criterion { low, high, open } = *criterion;
    match (&shown.format, [low, high]) {
        (Format::Compared { more, .. }, [1.0, f64::INFINITY]) if open => {
            format!("{more} by any margin")
        }
        (Format::Compared { less, .. }, [f64::NEG_INFINITY, 1.0]) if open => {
            format!("{less} by any margin")
        }
        (format, _) => points::criterion(sentence, shown, words(format, criterion) + unit),
    }
}

/// Returns the criterion that all measured numbers of a sentence share, such as `passes up to 2.3`. Returns `None`
/// unless each of them is the estimate of a test of these claims, and has this state and its criterion's unit.
pub(in crate::page) fn shared_criterion(
    results: &Results<'_>,
    sentence: &Sentence,
    claims: &[&str],
    state: PartState,
) -> Option<String> {
    let (sentence, _) = &without_markers(&sentence.resolved(results.manifest), false);
    let mut criteria = BTreeSet::new();
    for (index, piece) in sentence.0.iter().enumerate() {
        let Piece::Number(shown) = piece else {
            continue;
        };
        let quantity = shown.over.as_ref().unwrap_or(&shown.quantity);
        if shown.over.is_none() && setting(results, quantity).is_some() {
            continue;
        }

        let part = part_of(results, quantity, &shown.format)?;
        let is_judged = matches!(quantity, Quantity::Estimate { claim, .. } if claims.contains(&claim.as_str()));
        if !is_judged || part.state != state {
            return None;
        }
        let criterion = match (&part.estimand, &shown.over) {
            (Estimand::Deterministic, None) => part.criterion,
            _ => Estimate::of(results, shown)?.criterion,
        };
        let value = evaluate(results, shown)?.value;
        // A comparison is printed as a factor, as a percentage or, at 1, without a number.
        let unit = |x: f64| [x <= 0.5 || x >= 2.0, (x - 1.0).abs() < f64::EPSILON];
        let differs = |limit: f64| limit.is_finite() && unit(limit) != unit(value);
        let has_other_unit = differs(criterion.low) || differs(criterion.high);
        if has_other_unit && matches!(shown.format, Format::Compared { .. }) {
            return None;
        }
        let words = format_passing_range;
        criteria.insert(criterion_of(sentence, (index, shown), &criterion, words));
    }
    only(criteria.into_iter())
}

/// Returns the criteria that these claims apply to a sentence's estimates, such as ` (passes if at most 2.3)`;
/// empty if they judge none of them.
pub(in crate::page) fn criteria_note(
    results: &Results<'_>,
    sentence: &Sentence,
    claims: &[&str],
) -> String {
    let (sentence, _) = &without_markers(&sentence.resolved(results.manifest), false);
    let pieces = &sentence.0;
    let criteria = pieces.iter().enumerate().filter_map(|(index, piece)| {
        let Piece::Number(shown) = piece else {
            return None;
        };
        let estimate =
            Estimate::of(results, shown).filter(|estimate| claims.contains(&estimate.claim))?;
        let criterion = criterion_of(
            sentence,
            (index, shown),
            &estimate.criterion,
            format_criterion,
        );
        Some((shown, criterion))
    });
    let (judged, mut criteria): (Vec<&Shown>, Vec<String>) = criteria.unzip();
    criteria.dedup();

    // The note follows the sentence, so it seems to concern the last estimate unless it names another.
    let last = pieces.iter().rev().find_map(|piece| match piece {
        Piece::Number(shown) => Estimate::of(results, shown).map(|_| shown),
        Piece::Words(_) => None,
    });
    let subject = match judged[..] {
        [] => return String::new(),
        [.., shown] if Some(shown) == last => String::new(),
        _ => {
            let numbers = judged
                .iter()
                .filter_map(|shown| shown_text(results, sentence, shown));
            numbers.collect::<Vec<_>>().join(", then ") + " "
        }
    };
    format!(" ({subject}passes if {})", criteria.join(", and "))
}

/// Returns a test as the manifest declares it.
fn declared_test<'a>(results: &Results<'a>, claim: &str, test: &str) -> Option<&'a Test> {
    results.manifest.claim(claim)?.test(test)
}

/// Returns the part of a test that has these axis values, if there is exactly one.
pub(super) fn only_part(finding: &Finding, test: &str, group: &Axes) -> Option<Part> {
    let parts = finding.parts.iter();
    only(parts.filter(|part| part.test == test && grid::has(&part.group, group))).cloned()
}

/// Returns the part of a claim to which a quantity refers, on the scale of the format.
fn part_of(results: &Results<'_>, quantity: &Quantity, format: &Format) -> Option<Part> {
    let Quantity::Estimate { claim, test, group } = quantity else {
        return None;
    };
    let test = declared_test(results, claim, test)?;
    if let Some(curve_match) = test.statistic.curve_match() {
        let parts = results.finding(claim)?.parts.iter();
        let parts = parts.filter(|part| part.test == test.name && grid::has(&part.group, group));
        return curve_match.furthest(parts).cloned();
    }
    let mut part = match OtherRun::of(group, &test.each) {
        None => only_part(results.finding(claim)?, &test.name, group)?,
        Some((run, group)) => other_part(results, &run, claim, test, &group)?,
    };

    let is_log_ratio =
        matches!(&test.statistic, Statistic::Custom { check } if check.starts_with(LOG_RATIO));
    if is_log_ratio && matches!(format, Format::Compared { .. }) {
        let Criterion { low, high, .. } = &mut part.criterion;
        let numbers = [&mut part.estimate, &mut part.low, &mut part.high, low, high];
        for number in numbers.into_iter().filter(|number| number.is_finite()) {
            *number = libm::exp(*number);
        }
    }
    Some(part)
}

/// Returns the first number of a sentence, unrounded.
pub(in crate::page) fn first_number(results: &Results<'_>, sentence: &Sentence) -> Option<f64> {
    Some(evaluate(results, first_shown(&sentence.resolved(results.manifest))?)?.value)
}

fn evaluate(results: &Results<'_>, shown: &Shown) -> Option<MeasuredNumber> {
    let number = look_up(results, &shown.quantity, &shown.format)?;
    match &shown.over {
        Some(over) => number.divided_by(look_up(results, over, &shown.format)?),
        None => Some(number),
    }
}

/// Looks up a measured number.
fn look_up(results: &Results<'_>, quantity: &Quantity, format: &Format) -> Option<MeasuredNumber> {
    match quantity {
        Quantity::One => MeasuredNumber::new(1.0, 1.0, 1.0),
        Quantity::Own => None,
        Quantity::Estimate { .. } => MeasuredNumber::of(&part_of(results, quantity, format)?),
        Quantity::Last {
            experiment,
            metric,
            point,
        } => {
            let spec = results.manifest.experiment(experiment)?;
            let tables = match results.manifest.tuning(experiment) {
                Some(tuning) => tuning.quoted_tables(spec, metric, point),
                None => spec.tables.iter().collect(),
            };
            // Several tables may show the same row.
            let row = tables.iter().find_map(|table| {
                let stem = file_stem(experiment, &table.id);
                let rows = results.report.tables.get(&stem)?.rows.iter();
                only(rows.filter(|row| row.metric == *metric && grid::has(&row.axes, point)))
            });
            match row {
                Some(row) => MeasuredNumber::new(row.y.median, row.y.low, row.y.high),
                None => setting(results, quantity),
            }
        }
    }
}

/// Returns the item if there is exactly one.
fn only<T>(mut items: impl Iterator<Item = T>) -> Option<T> {
    let first = items.next()?;
    items.next().is_none().then_some(first)
}
