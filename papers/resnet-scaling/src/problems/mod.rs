//! The training data, and constructed weights with their limit equations.

pub mod data;
pub(crate) mod embedding;
pub mod noise;
pub mod scalar;
pub mod smooth;
pub mod system;
