//! The ranges of the axes that several problems and experiments share.

use harness_cell::ranges::{BoundedInt, Within};

use crate::fast::interpolation::MOST_DEGREE;

/// The number of samples n. Each takes about 400 bytes.
pub(crate) type Samples = BoundedInt<2, 2_000_000>;
/// The condition number σ = L/μ.
pub(crate) type Condition = Within<2, 1_000_000>;
/// The polynomial degree l.
pub(crate) type Degree = BoundedInt<0, { MOST_DEGREE as u64 }>;
/// The number of nodes per axis m.
pub(crate) type PerAxis = BoundedInt<2, 100_000>;
/// The dimension d of synthetic data.
pub(crate) type Dimension = BoundedInt<1, 3>;
