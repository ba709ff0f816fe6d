//! Search ranges, and the settings that are tried in them.

use std::borrow::Cow;
use std::ops::Index;

use serde::{Deserialize, Serialize};

use crate::names::step_size_rank;

/// The Hammersley bases of all parameters but the first.
const PRIMES: [usize; 7] = [2, 3, 5, 7, 11, 13, 17];

/// The largest number of parameters that a method may tune. A race may add one of its own.
pub(crate) const MAX_PARAMETERS: usize = PRIMES.len();

/// A hyperparameter and its search range.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Parameter {
    /// The name under which the method receives the value.
    pub name: Cow<'static, str>,
    /// The values that may be tried.
    pub range: Range,
}

/// The search range of a hyperparameter.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Range {
    /// Log-uniform between two positive bounds.
    Log(#[serde(with = "exact")] f64, #[serde(with = "exact")] f64),
    /// Uniform between two bounds.
    Linear(#[serde(with = "exact")] f64, #[serde(with = "exact")] f64),
    /// One of several values, given as text. A setting holds the index of its choice.
    Choice(Cow<'static, [Cow<'static, str>]>),
}

/// Serialises a number as text, because JSON parsers may round differently.
pub(crate) mod exact {
    use serde::{Deserialize as _, Deserializer, Serializer, de::Error as _};

    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde's signature")]
    pub(crate) fn serialize<S: Serializer>(value: &f64, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(value)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(input: D) -> Result<f64, D::Error> {
        String::deserialize(input)?
            .parse()
            .map_err(D::Error::custom)
    }
}

impl Parameter {
    /// Creates a parameter that is searched on a logarithmic scale.
    pub const fn log(name: &'static str, low: f64, high: f64) -> Self {
        Self {
            name: Cow::Borrowed(name),
            range: Range::Log(low, high),
        }
    }

    /// Creates a parameter that is searched on a linear scale.
    pub const fn linear(name: &'static str, low: f64, high: f64) -> Self {
        Self {
            name: Cow::Borrowed(name),
            range: Range::Linear(low, high),
        }
    }
}

impl Range {
    /// Returns the value at a quantile in [0, 1).
    pub(crate) fn at_quantile(&self, quantile: f64) -> f64 {
        match self {
            Self::Log(low, high) => low * libm::pow(high / low, quantile),
            Self::Linear(low, high) => low + (high - low) * quantile,
            Self::Choice(choices) => (quantile * choices.len() as f64).floor(),
        }
    }

    pub(crate) fn is_valid(&self) -> bool {
        match self {
            Self::Log(low, high) => *low > 0.0 && low < high && (high / low).is_finite(),
            Self::Linear(low, high) => low < high && (high - low).is_finite(),
            Self::Choice(choices) => !choices.is_empty(),
        }
    }
}

/// One value for each hyperparameter of a method. Index it by name: `settings["rate"]`.
#[derive(Clone, Debug, PartialEq)]
pub struct Settings<'a> {
    parameters: &'a [Parameter],
    values: Vec<f64>,
}

impl<'a> Settings<'a> {
    /// Pairs parameters with their values.
    ///
    /// # Panics
    /// If the lengths differ.
    pub fn new(parameters: &'a [Parameter], values: Vec<f64>) -> Self {
        assert_eq!(parameters.len(), values.len(), "one value per parameter");
        Self { parameters, values }
    }

    /// Returns the chosen text of a categorical parameter; `None` for any other name.
    pub fn choice(&self, name: &str) -> Option<&str> {
        let index = self.position(name)?;
        let Range::Choice(choices) = &self.parameters[index].range else {
            return None;
        };
        choices.get(self.values[index] as usize).map(AsRef::as_ref)
    }

    fn position(&self, name: &str) -> Option<usize> {
        self.parameters
            .iter()
            .position(|parameter| parameter.name == name)
    }

    /// Returns the values in the order of the parameters.
    pub fn values(&self) -> &[f64] {
        &self.values
    }
}

