//! The metrics of tiny cells, recomputed from whole error curves.
//!
//! A test draws its data and its weights from the same random streams as the cell. Training and the
//! Gram matrix have their own reference values, and are reused.

mod bound;
mod generators;
mod instance;
mod rates;
