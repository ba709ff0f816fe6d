//! The metrics of tiny cells, recomputed from their definitions.
//!
//! A test draws its data and its batches from the same random streams as the cell.

mod dense;
mod mnist;
mod peak;
mod statistics;
mod sweep;
mod tasks;