impl Index<&str> for Settings<'_> {
    type Output = f64;

    fn index(&self, name: &str) -> &f64 {
        match self.position(name) {
            Some(index) => &self.values[index],
            None => panic!("`{name}` is not among the tuned parameters"),
        }
    }
}

/// One setting that was tried.
#[derive(Clone, Debug)]
pub(crate) struct Trial {
    pub(crate) values: Vec<f64>,
    /// The final error; infinite if the run diverged, and NaN if it was not run.
    pub(crate) error: f64,
}

/// Returns the first of the trials with the lowest error.
pub(crate) fn best_trial(trials: &[Trial]) -> &Trial {
    let (mut best, rest) = trials.split_first().expect("at least one trial");
    for trial in rest {
        if trial.error < best.error {
            best = trial;
        }
    }
    best
}

/// Returns the position of the step size: the logarithmic range whose name most clearly says so.
pub(crate) fn step_size_index(parameters: &[Parameter]) -> Option<usize> {
    parameters
        .iter()
        .enumerate()
        .filter(|(_, parameter)| matches!(parameter.range, Range::Log(..)))
        .filter_map(|(index, parameter)| Some((step_size_rank(&parameter.name)?, index)))
        .min()
        .map(|(_, index)| index)
}

/// The random shift of a Hammersley set, one number in [0, 1) per dimension.
pub(crate) type HammersleyShift = [f64; MAX_PARAMETERS + 1];

/// Returns point `trial` of a shifted Hammersley set of `trials` points, mapped into the ranges.
pub(crate) fn trial_values(
    parameters: &[Parameter],
    shift: &HammersleyShift,
    trial: usize,
    trials: usize,
) -> Vec<f64> {
    let first = std::iter::once(trial as f64 / trials as f64);
    let point = first.chain(PRIMES.map(|base| radical_inverse(trial, base)));
    let shifted = point.zip(shift).map(|(u, shift)| (u + shift).fract());
    parameters
        .iter()
        .zip(shifted)
        .map(|(parameter, u)| parameter.range.at_quantile(u))
        .collect()
}

/// Mirrors the digits of `index` at the radix point.
fn radical_inverse(mut index: usize, base: usize) -> f64 {
    let mut inverse = 0.0;
    let mut weight = 1.0;
    while index > 0 {
        weight /= base as f64;
        inverse += weight * (index % base) as f64;
        index /= base;
    }
    inverse
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn eight_trials_hit_every_eighth_of_both_ranges() {
        let parameters = [
            Parameter::log("rate", 1e-4, 1e4),
            Parameter::linear("momentum", 0.0, 8.0),
        ];
        let shift = [0.37, 0.81, 0.0, 0.0, 0.0, 0.0, 0.0, 0.0];
        let (mut decades, mut units) = (Vec::new(), Vec::new());
        for trial in 0..8 {
            let values = trial_values(&parameters, &shift, trial, 8);
            decades.push(libm::log10(values[0]).floor() as i32 + 4);
            units.push(values[1] as i32);
        }
        decades.sort_unstable();
        units.sort_unstable();
        assert_eq!(decades, [0, 1, 2, 3, 4, 5, 6, 7]);
        assert_eq!(units, decades);
    }

    #[test]
    fn the_step_size_is_found_by_its_name_and_not_by_its_position() {
        let index = |names: &[&'static str]| {
            let all: Vec<_> = names
                .iter()
                .map(|name| Parameter::log(name, 0.1, 1.0))
                .collect();
            step_size_index(&all)
        };
        assert_eq!(index(&["beta", "alpha", "max_lr"]), Some(2));
        assert_eq!(index(&["decay_rate", "eta0"]), Some(1));
        assert_eq!(index(&["step-size", "rate"]), Some(0));
        assert_eq!(index(&["epsilon", "beta2"]), None);
    }

    #[test]
    fn bounds_survive_json_to_the_bit() {
        let parameter = Parameter::log("rate", 0.1 + 0.2, 1.0 / 3.0 * 1e40);
        let text = serde_json::to_string(&parameter).expect("serialisable");
        assert_eq!(serde_json::from_str(&text).ok(), Some(parameter));
    }
}
