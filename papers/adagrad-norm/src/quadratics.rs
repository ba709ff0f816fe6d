//! Linear regression and quadratics: problems first, then the experiments on them.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_cell::ranges::{BoundedInt, Fraction, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::kernels::inlined::{axpy, dot, matrix_vector};
use harness_numerics::kernels::squared_norm;
use harness_numerics::normal::paired;
use harness_numerics::products::{View, add_product};
use harness_numerics::random::{select_front, unit};
use harness_numerics::spectrum::symmetric_eigenvalues;
use libm::{exp2, pow};
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::landscapes::{multiply, normals};
use crate::methods::{Descent, Facts, Method, Problem, Run, Seen};
use crate::noisy::{proven, refuse};

/// Σ λᵢxᵢ²/2 with exact gradients.
#[derive(Clone, Debug)]
pub struct Diagonal {
    /// λ.
    pub eigenvalues: Vec<f64>,
    /// x₀.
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

/// xᵀHx/2 with exact gradients, H row by row.
#[derive(Clone, Debug)]
pub struct Dense {
    /// H.
    pub matrix: Vec<f64>,
    /// x₀.
    pub start: Vec<f64>,
}

impl Dense {
    /// Eigenvalues between 10⁻³ and 1, uniform in their logarithms with both ends among them, along
    /// the axes; a normal x₀.
    pub fn draw(dimension: usize, random: &mut impl Rng) -> Self {
        let mut matrix = vec![0.0; dimension * dimension];
        for place in 0..dimension {
            let exponent = match place {
                0 => -3.0,
                1 => 0.0,
                _ => -3.0 * unit(random),
            };
            matrix[place * (dimension + 1)] = pow(10.0, exponent);
        }
        Self {
            matrix,
            start: paired(random, 1.0, dimension),
        }
    }

    /// Turned with its x₀ by a uniformly drawn rotation: reflections of the last 2, 3, … and at last
    /// of all coordinates (Stewart 1980).
    #[must_use]
    pub fn rotated(mut self, random: &mut impl Rng) -> Self {
        let dimension = self.start.len();
        for first in (0..dimension - 1).rev() {
            let mut normal = vec![0.0; first];
            normal.extend(paired(random, 1.0, dimension - first));
            let scale = 2.0 / squared_norm(&normal);
            axpy(-scale * dot(&self.start, &normal), &normal, &mut self.start);
            // (1 − svvᵀ)H(1 − svvᵀ) = H − vwᵀ − wvᵀ with w = s(Hv − (s/2)(vᵀHv)v).
            let mut other = vec![0.0; dimension];
            matrix_vector(&self.matrix, &normal, &mut other);
            axpy(-0.5 * scale * dot(&normal, &other), &normal, &mut other);
            multiply(&mut other, scale);
            for (place, row) in self.matrix.chunks_exact_mut(dimension).enumerate() {
                axpy(-normal[place], &other, row);
                axpy(-other[place], &normal, row);
            }
        }
        self
    }
}

impl Problem for Dense {
    fn start(&self) -> Vec<f64> {
        self.start.clone()
    }

    #[inline(always)]
    fn sample(&mut self, _step: u64, point: &[f64], gradient: &mut [f64]) -> Seen {
        matrix_vector(&self.matrix, point, gradient);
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
    /// `AAᵀ`.
    pub products: &'a [f64],
    /// −y.
    pub residual: &'a [f64],
    /// Chooses rows.
    pub random: ChaCha8Rng,
    /// All rows, the chosen ones first.
    pub order: Vec<u32>,
    /// `AAᵀr`.
    pub image: Vec<f64>,
}

impl Problem for MiniBatch<'_> {
    fn start(&self) -> Vec<f64> {
        self.residual.to_vec()
    }

    /// The exact gradient is told at every fifth step.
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

/// Regression on normal data with more unknowns than rows: minimum 0.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Instance {
    /// m.
    rows: BoundedInt<10, 10_000>,
    /// d.
    unknowns: BoundedInt<10, 100_000>,
}

/// What [`Instance`] makes.
pub(crate) struct Made {
    /// By exact gradients the run is one along the principal axes of A, where x₀ − x♮ is normal.
    diagonal: Diagonal,
    facts: Facts,
    products: Vec<f64>,
    residual: Vec<f64>,
    /// Steps of the best constant step: with exact gradients, and with those of mini-batches.
    tuned: [f64; 2],
}

impl Made {
    fn mini_batch(&self, random: ChaCha8Rng) -> MiniBatch<'_> {
        let rows = self.residual.len();
        MiniBatch {
            products: &self.products,
            residual: &self.residual,
            random,
            order: (0..rows as u32).collect(),
            image: vec![0.0; rows],
        }
    }
}

/// Where ‖∇F‖² has arrived: this share of what it was.
const ARRIVED: f64 = 1e-8;
/// Steps after which a method is given up: hundreds of times the best.
const MOST: u64 = 50_000;

/// The least steps over constant steps, which are given as multiples of 1/L.
fn tuned<P: Problem>(
    smoothness: f64,
    multiples: impl Iterator<Item = f64>,
    problem: impl Fn() -> P,
) -> f64 {
    multiples.fold(f64::INFINITY, |best, multiple| {
        let descent = Descent::new(Method::Constant, multiple / smoothness, 1.0);
        let run = Run::new(&mut problem(), descent, ARRIVED, MOST.min(best as u64));
        best.min(run.steps)
    })
}

