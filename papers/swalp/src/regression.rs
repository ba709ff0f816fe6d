//! Convergence of the average on least squares.

use harness_cell::ranges::{AtLeastOne, BoundedInt, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::dense::solve_positive_definite;
use harness_numerics::kernels::{axpy, dot, inlined};
use harness_numerics::random::{standard_normal, uniform, uniform_below};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::descent::{Descent, LowPrecision, Mean, squared_distance};
use crate::rounding::{Grid, Rounder, Rounding, Spacing};

/// Least squares with a known minimiser.
#[derive(Clone, Debug)]
pub struct Regression {
    /// The inputs, an n × d row-major matrix.
    pub inputs: Vec<f64>,
    /// The targets y.
    pub targets: Vec<f64>,
    /// The least-squares solution w*.
    pub minimiser: Vec<f64>,
}

impl Regression {
    /// Draws inputs from N(0, 1)/√d, true weights uniformly from [−1, 1], and the standard
    /// deviation of the target noise uniformly from [0.05, 0.3]. Returns `None` if the inputs are
    /// rank-deficient.
    pub fn draw(rows: usize, dimension: usize, rng: &mut ChaCha8Rng) -> Option<Self> {
        let scale = 1.0 / (dimension as f64).sqrt();
        let inputs: Vec<f64> = (0..rows * dimension)
            .map(|_| scale * standard_normal(rng))
            .collect();
        let truth: Vec<f64> = (0..dimension).map(|_| uniform(rng, -1.0, 1.0)).collect();
        let noise = uniform(rng, 0.05, 0.3);
        let targets: Vec<f64> = inputs
            .chunks_exact(dimension)
            .map(|row| dot(row, &truth) + noise * standard_normal(rng))
            .collect();
        Self::solve(inputs, targets)
    }

    /// Solves the normal equations. Returns `None` if the inputs are rank-deficient.
    pub fn solve(inputs: Vec<f64>, targets: Vec<f64>) -> Option<Self> {
        let dimension = inputs.len().checked_div(targets.len())?;
        let mut gram = vec![0.0; dimension * dimension];
        let mut minimiser = vec![0.0; dimension];
        for (row, target) in inputs.chunks_exact(dimension).zip(&targets) {
            for (entry, sums) in row.iter().zip(gram.chunks_exact_mut(dimension)) {
                axpy(*entry, row, sums);
            }
            axpy(*target, row, &mut minimiser);
        }
        solve_positive_definite(&gram, &mut minimiser).then_some(Self {
            inputs,
            targets,
            minimiser,
        })
    }
}

/// An SGD update with g̃ = x(xᵀw − y) for one row, sampled with replacement.
#[derive(Clone, Debug)]
pub struct SampleDescent<'a> {
    /// The dataset.
    pub data: &'a Regression,
    /// The step size α.
    pub step_size: f64,
    /// The generator that samples rows.
    pub order: ChaCha8Rng,
}

impl Descent for SampleDescent<'_> {
    #[expect(
        clippy::inline_always,
        reason = "must be inlined into the loop over steps"
    )]
    #[inline(always)]
    fn descend(&mut self, weights: &mut [f64]) {
        let row = uniform_below(&mut self.order, self.data.targets.len() as u32) as usize;
        let dimension = weights.len();
        let input = &self.data.inputs[row * dimension..(row + 1) * dimension];
        let residual = inlined::dot(input, weights) - self.data.targets[row];
        inlined::axpy(-self.step_size * residual, input, weights);
    }
}

/// The estimate that a regression run evaluates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Evaluated {
    Average,
    Iterate,
    /// The average, itself rounded to the grid after each step.
    CoarseAverage,
}

/// A set-up with two chains of single-sample SGD, whose weights have `word-length` bits. The
/// low-precision average doubles the cost, so it is computed only if `COARSE` is set.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Chains<const COARSE: bool> {
    rows: AtLeastOne,
    dimension: BoundedInt<1, 1000>,
    word_length: BoundedInt<2, 32>,
    spacing: Spacing,
    rounding: Rounding,
    step_size: Positive,
    averaged_steps: BoundedInt<100, 1_000_000_000>,
}

/// The squared distances from w*.
pub(crate) struct RegressionCurves {
    /// That of the nearest grid point.
    grid_point: f64,
    /// Each checkpoint, with those of the average, the iterate and the low-precision average.
    curves: Vec<(u64, [f64; 3])>,
}

