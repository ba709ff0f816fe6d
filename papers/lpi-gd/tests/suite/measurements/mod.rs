//! The metrics of tiny cells, recomputed from their definitions with naive loops.
//!
//! A test draws its problem from the same random streams as the cell. It takes the interpolation
//! weights of a single point and the optimisers' steps from the crate, because `kernels` and `plain`
//! test those.

mod baselines;
mod cells;
mod demo;
mod floors;
mod objective;
mod problems;
mod race;
mod replacements;
