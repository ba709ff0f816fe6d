//! Data, losses, sampling orders, reference solutions and the theory's predictions.

pub mod data;
pub mod losses;
pub mod sampler;
pub mod separator;
pub(crate) mod tables;
pub mod theory;
