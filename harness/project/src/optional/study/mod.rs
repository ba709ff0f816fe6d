//! The steps that a run adds for a study. `harness-study` runs its script or reads its table.

pub(crate) mod earlier;
pub(crate) mod script;
pub(crate) mod spelling;
