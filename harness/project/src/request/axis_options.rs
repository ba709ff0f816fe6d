//! Parses `--set` and `--case`.
//!
//! Parsing cannot fail, because the record of a variant must open even if its options are no longer accepted. A malformed
//! option is rejected when it is applied to a manifest.

use std::collections::BTreeMap;

use crate::text::{split, split_experiment};

/// `[EXPERIMENT.]AXIS`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AxisName {
    pub(crate) experiment: Option<String>,
    pub(crate) axis: String,
}

impl AxisName {
    /// Parses the text before the first `=`.
    fn parse(assignment: &str) -> Self {
        let (experiment, axis) = split_experiment(assignment.split('=').next().unwrap_or_default());
        Self {
            experiment,
            axis: axis.to_owned(),
        }
    }
}

impl std::fmt::Display for AxisName {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.experiment {
            Some(experiment) => write!(formatter, "{experiment}.{}", self.axis),
            None => formatter.write_str(&self.axis),
        }
    }
}

/// `--set [EXPERIMENT.]AXIS=V1,V2`.
#[derive(Clone, Debug)]
pub struct AxisSet {
    /// The argument as typed.
    pub(crate) text: String,
    pub(crate) name: AxisName,
    /// The values as typed; empty without `=`.
    pub(crate) values: Vec<String>,
}

impl AxisSet {
    /// Parses one entry of [`RunRequest::set`](crate::RunRequest::set).
    pub fn parse(text: &str) -> Self {
        let values = text.split_once('=').map(|(_, values)| split(values));
        Self {
            text: text.to_owned(),
            name: AxisName::parse(text),
            values: values.unwrap_or_default(),
        }
    }

    /// Returns its values as typed, if it names this axis of this experiment or of all.
    pub fn values_of(&self, experiment: &str, axis: &str) -> Option<&[String]> {
        let named = self.name.experiment.as_ref();
        (self.name.axis == axis && named.is_none_or(|it| it == experiment))
            .then_some(&self.values[..])
    }
}

/// `--case [EXPERIMENT.]AXIS=V,AXIS=V1,V2`.
#[derive(Clone, Debug)]
pub(crate) struct AddedCase {
    /// The argument as typed.
    pub(crate) text: String,
    /// The name in each comma-separated item.
    pub(crate) names: Vec<AxisName>,
    /// The first experiment that an axis names.
    pub(crate) experiment: Option<String>,
    /// The values as typed, by axis; empty if a value or the first axis is missing.
    pub(crate) values: BTreeMap<String, Vec<String>>,
}

impl AddedCase {
    pub(super) fn parse(text: &str) -> Self {
        let items = split(text);
        let names: Vec<AxisName> = items.iter().map(|item| AxisName::parse(item)).collect();

        let mut experiment = None;
        let mut values: BTreeMap<String, Vec<String>> = BTreeMap::new();
        let mut last_axis = None;
        for (item, name) in items.iter().zip(&names) {
            let mut value = item.as_str();
            if let Some((_, first)) = item.split_once('=') {
                experiment = experiment.or_else(|| name.experiment.clone());
                last_axis = Some(&name.axis);
                value = first;
            }
            let Some(axis) = last_axis.filter(|_| !value.is_empty()) else {
                values.clear();
                break;
            };
            values
                .entry(axis.clone())
                .or_default()
                .push(value.to_owned());
        }

        Self {
            text: text.to_owned(),
            names,
            experiment,
            values,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_set_has_an_experiment_an_axis_and_values() {
        let set = AxisSet::parse(r"rates.start=0.5,file:a\,b=c.csv");
        assert_eq!(set.name.experiment.as_deref(), Some("rates"));
        assert_eq!(set.name.axis, "start");
        assert_eq!(set.values, ["0.5", "file:a,b=c.csv"]);
        assert_eq!(set.values_of("rates", "start"), Some(&set.values[..]));
        assert_eq!(set.values_of("demo", "start"), None);
        assert!(AxisSet::parse("start").values.is_empty());
    }

    #[test]
    fn a_value_of_a_case_belongs_to_the_axis_before_it() {
        let case = AddedCase::parse("method=sgd,rates.step=0.1,0.2");
        assert_eq!(case.experiment.as_deref(), Some("rates"));
        assert_eq!(case.values["method"], ["sgd"]);
        assert_eq!(case.values["step"], ["0.1", "0.2"]);
        for malformed in ["", "sgd", "method=", "method=sgd,"] {
            assert!(AddedCase::parse(malformed).values.is_empty(), "{malformed}");
        }
    }
}
