//! Linear regression with the maximum or mean absolute error, compared at equal simulated time.

use std::array::from_fn;

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::kernels::{
    axpy, matrix_vector, norm, squared_norm, transposed_vector, vectorised_call,
};
use harness_numerics::normal::normal_vector;
use harness_numerics::products::{View, add_product};
use harness_numerics::spectrum::symmetric_eigenvalues;
use rand::Rng;
use serde::Deserialize;

use crate::noise::fill_normal;
use crate::pprs::{Momentum, Objective, Plan as PprsParameters, Pprs, sweep_ticks};
use crate::subgradients::{argmax, sign};

/// The aggregate of the absolute errors |Aθ − b|.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Error {
    /// The maximum.
    Largest,
    /// The mean.
    Mean,
}

/// One number for each of 16 rows processed together.
type Lanes = [f64; 16];

/// A regression problem with random unit-norm rows and b = Aθ*, where ‖θ*‖ = 1. Its minimum is 0.
#[derive(Clone, Debug)]
pub struct Regression {
    error: Error,
    /// The row-major matrix A.
    matrix: Vec<f64>,
    /// A copy of A in zero-padded blocks of 16 rows by 8 columns.
    blocks: Vec<[Lanes; 8]>,
    /// θ, zero-padded to match.
    point: Vec<[f64; 8]>,
    /// The targets b.
    targets: Vec<f64>,
    /// The solution θ*.
    pub solution: Vec<f64>,
    /// Aθ − b, zero-padded to match.
    residuals: Vec<f64>,
    /// |Aθ − b|.
    absolute_residuals: Vec<f64>,
    /// Aᵀ times the signs of Aθ − b.
    product: Vec<f64>,
}

impl Regression {
    /// Draws a random problem of the given shape.
    pub fn draw(error: Error, rows: usize, columns: usize, rng: &mut impl Rng) -> Self {
        let mut matrix = normal_vector(rng, 1.0, rows * columns);
        let mut solution = normal_vector(rng, 1.0, columns);
        for vector in matrix.chunks_exact_mut(columns).chain([&mut solution[..]]) {
            let length = norm(vector);
            for entry in &mut *vector {
                *entry /= length;
            }
        }
        let mut targets = vec![0.0; rows];
        matrix_vector(&matrix, &solution, &mut targets);

        let column_blocks = columns.div_ceil(8);
        let mut blocks = vec![[Lanes::default(); 8]; rows.div_ceil(16) * column_blocks];
        for (index, entry) in matrix.iter().enumerate() {
            let (row, column) = (index / columns, index % columns);
            blocks[row / 16 * column_blocks + column / 8][column % 8][row % 16] = *entry;
        }

        Self {
            error,
            matrix,
            blocks,
            point: vec![[0.0; 8]; column_blocks],
            targets,
            solution,
            residuals: vec![0.0; rows.next_multiple_of(16)],
            absolute_residuals: vec![0.0; rows],
            product: vec![0.0; columns],
        }
    }

    /// Returns the Lipschitz constant L.
    fn lipschitz(&self) -> Result<f64, CellError> {
        if self.error == Error::Largest {
            return Ok(1.0);
        }

        let (rows, columns) = (self.targets.len(), self.solution.len());
        let mut gram = vec![0.0; columns * columns];
        let transposed = View::transposed(&self.matrix, columns);
        add_product(transposed, &self.matrix, rows, columns, &mut gram);
        let eigenvalues = symmetric_eigenvalues(&gram, columns)
            .map_err(|error| CellError::Bug(error.to_string()))?;
        Ok((eigenvalues[columns - 1] / rows as f64).sqrt())
    }

    fn evaluate(&mut self, point: &[f64]) {
        self.point.as_flattened_mut()[..point.len()].copy_from_slice(point);
        vectorised_call(
            #[inline(always)]
            || {
                let blocks = self.blocks.chunks_exact(self.point.len());
                for (products, blocks) in self.residuals.as_chunks_mut().0.iter_mut().zip(blocks) {
                    *products = dots(blocks, &self.point);
                }
                let targets = self.targets.iter().zip(&mut self.absolute_residuals);
                for (residual, (target, absolute)) in self.residuals.iter_mut().zip(targets) {
                    *residual -= target;
                    *absolute = residual.abs();
                }
            },
        );
    }

