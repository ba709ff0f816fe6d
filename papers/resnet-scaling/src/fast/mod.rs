//! The optimised forms of the method, which the experiments run.

pub(crate) mod diagnostics;
mod dispatch;
pub(crate) mod library;
pub(crate) mod network;
pub(crate) mod passes;
pub(crate) mod training;
