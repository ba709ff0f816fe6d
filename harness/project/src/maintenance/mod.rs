//! Checks a project, cleans its cache and keeps its committed files current: full-size reports, stability tables,
//! recorded results and overview pages.

pub(crate) mod check;
pub(crate) mod clean;
pub(crate) mod confirm;
pub(crate) mod held_out;
pub(crate) mod on_request;
pub(crate) mod overview;
pub(crate) mod pages;
pub mod performance;
pub(crate) mod recorded;
mod refresh;
mod requirements;
pub(crate) mod smoke;
pub(crate) mod stability;
#[cfg(test)]
mod stored_digests;
pub(crate) mod update;
