//! Linear algebra through faer, with the same bits on every processor.
//!
//! faer's order of summation depends on the processor. Inside iterations, use faer's types with the
//! products, sums and norms of [`ordered`].
//!
//! The other functions serve set-up and reference solutions, and take row-major slices. They compute
//! with about 31 digits and round the result to `f64`, which removes that dependence unless the
//! problem is ill-conditioned. The README states the limits.

mod eigen;
mod error;
mod factors;
pub mod ordered;
mod precision;
mod unblocked;

pub use eigen::{Eigen, symmetric_eigen};
pub use error::LinalgError;
pub use factors::{Qr, cholesky, least_squares, qr, solve, solve_positive_definite};
