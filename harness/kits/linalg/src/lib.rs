//! Dense linear algebra through faer, for set-up and reference solutions. Matrices are row-major
//! slices.
//!
//! faer's order of summation depends on the processor. These functions therefore compute with about
//! 31 digits and round the result to `f64`, which removes that dependence unless the problem is
//! ill-conditioned. The README states the limits.

mod eigen;
mod error;
mod factors;
#[doc(hidden)]
pub mod ordered;
mod precision;
mod unblocked;

pub use eigen::{Eigen, symmetric_eigen};
pub use error::LinalgError;
pub use factors::{Qr, cholesky, least_squares, qr, solve, solve_positive_definite};
