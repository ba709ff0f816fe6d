//! The paper's scaling exponents, measured on your own trained weights.
//!
#![doc = include_str!("../../EXAMPLE.md")]

pub use crate::fast::library::{Exponents, Summary};
pub use crate::fast::network::Norms;
