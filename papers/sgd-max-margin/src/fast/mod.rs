//! Optimised forms of the method and its baselines, which the experiments and the library call.

pub(crate) mod descent;
pub(crate) mod epoch;
pub(crate) mod library;
mod lookahead;
mod speculation;
