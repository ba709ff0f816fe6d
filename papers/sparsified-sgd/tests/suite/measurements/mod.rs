//! The metrics of tiny cells, recomputed from their definitions with naive loops.
//!
//! A test draws its problem and its batches from the same random streams as the cell.

mod cells;
mod convnet;
mod demo;
mod exact;
mod logistic;
mod naive_sgd;
mod networks;
mod regression;
mod residuals;
mod tables;
mod text;
mod vector;
