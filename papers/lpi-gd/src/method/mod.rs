//! Gradient descent with local polynomial interpolation (LPI-GD) on your own data and loss.
//!
#![doc = include_str!("../../EXAMPLE.md")]

pub use crate::fast::interpolation::GridError;
pub use crate::fast::library::{LpiError, LpiGd};
pub use crate::fast::optimisers::Rule;
