//! The code that only `manifest/supplementary/` runs. The paper's page needs none of it.

pub(crate) mod equal_time;
pub(crate) mod frontier;
pub(crate) mod medians;
pub(crate) mod schedules;
pub(crate) mod superseded;
pub(crate) mod tilts;
