//! Records which code of each paper a timed commit had, so that a page can tell when a timing is out of date.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::{PerformanceError, table};

/// The file name in the performance report's directory.
pub const TIMED_CODE_FILE: &str = "timed-code.csv";

/// The digest of each paper's current sources, by slug.
pub type Digests = BTreeMap<String, String>;

#[derive(Deserialize, Serialize, PartialEq, Eq, PartialOrd, Ord)]
struct Row {
    paper: String,
    revision: String,
    digest: String,
}

/// The commits at which a paper had its current code.
pub struct TimedCode<'a> {
    digests: &'a Digests,
    rows: BTreeSet<Row>,
}

impl<'a> TimedCode<'a> {
    /// Reads the file in `folder`, without the rows of other code.
    pub fn read(folder: &Path, digests: &'a Digests) -> Result<Self, PerformanceError> {
        let rows: Vec<Row> = table::read(&folder.join(TIMED_CODE_FILE))?;
        let is_current = |row: &Row| digests.get(&row.paper) == Some(&row.digest);
        let rows = rows.into_iter().filter(is_current).collect();
        Ok(Self { digests, rows })
    }

    /// Returns the file's bytes, after adding that a commit has the current code.
    pub fn with_commit(mut self, revision: &str) -> Result<Vec<u8>, PerformanceError> {
        self.rows
            .extend(self.digests.iter().map(|(paper, digest)| Row {
                paper: paper.clone(),
                revision: revision.to_owned(),
                digest: digest.clone(),
            }));
        table::to_csv(Path::new(TIMED_CODE_FILE), &self.rows)
    }

    /// Returns whether a timing at this revision describes a paper's current code.
    pub(crate) fn is_current(&self, paper: &str, revision: &str) -> bool {
        let mut rows = self.rows.iter();
        rows.any(|row| row.paper == paper && row.revision == revision)
    }
}
