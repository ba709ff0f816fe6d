//! Translates between a user's columns and the manifest's axes and metrics.

use harness_core::manifest::Columns;
use harness_core::{Axes, Value};

use super::one_line;
use crate::model::{Field, Study};

impl Columns for Study {
    fn axis_name(&self, given: &str) -> String {
        name_among(&self.axes, given)
    }

    fn metric_name(&self, given: &str) -> String {
        name_among(self.metrics.iter().chain(&self.targets), given)
    }

    fn main_metric(&self) -> Option<&str> {
        let first = self.metrics.first().or(self.targets.first());
        first.map(|metric| metric.name.as_str())
    }

    fn axis_column<'a>(&'a self, name: &'a str) -> &'a str {
        let field = self.axes.iter().find(|field| field.name == name);
        field.map_or(name, |field| &field.column)
    }

    fn format_value(&self, axis: &str, value: &Value) -> String {
        let field = self.axes.iter().find(|field| field.name == axis);
        field.map_or_else(|| value.to_string(), |field| field.format_value(value))
    }

    fn is_higher_better(&self, metric: &str, points: &[&Axes]) -> Option<bool> {
        one_line::direction(one_line::metric(self, metric)?, points)
    }
}

/// Returns the name of the field that is given by its column, or else in any spelling of its name.
fn name_among<'a>(fields: impl IntoIterator<Item = &'a Field>, given: &str) -> String {
    let field = fields.into_iter().find(|field| field.column == given);
    field.map_or_else(|| Field::name_of(given), |field| field.name.clone())
}
