//! LPI-GD on a user's data and loss.

use std::num::NonZeroU64;

use harness_numerics::kernels::axpy;

use crate::fast::catalyst::{self, Inner};
use crate::fast::interpolation::{Grid, GridError};
use crate::fast::optimisers::{Method, Rule};
use crate::problems::points::{MARGIN, Points};

/// Weighted grid nodes that replace a dataset in the gradient of a mean loss.
///
/// The per-point gradient must be smooth in the data. It is evaluated at nodes that extend beyond the
/// range of each column by up to an eighth of that range. Methods converge to the minimiser of the
/// interpolated loss, so refine the grid until the result stops changing.
#[derive(Clone, Debug)]
pub struct LpiGd {
    columns: usize,
    /// The nodes with a non-zero weight, row-major, in the units of the data.
    nodes: Vec<f64>,
    weights: Vec<f64>,
}

/// The reason why [`LpiGd::new`] failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum LpiError {
    /// The data are empty, end in an incomplete row, or are not finite.
    #[error("expected at least one row, only complete rows and only finite values")]
    Data,
    /// The grid is not supported.
    #[error(transparent)]
    Grid(#[from] GridError),
}

/// The settings of Catalyst, which runs LPI-GD on a sequence of losses F(z) + (κ/2)‖z − y‖² and
/// extrapolates their centres y. The defaults are those of its theory.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Catalyst {
    /// A factor on the theoretical κ = max(L − 2μ, μ); 1 by default.
    pub kappa_factor: f64,
    /// The number of steps on each loss. By default, Catalyst's relative criterion decides.
    pub inner_steps: Option<NonZeroU64>,
}

impl Default for Catalyst {
    fn default() -> Self {
        Self {
            kappa_factor: 1.0,
            inner_steps: None,
        }
    }
}

impl LpiGd {
    /// Computes the interpolation weights in one pass over row-major data.
    ///
    /// # Errors
    /// Unless the data are finite and have 1 to 4 columns, the degree is at most 9, and the grid has
    /// at least `degree` + 2 nodes per axis and at most 10⁷ in total.
    pub fn new(
        data: &[f64],
        columns: usize,
        nodes_per_axis: usize,
        degree: usize,
    ) -> Result<Self, LpiError> {
        let grid = Grid::new(nodes_per_axis, columns, degree)?;
        Self::from_nodes(data, columns, |points, weights| {
            (grid.nodes(), grid.mean_weights(points, weights))
        })
    }

    /// Like [`new`](Self::new), for a gradient that is linear in the last column, such as the label of
    /// logistic regression. The grid covers only the other columns, and each node gets a weighted mean
    /// of the labels. Some weights are negative, so that mean can lie outside the labels' range.
    ///
    /// # Errors
    /// Those of `new`, and if there is only one column.
    pub fn with_mean_labels(
        data: &[f64],
        columns: usize,
        nodes_per_axis: usize,
        degree: usize,
    ) -> Result<Self, LpiError> {
        let grid = Grid::new(nodes_per_axis, columns.saturating_sub(1), degree)?;
        Self::from_nodes(data, columns, |points, weights| {
            grid.with_mean_labels(points, weights)
        })
    }

    /// Scales the data into the unit cube, replaces them by weighted nodes, and undoes the scaling.
    fn from_nodes(
        data: &[f64],
        columns: usize,
        replace: impl FnOnce(&Points, &[f64]) -> (Points, Vec<f64>),
    ) -> Result<Self, LpiError> {
        const WIDTH: f64 = 1.0 - 2.0 * MARGIN;
        let ranges: Vec<_> = (0..columns)
            .map(|column| minimum_and_span(data, column, columns))
            .collect();

        // Non-finite data become NaN here, which `Points::new` rejects.
        let scaled = data
            .iter()
            .zip(ranges.iter().cycle())
            .map(|(x, (low, span))| MARGIN + WIDTH * ((x - low) / span.max(f64::MIN_POSITIVE)));
        let points = Points::new(columns, scaled.collect()).ok_or(LpiError::Data)?;

        let (all_nodes, all_weights) = replace(&points, &points.equal_weights());
        let mut nodes = Vec::new();
        let mut weights = Vec::new();
        for (node, weight) in all_nodes.iter().zip(all_weights) {
            if weight != 0.0 {
                let coordinates = node.iter().zip(&ranges);
                nodes.extend(coordinates.map(|(u, (low, span))| low + span * (u - MARGIN) / WIDTH));
                weights.push(weight);
            }
        }

        Ok(Self {
            columns,
            nodes,
            weights,
        })
    }

    /// Returns the number of per-point gradients in one interpolated gradient.
    pub const fn evaluations_per_step(&self) -> usize {
        self.weights.len()
    }

    /// Returns the nodes and their weights, for use with another optimiser. The weights sum to 1;
    /// some may be negative.
    pub fn nodes(&self) -> impl Iterator<Item = (&[f64], f64)> {
        self.nodes
            .chunks_exact(self.columns)
            .zip(self.weights.iter().copied())
    }