    /// Returns the objective value f.
    pub fn value(&mut self, point: &[f64]) -> f64 {
        self.evaluate(point);
        match self.error {
            Error::Largest => self.absolute_residuals[argmax(&self.absolute_residuals)],
            Error::Mean => {
                self.absolute_residuals.iter().sum::<f64>() / self.absolute_residuals.len() as f64
            }
        }
    }

    /// Computes sum ← sum + weight · g at the last evaluated point.
    fn add_last_subgradient(&mut self, weight: f64, sum: &mut [f64]) {
        if self.error == Error::Largest {
            let worst = argmax(&self.absolute_residuals);
            let row = &self.matrix[worst * sum.len()..][..sum.len()];
            axpy(weight * sign(self.residuals[worst]), row, sum);
        } else {
            let signs = &mut self.residuals[..self.absolute_residuals.len()];
            for residual in &mut *signs {
                *residual = sign(*residual);
            }
            transposed_vector(&self.matrix, signs, &mut self.product);
            axpy(
                weight / self.absolute_residuals.len() as f64,
                &self.product,
                sum,
            );
        }
    }
}

/// Returns the dot products of 16 rows with θ, each using eight partial sums as in `matrix_vector`.
#[expect(clippy::inline_always, reason = "must be inlined into vectorised code")]
#[inline(always)]
fn dots(blocks: &[[Lanes; 8]], point: &[[f64; 8]]) -> Lanes {
    let mut pairs = [Lanes::default(); 4];
    for (k, pair) in pairs.iter_mut().enumerate() {
        let [mut even, mut odd] = [Lanes::default(); 2];
        for (block, x) in blocks.iter().zip(point) {
            even = from_fn(|row| even[row] + block[2 * k][row] * x[2 * k]);
            odd = from_fn(|row| odd[row] + block[2 * k + 1][row] * x[2 * k + 1]);
        }
        *pair = from_fn(|row| even[row] + odd[row]);
    }
    from_fn(|row| (pairs[0][row] + pairs[1][row]) + (pairs[2][row] + pairs[3][row]))
}

impl Objective for Regression {
    fn add_subgradient(&mut self, point: &[f64], weight: f64, sum: &mut [f64]) {
        self.evaluate(point);
        self.add_last_subgradient(weight, sum);
    }
}

/// Measures the error after a budget of ticks, with the best step size from a grid.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct EqualTimeComparison {
    error: Error,
    rows: BoundedInt<1, 10_000>,
    dimension: BoundedInt<1, 1000>,
    stages: BoundedInt<1, 100_000>,
    budget: BoundedInt<2, 1_000_000_000>,
    method: Method,
    /// If set, all methods get the same search over step sizes instead of their own small grids.
    /// The search halves its spacing this many times.
    refinements: Option<BoundedInt<1, 10>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    Pprs,
    /// PPRS with γ = 0.
    Unsmoothed,
    Subgradient,
    Nag,
    /// The subgradient method with the Polyak step size, which uses the known minimum.
    Polyak,
}

/// Checks that one sweep of `points` points fits in the budget.
pub(crate) fn check_budget(budget: u64, points: u64, stages: u64) -> Result<(), AxisError> {
    let min = sweep_ticks(points, stages);
    if budget >= min {
        return Ok(());
    }
    let message =
        format!("{budget} is too small: one sweep takes {min} ticks with this value of `stages`");
    Err(AxisError::invalid("budget", message))
}

