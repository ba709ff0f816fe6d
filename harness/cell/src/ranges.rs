//! Types for axes that refuse what makes no sense, with the axis, the value and the range in the
//! error.

use std::fmt;
use std::ops::Deref;

use serde::de::{self, Deserialize, Deserializer};

use crate::value::Value;

#[expect(deprecated, reason = "released names")]
pub use crate::compat::{OpenShare, Share, Whole};

macro_rules! number {
    ($(#[$doc:meta])* $name:ident, $wanted:literal, $test:expr) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
        pub struct $name(f64);

        impl $name {
            /// What its values are, in words.
            pub const RANGE: &'static str = $wanted;

            /// The value, if it is in the range.
            pub fn new(value: f64) -> Option<Self> {
                let is_in_range: fn(f64) -> bool = $test;
                is_in_range(value).then_some(Self(value))
            }

            /// The number.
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
                Self::new(value).ok_or_else(|| refused(value, Self::RANGE))
            }
        }
    };
}

fn refused<E: de::Error>(value: f64, wanted: &str) -> E {
    E::custom(format!("{} is not {wanted}", Value::from(value)))
}

/// Any number; what is none is refused with what was wanted.
fn number<'de, D: Deserializer<'de>>(deserializer: D, wanted: &str) -> Result<f64, D::Error> {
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

    deserializer.deserialize_f64(Number(wanted))
}

number!(
    /// A finite number.
    Finite,
    "a finite number",
    f64::is_finite
);
number!(
    /// A finite number above 0 (subnormal numbers are not: they lose their digits).
    Positive,
    "a finite number above 0",
    |value| value.is_normal() && value > 0.0
);
number!(
    /// A finite number, 0 or above.
    NonNegative,
    "a finite number, 0 or above",
    |value| value.is_finite() && value >= 0.0
);
number!(
    /// A number from 0 to 1, both included.
    Fraction,
    "a number from 0 to 1",
    |value| (0.0..=1.0).contains(&value)
);
number!(
    /// A number between 0 and 1, neither included.
    OpenFraction,
    "a number between 0 and 1, neither included",
    |value| value > 0.0 && value < 1.0
);

/// A number from `LEAST` to `MOST`, both included.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
pub struct Within<const LEAST: i64, const MOST: i64>(f64);

impl<const LEAST: i64, const MOST: i64> Within<LEAST, MOST> {
    /// The value, if it is in the range.
    pub fn new(value: f64) -> Option<Self> {
        (LEAST as f64..=MOST as f64)
            .contains(&value)
            .then_some(Self(value))
    }

    /// The number.
    pub const fn get(self) -> f64 {
        self.0
    }
}

impl<const LEAST: i64, const MOST: i64> Deref for Within<LEAST, MOST> {
    type Target = f64;

    fn deref(&self) -> &f64 {
        &self.0
    }
}

impl<'de, const LEAST: i64, const MOST: i64> Deserialize<'de> for Within<LEAST, MOST> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let wanted = format!("a number from {LEAST} to {MOST}");
        let value = number(deserializer, &wanted)?;
        Self::new(value).ok_or_else(|| refused(value, &wanted))
    }
}

/// A whole number from `LEAST` to `MOST`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BoundedInt<const LEAST: u64, const MOST: u64>(u64);

/// A count that is at least 1 and small enough to be held in memory or waited for.
pub type AtLeastOne = BoundedInt<1, 1_000_000_000>;

impl<const LEAST: u64, const MOST: u64> BoundedInt<LEAST, MOST> {
    /// The value, if it is in the range.
    pub fn new(value: u64) -> Option<Self> {
        (LEAST..=MOST).contains(&value).then_some(Self(value))
    }

    /// The number.
    pub const fn get(self) -> u64 {
        self.0
    }

    /// What its values are, in words.
    pub fn range() -> String {
        format!("a whole number from {LEAST} to {MOST}")
    }

    /// The number as a length or an index.
    pub const fn size(self) -> usize {
        self.0 as usize
    }
}

impl<const LEAST: u64, const MOST: u64> Deref for BoundedInt<LEAST, MOST> {
    type Target = u64;

    fn deref(&self) -> &u64 {
        &self.0
    }
}

impl<'de, const LEAST: u64, const MOST: u64> Deserialize<'de> for BoundedInt<LEAST, MOST> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let value = number(deserializer, &Self::range())?;
        // What is no whole number, or too large for an exact one, is out of every range.
        let known =
            (value.fract().abs().to_bits() == 0 && value >= 0.0).then(|| Self::new(value as u64));
        known
            .flatten()
            .ok_or_else(|| refused(value, &Self::range()))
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
                "axis `rows`: 0 is not a whole number from 1 to 1000000000",
            ),
            (
                "rows",
                2.5,
                "axis `rows`: 2.5 is not a whole number from 1 to 1000000000",
            ),
        ] {
            let error = axes().with(axis, value).fill::<Point>();
            let text = error.expect_err("out of range").to_string();
            assert!(text.starts_with(message), "{text}");
        }
        let error = axes().with("rows", "many").fill::<Point>();
        assert_eq!(
            error.expect_err("a word").to_string(),
            "axis `rows`: invalid type: string \"many\", expected a whole number from 1 to 1000000000"
        );
    }
}
