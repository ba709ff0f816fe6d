//! Deprecated names from earlier releases.

use crate::history::{History, Row};

impl History {
    /// Returns the name and median time, in seconds, of each point of one benchmark on one processor.
    #[deprecated(note = "filter `History::rows`")]
    pub fn series(&self, bench: &str, cpu: &str) -> Vec<(&str, f64)> {
        let matches = |row: &&Row| row.bench == bench && row.cpu == cpu;
        let rows = self.rows().iter().filter(matches);
        rows.map(|row| (row.point.as_str(), row.median().value))
            .collect()
    }
}
