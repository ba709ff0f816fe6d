//! The paper's scaling exponents, measured on your own trained weights. [`plain`] writes out the
//! whole experiment line by line.
//!
#![doc = include_str!("../../EXAMPLE.md")]

pub(crate) mod adapter;
pub mod plain;

pub use crate::fast::library::{Exponents, Summary};
pub use crate::fast::network::Norms;
