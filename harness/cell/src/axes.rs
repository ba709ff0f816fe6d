//! Named parameter values and their deserialisation into a paper's struct.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use serde::de::{self, DeserializeOwned};

use crate::fill::{AxesDeserializer, Extra};
use crate::value::Value;

/// A grid point: a map from axis names to values, in alphabetical order.
///
/// Clones share one map (copy on write), because all replicates of a point have the same axes.
#[derive(Clone, Debug, Default)]
pub struct Axes(Arc<BTreeMap<String, Value>>);

impl Ord for Axes {
    fn cmp(&self, other: &Self) -> Ordering {
        if Arc::ptr_eq(&self.0, &other.0) {
            Ordering::Equal
        } else {
            self.0.cmp(&other.0)
        }
    }
}

impl PartialOrd for Axes {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Axes {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Axes {}

impl Axes {
    /// Creates an empty set of axes.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the value of an axis.
    pub fn get(&self, name: &str) -> Option<&Value> {
        self.0.get(name)
    }

    /// Sets the value of one axis.
    pub fn set(&mut self, name: impl Into<String>, value: impl Into<Value>) {
        Arc::make_mut(&mut self.0).insert(name.into(), value.into());
    }

    /// Returns these axes with one value replaced or added.
    #[must_use]
    pub fn with(mut self, name: impl Into<String>, value: impl Into<Value>) -> Self {
        self.set(name, value);
        self
    }

    /// Returns these axes merged with `other`, whose values take precedence.
    #[must_use]
    pub fn overlaid(&self, other: &Self) -> Self {
        let mut axes = self.clone();
        Arc::make_mut(&mut axes.0).extend(
            other
                .0
                .iter()
                .map(|(name, value)| (name.clone(), value.clone())),
        );
        axes
    }

    /// Returns only the named axes, ignoring unknown names.
    #[must_use]
    pub fn only<'a>(&self, names: impl IntoIterator<Item = &'a str>) -> Self {
        names
            .into_iter()
            .filter_map(|name| self.0.get_key_value(name))
            .map(|(name, value)| (name.clone(), value.clone()))
            .collect()
    }

    /// Returns all axes except the named ones.
    #[must_use]
    pub fn without(&self, names: &[String]) -> Self {
        self.iter()
            .filter(|(name, _)| !names.iter().any(|other| other == name))
            .map(|(name, value)| (name.to_owned(), value.clone()))
            .collect()
    }

    /// Iterates over names and values, in alphabetical order of name.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &Value)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value))
    }

    /// Iterates over the names in alphabetical order.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    /// Returns whether there are no axes.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Deserialises the axes into a struct whose fields are named after them.
    ///
    /// # Errors
    /// Fails with the offending axis and its allowed values.
    pub fn fill<T: DeserializeOwned>(&self) -> Result<T, AxisError> {
        T::deserialize(AxesDeserializer(self, Extra::Rejected))
    }

    /// Like [`Axes::fill`], but the struct may omit the field for the `schedule` axis, which only
    /// the recording schedule reads.
    ///
    /// # Errors
    /// As [`Axes::fill`].
    pub fn fill_beside<T: DeserializeOwned>(&self, schedule: Option<&str>) -> Result<T, AxisError> {
        T::deserialize(AxesDeserializer(self, Extra::Only(schedule)))
    }

    /// Like [`Axes::fill`], but ignores axes for which the struct has no field.
    ///
    /// # Errors
    /// As [`Axes::fill`].
    pub fn fill_part<T: DeserializeOwned>(&self) -> Result<T, AxisError> {
        T::deserialize(AxesDeserializer(self, Extra::Ignored))
    }
}

impl FromIterator<(String, Value)> for Axes {
    fn from_iter<I: IntoIterator<Item = (String, Value)>>(pairs: I) -> Self {
        Self(Arc::new(pairs.into_iter().collect()))
    }
}

/// Formats the canonical text `a=1 b=wr`, which identifies a grid point.
impl fmt::Display for Axes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, (name, value)) in self.iter().enumerate() {
            if index > 0 {
                f.write_str(" ")?;
            }
            write!(f, "{name}={value}")?;
        }
        Ok(())
    }
}

/// An error from deserialising or validating a grid point.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}{problem}", axis.as_ref().map(|axis| format!("axis `{axis}`: ")).unwrap_or_default())]
pub struct AxisError {
    /// The offending axis, if known.
    pub axis: Option<String>,
    /// The kind of error.
    pub problem: AxisProblem,
}

