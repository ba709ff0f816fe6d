//! The metrics of tiny cells, recomputed from their definitions.
//!
//! A test draws its data and its examples from the same random streams as the cell.

mod published;
mod sampling;
mod similarity;
mod tasks;
mod training;
mod word2vec;
