//! Gradient descent with local polynomial interpolation (LPI-GD) on your own data and loss.
//! [`plain`] and [`accelerations`] are the algorithms as on a whiteboard; [`LpiGd`] calls optimised
//! forms of them.
//!
#![doc = include_str!("../../EXAMPLE.md")]

pub mod accelerations;
pub(crate) mod adapter;
pub mod plain;

pub use crate::fast::interpolation::GridError;
pub use crate::fast::library::{Catalyst, LpiError, LpiGd};
pub use crate::fast::optimisers::Rule;
