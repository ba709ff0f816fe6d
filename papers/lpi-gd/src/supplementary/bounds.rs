//! Comparisons of proven bounds with measured interpolation errors and suboptimalities.
//!
//! T1, T3, T5 and T6 refer to `SHEET.md`.

use harness_cell::ranges::{OpenFraction, Positive};
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use harness_numerics::kernels::norm;
use harness_numerics::random::uniform;
use libm::pow;
use serde::Deserialize;

use crate::bug;
use crate::experiments::grids::{grid, grids};
use crate::experiments::instance::Setting;
use crate::fast::interpolation::Grid;
use crate::fast::optimisers::{Method, Rule};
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
        let (order, degree) = (*self.smoothness, *self.degree);
        let factorial: f64 = (1..=degree).map(|k| k as f64).product();
        let radius = *self.dimension as f64 * grid.bandwidth();
        hoelder_constant(order, self.degree.size()) * pow(radius, order) / factorial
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
        let (dimension, margin) = (self.dimension.size(), *self.margin);
        let mut rng = cell.stream("loss")?;
        let field = Field::draw(&mut rng, *self.smoothness, COMPONENTS, dimension);
        rng = cell.stream("points")?;
        let count = self.samples.size() * dimension;
        let coordinates = (0..count).map(|_| uniform(&mut rng, margin, 1.0 - margin));
        let points = Points::new(dimension, coordinates.collect());
        let points = points.ok_or_else(|| bug("they are in the cube"))?;
        let power = |x: &[f64]| pow(x.iter().sum(), *self.degree as f64);
        let (mut over_bound, mut polynomial) = (0.0_f64, 0.0_f64);
        for (per_axis, grid) in self.grids().map_err(bug)? {
            cell.check_stop()?;
            let (nodes, bound) = (grid.nodes(), self.bound(&grid));
            let mut table = vec![0.0; COMPONENTS * nodes.count()];
            for (y, row) in nodes.iter().zip(table.chunks_exact_mut(COMPONENTS)) {
                field.evaluate(y, row);
            }
            let mut squares = 0.0;
            for x in points.iter() {
                let mut errors = [0.0; COMPONENTS];
                field.evaluate(x, &mut errors);
                let (mut lebesgue, mut remainder) = (0.0, power(x));
                grid.weights(x, |node, weight| {
                    lebesgue += weight.abs();
                    remainder -= weight * power(nodes.get(node));
                    let row = &table[node * COMPONENTS..(node + 1) * COMPONENTS];
                    for (error, value) in errors.iter_mut().zip(row) {
                        *error -= weight * value;
                    }
                });
                polynomial = polynomial.max(remainder.abs());
                for error in errors {
                    squares += error * error;
                    over_bound = over_bound.max(error.abs() / (lebesgue * bound));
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

/// Checks the bounds for inexact gradients along a run.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Bounds {
    per_axis: PerAxis,
    degree: Degree,
    /// Whether to use the bounds for exact gradients, as a control.
    #[serde(default)]
    errors_left_out: bool,
}

impl Experiment for Bounds {
    fn validate(&self) -> Result<(), AxisError> {
        grid("per-axis", self.per_axis.size(), 1, self.degree).map(|_| ())
    }

    /// Records the largest ratio of the suboptimality to its bound in the first 10σ steps.
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = &*cell.shared::<Setting>()?;
        let (size, dimension) = (self.per_axis.size(), instance.points.dimension());
        let grid = grid("per-axis", size, dimension, self.degree).map_err(bug)?;
        let weights = grid.mean_weights(&instance.points, &instance.weights);
        let (sum, _) = instance.surrogate(&grid.nodes(), &weights);
        let [smoothness, convexity] = instance.loss.constants();
        let condition = smoothness / convexity;
        let start = norm(&instance.mean.minimiser);
        // For the similar-triangles method, the inexact oracle has the constants 2L and μ/2.
        let inexact = [2.0 * smoothness, 0.5 * convexity];
        for (name, rule, constants) in [
            ("gd", Rule::Gd, [smoothness, convexity]),
            ("agd", Rule::Agd, [smoothness, convexity]),
            ("stm", Rule::Stm, inexact),
        ] {
            let mut method = Method::new(rule, constants, instance.mean.minimiser.len());
            let mut exact = instance.mean.minimiser.clone();
            let (mut error, mut worst) = (0.0_f64, 0.0_f64);
            while (method.steps as f64) < 10.0 * condition {
                cell.check_stop()?;
                method.step(|theta, out| {
                    sum.gradient(theta, out);
                    instance.mean.sum.gradient(theta, &mut exact);
                    let squares = exact.iter().zip(&*out).map(|(x, y)| (x - y) * (x - y));
                    error = error.max(squares.sum::<f64>().sqrt());
                });
                let error = if self.errors_left_out { 0.0 } else { error };
                let (t, square) = (method.steps as f64, error * error);
                let bound = match rule {
                    // Bound T6.
                    Rule::Stm => {
                        let [weight, factor] = method.weights;
                        let delta = square * (1.0 / convexity + 0.5 / smoothness);
                        0.5 * start * start / weight + delta * factor
                    }
                    // Bound T5.
                    Rule::Agd => {
                        let rate = (1.0 - 1.0 / condition.sqrt()).sqrt();
                        let remainder = pow(rate, t);
                        let added =
                            (2.0 / convexity).sqrt() * error * (1.0 - remainder) / (1.0 - rate);
                        pow(remainder * (2.0 * instance.initial_gap).sqrt() + added, 2.0)
                    }
                    // Bound T3.
                    _ => {
                        pow(1.0 - 1.0 / condition, t) * instance.initial_gap
                            + 0.5 * square / convexity
                    }
                };
                worst = worst.max(instance.mean.excess(method.iterate()) / bound);
            }
            cell.scalar(name, worst)?;
        }
        Ok(Outcome::Done)
    }
}
