//! The code of the experiments in `manifest/supplementary/`.

pub(crate) mod equal_time;
pub(crate) mod medians;
pub(crate) mod schedules;
