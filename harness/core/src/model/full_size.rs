//! The parts of the committed full-size report that a smaller run shows.

use serde::{Deserialize, Serialize};

/// The answer and the table of a full-size report.
#[doc(hidden)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FullSizeReport {
    /// The sign of the answer.
    pub sign: String,
    /// The answer with its scope.
    pub answer: String,
    /// The answer's reservations.
    pub reservations: Reservations,
    /// Sentences on its replaced tests and held-out problems.
    pub track_record: String,
    /// The ids of the claims that did not pass in a statement that failed.
    pub failed: Vec<String>,
    /// The result and the numbers of each statement, in Markdown.
    pub rows: Vec<String>,
}

/// The reasons why a Yes is shown with reservations. JSON files list them as `{"kind": …, "name": …}`.
#[doc(hidden)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reservations {
    /// The ids of the failed claims that have a successor.
    pub replaced: Vec<String>,
    /// The ids of the other failed claims that no longer count.
    pub removed: Vec<String>,
    /// The ids of the claims that failed, and were then changed in place.
    pub changed: Vec<String>,
    /// The names of the held-out problems that failed.
    pub failed_problems: Vec<String>,
}

impl Reservations {
    /// Returns the kind and the name of each.
    pub fn iter(&self) -> impl Iterator<Item = (&'static str, &String)> {
        let kinds = [
            ("replaced-test", &self.replaced),
            ("removed-test", &self.removed),
            ("changed-test", &self.changed),
            ("failed-problem", &self.failed_problems),
        ];
        let kinds = kinds.into_iter();
        kinds.flat_map(|(kind, names)| names.iter().map(move |name| (kind, name)))
    }

    /// Returns whether there are none.
    pub fn is_empty(&self) -> bool {
        self.iter().next().is_none()
    }
}
