//! The metrics of tiny cells, recomputed from their definitions.
//!
//! A test draws its data and its noise from the same random streams as the cell.

mod digits;
mod mnist;
mod statistics;
mod trained;
mod training;
mod units;
