//! Reads and writes what is stored with the reports: their data, their inputs and their evidence. No cell runs here.

pub(crate) mod committed;
pub(crate) mod digest;
pub(crate) mod evidence;
pub(crate) mod file_state;
pub(crate) mod files;
pub(crate) mod inputs;
pub(crate) mod latest;
pub(crate) mod manifest_copy;
pub(crate) mod native;
pub(crate) mod parts;
pub(crate) mod privacy;
pub(crate) mod same_results;
pub(crate) mod timings;
pub(crate) mod untracked;
pub(crate) mod verdicts;
