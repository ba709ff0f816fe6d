//! The number of nodes that an accuracy needs, measured by the error floor on a sequence of grids.

use std::marker::PhantomData;

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome, Shared};
use harness_numerics::line::fit_line;
use harness_numerics::random::uniform_below;
use libm::{exp, log, pow};
use serde::Deserialize;

use crate::bug;
use crate::fast::interpolation::Grid;
use crate::problems::Smoothed;
use crate::problems::axes::{Degree, Dimension, PerAxis};

/// Creates a grid with m nodes per axis.
///
/// # Errors
/// An error on `axis` if the grid is not supported.
pub(crate) fn grid(
    axis: &str,
    per_axis: usize,
    dimension: usize,
    degree: Degree,
) -> Result<Grid, AxisError> {
    let grid = Grid::new(per_axis, dimension, degree.size());
    grid.map_err(|error| AxisError::invalid(axis, error.to_string()))
}

/// Creates the grids with m = round(`coarsest` · ratioᵏ) up to `finest`.
///
/// # Errors
/// An error on the axis whose value is invalid.
pub(crate) fn grids(
    [coarsest, finest]: [PerAxis; 2],
    ratio: f64,
    dimension: usize,
    degree: Degree,
) -> Result<Vec<(u64, Grid)>, AxisError> {
    if ratio.is_nan() || ratio < 1.01 {
        let message = format!("expected at least 1.01, found {ratio}");
        return Err(AxisError::invalid("ratio", message));
    }
    if coarsest > finest {
        return Err(AxisError::invalid("finest", "it is below `coarsest`"));
    }
    let size = |k: i32| (*coarsest as f64 * pow(ratio, f64::from(k))).round() as u64;
    // Even the smallest ratio covers the widest range in about a thousand steps.
    let sizes = (0..2000).map(size);
    let mut sizes: Vec<u64> = sizes.take_while(|size| *size <= *finest).collect();
    sizes.dedup();
    let create = |per_axis: u64| {
        let axis = ["finest", "coarsest"][usize::from(per_axis == *coarsest)];
        Ok((per_axis, grid(axis, per_axis as usize, dimension, degree)?))
    };
    sizes.into_iter().map(create).collect()
}

/// Measures the error floor against m for one family of losses.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", bound = "")]
pub(crate) struct Floors<S> {
    /// The dimension of the data; 1 by default.
    dimension: Option<Dimension>,
    degree: Degree,
    coarsest: PerAxis,
    ratio: Positive,
    finest: PerAxis,
    /// The target accuracy ε.
    target: Positive,
    /// Whether ε is a fraction of Δ₀.
    #[serde(default)]
    relative: bool,
    /// The number of random subsets to compare with. Each has as many points as the grid has nodes.
    subsets: Option<BoundedInt<1, 1000>>,
    /// Whether to count the nodes along one axis only.
    #[serde(default)]
    along_one_axis: bool,
    #[serde(skip)]
    family: PhantomData<S>,
}

impl<S> Floors<S> {
    fn grids(&self, dimension: usize) -> Result<Vec<(u64, Grid)>, AxisError> {
        let ends = [self.coarsest, self.finest];
        grids(ends, *self.ratio, dimension, self.degree)
    }
}

impl<S: Shared<Made: Smoothed>> Experiment for Floors<S> {
    fn validate(&self) -> Result<(), AxisError> {
        let dimension = self.dimension.map_or(1, BoundedInt::size);
        self.grids(dimension).map(|_| ())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let family = &*cell.shared::<S>()?;
        let (points, weights) = family.data();
        let mut rng = cell.stream("draws")?;
        let (mut floors, mut gains) = (Vec::new(), Vec::new());
        for (per_axis, grid) in self.grids(points.dimension()).map_err(bug)? {
            cell.check_stop()?;
            let nodes = grid.nodes();
            let floor = family.floor(&nodes, &grid.mean_weights(points, weights));
            floors.push((log(per_axis as f64), log(floor)));
            cell.at(per_axis, &[("floor", floor)])?;
            let draws = self.subsets.map_or(0, BoundedInt::get);
            let subset = |_| {
                let weight = 1.0 / nodes.count() as f64;
                let mut weights = vec![0.0; points.count()];
                for _ in 0..nodes.count() {
                    weights[uniform_below(&mut rng, points.count() as u32) as usize] += weight;
                }
                family.floor(points, &weights)
            };
            let mean = (0..draws).map(subset).sum::<f64>() / draws as f64;
            gains.push((log(nodes.count() as f64), log(floor / mean)));
        }
        // For rough losses the floor is not monotone in m, so use the maximum over all finer grids.
        for index in (1..floors.len()).rev() {
            floors[index - 1].1 = floors[index - 1].1.max(floors[index].1);
        }
        let slope = |points: &[(f64, f64)]| fit_line(points).map_or(f64::NAN, |line| line.slope);
        let dimension = points.dimension() as f64;
        let target = *self.target * if self.relative { family.first() } else { 1.0 };
        let needed = crossing(&floors, log(target));
        let power = if self.along_one_axis { 1.0 } else { dimension };
        let nodes = pow(needed, power);
        // The nodes needed grow as ε^(−`exponent`). `needed` is the m that reaches ε.
        cell.scalars(&[
            ("exponent", -dimension / slope(&floors)),
            ("needed", needed),
            ("needed-nodes", nodes),
            ("needed-share", nodes / points.count() as f64),
        ])?;
        if self.subsets.is_some() {
            cell.scalar("gain-slope", slope(&gains))?;
        }
        Ok(Outcome::Done)
    }
}

/// Returns the m at which a decreasing curve of (ln m, ln floor) crosses a level. Returns infinity
/// if it stays above the level, and NaN if it starts below.
fn crossing(floors: &[(f64, f64)], level: f64) -> f64 {
    match floors.iter().position(|(_, floor)| *floor <= level) {
        None => f64::INFINITY,
        Some(0) => f64::NAN,
        Some(index) => {
            let [(x0, y0), (x1, y1)] = [floors[index - 1], floors[index]];
            exp(x0 + (x1 - x0) * (y0 - level) / (y0 - y1))
        }
    }
}
