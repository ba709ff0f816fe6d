//! The data from which the performance report is rendered.

use crate::history::History;
use crate::instructions::Counts;
use crate::notes::Note;
use crate::peers::PeerTime;
use crate::seconds::ExperimentSeconds;

/// The inputs of the report.
#[derive(Clone, Debug)]
pub struct Input<'a> {
    /// The benchmark history.
    pub history: &'a History,
    /// The committed instruction counts.
    pub instructions: &'a Counts,
    /// The papers' notes.
    pub notes: &'a [Note],
    /// The running time of each experiment.
    pub seconds: &'a [ExperimentSeconds],
    /// Timings of the same work in other programs.
    pub peers: &'a [PeerTime],
}
