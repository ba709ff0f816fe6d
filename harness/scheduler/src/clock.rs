//! The crate's only access to the wall clock, used for durations, timed replays, fsync and snapshot intervals.

use std::time::Instant;

/// Returns the current instant. No cell's result may depend on it.
#[expect(
    clippy::disallowed_methods,
    reason = "durations, time estimates and the pace of snapshots; none of them enters a result"
)]
pub fn now() -> Instant {
    Instant::now()
}