impl<const COARSE: bool> Chains<COARSE> {
    /// Runs one of the two chains, and adds half of its squared distances to `curves`.
    fn add_chain(
        &self,
        setup: &Setup<'_, '_>,
        data: &Regression,
        grid: Grid,
        chain: &str,
        curves: &mut [(u64, [f64; 3])],
    ) -> Result<(), CellError> {
        let d = self.dimension.size();
        let rng = setup.substream("rounding", chain)?;
        let mut sgd = LowPrecision {
            descent: SampleDescent {
                data,
                step_size: *self.step_size,
                order: setup.substream("order", chain)?,
            },
            weights: vec![0.0; d],
            grid,
            rounder: Rounder::new(self.rounding, rng),
        };
        let warm_up = (20.0 * d as f64 * 0.5 / *self.step_size).round() as u64;
        sgd.steps(warm_up, |_| {});

        let rng = setup.substream("rounding", &format!("average {chain}"))?;
        let mut rounder = Rounder::new(self.rounding, rng);
        let mut average = Mean::new(d);
        let mut coarse = vec![0.0; d];
        let mut done = 0;
        for (checkpoint, distances) in curves {
            sgd.steps(
                *checkpoint - done,
                #[inline(always)]
                |weights| {
                    let count = average.add(weights);
                    if COARSE {
                        let step = 1.0 / count;
                        for (coarse, weight) in coarse.iter_mut().zip(weights) {
                            *coarse += step * (weight - *coarse);
                        }
                        rounder.onto_grid(&grid, &mut coarse);
                    }
                },
            );
            done = *checkpoint;

            let estimates = [&average.value(), &sgd.weights, &coarse];
            for (distance, weights) in distances.iter_mut().zip(estimates) {
                *distance += 0.5 * squared_distance(weights, &data.minimiser);
            }
        }
        Ok(())
    }
}

impl<const COARSE: bool> Shared for Chains<COARSE> {
    const STREAMS: &'static [&'static str] = &["instance", "order", "rounding"];
    type Made = RegressionCurves;

    fn validate(&self) -> Result<(), AxisError> {
        if *self.step_size > 1.0 {
            let message = "a step above 1 may diverge: the rows have length about 1";
            return Err(AxisError::invalid("step-size", message));
        }
        if self.rows.size() < self.dimension.size() {
            return Err(AxisError::invalid(
                "rows",
                "fewer than `dimension` have no minimiser",
            ));
        }
        Ok(())
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<RegressionCurves, CellError> {
        let d = self.dimension.size();
        let data = Regression::draw(self.rows.size(), d, &mut setup.stream("instance")?)
            .ok_or_else(|| CellError::Bug("the inputs do not have full rank".to_owned()))?;
        let grid = Grid::word(self.spacing.0, self.word_length.get() as u32);

        // Checkpoints from T/100 to T, four per decade.
        let last = self.averaged_steps.get() as f64;
        let checkpoint =
            |index: u32| (last * libm::pow(10.0, f64::from(index) / 4.0 - 2.0)).round();
        let mut curves: Vec<_> = (0..9)
            .map(|index| (checkpoint(index) as u64, [0.0; 3]))
            .collect();
        for chain in ["0", "1"] {
            self.add_chain(setup, &data, grid, chain, &mut curves)?;
        }

        let nearest: Vec<f64> = data.minimiser.iter().map(|w| grid.nearest(*w)).collect();
        Ok(RegressionCurves {
            grid_point: squared_distance(&nearest, &data.minimiser),
            curves,
        })
    }

    fn bytes(distances: &RegressionCurves) -> usize {
        size_of_val(distances.curves.as_slice())
    }
}

/// Records the distance from the solution during a run (E1).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct LeastSquares {
    estimate: Evaluated,
}

impl Experiment for LeastSquares {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let shared = match self.estimate {
            Evaluated::CoarseAverage => cell.shared::<Chains<true>>()?,
            Evaluated::Average | Evaluated::Iterate => cell.shared::<Chains<false>>()?,
        };

        let RegressionCurves { grid_point, curves } = &*shared;
        for (checkpoint, distances) in curves {
            let distance = distances[self.estimate as usize];
            let metrics = [
                ("distance", distance),
                // Relative to the squared distance of the grid point nearest to the solution.
                ("against-grid", distance / grid_point),
                ("grid-point", *grid_point),
            ];
            cell.at(*checkpoint, &metrics)?;
        }
        Ok(Outcome::Done)
    }
}
