//! The experiments' metrics, recomputed for small cells from their definitions.
//!
//! A test draws the same random numbers as its cell, and repeats the measurement with naive loops. It
//! shares only the initial weights and the single training step with the experiment. Those are
//! compared with the plain form and the authors' code in `plain.rs` and `reference.rs`.

mod cell;
mod formulas;
mod naive_data;
mod naive_network;
mod naive_training;

mod demo;
mod mnist;
mod random_weights;
mod scalar_limit;
mod smooth_weights;
mod study;
mod system_limit;
mod weights;
