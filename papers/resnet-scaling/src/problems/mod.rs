//! The training data, and constructed weights with their limit equations.

pub(crate) mod data;
pub(crate) mod embedding;
pub(crate) mod noise;
pub(crate) mod scalar;
pub(crate) mod smooth;
pub(crate) mod system;
