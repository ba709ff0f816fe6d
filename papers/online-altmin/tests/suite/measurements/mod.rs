//! The metrics of tiny cells, recomputed from their definitions.
//!
//! A test draws its data and its batches from the same random streams as the cell.

mod binary;
mod digits;
mod images;
mod methods;
mod mnist;
mod normalised;
mod rates;
