//! Tests the weights of the plain form on a small sample.
//!
//! Their last bits depend on the processor, so a cell records only whether each tolerance is met.

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use serde::Deserialize;

use crate::bug;
use crate::fast::interpolation::Grid;
use crate::method::adapter::plain_weights;
use crate::problems::axes::Dimension;
use crate::problems::points::Points;

/// Far above the rounding errors, and far below the effect of a wrong weight.
const TOLERANCE: f64 = 1e-9;

/// Compares the plain weights with the means of a polynomial, and with the optimised weights.
///
/// The plain form solves one system over all nodes for each sample, so the ranges are narrow.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct PlainWeights {
    dimension: Dimension,
    degree: BoundedInt<0, 5>,
    per_axis: BoundedInt<2, 20>,
    samples: BoundedInt<2, 1000>,
    /// Whether the polynomial and the optimised weights have one more degree, as a control.
    #[serde(default)]
    higher_degree: bool,
}

impl PlainWeights {
    fn reference_degree(&self) -> usize {
        self.degree.size() + usize::from(self.higher_degree)
    }

    fn reference_grid(&self) -> Result<Grid, AxisError> {
        let (m, d) = (self.per_axis.size(), self.dimension.size());
        Grid::new(m, d, self.reference_degree())
            .map_err(|error| AxisError::invalid("per-axis", error.to_string()))
    }

    /// Returns (1 + x₁ + x₂/2 + x₃/3)^q, which has every monomial up to the total degree q.
    fn polynomial(&self, x: &[f64]) -> f64 {
        let linear: f64 = x.iter().zip(1_u32..).map(|(x, j)| x / f64::from(j)).sum();
        libm::pow(1.0 + linear, self.reference_degree() as f64)
    }
}

impl Experiment for PlainWeights {
    fn validate(&self) -> Result<(), AxisError> {
        self.reference_grid().map(|_| ())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let n = self.samples.size();
        let samples = Points::draw(&mut cell.stream("points")?, n, self.dimension.size(), 0);
        let plain = plain_weights(&samples, self.per_axis.size(), self.degree.size());

        let mean = samples.iter().map(|x| self.polynomial(x)).sum::<f64>() / n as f64;
        let on_nodes: f64 = plain.iter().map(|(y, w)| w * self.polynomial(y)).sum();
        let is_exact = (on_nodes / mean - 1.0).abs() <= TOLERANCE;

        let grid = self.reference_grid().map_err(bug)?;
        let optimised = grid.mean_weights(&samples, &samples.equal_weights());
        let mut pairs = plain.iter().zip(&optimised);
        let agrees = plain.len() == optimised.len()
            && pairs.all(|((_, weight), other)| (weight - other).abs() <= TOLERANCE);

        cell.scalars(&[
            ("is-exact", f64::from(u8::from(is_exact))),
            ("agrees", f64::from(u8::from(agrees))),
        ])?;
        Ok(Outcome::Done)
    }
}
