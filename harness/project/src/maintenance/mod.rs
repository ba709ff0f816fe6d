//! The commands that check a project, clean its cache and renew its committed reports and evidence. Only `lib.rs`
//! imports this module.

pub(crate) mod check;
pub(crate) mod clean;
mod confirm;
pub(crate) mod held_out;
mod requirements;
pub(crate) mod stability;
pub(crate) mod update;
