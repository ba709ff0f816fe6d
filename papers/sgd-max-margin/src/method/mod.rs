//! SGD with a constant step size, and the exact maximum-margin classifier, on your own data.
//!
#![doc = include_str!("../../EXAMPLE.md")]

pub use crate::fast::library::{Dataset, DatasetError, Sgd};
pub use crate::problems::losses::Loss;
pub use crate::problems::separator::NoSeparator;
