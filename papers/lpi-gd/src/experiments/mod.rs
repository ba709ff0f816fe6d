//! The experiments that `paper.toml` runs, and the state that their cells share.

pub(crate) mod bounds;
pub(crate) mod demo;
pub(crate) mod grids;
pub(crate) mod instance;
pub(crate) mod pursuit;
pub(crate) mod quadratic;
pub(crate) mod race;
pub(crate) mod weights;
