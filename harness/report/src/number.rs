//! Number formatting. All rounding for display happens here.

/// Superscript digits, for powers of ten in plain text.
const SUPERSCRIPTS: [char; 10] = ['⁰', '¹', '²', '³', '⁴', '⁵', '⁶', '⁷', '⁸', '⁹'];

/// Formats an exponent in superscript digits.
fn superscript(exponent: i32) -> String {
    let digits = exponent.unsigned_abs().to_string();
    let superscripts = digits
        .bytes()
        .map(|digit| SUPERSCRIPTS[usize::from(digit - b'0')]);
    let sign = (exponent < 0).then_some('⁻');
    sign.into_iter().chain(superscripts).collect()
}

/// Returns the exponent of the leading decimal digit.
pub fn magnitude(value: f64) -> i32 {
    libm::floor(libm::log10(value.abs())) as i32
}

/// Rounds a number to a decimal place (−2 for hundredths).
pub fn rounded(value: f64, decimal_place: i32) -> String {
    if value.is_nan() {
        return "not a number".into();
    }
    if value.is_infinite() {
        return if value > 0.0 { "∞" } else { "−∞" }.into();
    }
    if value == 0.0 {
        return "0".into();
    }

    let size = value.abs();
    // Integers below 100000 are written in full, even if some digits are not significant.
    let plain = size < 1e5 && decimal_place >= -7;
    if plain && (size >= 1e-3 || decimal_place >= -5 || magnitude(value) < decimal_place) {
        let decimals = (-decimal_place).max(0) as usize;
        return signed(&format!("{value:.decimals$}"));
    }

    let digits = (magnitude(value) - decimal_place).max(0) as usize;
    let text = format!("{value:.digits$e}");
    let (mantissa, exponent) = text.split_once('e').unwrap_or((&text, "0"));
    let exponent: i32 = exponent.parse().unwrap_or(0);
    if exponent == 0 {
        return signed(mantissa);
    }
    format!("{}×10{}", signed(mantissa), superscript(exponent))
}

/// Replaces a leading hyphen with a minus sign.
fn signed(text: &str) -> String {
    match text.strip_prefix('-') {
        Some(digits) if digits.bytes().any(|digit| (b'1'..=b'9').contains(&digit)) => {
            format!("−{digits}")
        }
        Some(digits) => digits.to_owned(),
        None => text.to_owned(),
    }
}

/// Rounds a number to `digits` significant digits and removes trailing zeros.
pub fn significant(value: f64, digits: i32) -> String {
    if !value.is_finite() || value == 0.0 {
        return rounded(value, 0);
    }

    let text = rounded(value, magnitude(value) - digits + 1);
    let (number, power) = text
        .split_once('×')
        .map_or((text.as_str(), None), |(n, p)| (n, Some(p)));
    let number = if number.contains('.') {
        number.trim_end_matches('0').trim_end_matches('.')
    } else {
        number
    };
    match power {
        Some(power) if number == "1" => power.to_owned(),
        Some(power) => format!("{number}×{power}"),
        None => number.to_owned(),
    }
}

/// Rounds a measurement to its [`supported_digits`].
pub(crate) fn round_to_precision(value: f64, half_width: f64, max_digits: i32) -> String {
    significant(value, supported_digits(value, half_width, max_digits))
}

/// Returns the number of digits that an interval's half width supports: at least two, or one if the interval
/// contains 0.
pub(crate) fn supported_digits(value: f64, half_width: f64, max_digits: i32) -> i32 {
    let digits = if half_width > 0.0 && half_width.is_finite() && value != 0.0 {
        magnitude(value) - magnitude(half_width) + 1
    } else {
        max_digits
    };
    let min_digits = if value.abs() < half_width { 1 } else { 2 };
    digits.clamp(min_digits, max_digits)
}

/// Returns a key for natural sorting, in which `C2` precedes `C10` and 0.5 precedes 1e2.
pub fn natural_order(text: &str) -> Vec<(String, u64)> {
    let mut key = Vec::new();
    let mut rest = text;
    while !rest.is_empty() {
        let start = rest
            .find(|c: char| c.is_ascii_digit())
            .unwrap_or(rest.len());
        let (word, number) = rest.split_at(start);
        let end = number
            .find(|c| !matches!(c, '0'..='9' | '.' | 'e' | '-'))
            .unwrap_or(number.len());
        // Take the longest prefix that is a number.
        let parsed = (1..=end)
            .rev()
            .find_map(|end| Some((end, number[..end].parse::<f64>().ok()?)));
        let (end, value) = parsed.unwrap_or((0, 0.0));
        // Positive floats sort like their bits.
        key.push((word.to_owned(), value.to_bits()));
        rest = &number[end..];
    }
    key
}

