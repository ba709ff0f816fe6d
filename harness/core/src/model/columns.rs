//! The interface through which a plug-in names and ranks axes and metrics that have another name outside the harness.

use std::fmt::Debug;

use super::Manifest;
use crate::axes::Axes;
use crate::value::Value;

/// The user's own names, spellings and directions of axes and metrics. Each method defaults to what a paper needs.
pub trait Columns: Debug + Sync {
    /// Returns the manifest's name of an axis that a claim mentions.
    fn axis_name(&self, given: &str) -> String {
        to_name(given)
    }

    /// Returns the manifest's name of a metric that a claim mentions.
    fn metric_name(&self, given: &str) -> String {
        to_name(given)
    }

    /// Returns the metric of a claim that mentions none.
    fn main_metric(&self) -> Option<&str> {
        None
    }

    /// Returns the user's name of an axis.
    fn axis_column<'a>(&'a self, name: &'a str) -> &'a str {
        name
    }

    /// Formats a value of an axis so that `--set` finds its runs.
    fn format_value(&self, _axis: &str, value: &Value) -> String {
        value.to_string()
    }

    /// Returns whether higher values of a metric are better at all these grid points; `None` if the experiment decides.
    fn is_higher_better(&self, _metric: &str, _: &[&Axes]) -> Option<bool> {
        None
    }
}

/// The axes and metrics of a paper, which have only the manifest's names.
#[derive(Debug)]
pub(crate) struct PaperColumns;

impl Columns for PaperColumns {}

impl Manifest {
    /// Returns the columns of its plug-in's table, or those of a paper.
    pub fn columns(&self) -> &dyn Columns {
        match self.table.as_deref() {
            Some(table) => table,
            None => &PaperColumns,
        }
    }
}

/// Converts a text to the form of a manifest's names: `Weight_decay` gives `weight-decay`.
pub fn to_name(text: &str) -> String {
    let lower = text.to_lowercase();
    let words: Vec<&str> = lower
        .split(|c: char| !c.is_alphanumeric())
        .filter(|word| !word.is_empty())
        .collect();
    words.join("-")
}
