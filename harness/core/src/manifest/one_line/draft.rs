//! The input and the result of the step in which a plug-in completes a one-line claim.

use std::collections::BTreeSet;

use crate::axes::Axes;
use crate::manifest::reader::Table;
use crate::model::Scale;

/// A one-line claim whose names are resolved.
pub struct OneLineDraft<'a> {
    /// The claim's keys.
    pub table: &'a Table<'a>,
    /// The grid points of its experiment, at all sizes.
    pub points: &'a BTreeSet<Axes>,
    /// The selected points of its first side.
    pub subject_points: &'a [&'a Axes],
    /// The axes on which each side is tuned.
    pub tuned: &'a [String],
    /// The scale of its margin, if it has one.
    pub margin: Option<Scale>,
    /// Whether its metric is a target.
    pub reads_target: bool,
}

/// A plug-in's additions to a one-line claim. The default is empty.
#[derive(Debug, Default)]
pub struct Completion {
    /// The axes whose runs the test combines.
    pub pooled: Vec<String>,
    /// The metric that tunes, as the default statement names it, unless it is the judged one.
    pub tuned_on: Option<String>,
    /// The statement's phrase for the runs that are combined.
    pub scope: Option<String>,
    /// The statement's phrase for the value that replaces each run's last one.
    pub reading: Option<String>,
}

impl OneLineDraft<'_> {
    /// Completes a claim that combines no tasks, and therefore has no scale.
    pub fn on_one_task(&self) -> Result<Completion, String> {
        let declared = self.table.word("differences", &Scale::WORDS);
        let problem = match (self.margin, declared) {
            (Some(Scale::Relative), _) => {
                "a margin in % needs a comparison across `tasks`; give it in the metric's units"
            }
            (_, Some(_)) => "`differences` needs a comparison across `tasks`; remove it",
            _ => return Ok(Completion::default()),
        };
        Err(problem.to_owned())
    }
}
