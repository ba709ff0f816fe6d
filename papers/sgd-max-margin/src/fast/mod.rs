//! Optimised forms of the method and its baselines, which the experiments and the library call.

pub mod descent;
pub mod epoch;
pub(crate) mod library;
mod lookahead;
mod speculation;