/// Returns the decimal place to which an estimate and its interval are rounded. It shows two digits of the half
/// width and on which side of the criterion's limit the estimate lies, with three to nine significant digits.
pub fn decimal_place_for(estimate: f64, low: f64, high: f64, limits: [f64; 2]) -> i32 {
    let has_magnitude = |value: &f64| value.is_finite() && *value != 0.0;
    let half_width = (high - low) / 2.0;
    // An estimate near 0 takes its precision from the interval.
    let candidates = if has_magnitude(&estimate) {
        [estimate, half_width]
    } else {
        [low, high]
    };
    let size = candidates
        .into_iter()
        .filter(has_magnitude)
        .map(magnitude)
        .max()
        .unwrap_or(0);

    let scales = limits
        .into_iter()
        .map(|end| (estimate - end).abs())
        .chain([half_width])
        .filter(|scale| scale.is_finite() && *scale > 0.0);
    let smallest = scales.fold(f64::INFINITY, f64::min);
    let wanted = if smallest.is_finite() {
        magnitude(smallest) - 1
    } else {
        size - 3
    };
    wanted.clamp(size - 8, size - 2)
}

/// Returns the coarsest decimal place, from `place` on, at which no end of an interval looks like a limit that it
/// differs from.
pub(crate) fn place_apart(place: i32, ends: [f64; 2], limits: [f64; 2]) -> i32 {
    ends.into_iter()
        .flat_map(|end| limits.map(|limit| (end - limit).abs()))
        .filter(|gap| gap.is_finite() && *gap > 0.0)
        .map(magnitude)
        .fold(place, i32::min)
        .max(place - 6)
}

/// Rounds numbers to one decimal place and joins them. They share one power of ten if they need any.
pub(crate) fn alike<const N: usize>(
    values: [f64; N],
    place: i32,
    join: impl FnOnce([String; N]) -> String,
) -> String {
    let sizes = values.into_iter().filter(|value| value.is_normal());
    let size = sizes.map(magnitude).max().unwrap_or(0);
    let is_plain = size < 7 && (size >= -3 || place >= -5);
    with_power(values, place, (!is_plain).then_some(size), false, join)
}

/// Rounds numbers to one decimal place and joins them, with a given power of ten or none.
/// With `pads_zero`, 0 has as many decimals as other numbers.
pub fn with_power<const N: usize>(
    values: [f64; N],
    place: i32,
    power: Option<i32>,
    pads_zero: bool,
    join: impl FnOnce([String; N]) -> String,
) -> String {
    let text = join(values.map(|value| {
        if value.is_normal() || pads_zero && value == 0.0 {
            mantissa(value, place, power.unwrap_or(0))
        } else {
            rounded(value, 0)
        }
    }));

    match power {
        None => text,
        Some(power) if N == 1 => format!("{text}×10{}", superscript(power)),
        Some(power) => format!("({text})×10{}", superscript(power)),
    }
}

/// Rounds a number to a decimal place, and formats it in units of 10^`power`.
fn mantissa(value: f64, place: i32, power: i32) -> String {
    let scaled = |power: i32| value / libm::exp10(f64::from(power));
    let digits = place.abs_diff(power) as usize;
    if place <= power {
        signed(&format!("{:.digits$}", scaled(power)))
    } else if scaled(place).abs() > 0.5 {
        signed(&format!("{:.0}{}", scaled(place), "0".repeat(digits)))
    } else {
        "0".to_owned()
    }
}

/// Formats an estimate and its interval as `0.91 [0.89, 0.93]`, with the digits that the interval supports.
pub(crate) fn with_limits(values: [f64; 3], limits: [f64; 2]) -> String {
    let [estimate, low, high] = values;
    let place = decimal_place_for(estimate, low, high, [f64::INFINITY; 2]);
    let place = place_apart(place, [low, high], limits);
    alike(values, place, join_interval)
}

