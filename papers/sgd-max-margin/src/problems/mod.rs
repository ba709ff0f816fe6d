//! Data, losses, sampling orders, reference solutions and the theory's predictions.

pub(crate) mod data;
pub(crate) mod losses;
pub(crate) mod sampler;
pub(crate) mod separator;
pub(crate) mod tables;
pub(crate) mod theory;