impl AxisError {
    /// Creates an error for a well-typed but invalid value, such as a batch size that does not
    /// divide N.
    pub fn invalid(axis: &str, message: impl Into<String>) -> Self {
        Self {
            axis: Some(axis.to_owned()),
            problem: AxisProblem::Invalid(message.into()),
        }
    }
}

/// The ways in which a grid point can fail to match a paper's struct.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AxisProblem {
    /// The experiment has no such axis.
    #[error("the experiment has no such axis; allowed: {}", allowed.join(", "))]
    UnknownAxis {
        /// The experiment's axes.
        allowed: Vec<String>,
    },
    /// The grid lacks a required axis.
    #[error("the experiment needs this axis")]
    MissingAxis,
    /// The value is not one of the allowed names.
    #[error("`{given}` is unknown; allowed: {}", allowed.join(", "))]
    UnknownValue {
        /// The given value.
        given: String,
        /// The allowed values.
        allowed: Vec<String>,
    },
    /// The value has the wrong type or is out of range.
    #[error("{0}")]
    Invalid(String),
}

fn owned(words: &[&str]) -> Vec<String> {
    words.iter().map(|word| (*word).to_owned()).collect()
}

impl de::Error for AxisError {
    fn custom<T: fmt::Display>(message: T) -> Self {
        Self {
            axis: None,
            problem: AxisProblem::Invalid(message.to_string()),
        }
    }

    fn unknown_variant(variant: &str, expected: &'static [&'static str]) -> Self {
        let problem = AxisProblem::UnknownValue {
            given: variant.to_owned(),
            allowed: owned(expected),
        };
        Self {
            axis: None,
            problem,
        }
    }

    fn unknown_field(field: &str, expected: &'static [&'static str]) -> Self {
        let problem = AxisProblem::UnknownAxis {
            allowed: owned(expected),
        };
        Self {
            axis: Some(field.to_owned()),
            problem,
        }
    }

    fn missing_field(field: &'static str) -> Self {
        Self {
            axis: Some(field.to_owned()),
            problem: AxisProblem::MissingAxis,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde::Deserialize;

    #[derive(Debug, PartialEq, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    enum Sampler {
        WithReplacement,
        Cyclic,
    }

    #[derive(Debug, PartialEq, Deserialize)]
    #[serde(deny_unknown_fields, rename_all = "kebab-case")]
    struct Point {
        batch_size: usize,
        step_size: f64,
        sampler: Sampler,
    }

    fn axes() -> Axes {
        Axes::new()
            .with("batch-size", 4)
            .with("step-size", 1.0)
            .with("sampler", "cyclic")
    }

    #[test]
    fn fills_a_struct() {
        let point: Point = axes().fill().expect("the axes fit");
        assert_eq!(
            point,
            Point {
                batch_size: 4,
                step_size: 1.0,
                sampler: Sampler::Cyclic
            }
        );
    }

    #[test]
    fn says_which_axis_and_what_is_allowed() {
        let error = axes()
            .with("sampler", "cyclc")
            .fill::<Point>()
            .expect_err("a typo");
        assert_eq!(
            error.to_string(),
            "axis `sampler`: `cyclc` is unknown; allowed: with-replacement, cyclic"
        );
        let error = axes()
            .with("batch", 4)
            .fill::<Point>()
            .expect_err("no such axis");
        assert_eq!(error.axis.as_deref(), Some("batch"));
        assert!(matches!(error.problem, AxisProblem::UnknownAxis { .. }));
        let error = axes()
            .without(&["sampler".to_owned()])
            .fill::<Point>()
            .expect_err("missing");
        assert_eq!(error.axis.as_deref(), Some("sampler"));
        let error = axes()
            .with("batch-size", -1)
            .fill::<Point>()
            .expect_err("negative");
        assert_eq!(error.axis.as_deref(), Some("batch-size"));
        let error = axes()
            .with("sampler", 3)
            .fill::<Point>()
            .expect_err("not a word");
        assert_eq!(error.axis.as_deref(), Some("sampler"));
    }

    #[test]
    fn text_is_sorted_by_name() {
        assert_eq!(
            axes().to_string(),
            "batch-size=4 sampler=cyclic step-size=1"
        );
    }
}
