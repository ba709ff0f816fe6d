//! The experiments that `paper.toml` runs.

pub(crate) mod demo;
pub(crate) mod equal_time;
pub(crate) mod frontier;
pub(crate) mod journal;
pub(crate) mod medians;
pub(crate) mod reaching;
pub(crate) mod schedules;
pub(crate) mod search;
pub(crate) mod smoothing;
