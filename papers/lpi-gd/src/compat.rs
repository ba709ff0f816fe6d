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
    pub use crate::supplementary::quadratic_loss::{Quadratic, amplification, curvatures};
}

/// The stochastic baselines SGD and SVRG.
pub mod stochastic {
    pub use crate::fast::stochastic::svrg::Svrg;
    pub use crate::fast::stochastic::{ITERATES, Sgd, Terms, UNTUNED, checkpoints};
}

/// Many small losses on the same data.
pub mod tasks {
    pub use crate::problems::tasks::Tasks;
}

/// The plain method on slices.
pub(crate) mod plain {
    use faer::{Col, RowRef};

    use crate::method::accelerations::{on_columns, to_vec};
    use crate::method::plain::{grid_weights, interpolated_gradient, minimise, stack};

    /// Returns each node of the grid with m nodes per axis, and its weight for the degree q.
    #[deprecated(note = "use `grid_weights`, which takes a matrix")]
    #[inline]
    pub fn weights(samples: &[Vec<f64>], m: usize, q: usize) -> Vec<(Vec<f64>, f64)> {
        let (nodes, omega) = grid_weights(&stack(samples), m, q);
        let nodes = nodes.row_iter().map(|y| y.iter().copied().collect());
        nodes.zip(omega.iter().copied()).collect()
    }

    /// Returns the interpolated gradient at z.
    #[deprecated(note = "use `interpolated_gradient`, which takes matrices")]
    pub fn interpolate(
        weights: &[(Vec<f64>, f64)],
        gradient: impl Fn(&[f64], &[f64]) -> Vec<f64>,
        z: &[f64],
    ) -> Vec<f64> {
        let (nodes, omega): (Vec<Vec<f64>>, Vec<f64>) = weights.iter().cloned().unzip();
        let weights = (stack(&nodes), omega.into_iter().collect());
        let gradient = |y: RowRef<'_, f64>, z: &Col<f64>| {
            let y: Vec<f64> = y.iter().copied().collect();
            on_columns(|z| gradient(&y, z))(z)
        };
        let z = z.iter().copied().collect();
        to_vec(&interpolated_gradient(&weights, gradient, &z))
    }

    /// Descends along `g` for p parameters, the smoothness L and the momentum β.
    #[deprecated(note = "use `minimise`, which takes column vectors")]
    pub fn descend(
        g: impl Fn(&[f64]) -> Vec<f64>,
        p: usize,
        l: f64,
        beta: f64,
        steps: u64,
    ) -> Vec<f64> {
        to_vec(&minimise(on_columns(g), p, l, beta, steps))
    }
}
