//! The provenance of a measurement.

use std::collections::BTreeSet;
use std::fmt;

/// The date and commit of a measurement.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Origin {
    /// The date, such as `2026-01-31`.
    pub date: String,
    /// The commit, with `+` if the working tree was modified.
    pub revision: String,
}

impl Origin {
    pub(crate) fn new(date: &str, revision: &str) -> Self {
        Self {
            date: date.to_owned(),
            revision: revision.to_owned(),
        }
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "on {} at `{}`", self.date, self.revision)
    }
}

/// Formats one origin in full, and several as their dates and number.
pub(crate) fn list(origins: &BTreeSet<Origin>) -> String {
    let (Some(first), Some(last)) = (origins.first(), origins.last()) else {
        return String::new();
    };
    match (origins.len(), &first.date, &last.date) {
        (1, ..) => first.to_string(),
        (count, from, to) if from == to => format!("on {from} at {count} revisions"),
        (count, from, to) => format!("between {from} and {to} at {count} revisions"),
    }
}
