//! Keeps rounding from distorting the gap between two numbers of one sentence.
//!
//! On their own, 97.48 % and 97.73 % may round to 97 % and 98 %, which shows four times their gap.

use harness_core::manifest::Format;

use super::{DIGITS, MeasuredNumber, format_number, format_with};
use crate::number::{magnitude, rounded, supported_digits};

/// The fraction of a gap by which rounding may change it.
const MAX_DISTORTION: f64 = 0.25;

/// Formats a number of a sentence, with all digits if fewer would distort its gap to one of the `others`.
pub(super) fn format_among(
    format: &Format,
    number: MeasuredNumber,
    others: impl IntoIterator<Item = MeasuredNumber>,
) -> Option<String> {
    let scale = match format {
        Format::Plain => 1.0,
        Format::Percent => 100.0,
        // A ratio is a comparison already.
        Format::Compared { .. } => return format_number(format, number),
    };
    let error = |number: MeasuredNumber| rounding_error(number.rescaled(scale * number.value));
    let is_distorted = others.into_iter().any(|other| {
        let gap = scale * (number.value - other.value).abs();
        (error(number) - error(other)).abs() > MAX_DISTORTION * gap
    });

    if is_distorted && number.value != 0.0 {
        format_with(format, number, |number| {
            rounded(number.value, magnitude(number.value) - DIGITS + 1)
        })
    } else {
        format_number(format, number)
    }
}

/// Returns by how much a number grows when it is rounded to the digits that its interval supports.
fn rounding_error(MeasuredNumber { value, half_width }: MeasuredNumber) -> f64 {
    if value == 0.0 {
        return 0.0;
    }
    let place = magnitude(value) - supported_digits(value, half_width, DIGITS) + 1;
    let unit = libm::exp10(f64::from(place));
    libm::round(value / unit) * unit - value
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pair(format: &Format, values: [f64; 2], half_width: f64) -> [String; 2] {
        let numbers = values.map(|value| MeasuredNumber { value, half_width });
        numbers.map(|number| format_among(format, number, numbers).unwrap_or_default())
    }

    #[test]
    fn rounding_neither_widens_nor_hides_a_gap() {
        for (values, texts) in [
            ([0.974_81, 0.977_33], ["97.5 %", "97.7 %"]),
            ([0.966, 0.974], ["96.6 %", "97.4 %"]),
            ([0.970_1, 0.976], ["97.0 %", "97.6 %"]),
        ] {
            assert_eq!(pair(&Format::Percent, values, 0.012), texts);
        }
        assert_eq!(pair(&Format::Plain, [1.04, 1.06], 0.2), ["1.04", "1.06"]);
    }

    #[test]
    fn distant_or_equal_numbers_keep_the_digits_of_their_intervals() {
        for (values, texts) in [
            ([0.622, 0.962], ["62 %", "96 %"]),
            ([0.974, 0.974], ["97 %", "97 %"]),
            ([0.0, 0.974], ["0 %", "97 %"]),
        ] {
            assert_eq!(pair(&Format::Percent, values, 0.012), texts);
        }
    }
}
