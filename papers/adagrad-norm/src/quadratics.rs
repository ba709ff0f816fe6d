//! Linear regression, and the steps that it takes to reach a tolerance.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_cell::ranges::{BoundedInt, Fraction, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::kernels::inlined::{axpy, dot, matrix_vector};
use harness_numerics::normal::normal_vector;
use harness_numerics::products::{View, add_product};
use harness_numerics::random::select_front;
use harness_numerics::spectrum::symmetric_eigenvalues;
use libm::exp2;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::landscapes::{multiply, normals};
use crate::methods::{Descent, Facts, Method, Problem, Run, Seen};
use crate::noisy::{bound_fractions, reject_methods};

/// Σ λᵢxᵢ²/2 with exact gradients.
#[derive(Clone, Debug)]
pub struct Diagonal {
    /// The eigenvalues λ.
    pub eigenvalues: Vec<f64>,
    /// The initial point x₀.
    pub start: Vec<f64>,
}

impl Problem for Diagonal {
    fn start(&self) -> Vec<f64> {
        self.start.clone()
    }

    #[inline(always)]
    fn sample(&mut self, _step: u64, point: &[f64], gradient: &mut [f64]) -> Seen {
        for ((g, x), eigenvalue) in gradient.iter_mut().zip(point).zip(&self.eigenvalues) {
            *g = eigenvalue * x;
        }
        let square = dot(gradient, gradient);
        Seen {
            square,
            exact: Some([0.5 * dot(gradient, point), square]),
        }
    }
}

/// ‖Ax − y‖²/(2m) with the gradient of a fifth of the rows, drawn without replacement at every step.
/// The point is the residual r = Ax − y, so a step along G changes it by AG.
#[derive(Clone, Debug)]
pub struct MiniBatch<'a> {
    /// The Gram matrix `AAᵀ`.
    pub products: &'a [f64],
    /// The initial residual −y.
    pub residual: &'a [f64],
    /// The generator that samples mini-batches.
    pub random: ChaCha8Rng,
    /// A permutation of the row indices, with the current batch first.
    pub order: Vec<u32>,
    /// A buffer for `AAᵀr`.
    pub image: Vec<f64>,
}

impl Problem for MiniBatch<'_> {
    fn start(&self) -> Vec<f64> {
        self.residual.to_vec()
    }

    /// Evaluates the exact gradient at every fifth step.
    #[inline(always)]
    fn sample(&mut self, step: u64, point: &[f64], gradient: &mut [f64]) -> Seen {
        let count = point.len() as f64;
        let exact = step.is_multiple_of(5).then(|| {
            matrix_vector(self.products, point, &mut self.image);
            let square = dot(point, &self.image) / (count * count);
            [0.5 * dot(point, point) / count, square]
        });

        let chosen = point.len() / 5;
        select_front(&mut self.random, &mut self.order, chosen);
        gradient.fill(0.0);
        for row in &self.order[..chosen] {
            let row = *row as usize;
            let products = &self.products[row * point.len()..][..point.len()];
            axpy(point[row] / chosen as f64, products, gradient);
        }

        // ‖G‖² = rᵀAAᵀr/n² over the n chosen rows.
        let rows = self.order[..chosen].iter().map(|row| *row as usize);
        let square: f64 = rows.map(|row| point[row] * gradient[row]).sum();
        Seen {
            square: square / chosen as f64,
            exact,
        }
    }
}

/// Gaussian regression with more unknowns than rows, so that the minimum is 0.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct RegressionSetup {
    /// The number of rows m.
    rows: BoundedInt<10, 10_000>,
    /// The number of unknowns d.
    unknowns: BoundedInt<10, 100_000>,
}

/// A sampled [`RegressionSetup`] with its tuned baselines.
pub(crate) struct RegressionData {
    /// The problem in the principal axes of A, where x₀ − x♮ is normal; used with exact gradients.
    diagonal: Diagonal,
    facts: Facts,
    products: Vec<f64>,
    residual: Vec<f64>,
    /// The steps that the best constant step size needs, with exact gradients and with mini-batches.
    tuned_steps: [f64; 2],
}

impl RegressionData {
    fn mini_batch(&self, rng: ChaCha8Rng) -> MiniBatch<'_> {
        let rows = self.residual.len();
        MiniBatch {
            products: &self.products,
            residual: &self.residual,
            random: rng,
            order: (0..rows as u32).collect(),
            image: vec![0.0; rows],
        }
    }
}

/// The fraction of the initial ‖∇F‖² to which the baselines are tuned.
const TOLERANCE: f64 = 1e-8;
/// The step limit, hundreds of times what the best method needs.
const MAX_STEPS: u64 = 50_000;

/// Returns the fewest steps over constant step sizes, which are given as multiples of 1/L.
fn min_steps<P: Problem>(
    smoothness: f64,
    multiples: impl Iterator<Item = f64>,
    problem: impl Fn() -> P,
) -> f64 {
    multiples.fold(f64::INFINITY, |best, multiple| {
        let descent = Descent::new(Method::Constant, multiple / smoothness, 1.0);
        let run = Run::new(
            &mut problem(),
            descent,
            TOLERANCE,
            MAX_STEPS.min(best as u64),
        );
        best.min(run.steps)
    })
}

