//! The optimised forms of the method, which the experiments run.

pub mod diagnostics;
mod dispatch;
pub(crate) mod library;
pub mod network;
pub mod passes;
pub mod training;
