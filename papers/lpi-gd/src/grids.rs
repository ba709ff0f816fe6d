//! How many nodes an accuracy needs: the floor that is left on grid after grid.

use std::marker::PhantomData;

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome, Shared};
use harness_numerics::line::fit_line;
use harness_numerics::random::below;
use libm::{exp, log, pow};
use serde::Deserialize;

use crate::bug;
use crate::interpolation::{Grid, MOST_DEGREE};
use crate::points::Points;

/// l.
pub(crate) type Degree = BoundedInt<0, { MOST_DEGREE as u64 }>;
/// m.
pub(crate) type PerAxis = BoundedInt<2, 100_000>;
/// d of data that are drawn.
pub(crate) type Dimension = BoundedInt<1, 3>;

/// A mean over data, and what is lost when other weighted points take their place.
pub trait Smoothed {
    /// The data, and their weights in the mean.
    fn data(&self) -> (&Points, &[f64]);

    /// Δ₀ = F(0) − F*.
    fn first(&self) -> f64;

    /// F(θ̃) − F* for the minimiser θ̃ of the sum over other points; infinite where there is none.
    fn floor(&self, points: &Points, weights: &[f64]) -> f64;
}

/// The grid of one m, whose axis is named.
///
/// # Errors
/// That axis.
pub(crate) fn grid(
    axis: &str,
    per_axis: usize,
    dimension: usize,
    degree: Degree,
) -> Result<Grid, AxisError> {
    let grid = Grid::new(per_axis, dimension, degree.size());
    grid.map_err(|error| AxisError::invalid(axis, error.to_string()))
}

/// m = `coarsest` · ratioᵏ, rounded, up to `finest`, for interpolation of degree l.
///
/// # Errors
/// The axis at fault.
pub(crate) fn grids(
    [coarsest, finest]: [PerAxis; 2],
    ratio: f64,
    dimension: usize,
    degree: Degree,
) -> Result<Vec<(u64, Grid)>, AxisError> {
    if ratio.is_nan() || ratio < 1.01 {
        let message = format!("{ratio} is not a number from 1.01 on");
        return Err(AxisError::invalid("ratio", message));
    }
    if coarsest > finest {
        return Err(AxisError::invalid("finest", "it is below `coarsest`"));
    }
    let size = |k: i32| (*coarsest as f64 * pow(ratio, f64::from(k))).round() as u64;
    // The smallest ratio makes a thousand steps of the widest range.
    let sizes = (0..2000).map(size);
    let mut sizes: Vec<u64> = sizes.take_while(|size| *size <= *finest).collect();
    sizes.dedup();
    let made = |per_axis: u64| {
        let axis = ["finest", "coarsest"][usize::from(per_axis == *coarsest)];
        Ok((per_axis, grid(axis, per_axis as usize, dimension, degree)?))
    };
    sizes.into_iter().map(made).collect()
}

/// Floors over m on one family of losses.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", bound = "")]
pub(crate) struct Floors<S> {
    /// 1 if left out.
    dimension: Option<Dimension>,
    degree: Degree,
    coarsest: PerAxis,
    ratio: Positive,
    finest: PerAxis,
    /// ε.
    target: Positive,
    /// Whether ε is a share of Δ₀.
    #[serde(default)]
    relative: bool,
    /// Draws of random points to compare with, as many points as nodes.
    subsets: Option<BoundedInt<1, 1000>>,
    /// Whether nodes are counted along one axis only.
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
                let share = 1.0 / nodes.count() as f64;
                let mut weights = vec![0.0; points.count()];
                for _ in 0..nodes.count() {
                    weights[below(&mut rng, points.count() as u32) as usize] += share;
                }
                family.floor(points, &weights)
            };
            let mean = (0..draws).map(subset).sum::<f64>() / draws as f64;
            gains.push((log(nodes.count() as f64), log(floor / mean)));
        }
        // Rough floors are not monotone: what counts is the worst from a grid on.
        for place in (1..floors.len()).rev() {
            floors[place - 1].1 = floors[place - 1].1.max(floors[place].1);
        }
        let slope = |points: &[(f64, f64)]| fit_line(points).map_or(f64::NAN, |line| line.slope);
        let dimension = points.dimension() as f64;
        let target = *self.target * if self.relative { family.first() } else { 1.0 };
        let needed = crossing(&floors, log(target));
        let power = if self.along_one_axis { 1.0 } else { dimension };
        let nodes = pow(needed, power);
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

/// The m at which a falling curve of (ln m, ln floor) crosses a level; infinite if it stays above,
/// not a number if it starts below.
fn crossing(floors: &[(f64, f64)], level: f64) -> f64 {
    match floors.iter().position(|(_, floor)| *floor <= level) {
        None => f64::INFINITY,
        Some(0) => f64::NAN,
        Some(place) => {
            let [(x0, y0), (x1, y1)] = [floors[place - 1], floors[place]];
            exp(x0 + (x1 - x0) * (y0 - level) / (y0 - y1))
        }
    }
}
