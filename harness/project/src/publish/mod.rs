//! Renders the pages of stored reports, the overview and the website, and finds what a run has changed in them.

pub(crate) mod changes;
pub(crate) mod digests;
pub(crate) mod full_size;
mod on_request;
pub(crate) mod overview;
pub mod performance;
pub(crate) mod render;
mod site;
pub(crate) mod stability;
