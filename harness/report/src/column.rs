//! Formats a column of medians with their intervals, so that its numbers can be compared at a glance.

use harness_formats::summaries::Summary;

use crate::names::Medium;
use crate::number::{
    decimal_place_for, join_interval, magnitude, scientific, with_power, with_power_of_ten,
};

/// The sizes of the medians that are written without a power of ten.
const PLAIN: std::ops::Range<f64> = 1e-3..1e7;
/// The rows share their decimal place unless a number would then have more digits than this.
const MAX_DIGITS: i32 = 7;

/// Formats each estimate as `0.91 [0.89, 0.93]`, or all of them with powers of ten. A cost that is not finite was not
/// reached.
pub(crate) fn estimates(
    column: &[Option<&Summary>],
    medium: Medium<'_>,
    is_cost: bool,
) -> Vec<String> {
    let known = || column.iter().flatten().filter(|y| y.n > 0);
    let sizes = known().flat_map(|y| numbers(y)).map(f64::abs);
    let largest = sizes.filter(|size| size.is_finite()).fold(1.0, f64::max);
    let mut medians = known().map(|y| y.median.abs()).filter(|it| it.is_normal());
    let is_plain = largest < PLAIN.end && medians.all(|size| PLAIN.contains(&size));

    let finest = known().map(|y| decimal_place(y)).min();
    let shared = finest.filter(|place| magnitude(largest) - place < MAX_DIGITS);
    let texts = column.iter().map(|y| {
        let Some(y) = y.filter(|y| y.n > 0) else {
            return "–".to_owned();
        };
        let place = shared.unwrap_or_else(|| decimal_place(y));
        join_interval(numbers(y).map(|value| match medium {
            _ if is_cost && !value.is_finite() => "not reached".to_owned(),
            _ if is_plain => with_power([value], place, None, true, |[text]| text),
            Medium::Screen => scientific(value),
            Medium::Paper(_) => with_power_of_ten(value),
        }))
    });
    texts.collect()
}

/// Formats seconds with three digits each, and in milliseconds if all medians are below one second.
pub(crate) fn times(column: &[Option<&Summary>], is_cost: bool) -> Vec<String> {
    let mut medians = column.iter().flatten().map(|y| y.median);
    let (factor, unit) = if medians.any(|median| median.is_finite() && median >= 1.0) {
        (1.0, "\u{a0}s")
    } else {
        (1e3, "\u{a0}ms")
    };
    let texts = column.iter().map(|y| {
        let Some(y) = y.filter(|y| y.n > 0) else {
            return "–".to_owned();
        };
        let [median, low, high] = numbers(y).map(|value| factor * value);
        let mut texts = three_digits(&Summary {
            median,
            low,
            high,
            ..*y
        });
        for (text, value) in texts.iter_mut().zip(numbers(y)) {
            if is_cost && !value.is_finite() {
                "not reached".clone_into(text);
            }
        }
        let has_number = numbers(y).iter().any(|value| value.is_finite());
        join_interval(texts) + if has_number { unit } else { "" }
    });
    texts.collect()
}

/// Rounds a median to three significant digits, and the ends of its interval to the same decimal place.
pub(crate) fn three_digits(y: &Summary) -> [String; 3] {
    let size = numbers(y).into_iter().find(|value| value.is_normal());
    // Rounding 9.996 carries into a further digit.
    let place = size.map_or(0, |size| magnitude(size / 0.9995) - 2);
    numbers(y).map(|value| with_power([value], place, None, true, |[text]| text))
}

const fn numbers(y: &Summary) -> [f64; 3] {
    [y.median, y.low, y.high]
}

/// Returns the decimal place that an estimate needs: two to four significant digits, or fewer if those are exact.
fn decimal_place(y: &Summary) -> i32 {
    let normal = || numbers(y).into_iter().filter(|value| value.is_normal());
    let Some(size) = normal().next().map(magnitude) else {
        return 0;
    };
    let supported = decimal_place_for(y.median, y.low, y.high, [f64::INFINITY; 2]);
    let finest = supported.clamp(size - 3, size - 1).min(0);

    let is_exact = |place: &i32| {
        let mut units = normal().map(|value| value / libm::exp10(f64::from(*place)));
        units.all(|units| (units - libm::round(units)).abs() <= 1e-12 * units.abs())
    };
    (finest..=0).rev().find(is_exact).unwrap_or(finest)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(rows: &[[f64; 3]], is_cost: bool) -> Vec<String> {
        let summary = |&[median, low, high]: &[f64; 3]| Summary {
            n: 6,
            median,
            low,
            high,
        };
        let rows: Vec<Summary> = rows.iter().map(summary).collect();
        let column: Vec<_> = rows.iter().map(Some).collect();
        estimates(&column, Medium::Screen, is_cost)
    }

    #[test]
    fn a_column_has_the_decimals_of_its_most_precise_row() {
        assert_eq!(
            texts(&[[0.059_01, 0.054_42, 0.07], [0.14, 0.131_2, 0.182]], false),
            ["0.0590 [0.0544, 0.0700]", "0.1400 [0.1312, 0.1820]"]
        );
        assert_eq!(texts(&[[0.021; 3], [10.4; 3]], false), ["0.021", "10.400"]);
        assert_eq!(texts(&[[300.0; 3], [0.0; 3]], false), ["300", "0"]);
    }

    #[test]
    fn numbers_of_very_different_sizes_keep_one_notation() {
        assert_eq!(
            texts(&[[0.002_345_6; 3], [52_000.5; 3]], false),
            ["0.002346", "52000"]
        );
        assert_eq!(
            texts(&[[0.5; 3], [2e-7, 1e-7, 3e-7]], false),
            ["5.00e-1", "2.00e-7 [1.00e-7, 3.00e-7]"]
        );
    }

    #[test]
    fn times_have_three_digits_and_are_in_milliseconds_below_a_second() {
        let texts = |medians: [f64; 2]| {
            let rows = medians.map(Summary::of_one);
            times(&rows.each_ref().map(Some), true)
        };
        assert_eq!(
            texts([0.004, f64::INFINITY]),
            ["4.00\u{a0}ms", "not reached"]
        );
        assert_eq!(
            texts([0.001_234_5, 234.56]),
            ["0.00123\u{a0}s", "235\u{a0}s"]
        );
    }

    #[test]
    fn an_infinite_cost_was_not_reached() {
        let row = [[12.5, 10.0, f64::INFINITY]];
        assert_eq!(texts(&row, true), ["12.5 [10.0, not reached]"]);
        assert_eq!(texts(&row, false), ["12.5 [10.0, ∞]"]);
    }
}
