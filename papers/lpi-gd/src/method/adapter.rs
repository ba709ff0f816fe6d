//! Connects the plain forms to the experiments' logistic losses.

use faer::{Col, Mat, RowRef};
use harness_numerics::elementary::sigmoid;

use crate::fast::catalyst::{self, Inner};
use crate::method::{accelerations, plain};
use crate::problems::logistic::{Logistic, Sum};
use crate::problems::points::Points;

/// A run that yields θ after each step.
pub(crate) type Iterates<'a> = Box<dyn Iterator<Item = Vec<f64>> + 'a>;

/// Returns the nodes and their weights ω, as the plain form computes them.
pub(crate) fn plain_weights(samples: &Points, m: usize, q: usize) -> Vec<(Vec<f64>, f64)> {
    let samples = Mat::from_fn(samples.count(), samples.dimension(), |i, j| {
        samples.get(i)[j]
    });
    let (nodes, omega) = plain::grid_weights(&samples, m, q);
    let nodes = nodes.row_iter().map(|y| y.iter().copied().collect());
    nodes.zip(omega.iter().copied()).collect()
}

/// The loss Σ ω_y f(y; ·) over the points that replace the data. Its methods start the plain forms.
pub(crate) struct Surrogate<'a> {
    pub(crate) loss: &'a Logistic,
    pub(crate) points: &'a Points,
    pub(crate) weights: &'a [f64],
    /// The same loss, with an optimised gradient.
    pub(crate) sum: &'a Sum,
    /// The smoothness L and the strong convexity μ that the methods assume.
    pub(crate) constants: [f64; 2],
}

impl Surrogate<'_> {
    /// Starts LPI-GD.
    pub(crate) fn descent(&self) -> Iterates<'_> {
        let [l, _] = self.constants;
        let g = self.optimised_gradient();
        Box::new(plain::iterates(g, self.parameters(), l, 0.0).map(|theta| to_vec(&theta)))
    }

    /// Starts LPI-AGD. It takes the fewest steps, so the plain form also sums over the nodes.
    pub(crate) fn nesterov(&self) -> Iterates<'_> {
        let [l, mu] = self.constants;
        let beta = plain::momentum(l / mu);
        let g = self.plain_gradient();
        Box::new(plain::iterates(g, self.parameters(), l, beta).map(|theta| to_vec(&theta)))
    }

    /// Starts the method of similar triangles.
    pub(crate) fn similar_triangles(&self) -> Iterates<'_> {
        let g = self.optimised_gradient();
        let run = accelerations::similar_triangles(g, self.parameters(), self.constants);
        Box::new(run.map(|theta| to_vec(&theta)))
    }

    /// Starts Catalyst.
    pub(crate) fn catalyst(&self, (factor, inner): catalyst::Parameters) -> Iterates<'_> {
        let kappa = factor * catalyst::theoretical_kappa(self.constants);
        let inner_steps = match inner {
            Inner::Relative => None,
            Inner::Steps(count) => Some(count),
        };

        let g = self.optimised_gradient();
        let run = accelerations::catalyst(g, self.parameters(), self.constants, kappa, inner_steps);
        Box::new(run.map(|theta| to_vec(&theta)))
    }

    /// Returns the number of parameters p.
    pub(crate) const fn parameters(&self) -> usize {
        self.loss.scales.len()
    }

    fn optimised_gradient(&self) -> impl Fn(&Col<f64>) -> Col<f64> {
        |theta: &Col<f64>| {
            let mut gradient = vec![0.0; theta.nrows()];
            self.sum.gradient(&to_vec(theta), &mut gradient);
            gradient.into_iter().collect()
        }
    }

    fn plain_gradient(&self) -> impl Fn(&Col<f64>) -> Col<f64> {
        // The loss reads a node only through its p features and its label, so these form its row.
        let rows = self.loss.rows(self.points);
        let p = rows.width;
        let nodes = Mat::from_fn(rows.labels.len(), p + 1, |i, j| {
            if j < p {
                rows.features[i * p + j]
            } else {
                rows.labels[i]
            }
        });
        let weighted_nodes = (nodes, self.weights.iter().copied().collect());

        let [_, mu] = self.loss.constants();
        let gradient = move |y: RowRef<'_, f64>, z: &Col<f64>| {
            let error = sigmoid((0..p).map(|j| y[j] * z[j]).sum()) - y[p];
            Col::from_fn(p, |j| error * y[j] + mu * z[j])
        };
        move |z| plain::interpolated_gradient(&weighted_nodes, gradient, z)
    }
}

fn to_vec(x: &Col<f64>) -> Vec<f64> {
    x.iter().copied().collect()
}