impl Shared for Instance {
    const STREAMS: &'static [&'static str] = &["instance", "noise"];
    type Made = Made;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Made, CellError> {
        let (rows, unknowns) = (self.rows.size(), self.unknowns.size());
        let mut random = setup.stream("instance")?;
        let data = paired(&mut random, 1.0, rows * unknowns);
        let solution = paired(&mut random, 1.0, unknowns);
        let mut transposed = Vec::with_capacity(data.len());
        for column in 0..unknowns {
            transposed.extend(data.iter().skip(column).step_by(unknowns));
        }
        let mut products = vec![0.0; rows * rows];
        add_product(
            View::rows(&data, unknowns),
            &transposed,
            unknowns,
            rows,
            &mut products,
        );
        let mut residual = vec![0.0; rows];
        matrix_vector(&data, &solution, &mut residual);
        multiply(&mut residual, -1.0);
        let spectrum = symmetric_eigenvalues(&products, rows);
        let mut eigenvalues = spectrum.map_err(|error| CellError::Bug(error.to_string()))?;
        multiply(&mut eigenvalues, 1.0 / rows as f64);
        let smoothness = eigenvalues[rows - 1];
        let start = normals(&mut random, rows);
        eigenvalues.resize(start.len(), 0.0);
        let squares = eigenvalues
            .iter()
            .zip(&start)
            .map(|(value, x)| value * x * x);
        let gap = 0.5 * squares.sum::<f64>();
        let mut made = Made {
            diagonal: Diagonal { eigenvalues, start },
            facts: Facts { gap, smoothness },
            products,
            residual,
            tuned: [0.0; 2],
        };
        let batches = setup.stream("noise")?;
        let steps = (0..20).map(|place| 1.0 + 0.05 * f64::from(place));
        let powers = (0..=16).map(|place| exp2(0.25 * f64::from(place) - 3.0));
        made.tuned = [
            tuned(smoothness, steps, || made.diagonal.clone()),
            tuned(smoothness, powers, || made.mini_batch(batches.clone())),
        ];
        Ok(made)
    }

    fn bytes(made: &Made) -> usize {
        8 * made.products.len()
    }
}

/// What η and b₀ are given in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Measure {
    /// η in Δ, b₀ in ηL.
    Gap,
    /// η in u = √(Δ/L), b₀ in uL.
    Root,
}

/// How many steps does a method need?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Regression {
    method: Method,
    measure: Measure,
    step_size: Positive,
    start: Positive,
    /// Multiplies b₀.
    factor: Option<Positive>,
    /// Share of ‖∇F(x₀)‖² at which a run ends.
    tolerance: Fraction,
    mini_batch: bool,
}

impl Experiment for Regression {
    fn validate(&self) -> Result<(), AxisError> {
        refuse(self.method, &[Method::Unit, Method::Coordinate])
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let made = cell.shared::<Instance>()?;
        let facts = made.facts;
        let (step_size, scale) = match self.measure {
            Measure::Gap => (*self.step_size * facts.gap, *self.step_size * facts.gap),
            Measure::Root => {
                let unit = (facts.gap / facts.smoothness).sqrt();
                (*self.step_size * unit, unit)
            }
        };
        let factor = self.factor.map_or(1.0, Positive::get);
        let start = factor * *self.start * scale * facts.smoothness;
        let descent = Descent::new(self.method, step_size, start);
        let [exact, noisy] = made.tuned;
        let share = *self.tolerance;
        let (run, best) = if self.mini_batch {
            let mut problem = made.mini_batch(cell.stream("noise")?);
            let most = MOST.min((10.0 * noisy) as u64);
            (Run::new(&mut problem, descent, share, most), noisy)
        } else {
            let mut problem = made.diagonal.clone();
            (Run::new(&mut problem, descent, share, MOST), exact)
        };
        let relative = step_size * facts.smoothness;
        let root = run.descent.root();
        let fallen = run.first - run.last;
        cell.scalars(&[
            ("steps", run.steps),
            ("relative-steps", run.steps / best),
            ("tuned-steps", best),
            ("law", 1.9 * best * (start / relative).max(1.0)),
            ("final-root", root / relative),
            ("final-step", relative / root),
            ("flow", 2.0 * step_size * (root - start) / fallen),
        ])?;
        cell.scalars(&proven(facts, &run))?;
        Ok(Outcome::Done)
    }
}

/// How many steps does the best of seven η need, along the axes and turned?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Axes {
    method: Method,
    rotated: bool,
    dimension: BoundedInt<3, 2000>,
}

impl Experiment for Axes {
    fn validate(&self) -> Result<(), AxisError> {
        // With b₀ = 10⁻⁶, a first step of η/b₀ diverges for every η that is tried.
        let unsuitable = [
            Method::Unit,
            Method::Late,
            Method::Constant,
            Method::Decaying,
        ];
        refuse(self.method, &unsuitable)
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut problem = Dense::draw(self.dimension.size(), &mut cell.stream("instance")?);
        if self.rotated {
            problem = problem.rotated(&mut cell.stream("noise")?);
        }
        let mut best = f64::INFINITY;
        for exponent in [0.0, 0.5, 1.0, 1.5, 2.0, -0.5, -1.0] {
            let descent = Descent::new(self.method, pow(10.0, exponent), 1e-6);
            let run = Run::new(&mut problem, descent, 1e-10, best.min(1e5) as u64);
            best = best.min(run.steps);
        }
        cell.scalar("steps", best)?;
        Ok(Outcome::Done)
    }
}
