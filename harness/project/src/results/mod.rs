//! The commands that use the results of runs: they compare, export and verify them.

pub(crate) mod compare;
pub(crate) mod export;
pub(crate) mod frame;
pub(crate) mod verify;