/// Returns `AAᵀ` for a row-major A.
fn gram_matrix(data: &[f64], rows: usize, columns: usize) -> Vec<f64> {
    let mut transposed = Vec::with_capacity(data.len());
    for column in 0..columns {
        transposed.extend(data.iter().skip(column).step_by(columns));
    }

    let mut products = vec![0.0; rows * rows];
    add_product(
        View::rows(data, columns),
        &transposed,
        columns,
        rows,
        &mut products,
    );
    products
}

impl Shared for RegressionSetup {
    const STREAMS: &'static [&'static str] = &["instance", "noise"];
    type Made = RegressionData;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<RegressionData, CellError> {
        let (rows, unknowns) = (self.rows.size(), self.unknowns.size());
        let mut rng = setup.stream("instance")?;
        let data = normal_vector(&mut rng, 1.0, rows * unknowns);
        let solution = normal_vector(&mut rng, 1.0, unknowns);

        // Runs with mini-batches update the residual.
        let products = gram_matrix(&data, rows, unknowns);
        let mut residual = vec![0.0; rows];
        matrix_vector(&data, &solution, &mut residual);
        multiply(&mut residual, -1.0);

        // Runs with exact gradients work in the principal axes.
        let mut eigenvalues = symmetric_eigenvalues(&products, rows)
            .map_err(|error| CellError::Bug(error.to_string()))?;
        multiply(&mut eigenvalues, 1.0 / rows as f64);
        let smoothness = eigenvalues[rows - 1];
        let start = normals(&mut rng, rows);
        eigenvalues.resize(start.len(), 0.0);
        let squares = eigenvalues
            .iter()
            .zip(&start)
            .map(|(value, x)| value * x * x);
        let gap = 0.5 * squares.sum::<f64>();

        let mut instance = RegressionData {
            diagonal: Diagonal { eigenvalues, start },
            facts: Facts { gap, smoothness },
            products,
            residual,
            tuned_steps: [0.0; 2],
        };

        let batches = setup.stream("noise")?;
        let exact_grid = (0..20).map(|index| 1.0 + 0.05 * f64::from(index));
        let noisy_grid = (0..=16).map(|index| exp2(0.25 * f64::from(index) - 3.0));
        instance.tuned_steps = [
            min_steps(smoothness, exact_grid, || instance.diagonal.clone()),
            min_steps(smoothness, noisy_grid, || {
                instance.mini_batch(batches.clone())
            }),
        ];
        Ok(instance)
    }

    fn bytes(shared: &RegressionData) -> usize {
        8 * shared.products.len()
    }
}

/// The units of η and b₀, for the initial suboptimality Δ and the smoothness L.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum HyperparameterUnits {
    /// η in Δ, b₀ in ηL.
    Gap,
    /// η in u = √(Δ/L), b₀ in uL.
    Root,
}

/// A regression run that counts the steps to a tolerance.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Regression {
    method: Method,
    measure: HyperparameterUnits,
    step_size: Positive,
    /// b₀, the square root of the initial accumulator, in the units of `measure`.
    start: Positive,
    /// The fraction of ‖∇F(x₀)‖² at which a run ends.
    tolerance: Fraction,
    mini_batch: bool,
}

impl Experiment for Regression {
    fn validate(&self) -> Result<(), AxisError> {
        reject_methods(self.method, &[Method::Unit, Method::Coordinate])
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = cell.shared::<RegressionSetup>()?;
        let facts = instance.facts;
        let (step_size, scale) = match self.measure {
            HyperparameterUnits::Gap => (*self.step_size * facts.gap, *self.step_size * facts.gap),
            HyperparameterUnits::Root => {
                let unit = (facts.gap / facts.smoothness).sqrt();
                (*self.step_size * unit, unit)
            }
        };
        let start = *self.start * scale * facts.smoothness;

        let descent = Descent::new(self.method, step_size, start);
        let [exact, noisy] = instance.tuned_steps;
        let tolerance = *self.tolerance;
        let (run, best) = if self.mini_batch {
            let mut problem = instance.mini_batch(cell.stream("noise")?);
            let max_steps = MAX_STEPS.min((10.0 * noisy) as u64);
            (Run::new(&mut problem, descent, tolerance, max_steps), noisy)
        } else {
            let mut problem = instance.diagonal.clone();
            (Run::new(&mut problem, descent, tolerance, MAX_STEPS), exact)
        };

        // ηL: once b exceeds it, the effective step size is below 1/L.
        let critical_root = step_size * facts.smoothness;
        let root = run.descent.root();
        let decrease = run.first - run.last;
        // `law` is the predicted number of steps, and `flow` is 2η(b − b₀) over the decrease in F.
        cell.scalars(&[
            ("steps", run.steps),
            ("relative-steps", run.steps / best),
            ("tuned-steps", best),
            ("law", 1.9 * best * (start / critical_root).max(1.0)),
            ("final-root", root / critical_root),
            ("final-step", critical_root / root),
            ("flow", 2.0 * step_size * (root - start) / decrease),
        ])?;
        cell.scalars(&bound_fractions(facts, &run))?;
        Ok(Outcome::Done)
    }
}
