//! Reads finished reports and cached results, and renders, compares, exports and publishes them.

pub(crate) mod changes;
pub(crate) mod committed;
pub(crate) mod compare;
pub(crate) mod digests;
pub(crate) mod export;
pub(crate) mod frame;
pub(crate) mod full_size;
pub(crate) mod inputs;
pub(crate) mod latest;
mod on_request;
pub(crate) mod overview;
pub(crate) mod pages;
pub(crate) mod parts;
pub mod performance;
pub(crate) mod render;
pub(crate) mod same_results;
mod site;
pub(crate) mod stability;
pub(crate) mod untracked;
pub(crate) mod verdicts;