impl Experiment for EqualTimeComparison {
    fn validate(&self) -> Result<(), AxisError> {
        // The shortest sweep of PPRS has two points.
        check_budget(*self.budget, 2, *self.stages)
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (rows, dimension) = (self.rows.size(), self.dimension.size());
        let mut f = Regression::draw(self.error, rows, dimension, &mut cell.stream("instance")?);
        let lipschitz = f.lipschitz()?;
        let mut plan = PprsParameters::within(*self.budget, *self.stages, dimension, lipschitz);
        if self.method != Method::Pprs {
            plan.copies = 0;
        }

        // With one point per sweep, more sweeps fit in the budget.
        let sweeps = *self.budget / sweep_ticks(1, *self.stages);
        let total = lipschitz * sweeps as f64;
        let (factors, momentum): (&[f64], _) = match self.method {
            Method::Pprs | Method::Unsmoothed => (&[1.0, 3.0, 10.0], Momentum::GROWING),
            Method::Subgradient => {
                plan.sweeps = sweeps;
                plan.step_size = (sweeps as f64).sqrt() / total;
                (&[0.03, 0.1, 0.3, 1.0, 3.0], Momentum::Constant(0.0))
            }
            Method::Nag => {
                plan.sweeps = sweeps;
                plan.step_size = 1.0 / total;
                (&[0.1, 0.3, 1.0, 3.0, 10.0], Momentum::GROWING)
            }
            Method::Polyak => (&[], Momentum::Constant(0.0)),
        };

        let error = match (self.method, self.refinements) {
            (Method::Polyak, _) => polyak(&mut f, sweeps, cell)?,
            (_, Some(refinements)) => {
                let (factor, error) = search_factor(*refinements, |factor| {
                    let [last, mean] = tune_step_size(&mut f, plan, &[factor], momentum, cell)?;
                    Ok(last.min(mean))
                })?;
                cell.scalar("step-factor", factor)?;
                error
            }
            (method, None) => {
                let [last, mean] = tune_step_size(&mut f, plan, factors, momentum, cell)?;
                let is_baseline = matches!(method, Method::Subgradient | Method::Nag);
                if is_baseline { last.min(mean) } else { last }
            }
        };

        let initial_error = f.value(&vec![0.0; dimension]);
        cell.scalars(&[("error", error), ("share-left", error / initial_error)])?;
        Ok(Outcome::Done)
    }
}

/// Returns the multiple of a method's nominal step size with the lowest error, and that error.
///
/// The best multiple varies a hundredfold with the method and the depth, so a uniformly fine grid
/// would be costly. The search tries half decades from 0.001 to 32. Each refinement then tries the
/// winner's two neighbours at half the previous spacing.
fn search_factor(
    refinements: u64,
    mut error_with: impl FnMut(f64) -> Result<f64, CellError>,
) -> Result<(f64, f64), CellError> {
    let mut spacing = 0.5;
    let mut exponents: Vec<f64> = (-6..=3).map(|index| f64::from(index) * spacing).collect();
    let mut best_exponent = 0.0;
    let mut lowest_error = f64::INFINITY;

    for _ in 0..=refinements {
        for exponent in exponents {
            let error = error_with(libm::exp10(exponent))?;
            if error < lowest_error {
                best_exponent = exponent;
                lowest_error = error;
            }
        }
        spacing /= 2.0;
        exponents = vec![best_exponent - spacing, best_exponent + spacing];
    }
    Ok((libm::exp10(best_exponent), lowest_error))
}

/// Returns the errors of the last and the averaged iterate, each with its best step size.
fn tune_step_size(
    f: &mut Regression,
    plan: PprsParameters,
    factors: &[f64],
    momentum: Momentum,
    cell: &CellContext<'_>,
) -> Result<[f64; 2], CellError> {
    let start = vec![0.0; f.solution.len()];
    let mut runs: Vec<_> = factors
        .iter()
        .map(|factor| {
            let run = Pprs::new(&start, factor * plan.step_size, plan.radius, momentum);
            (run, start.clone())
        })
        .collect();

    let mut rng = cell.stream("noise")?;
    let mut noise = vec![0.0; plan.copies as usize * start.len()];
    for _ in 0..plan.sweeps {
        cell.check_stop()?;
        fill_normal(&mut rng, &mut noise);
        for (run, mean) in &mut runs {
            axpy(1.0 / plan.sweeps as f64, run.point(), mean);
            run.step(f, &noise);
        }
    }

    let mut last_error = f64::INFINITY;
    let mut mean_error = f64::INFINITY;
    for (run, mean) in &runs {
        last_error = last_error.min(f.value(run.point()));
        mean_error = mean_error.min(f.value(mean));
    }
    Ok([last_error, mean_error])
}

/// Returns the minimum error of the subgradient method with Polyak steps (f(θ) − f*)/‖g‖², using f*
/// = 0.
fn polyak(f: &mut Regression, sweeps: u64, cell: &CellContext<'_>) -> Result<f64, CellError> {
    let mut point = vec![0.0; f.solution.len()];
    let mut gradient = point.clone();
    let mut min = f64::INFINITY;
    for _ in 0..sweeps {
        cell.check_stop()?;
        let value = f.value(&point);
        min = min.min(value);

        gradient.fill(0.0);
        f.add_last_subgradient(1.0, &mut gradient);
        // At the minimum both are 0.
        let step_size = value / squared_norm(&gradient).max(f64::MIN_POSITIVE);
        axpy(-step_size, &gradient, &mut point);
    }
    Ok(min.min(f.value(&point)))
}
