//! Snapshot storage, which lets long-running cells resume.

/// Persistent storage for a cell's snapshots. The harness decides how often one is due.
pub trait Snapshots {
    /// Returns the cell's latest snapshot, if there is an intact one.
    fn load(&self) -> Option<Vec<u8>>;
    /// Returns whether enough work has been done since the last snapshot to save another.
    fn due(&self) -> bool;
    /// Saves a snapshot, replacing the previous one.
    fn save(&self, bytes: &[u8]);
}

/// A [`Snapshots`] implementation that saves nothing.
#[derive(Clone, Copy, Debug)]
pub struct NoSnapshots;

impl Snapshots for NoSnapshots {
    fn load(&self) -> Option<Vec<u8>> {
        None
    }

    fn due(&self) -> bool {
        false
    }

    fn save(&self, _bytes: &[u8]) {}
}
