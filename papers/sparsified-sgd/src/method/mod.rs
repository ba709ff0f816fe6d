//! Gradient compression with error feedback, for your own training loop.
//!
//! A worker adds its scaled gradient to a residual, sends the compressed residual and keeps what the
//! compressor dropped: ε ← ε + α g, s = Q(ε), ε ← ε − s. With [`TopK`] this is the paper's method,
//! which [`plain`] writes out line by line. [`InPlaceTopK`] takes the same step on a residual of
//! your own, in single or double precision.
//!
#![doc = include_str!("../../EXAMPLE.md")]

pub(crate) mod adapter;
pub mod plain;
pub(crate) mod simulation;

pub use crate::fast::compressors::{Compressor, OneBit, Quantised, RandomK, TopK, TopKSigns};
pub use crate::fast::in_place::{InPlaceTopK, NotFinite};
pub use crate::fast::library::{ErrorFeedback, Update};