    /// Takes `steps` steps from θ = 0 and returns θ. [`Rule::Gd`] is LPI-GD, [`Rule::Agd`] adds
    /// Nesterov momentum, and [`Rule::Stm`] is the method of similar triangles.
    ///
    /// `constants` holds the smoothness L and the strong convexity μ of the mean loss.
    /// `gradient(x, θ, out)` must overwrite `out` with the gradient in θ of the loss at the point x.
    ///
    /// # Panics
    /// Unless 0 < μ ≤ L.
    pub fn minimise(
        &self,
        rule: Rule,
        constants: [f64; 2],
        parameters: usize,
        steps: u64,
        mut gradient: impl FnMut(&[f64], &[f64], &mut [f64]),
    ) -> Vec<f64> {
        check_constants(constants);
        let mut method = Method::new(rule, constants, parameters);
        let mut term = vec![0.0; parameters];
        for _ in 0..steps {
            method.step(|theta, out| self.interpolate(&mut gradient, theta, &mut term, out));
        }
        method.iterate().to_vec()
    }

    /// Like [`minimise`](Self::minimise), accelerated by Catalyst. `steps` counts all interpolated
    /// gradients, and the result is the last completed outer iterate.
    ///
    /// # Panics
    /// Unless 0 < μ ≤ L and the factor on κ is positive and finite.
    pub fn minimise_with_catalyst(
        &self,
        settings: Catalyst,
        constants: [f64; 2],
        parameters: usize,
        steps: u64,
        mut gradient: impl FnMut(&[f64], &[f64], &mut [f64]),
    ) -> Vec<f64> {
        check_constants(constants);
        let factor = settings.kappa_factor;
        assert!(
            factor > 0.0 && factor.is_finite(),
            "expected a positive, finite `kappa_factor`"
        );

        let inner = settings
            .inner_steps
            .map_or(Inner::Relative, |count| Inner::Steps(count.get()));
        let mut method = catalyst::Catalyst::new((factor, inner), constants, parameters);
        let mut term = vec![0.0; parameters];
        for _ in 0..steps {
            method.step(|theta, out| self.interpolate(&mut gradient, theta, &mut term, out));
        }
        method.iterate
    }

    /// Writes the interpolated gradient at θ to `out`. `term` is a buffer of the same length.
    fn interpolate(
        &self,
        gradient: &mut impl FnMut(&[f64], &[f64], &mut [f64]),
        theta: &[f64],
        term: &mut [f64],
        out: &mut [f64],
    ) {
        out.fill(0.0);
        for (node, weight) in self.nodes() {
            gradient(node, theta, term);
            axpy(weight, term, out);
        }
    }
}

/// Returns the minimum of one column of row-major data, and its distance from the maximum.
fn minimum_and_span(data: &[f64], column: usize, columns: usize) -> (f64, f64) {
    let values = data.iter().copied().skip(column).step_by(columns);
    let low = values.clone().fold(f64::INFINITY, f64::min);
    (low, values.fold(low, f64::max) - low)
}

fn check_constants([smoothness, convexity]: [f64; 2]) {
    assert!(
        0.0 < convexity && convexity <= smoothness,
        "expected constants [L, μ] with 0 < μ ≤ L"
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn polynomials_up_to_the_degree_are_averaged_exactly() {
        // The third column is constant.
        let data = [-3.0, 100.0, 7.0, 0.5, 250.0, 7.0, 4.0, 130.0, 7.0];
        let polynomial = |x: &[f64]| x[0] * x[1] + x[0] * x[0] - x[2];
        let exact = data.chunks(3).map(polynomial).sum::<f64>() / 3.0;
        let lpi = LpiGd::new(&data, 3, 12, 2).expect("valid");
        let interpolated: f64 = lpi.nodes().map(|(x, weight)| weight * polynomial(x)).sum();
        assert!((interpolated - exact).abs() < 1e-9);
    }

    #[test]
    fn mean_labels_need_no_axis_of_their_own() {
        let data = [-3.0, 100.0, 0.5, 250.0, 4.0, 130.0, 1.0, -7.0];
        let function = |x: &[f64]| (1.0 + x[0] * x[0]) * (x[1] - 2.0);
        let exact = data.chunks(2).map(function).sum::<f64>() / 4.0;
        let lpi = LpiGd::with_mean_labels(&data, 2, 6, 2).expect("valid");
        let interpolated: f64 = lpi.nodes().map(|(x, weight)| weight * function(x)).sum();
        assert!((interpolated - exact).abs() < 1e-9 && lpi.evaluations_per_step() <= 6);
        assert!(LpiGd::with_mean_labels(&data, 1, 6, 2).is_err());
    }

    #[test]
    fn invalid_data_are_rejected() {
        for data in [
            &[][..],
            &[1.0, 2.0, 3.0],
            &[1.0, f64::NAN],
            &[0.0, 1.0, f64::INFINITY, 2.0],
        ] {
            assert_eq!(LpiGd::new(data, 2, 10, 1).err(), Some(LpiError::Data));
        }
        let unsupported = LpiError::Grid(GridError::Unsupported);
        assert_eq!(LpiGd::new(&[1.0], 0, 10, 1).err(), Some(unsupported));
    }
}
