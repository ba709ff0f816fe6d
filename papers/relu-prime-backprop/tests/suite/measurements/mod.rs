//! The metrics of tiny cells, recomputed from closed forms and naive loops.
//!
//! A test draws its data, weights and batches from the same random streams as the cell.

mod paths;
mod programs;
mod stationarity;
mod training;
mod zeros;

/// Returns the derivative of ReLU, which is `s` at 0.
fn relu_prime(z: f64, s: f64) -> f64 {
    if z == 0.0 { s } else { f64::from(z > 0.0) }
}
