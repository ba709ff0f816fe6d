//! The charts that only a study's report has.

pub(super) mod dots;
mod focus;
pub(super) mod ranks;
pub(super) mod sketch;
