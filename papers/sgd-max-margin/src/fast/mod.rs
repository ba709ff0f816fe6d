//! Optimised forms of the method and its baselines, which the experiments and the library call.

pub(crate) mod descent;
pub(crate) mod epoch;
pub(crate) mod library;
mod lookahead;
pub(crate) mod network;
pub(crate) mod plane;
mod speculation;
