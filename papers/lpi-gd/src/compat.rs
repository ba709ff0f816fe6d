//! The released module paths, and deprecated names.

use crate::problems::logistic::Mean;

impl Mean {
    /// Returns a lower bound on [`Mean::excess`].
    #[deprecated(note = "use `excess_range(theta)[0]`")]
    pub fn least_excess(&self, theta: &[f64]) -> f64 {
        self.excess_range(theta)[0]
    }
}

/// Vector fields of known smoothness on the unit cube.
pub mod field {
    pub use crate::problems::field::{Field, hoelder_constant};
}

/// Losses whose data can be replaced by other weighted points.
pub mod grids {
    pub use crate::problems::Smoothed;
}

/// Local polynomial interpolation on a grid in the unit cube.
pub mod interpolation {
    pub use crate::fast::interpolation::{Grid, GridError, MOST_DEGREE, MOST_NODES};
}

/// Logistic regression on cosine features.
pub mod logistic {
    pub use crate::problems::logistic::{Label, Logistic, Mean, Rows, Sum};
}

/// First-order methods for strongly convex objectives, one step at a time.
pub mod methods {
    pub use crate::experiments::pursuit::{Pursuit, until_next_test};
    pub use crate::fast::optimisers::{Method, Rule};
}

/// Points in the unit cube.
pub mod points {
    pub use crate::problems::points::{MARGIN, MOST_DIMENSION, Points};
}

/// Quadratics on one-dimensional data.
pub mod quadratic {
    pub use crate::problems::quadratic::{Quadratic, amplification, curvatures};
}

/// The stochastic baselines SGD and SVRG.
pub mod stochastic {
    pub use crate::fast::stochastic::{ITERATES, Sgd, Svrg, Terms, UNTUNED, checkpoints};
}

/// Many small losses on the same data.
pub mod tasks {
    pub use crate::problems::tasks::Tasks;
}
