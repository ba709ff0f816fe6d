//! One module per command.

pub(crate) mod bench;
pub(crate) mod cell;
pub(crate) mod check;
pub(crate) mod clean;
pub(crate) mod cluster;
pub(crate) mod compare;
pub(crate) mod completions;
pub(crate) mod data;
pub(crate) mod explain;
pub(crate) mod export;
pub(crate) mod list;
pub(crate) mod new;
pub(crate) mod open;
pub(crate) mod plan;
pub(crate) mod report;
pub(crate) mod run;
pub(crate) mod search;
pub(crate) mod show;
pub(crate) mod site;
pub(crate) mod stability;
pub(crate) mod status;
pub(crate) mod update;
pub(crate) mod verify;
