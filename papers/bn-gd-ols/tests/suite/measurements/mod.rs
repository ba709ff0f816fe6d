//! The metrics of tiny cells, recomputed from their definitions and the same random streams.
//!
//! Runs near the stability limit amplify rounding errors, so these tests reuse the methods' steps,
//! which `descent.rs` compares with their formulae.

mod convergence;
mod digits;
mod figures;
mod problems;
mod trace;
mod windows;