/// Joins a formatted estimate with the ends of its interval, unless those look the same.
pub(crate) fn join_interval([estimate, low, high]: [String; 3]) -> String {
    if low == high {
        estimate
    } else {
        format!("{estimate} [{low}, {high}]")
    }
}

/// Formats a number with three digits, as in `−9.10e-5`.
pub(crate) fn scientific(value: f64) -> String {
    if value.is_normal() {
        signed(&format!("{value:.2e}"))
    } else {
        significant(value, 3)
    }
}

/// Like [`scientific`], as in `−9.10×10⁻⁵`.
pub(crate) fn with_power_of_ten(value: f64) -> String {
    let text = scientific(value);
    let parts = text.split_once('e');
    match parts.map(|(mantissa, power)| (mantissa, power.parse())) {
        Some((mantissa, Ok(power))) => format!("{mantissa}×10{}", superscript(power)),
        _ => text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn significant_digits() {
        assert_eq!(significant(0.554_518, 3), "0.555");
        assert_eq!(significant(-0.5, 3), "−0.5");
        assert_eq!(significant(1.0, 3), "1");
        assert_eq!(significant(12_345.0, 3), "12345");
        assert_eq!(significant(123_456.0, 3), "1.23×10⁵");
        assert_eq!(significant(1e-7, 3), "10⁻⁷");
        assert_eq!(significant(1.25e-7, 3), "1.25×10⁻⁷");
        assert_eq!(significant(999.6, 3), "1000");
        assert_eq!(significant(f64::NEG_INFINITY, 3), "−∞");
        assert_eq!(significant(0.0, 3), "0");
        assert_eq!(significant(300.0, 2), "300");
        assert_eq!(with_power_of_ten(-9.1e-5), "−9.10×10⁻⁵");
    }

    #[test]
    fn an_interval_has_one_notation_and_stays_clear_of_its_limit() {
        let above_zero = [0.0, f64::INFINITY];
        for (values, text) in [
            ([1.4, 0.3, 4.1], "1.40 [0.30, 4.10]"),
            ([1.4, 0.0004, 4.1], "1.4000 [0.0004, 4.1000]"),
            ([140_560.0, 94_321.0, 186_799.0], "141000 [94000, 187000]"),
            ([2.5e-9, 9e-10, 4.1e-9], "(2.50 [0.90, 4.10])×10⁻⁹"),
            ([-2.5e9, -4.1e9, -9e8], "(−2.50 [−4.10, −0.90])×10⁹"),
        ] {
            assert_eq!(with_limits(values, above_zero), text);
        }
    }

    #[test]
    fn names_sort_naturally() {
        let mut names = [
            "C10",
            "C2",
            "X",
            "C2b",
            "step = 1e-3",
            "step = 0.5",
            "step = 10",
        ];
        names.sort_by_key(|name| natural_order(name));
        let sorted = [
            "C2",
            "C2b",
            "C10",
            "X",
            "step = 1e-3",
            "step = 0.5",
            "step = 10",
        ];
        assert_eq!(names, sorted);
    }

    #[test]
    fn rounding_to_a_place() {
        assert_eq!(rounded(0.999_87, -3), "1.000");
        assert_eq!(rounded(-0.000_01, -3), "0.000");
        assert_eq!(rounded(2.5e-9, -10), "2.5×10⁻⁹");
        assert_eq!(rounded(0.000_96, -4), "0.0010");
        assert_eq!(rounded(123_456.0, 2), "1.235×10⁵");
        assert_eq!(rounded(1.000_000_000_4, -9), "1.000000000");
        assert_eq!(rounded(f64::NAN, 0), "not a number");
    }

    #[test]
    fn places_resolve_the_interval_and_the_criterion() {
        assert_eq!(
            decimal_place_for(0.5545, 0.54, 0.57, [f64::NEG_INFINITY, 1.0]),
            -3
        );
        assert_eq!(
            decimal_place_for(1.000_04, 1.000_04, 1.000_04, [0.0, 1.0]),
            -6
        );
        assert_eq!(decimal_place_for(1.0, 1.0, 1.0, [1.0, 1.0]), -3);
        assert_eq!(
            decimal_place_for(-2e-17, -0.0018, 0.0018, [f64::NEG_INFINITY, 0.01]),
            -5
        );
        let infinity = f64::INFINITY;
        assert_eq!(
            decimal_place_for(infinity, 1.5e14, infinity, [f64::NAN; 2]),
            11
        );
    }
}
