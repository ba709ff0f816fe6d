//! Axis values in canonical form.

use std::cmp::Ordering;
use std::fmt;

/// A parameter value from a manifest.
///
/// Construct it only through the `From` implementations, which canonicalise numbers: an integral
/// float of magnitude below 2⁵³ becomes an integer, so `1` and `1.0` identify the same cell.
#[derive(Clone, Debug)]
pub enum Value {
    /// `true` or `false`.
    Bool(bool),
    /// An integer.
    Int(i64),
    /// A number with a fractional part, or too large for an exact integer. Never NaN.
    Float(f64),
    /// A string, usually the name of a method, dataset or loss.
    Text(String),
}

impl Value {
    /// Returns the value as a float, if it is a number.
    pub fn as_f64(&self) -> Option<f64> {
        match self {
            Self::Int(integer) => Some(*integer as f64),
            Self::Float(number) => Some(*number),
            Self::Bool(_) | Self::Text(_) => None,
        }
    }

    /// Returns the value as a string, if it is text.
    pub fn as_text(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            _ => None,
        }
    }

    /// Parses a command-line value such as `true`, `12`, `1e5` or `0.5`. Anything else is text.
    pub fn parse(text: &str) -> Self {
        match text {
            "true" => Self::Bool(true),
            "false" => Self::Bool(false),
            _ => match (text.parse::<i64>(), text.parse::<f64>()) {
                (Ok(integer), _) => Self::Int(integer),
                (_, Ok(number)) if number.is_finite() => Self::from(number),
                _ => Self::Text(text.to_owned()),
            },
        }
    }

    const fn rank(&self) -> u8 {
        match self {
            Self::Bool(_) => 0,
            Self::Int(_) | Self::Float(_) => 1,
            Self::Text(_) => 2,
        }
    }
}

impl From<bool> for Value {
    fn from(value: bool) -> Self {
        Self::Bool(value)
    }
}

impl From<i32> for Value {
    fn from(value: i32) -> Self {
        Self::Int(value.into())
    }
}

impl From<i64> for Value {
    fn from(value: i64) -> Self {
        Self::Int(value)
    }
}

impl From<f64> for Value {
    fn from(value: f64) -> Self {
        const EXACT: f64 = 9_007_199_254_740_992.0;
        if value.abs() < EXACT && value.fract().abs().to_bits() == 0 {
            Self::Int(value as i64)
        } else {
            Self::Float(value)
        }
    }
}

impl From<&str> for Value {
    fn from(value: &str) -> Self {
        Self::Text(value.to_owned())
    }
}

impl From<String> for Value {
    fn from(value: String) -> Self {
        Self::Text(value)
    }
}

/// Formats the canonical text: the shortest digits that round-trip.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Bool(value) => write!(f, "{value}"),
            Self::Int(value) => write!(f, "{value}"),
            Self::Float(value) => {
                if value.abs() >= 1e-4 && value.abs() < 1e16 {
                    write!(f, "{value}")
                } else {
                    write!(f, "{value:e}")
                }
            }
            Self::Text(value) => f.write_str(value),
        }
    }
}

/// Orders booleans first, then numbers by value, then strings lexicographically.
impl Ord for Value {
    fn cmp(&self, other: &Self) -> Ordering {
        match (self, other) {
            (Self::Bool(a), Self::Bool(b)) => a.cmp(b),
            (Self::Int(a), Self::Int(b)) => a.cmp(b),
            (Self::Text(a), Self::Text(b)) => a.cmp(b),
            _ => match (self.as_f64(), other.as_f64()) {
                (Some(a), Some(b)) => a.total_cmp(&b),
                _ => self.rank().cmp(&other.rank()),
            },
        }
    }
}

impl PartialOrd for Value {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Value {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other) == Ordering::Equal
    }
}

impl Eq for Value {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_number_has_one_form() {
        assert_eq!(Value::from(1.0), Value::from(1));
        assert_eq!(Value::from(1e5).to_string(), "100000");
        assert_eq!(Value::from(-0.0).to_string(), "0");
        assert_eq!(Value::parse("1e5"), Value::Int(100_000));
        assert_eq!(Value::parse("0.5").to_string(), "0.5");
        assert_eq!(Value::parse("1e-8").to_string(), "1e-8");
        assert_eq!(Value::parse("1e-310"), Value::Float(1e-310));
        assert_eq!(Value::parse("wr"), Value::from("wr"));
        assert_eq!(Value::parse("nan"), Value::from("nan"));
    }

    #[test]
    fn order_is_by_number_then_word() {
        assert!(Value::from(2) < Value::from(2.5));
        assert!(Value::from(10) > Value::from(9.5));
        assert!(Value::from(10) < Value::from("a"));
    }
}
