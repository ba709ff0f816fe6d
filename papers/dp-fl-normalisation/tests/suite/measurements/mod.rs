//! The metrics of tiny cells, recomputed from their definitions with explicit local steps.
//!
//! A test draws its problem and its noise from the same random streams as the cell.

mod digits;
mod fashion;
mod federation;
mod noiseless;
mod problem;
mod slide_19;
mod tuned;
