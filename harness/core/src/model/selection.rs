//! Selections of cells.

use std::collections::BTreeMap;

use crate::axes::Axes;
use crate::value::Value;

/// The cells that a figure, table or test reads: those in which every named axis has an allowed value.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Selection(pub BTreeMap<String, Choice>);

impl Selection {
    /// Returns whether a grid point is selected.
    pub fn takes(&self, axes: &Axes) -> bool {
        self.0
            .iter()
            .all(|(name, choice)| axes.get(name).is_some_and(|value| choice.takes(value)))
    }
}

/// The values of one axis that are allowed.
#[derive(Clone, Debug, PartialEq)]
pub enum Choice {
    /// One of these: `where = { n = [10, 20] }`.
    Values(Vec<Value>),
    /// A number in a range: `where = { n = { at-least = 10 } }`.
    Range {
        /// The lower limit; may be infinite.
        low: f64,
        /// Whether the lower limit is excluded.
        above: bool,
        /// The upper limit; may be infinite.
        high: f64,
        /// Whether the upper limit is excluded.
        below: bool,
    },
}

impl Choice {
    /// Returns whether a value is allowed. A word is never in a range.
    pub fn takes(&self, value: &Value) -> bool {
        match self {
            Self::Values(values) => values.contains(value),
            Self::Range {
                low,
                above,
                high,
                below,
            } => value.as_f64().is_some_and(|number| {
                let from = if *above {
                    number > *low
                } else {
                    number >= *low
                };
                let to = if *below {
                    number < *high
                } else {
                    number <= *high
                };
                from && to
            }),
        }
    }
}

impl FromIterator<(String, Vec<Value>)> for Selection {
    fn from_iter<I: IntoIterator<Item = (String, Vec<Value>)>>(pairs: I) -> Self {
        Self(
            pairs
                .into_iter()
                .map(|(name, values)| (name, Choice::Values(values)))
                .collect(),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_take_numbers_between_their_ends() {
        let range = |low, above, high, below| Choice::Range {
            low,
            above,
            high,
            below,
        };
        let below = range(f64::NEG_INFINITY, false, 0.4, true);
        let takes =
            |choice: &Choice| [0.1, 0.4, 1.0].map(|number| choice.takes(&Value::from(number)));
        assert_eq!(takes(&below), [true, false, false]);
        assert_eq!(takes(&range(0.4, false, 1.0, false)), [false, true, true]);
        assert_eq!(takes(&range(0.4, true, 1.0, true)), [false, false, false]);
        assert!(!below.takes(&Value::from("word")));
    }
}
