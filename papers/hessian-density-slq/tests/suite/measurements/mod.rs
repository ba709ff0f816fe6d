//! The metrics of tiny cells, recomputed from the whole Hessian of a network that the test trains.
//!
//! The convolutional network is private, so its cells are tested in `tests/unit/convolutional.rs`.

mod estimator;
mod networks;
mod outliers;
mod speed;
