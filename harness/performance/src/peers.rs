//! Timings of single cells against Python programs that do the same work, from `just bench-peers`.

use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::PerformanceError;
use crate::table;

/// The file name in the performance report's directory.
pub const PEERS_FILE: &str = "peers.csv";

/// The timings of one experiment's work, run alternately by both programs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PeerTime {
    /// The paper's slug.
    pub paper: String,
    /// The experiment.
    pub experiment: String,
    /// The other program, with its version.
    pub peer: String,
    /// The CPU seconds of our program, without its start-up.
    pub seconds: f64,
    /// The CPU seconds of the other program.
    pub peer_seconds: f64,
    /// The date of the measured revision, such as `2026-01-31`.
    pub date: String,
    /// The commit, with `+` if the working tree was modified.
    pub revision: String,
    /// The CPU model.
    pub cpu: String,
    /// The lower end of the confidence interval of our time divided by the peer's.
    pub low: Option<f64>,
    /// The upper end of that interval.
    pub high: Option<f64>,
    /// The CPU seconds of our program's start-up.
    pub start_up_seconds: Option<f64>,
}

/// A timing with our time divided by the peer's, followed by the ends of that ratio's interval if the file has them.
#[derive(Serialize)]
pub(crate) struct Compared<'a> {
    pub(crate) time: &'a PeerTime,
    pub(crate) ratio: Vec<f64>,
    /// Our seconds and their ratio to the peer's, if the program's start-up is included.
    with_start_up: Option<[f64; 2]>,
}

impl<'a> Compared<'a> {
    pub(crate) fn new(time: &'a PeerTime) -> Self {
        let mut ratio = vec![time.seconds / time.peer_seconds];
        if let (Some(low), Some(high)) = (time.low, time.high) {
            ratio.extend([low, high]);
        }

        let whole = time
            .start_up_seconds
            .map(|start_up| time.seconds + start_up);
        Self {
            time,
            ratio,
            with_start_up: whole.map(|whole| [whole, whole / time.peer_seconds]),
        }
    }
}

/// Reads the timings from `folder`. A missing file gives no rows.
///
/// # Errors
/// Fails if the file is unreadable or a row is malformed, giving its line number.
pub fn read(folder: &Path) -> Result<Vec<PeerTime>, PerformanceError> {
    table::read(&folder.join(PEERS_FILE))
}
