//! The time that each method needs from the raw samples to one accuracy, which `--time` measures.
//!
//! All methods share the vectorised features, gradient and Nesterov step. They differ in the points whose gradients make
//! up a step, and each pays for preparing those points.

use std::iter::successors;

use harness_cell::ranges::{AtLeastOne, NonNegative, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::newton::Smooth;
use harness_numerics::random::shuffle;
use kit_linalg::symmetric_eigen;
use kit_optimisers::{Average, Nesterov};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::bug;
use crate::experiments::instance::Instance;
use crate::experiments::race::MAX_FLOOR;
use crate::experiments::setting::Setting;
use crate::fast::interpolation::Grid;
use crate::problems::axes::Degree;
use crate::problems::logistic::{Logistic, Sum};
use crate::problems::points::Points;

/// SGD's batch size. It is the gradient's block, so a sample costs SGD no more than it costs the other methods.
const BATCH: usize = 256;
/// The number of nodes per axis at which the search for a grid stops.
const MAX_PER_AXIS: usize = 4096;
/// The number of samples from which the curvature is estimated.
const CURVATURE_SAMPLES: usize = 1000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Name {
    LpiGd,
    Agd,
    Sgd,
}

/// Runs one method until its suboptimality first reaches the target.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct RunningTime {
    method: Name,
    /// The target accuracy ε.
    target: Positive,
    /// The step size, in units of the inverse [`curvature`].
    step_size: Positive,
    momentum: Option<NonNegative>,
    degree: Option<Degree>,
    /// The number of steps after which the method is stopped.
    max_steps: AtLeastOne,
}

/// The source of a method's gradients.
enum Oracle<'a> {
    /// One weighted sum, over the nodes or over all samples, and its number of terms.
    Full(Sum, usize),
    Batches(Box<Batches<'a>>),
}

/// Fixed batches of the samples, in a new order in each epoch. A batch's features are computed at its first use.
struct Batches<'a> {
    loss: &'a Logistic,
    points: &'a Points,
    sums: Vec<Option<Sum>>,
    /// The batches that this epoch has not used yet.
    remaining: Vec<usize>,
    rng: ChaCha8Rng,
}

fn weighted_sum(loss: &Logistic, points: &Points, weights: &[f64]) -> Sum {
    loss.sum(&loss.rows(points), weights)
}

/// Estimates the Hessian's largest eigenvalue at θ = 0, where the logistic loss curves most. The bound L is looser in some
/// replicates than in others, so a tuned step size in units of 1/L would diverge in some.
fn curvature(instance: &Instance) -> Result<f64, CellError> {
    let count = instance.points.count().min(CURVATURE_SAMPLES);
    let points = instance.points.select(0..count);
    let mut sum = weighted_sum(&instance.loss, &points, &points.equal_weights());

    let width = instance.mean.minimiser.len();
    let mut hessian = vec![0.0; width * width];
    Smooth::hessian(&mut sum, &vec![0.0; width], &mut hessian);
    Ok(symmetric_eigen(&hessian, width).map_err(bug)?.values[width - 1])
}

impl Oracle<'_> {
    /// Writes the next gradient at θ to `out`, and returns its number of oracle calls.
    fn gradient(&mut self, theta: &[f64], out: &mut [f64]) -> usize {
        let (sum, calls) = match self {
            Self::Full(sum, calls) => (&*sum, *calls),
            Self::Batches(batches) => batches.next_batch(),
        };
        sum.gradient(theta, out);
        calls
    }
}

impl Batches<'_> {
    /// Returns the next batch and its size. The sizes differ by at most one, so that all samples count alike.
    fn next_batch(&mut self) -> (&Sum, usize) {
        let (count, samples) = (self.sums.len(), self.points.count());
        if self.remaining.is_empty() {
            self.remaining.extend(0..count);
            shuffle(&mut self.rng, &mut self.remaining);
        }
        let index = self.remaining.pop().unwrap_or_default();
        let range = index * samples / count..(index + 1) * samples / count;

        let size = range.len();
        let sum = self.sums[index].get_or_insert_with(|| {
            let points = self.points.select(range);
            weighted_sum(self.loss, &points, &points.equal_weights())
        });
        (sum, size)
    }
}

impl RunningTime {
    /// Returns the coarsest of a geometric series of grids whose error floor allows the target. It is chosen in hindsight,
    /// like the step sizes, so the search is not timed.
    fn coarsest_grid(&self, instance: &Instance) -> Result<Option<Grid>, CellError> {
        let degree = self.degree.map_or(1, Degree::size);
        let (points, weights) = (&instance.points, &instance.weights);
        let sizes = successors(Some(degree + 2), |m| Some(m + m / 2));
        for per_axis in sizes.take_while(|m| *m <= MAX_PER_AXIS) {
            let grid = Grid::new(per_axis, points.dimension(), degree).map_err(bug)?;
            let omega = instance.interpolated.of(&grid, points, weights);
            if instance.is_floor_within(MAX_FLOOR * *self.target, &grid.nodes(), &omega) {
                return Ok(Some(grid));
            }
        }
        Ok(None)
    }

    /// Prepares the method's gradients; `None` if no grid is fine enough.
    fn oracle<'a>(
        &self,
        instance: &'a Instance,
        cell: &CellContext<'_>,
    ) -> Result<Option<Oracle<'a>>, CellError> {
        let (loss, points, weights) = (&instance.loss, &instance.points, &instance.weights);
        let full = |points: &Points, weights: &[f64]| {
            Oracle::Full(weighted_sum(loss, points, weights), points.count())
        };

        Ok(match self.method {
            Name::LpiGd => self.coarsest_grid(instance)?.map(|grid| {
                cell.timed(|| full(&grid.nodes(), &grid.mean_weights(points, weights)))
            }),
            Name::Agd => Some(cell.timed(|| full(points, weights))),
            Name::Sgd => {
                let rng = cell.substream("draws", "batches")?;
                Some(cell.timed(|| {
                    Oracle::Batches(Box::new(Batches {
                        loss,
                        points,
                        sums: vec![None; points.count().div_ceil(BATCH)],
                        remaining: Vec::new(),
                        rng,
                    }))
                }))
            }
        })
    }
}

impl Experiment for RunningTime {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = &*cell.shared::<Setting>()?;
        let step_size = *self.step_size / curvature(instance)?;
        let Some(mut oracle) = self.oracle(instance, cell)? else {
            return Err(bug("no grid is fine enough for this target"));
        };
        let momentum = self.momentum.map_or(0.0, |momentum| *momentum);
        let is_stochastic = self.method == Name::Sgd;

        let mut query = vec![0.0; instance.mean.minimiser.len()];
        let mut gradient = query.clone();
        let mut nesterov = Nesterov::new(&query);
        let mut average = Average::new(query.len());
        let (mut steps, mut calls) = (0, 0);
        let outcome = loop {
            cell.check_stop()?;
            steps += 1;
            cell.timed(|| {
                calls += oracle.gradient(&query, &mut gradient) as u64;
                nesterov.step(step_size, momentum, &mut query, &gradient);
                if is_stochastic {
                    average.add(&nesterov.point, steps as f64);
                }
            });

            let theta = if is_stochastic {
                &average.mean
            } else {
                &nesterov.point
            };
            if instance.mean.is_within(*self.target, theta) {
                break Outcome::Converged { step: steps };
            } else if steps == *self.max_steps {
                break Outcome::OutOfBudget { step: steps };
            }
        };

        cell.scalars(&[("calls", calls as f64), ("iterations", steps as f64)])?;
        Ok(outcome)
    }
}
