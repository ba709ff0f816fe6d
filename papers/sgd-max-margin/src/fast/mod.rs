//! Optimised forms of the method and its baselines, which the experiments and the library call.

pub mod active_set;
pub mod coordinate_descent;
pub mod descent;
pub mod epoch;
pub(crate) mod library;
mod lookahead;
pub(crate) mod matrix;
mod speculation;
