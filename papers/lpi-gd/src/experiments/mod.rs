//! The experiments behind the paper's page.

pub(crate) mod contest;
pub(crate) mod demo;
pub(crate) mod grids;
pub(crate) mod idea;
pub(crate) mod instance;
mod optimiser;
pub mod pursuit;
pub(crate) mod race;
pub(crate) mod running_time;
pub(crate) mod setting;
pub(crate) mod weights;
