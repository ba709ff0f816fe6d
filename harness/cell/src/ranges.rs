//! Range-checked types for axes. Their errors name the axis, the value and the allowed range.

use std::fmt;
use std::ops::Deref;

use serde::de::{self, Deserialize, Deserializer};

use crate::value::Value;

macro_rules! number {
    ($(#[$doc:meta])* $name:ident, $expected:literal, $test:expr) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
        pub struct $name(f64);

        impl $name {
            /// A description of the allowed range.
            pub const RANGE: &'static str = $expected;

            /// Returns `None` if `value` is out of range.
            pub fn new(value: f64) -> Option<Self> {
                let is_in_range: fn(f64) -> bool = $test;
                is_in_range(value).then_some(Self(value))
            }

            /// Returns the value.
            pub const fn get(self) -> f64 {
                self.0
            }
        }

        impl Deref for $name {
            type Target = f64;

            fn deref(&self) -> &f64 {
                &self.0
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let value = number(deserializer, Self::RANGE)?;
                Self::new(value).ok_or_else(|| out_of_range(value, Self::RANGE))
            }
        }
    };
}

fn out_of_range<E: de::Error>(value: f64, expected: &str) -> E {
    E::custom(format!("{} is not {expected}", Value::from(value)))
}

/// Deserialises any number. The error for other types names the `expected` range.
fn number<'de, D: Deserializer<'de>>(deserializer: D, expected: &str) -> Result<f64, D::Error> {
    struct Number<'a>(&'a str);

    impl de::Visitor<'_> for Number<'_> {
        type Value = f64;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str(self.0)
        }

        fn visit_f64<E>(self, value: f64) -> Result<f64, E> {
            Ok(value)
        }

        fn visit_i64<E>(self, value: i64) -> Result<f64, E> {
            Ok(value as f64)
        }
    }

    deserializer.deserialize_f64(Number(expected))
}

number!(
    /// A finite number.
    Finite,
    "a finite number",
    f64::is_finite
);
number!(
    /// A finite, positive number. Subnormal numbers are rejected because they lose precision.
    Positive,
    "a finite number above 0",
    |value| value.is_normal() && value > 0.0
);
number!(
    /// A finite, non-negative number.
    NonNegative,
    "a finite number, 0 or above",
    |value| value.is_finite() && value >= 0.0
);
number!(
    /// A number in the closed interval from 0 to 1.
    Fraction,
    "a number from 0 to 1",
    |value| (0.0..=1.0).contains(&value)
);
number!(
    /// A number strictly between 0 and 1.
    OpenFraction,
    "a number strictly between 0 and 1",
    |value| value > 0.0 && value < 1.0
);

/// A number in the closed interval from `MIN` to `MAX`.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
pub struct Within<const MIN: i64, const MAX: i64>(f64);

impl<const MIN: i64, const MAX: i64> Within<MIN, MAX> {
    /// Returns `None` if `value` is out of range.
    pub fn new(value: f64) -> Option<Self> {
        (MIN as f64..=MAX as f64)
            .contains(&value)
            .then_some(Self(value))
    }

    /// Returns the value.
    pub const fn get(self) -> f64 {
        self.0
    }
}

impl<const MIN: i64, const MAX: i64> Deref for Within<MIN, MAX> {
    type Target = f64;

    fn deref(&self) -> &f64 {
        &self.0
    }
}

impl<'de, const MIN: i64, const MAX: i64> Deserialize<'de> for Within<MIN, MAX> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let expected = format!("a number from {MIN} to {MAX}");
        let value = number(deserializer, &expected)?;
        Self::new(value).ok_or_else(|| out_of_range(value, &expected))
    }
}

/// An integer from `MIN` to `MAX`, inclusive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BoundedInt<const MIN: u64, const MAX: u64>(u64);

/// A count from 1 to 10⁹. The upper limit bounds memory use and running time.
pub type AtLeastOne = BoundedInt<1, 1_000_000_000>;

impl<const MIN: u64, const MAX: u64> BoundedInt<MIN, MAX> {
    /// Returns `None` if `value` is out of range.
    pub fn new(value: u64) -> Option<Self> {
        (MIN..=MAX).contains(&value).then_some(Self(value))
    }

    /// Returns the value.
    pub const fn get(self) -> u64 {
        self.0
    }

    /// Returns a description of the allowed range.
    pub fn range() -> String {
        format!("an integer from {MIN} to {MAX}")
    }

    /// Returns the value as a `usize`, for lengths and indices.
    pub const fn size(self) -> usize {
        self.0 as usize
    }
}

impl<const MIN: u64, const MAX: u64> Deref for BoundedInt<MIN, MAX> {
    type Target = u64;

    fn deref(&self) -> &u64 {
        &self.0
    }
}

impl<'de, const MIN: u64, const MAX: u64> Deserialize<'de> for BoundedInt<MIN, MAX> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let value = number(deserializer, &Self::range())?;
        // Reject non-integers and values too large to be represented exactly.
        let is_natural = value.fract().abs().to_bits() == 0 && value >= 0.0;
        if is_natural && let Some(integer) = Self::new(value as u64) {
            return Ok(integer);
        }
        Err(out_of_range(value, &Self::range()))
    }
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;
    use crate::axes::Axes;

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields, rename_all = "kebab-case")]
    struct Point {
        step_size: Positive,
        kept: Fraction,
        rows: AtLeastOne,
        delay: Within<0, 1_000>,
    }

    #[test]
    fn the_error_names_axis_value_and_range() {
        let axes = || {
            let axes = Axes::new().with("step-size", 0.5);
            axes.with("kept", 1).with("rows", 3).with("delay", 0)
        };
        let point: Point = axes().fill().expect("all in range");
        assert_eq!(point.rows.size(), 3);
        assert!(*point.kept > *point.step_size && *point.delay < *point.step_size);
        for (axis, value, message) in [
            (
                "step-size",
                -0.5,
                "axis `step-size`: -0.5 is not a finite number above 0",
            ),
            (
                "step-size",
                1e-310,
                "axis `step-size`: 1e-310 is not a finite number above 0",
            ),
            ("kept", 1.5, "axis `kept`: 1.5 is not a number from 0 to 1"),
            (
                "delay",
                1e300,
                "axis `delay`: 1e300 is not a number from 0 to 1000",
            ),
            (
                "rows",
                0.0,
                "axis `rows`: 0 is not an integer from 1 to 1000000000",
            ),
            (
                "rows",
                2.5,
                "axis `rows`: 2.5 is not an integer from 1 to 1000000000",
            ),
        ] {
            let error = axes().with(axis, value).fill::<Point>();
            let text = error.expect_err("out of range").to_string();
            assert!(text.starts_with(message), "{text}");
        }
        let error = axes().with("rows", "many").fill::<Point>();
        assert_eq!(
            error.expect_err("a word").to_string(),
            "axis `rows`: invalid type: string \"many\", expected an integer from 1 to 1000000000"
        );
    }
}
