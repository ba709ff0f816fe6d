//! The metrics of tiny cells, recomputed from their definitions.
//!
//! A test draws its problems, data and levels from the same random streams as the cell. It follows the page's
//! pseudo-code in `naive_sgd`, and reuses the estimators and objectives, which have their own tests.

mod equal_compute;
mod linear;
mod naive_sgd;
mod problems;
