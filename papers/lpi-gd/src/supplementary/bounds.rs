//! Comparisons of proven bounds with measured interpolation errors and suboptimalities.
//!
//! T1, T3, T5 and T6 refer to `SHEET.md`.

use harness_cell::ranges::{OpenFraction, Positive};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::kernels::norm;
use harness_numerics::random::uniform;
use libm::pow;
use serde::Deserialize;

use crate::bug;
use crate::experiments::grids::{grid, grids};
use crate::experiments::instance::Instance;
use crate::experiments::setting::Setting;
use crate::extremes::max_or_nan;
use crate::fast::interpolation::Grid;
use crate::fast::optimisers::{Method, Rule};
use crate::problems::axes::{Degree, Dimension, PerAxis, Samples};
use crate::problems::field::{Field, hoelder_constant};
use crate::problems::logistic::Sum;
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

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = &*cell.shared::<Setting>()?;
        let dimension = instance.points.dimension();
        let grid = grid("per-axis", self.per_axis.size(), dimension, self.degree).map_err(bug)?;
        let weights = grid.mean_weights(&instance.points, &instance.weights);
        let (sum, _) = instance.surrogate(&grid.nodes(), &weights);

        for (name, rule) in [("gd", Rule::Gd), ("agd", Rule::Agd), ("stm", Rule::Stm)] {
            cell.scalar(name, self.worst_ratio(rule, &sum, instance, cell)?)?;
        }
        Ok(Outcome::Done)
    }
}

impl Bounds {
    /// Returns the largest ratio of the suboptimality to its bound in the first 10σ steps on `sum`.
    fn worst_ratio(
        &self,
        rule: Rule,
        sum: &Sum,
        instance: &Instance,
        cell: &CellContext<'_>,
    ) -> Result<f64, CellError> {
        let [l, mu] = instance.loss.constants();
        let sigma = l / mu;
        // For the similar-triangles method, the inexact oracle has the constants 2L and μ/2.
        let constants = if rule == Rule::Stm {
            [2.0 * l, 0.5 * mu]
        } else {
            [l, mu]
        };
        let parameters = instance.mean.minimiser.len();
        let mut method = Method::new(rule, constants, parameters);

        let mut exact = vec![0.0; parameters];
        let mut max_error = 0.0_f64;
        let mut worst = 0.0_f64;
        while (method.steps as f64) < 10.0 * sigma {
            cell.check_stop()?;
            method.step(|theta, out| {
                sum.gradient(theta, out);
                instance.mean.sum.gradient(theta, &mut exact);
                let squares = exact.iter().zip(&*out).map(|(x, y)| (x - y) * (x - y));
                max_error = max_or_nan(max_error, squares.sum::<f64>().sqrt());
            });

            let error = if self.errors_left_out { 0.0 } else { max_error };
            let bound = suboptimality_bound(rule, &method, error, instance);
            worst = max_or_nan(worst, instance.mean.excess(method.iterate()) / bound);
        }
        Ok(worst)
    }
}

/// Returns the bound on a method's current suboptimality, if no gradient was off by more than `error`.
fn suboptimality_bound(rule: Rule, method: &Method, error: f64, instance: &Instance) -> f64 {
    let [l, mu] = instance.loss.constants();
    let sigma = l / mu;
    let t = method.steps as f64;
    let squared_error = error * error;

    match rule {
        // Bound T6.
        Rule::Stm => {
            let [weight, factor] = method.weights;
            let distance = norm(&instance.mean.minimiser);
            let delta = squared_error * (1.0 / mu + 0.5 / l);
            0.5 * distance * distance / weight + delta * factor
        }
        // Bound T5.
        Rule::Agd => {
            let rate = (1.0 - 1.0 / sigma.sqrt()).sqrt();
            let remainder = pow(rate, t);
            let added = (2.0 / mu).sqrt() * error * (1.0 - remainder) / (1.0 - rate);
            pow(remainder * (2.0 * instance.initial_gap).sqrt() + added, 2.0)
        }
        // Bound T3.
        _ => pow(1.0 - 1.0 / sigma, t) * instance.initial_gap + 0.5 * squared_error / mu,
    }
}
