//! The names under which axes and their values appear in tables, figures and captions.

use harness_core::manifest::{Manifest, readable};
use harness_core::{Axes, Value};

use crate::templates::code;

/// The display names of one experiment.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Names<'a> {
    pub(crate) manifest: &'a Manifest,
    experiment: &'a str,
    /// Whether a value without a display name keeps its hyphens. It does in a sweep, whose values the user types.
    pub(crate) keeps_hyphens: bool,
}

impl<'a> Names<'a> {
    pub(crate) const fn new(manifest: &'a Manifest, experiment: &'a str) -> Self {
        Self {
            manifest,
            experiment,
            keeps_hyphens: false,
        }
    }

    /// Returns the names for a sweep, if this `is_sweep`.
    pub(crate) const fn in_sweep(self, is_sweep: bool) -> Self {
        Self {
            keeps_hyphens: is_sweep,
            ..self
        }
    }

    /// Returns the name of an axis.
    pub(crate) fn axis(self, axis: &str) -> String {
        let given = self.manifest.names.get(axis).cloned();
        given.unwrap_or_else(|| without_hyphens(axis))
    }

    /// Returns the name of an axis with its unit, such as `density (%)`.
    pub(crate) fn heading(self, axis: &str) -> String {
        match self.manifest.units.get(axis) {
            Some(unit) => format!("{} ({unit})", self.axis(axis)),
            None => self.axis(axis),
        }
    }

    /// Returns the [heading](Self::heading) of an axis that has a display name or a unit.
    pub(crate) fn declared_heading(self, axis: &str) -> Option<String> {
        let Manifest { names, units, .. } = self.manifest;
        (names.contains_key(axis) || units.contains_key(axis)).then(|| self.heading(axis))
    }

    /// Returns the name of a value, or a number without its unit.
    pub(crate) fn value(self, value: &Value) -> String {
        let word = match value {
            Value::Text(word) => word,
            Value::Float(number) => return readable(*number).to_string(),
            _ => return value.to_string(),
        };
        let names = &self.manifest.names;
        let in_experiment = names.get(&format!("{}.{word}", self.experiment));
        match in_experiment.or_else(|| names.get(word)) {
            Some(given) => given.clone(),
            None if self.keeps_hyphens => word.clone(),
            None => without_hyphens(word),
        }
    }

    /// Like [`Self::value`], but a number has its unit.
    pub(crate) fn quantity(self, axis: &str, value: &Value) -> String {
        match self.manifest.units.get(axis) {
            Some(unit) if value.as_text().is_none() => format!("{} {unit}", self.value(value)),
            _ => self.value(value),
        }
    }

    /// Returns a label such as `density = 1 %`.
    pub(crate) fn setting(self, axis: &str, value: &Value) -> String {
        format!("{} = {}", self.axis(axis), self.quantity(axis, value))
    }

    /// Returns a label such as `SGD, batch = 4`. Only numbers need the name of their axis.
    pub(crate) fn series(self, axes: &Axes) -> String {
        let parts = axes.iter().map(|(axis, value)| match value {
            Value::Text(_) => self.value(value),
            _ => self.setting(axis, value),
        });
        parts.collect::<Vec<_>>().join(", ")
    }
}

fn without_hyphens(word: &str) -> String {
    if word.starts_with("file:") || word.starts_with('-') {
        word.to_owned()
    } else {
        word.replace('-', " ")
    }
}

/// Where a table or a caption is read.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Medium<'a> {
    /// In the terminal or on a report's page, whose reader can type the names of axes and options.
    Screen,
    /// In the user's own paper, whose reader does not know this program.
    Paper(Names<'a>),
}

impl Medium<'_> {
    /// Returns an axis as a sentence mentions it.
    pub(crate) fn axis(self, axis: &str) -> String {
        match self {
            Self::Screen => code(axis),
            Self::Paper(names) => names.axis(axis),
        }
    }

    /// Returns a metric as a sentence mentions it.
    pub(crate) fn metric(self, metric: &str) -> String {
        match self {
            Self::Screen => code(metric),
            Self::Paper(_) => without_hyphens(metric),
        }
    }
}
