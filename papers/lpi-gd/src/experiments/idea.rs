//! One entry of the gradient as a function of the sample, for the page's figure of the interpolation.

use std::iter::once;

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use serde::Deserialize;

use crate::experiments::setting::{Loss, Setting, dimension};
use crate::fast::interpolation::Grid;
use crate::method::adapter::plain_weights;
use crate::problems::axes::Samples;
use crate::problems::data::Data;
use crate::problems::logistic::Logistic;
use crate::problems::points::Points;

/// The fit is rounded to multiples of 1/`RESOLUTION`, because its last bits depend on the processor.
const RESOLUTION: f64 = 1e5;

/// One series of the figure.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Shown {
    /// The exact gradient at each sample.
    AtSamples,
    /// The plain form's interpolation at each sample.
    Fit,
    /// The exact gradient at each node.
    AtNodes,
}

/// The first entry of the gradient at θ = 0, on data with one coordinate.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Idea {
    loss: Loss,
    data: Data,
    samples: Samples,
    shown: Shown,
    per_axis: BoundedInt<2, 100>,
    degree: BoundedInt<0, 5>,
}

impl Experiment for Idea {
    fn validate(&self) -> Result<(), AxisError> {
        if dimension(self.loss, &self.data, self.samples)? > 1 {
            let message = "the figure needs data with one coordinate";
            return Err(AxisError::invalid("data", message));
        }

        let grid = Grid::new(self.per_axis.size(), 1, self.degree.size());
        grid.map(|_| ())
            .map_err(|error| AxisError::invalid("per-axis", error.to_string()))
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = cell.shared::<Setting>()?;
        let (loss, samples) = (&instance.loss, &instance.points);

        let nodes = Points::nodes(self.per_axis.size(), 1);
        let (points, values) = match self.shown {
            Shown::AtSamples => (samples, gradients(loss, samples)),
            Shown::Fit => (samples, self.fit(samples, &gradients(loss, &nodes))),
            Shown::AtNodes => (&nodes, gradients(loss, &nodes)),
        };

        let mut curve: Vec<(f64, f64)> = points.iter().map(|x| x[0]).zip(values).collect();
        curve.sort_by(|a, b| a.0.total_cmp(&b.0));
        for (index, (x, gradient)) in (1..).zip(curve) {
            cell.at(index, &[("feature", x), ("gradient", gradient)])?;
        }
        Ok(Outcome::Done)
    }
}

impl Idea {
    /// Returns the local polynomial fit at each sample, given the values at the nodes.
    fn fit(&self, samples: &Points, at_nodes: &[f64]) -> Vec<f64> {
        let at_sample = |index: usize| {
            // The weights ω of a single sample are those of the fit at it.
            let sample = samples.select(once(index));
            let weights = plain_weights(&sample, self.per_axis.size(), self.degree.size());
            let terms = weights.iter().zip(at_nodes);
            let fit: f64 = terms.map(|((_, c), value)| c * value).sum();
            // Adding 0 turns −0 into 0.
            (fit * RESOLUTION).round() / RESOLUTION + 0.0
        };
        (0..samples.count()).map(at_sample).collect()
    }
}

/// Returns the first entry of ∇f(x; 0) = (½ − q(x)) φ(x) at each point x.
fn gradients(loss: &Logistic, points: &Points) -> Vec<f64> {
    let rows = loss.rows(points);
    let features = rows.features.chunks_exact(rows.width);
    let pairs = features.zip(&rows.labels);
    pairs.map(|(phi, q)| (0.5 - q) * phi[0]).collect()
}
