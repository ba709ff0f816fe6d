//! The metrics of tiny cells, recomputed by a naive fit to a design matrix that is written out.
//!
//! A test draws that matrix from the same random streams as the cell.

mod design;
mod dyadic;
mod sampling;
mod spiked;
