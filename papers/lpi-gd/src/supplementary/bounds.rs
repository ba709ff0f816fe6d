//! The measured interpolation error, and its proven bound T1 of `SHEET.md`.

use harness_cell::ranges::{OpenFraction, Positive};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::random::uniform;
use libm::pow;
use serde::Deserialize;

use crate::bug;
use crate::experiments::grids::grids;
use crate::extremes::max_or_nan;
use crate::fast::interpolation::Grid;
use crate::problems::axes::{Degree, Dimension, PerAxis, Samples};
use crate::problems::field::{Field, hoelder_constant};
use crate::problems::points::Points;

/// Measures the pointwise interpolation error against m.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Errors {
    smoothness: Positive,
    dimension: Dimension,
    degree: Degree,
    coarsest: PerAxis,
    ratio: Positive,
    finest: PerAxis,
    samples: Samples,
    /// The distance between the points and each end of an axis.
    margin: OpenFraction,
}

/// The number of components of the field.
const COMPONENTS: usize = 8;

impl Errors {
    fn grids(&self) -> Result<Vec<(u64, Grid)>, AxisError> {
        let ends = [self.coarsest, self.finest];
        grids(ends, *self.ratio, self.dimension.size(), self.degree)
    }

    /// Returns the bound T1 without the Lebesgue constant: L₂ (dh)^η/l!, for the Hölder constant
    /// L₂.
    fn bound(&self, grid: &Grid) -> f64 {
        let order = *self.smoothness;
        let factorial: f64 = (1..=*self.degree).map(|k| k as f64).product();
        let radius = *self.dimension as f64 * grid.bandwidth();
        hoelder_constant(order, self.degree.size()) * pow(radius, order) / factorial
    }

    fn draw_points(&self, cell: &CellContext<'_>) -> Result<Points, CellError> {
        let mut rng = cell.stream("points")?;
        let dimension = self.dimension.size();
        let coordinates = (0..self.samples.size() * dimension)
            .map(|_| uniform(&mut rng, *self.margin, 1.0 - *self.margin))
            .collect();
        Points::new(dimension, coordinates).ok_or_else(|| bug("they are in the cube"))
    }
}

impl Experiment for Errors {
    fn validate(&self) -> Result<(), AxisError> {
        if *self.margin >= 0.5 {
            return Err(AxisError::invalid("margin", "it leaves no points"));
        }
        self.grids().map(|_| ())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let rng = &mut cell.stream("loss")?;
        let field = Field::draw(rng, *self.smoothness, COMPONENTS, self.dimension.size());
        let points = self.draw_points(cell)?;
        let power = |x: &[f64]| pow(x.iter().sum(), *self.degree as f64);

        let mut over_bound = 0.0_f64;
        let mut polynomial = 0.0_f64;
        for (per_axis, grid) in self.grids().map_err(bug)? {
            cell.check_stop()?;
            let nodes = grid.nodes();
            let bound = self.bound(&grid);
            let mut table = vec![0.0; COMPONENTS * nodes.count()];
            for (y, row) in nodes.iter().zip(table.chunks_exact_mut(COMPONENTS)) {
                field.evaluate(y, row);
            }

            let mut squares = 0.0;
            for x in points.iter() {
                let mut errors = [0.0; COMPONENTS];
                field.evaluate(x, &mut errors);
                let mut lebesgue = 0.0;
                let mut remainder = power(x);
                grid.weights(x, |node, weight| {
                    lebesgue += weight.abs();
                    remainder -= weight * power(nodes.get(node));
                    let row = &table[node * COMPONENTS..(node + 1) * COMPONENTS];
                    for (error, value) in errors.iter_mut().zip(row) {
                        *error -= weight * value;
                    }
                });

                polynomial = max_or_nan(polynomial, remainder.abs());
                for error in errors {
                    squares += error * error;
                    over_bound = max_or_nan(over_bound, error.abs() / (lebesgue * bound));
                }
            }

            let mean = squares / (points.count() * COMPONENTS) as f64;
            cell.at(per_axis, &[("error", mean.sqrt())])?;
        }

        // `polynomial` is the largest error on a polynomial of degree l, which should be exact.
        cell.scalars(&[("over-bound", over_bound), ("polynomial", polynomial)])?;
        Ok(Outcome::Done)
    }
}
