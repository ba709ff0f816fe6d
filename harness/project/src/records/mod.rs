//! Records the origin of a report, and decides whether the report and its evidence still hold.

pub(crate) mod evidence;
pub(crate) mod privacy;
pub(crate) mod staleness;
pub(crate) mod verify;
