//! The scheme of the authors' preliminary public code, whose error feedback is too weak.
//!
//! The objective is f(y) = ½‖Ay − b‖², split into P blocks of rows with exact local gradients g^p.
//! Each node sends a^p = Q(δ ε^p + g^p). Then ε^p ← ε^p + g^p − β a^p and y ← y − β Σₚ a^p, with δ
//! = β.
//!
//! Q is the compressor, ε^p the node's residual and β the step size.

use harness_cell::ranges::Positive;
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use harness_numerics::kernels::{axpy, dot, matrix_vector, squared_norm, transposed_vector};
use harness_numerics::products::{View, add_product};
use harness_numerics::random;
use kit_tables::unit_rows;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::fast::selection::Selector;
use crate::problems::regression::solve;

/// The number of nodes P.
const NODES: usize = 8;
/// The dimension n.
const DIMENSION: usize = 100;
/// The number of rows m.
const ROWS: usize = 1000;
/// The number of entries K that a node sends.
const KEPT: usize = 25;

/// The value of the axis `arm`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Arm {
    /// Weak error feedback without compression.
    WeakDense,
    /// Weak error feedback; each node sends a random one of the n/K blocks of adjacent coordinates.
    WeakBlock,
    /// Weak error feedback with top-k.
    WeakTopk,
    /// Top-k with error feedback, as published.
    Published,
}

/// The objective f, represented by Gram matrices.
#[derive(Clone, Debug)]
pub struct LeastSquares {
    /// Aₚᵀ Aₚ and Aₚᵀ b of each block, for gradients. In single precision they fit in a core's
    /// cache.
    blocks: Vec<(Vec<f32>, Vec<f32>)>,
    /// Aᵀ A.
    gram: Vec<f64>,
    /// Aᵀ b.
    product: Vec<f64>,
    /// The initial loss f(0) = ½‖b‖².
    pub start: f64,
    /// The minimum loss.
    pub minimum: f64,
}

impl LeastSquares {
    /// Draws rows uniformly from [0, 1)ⁿ, scales them to unit length, and draws labels ±1
    /// uniformly.
    pub fn drawn(rng: &mut ChaCha8Rng) -> Self {
        let mut matrix: Vec<f64> = (0..ROWS * DIMENSION).map(|_| random::unit(rng)).collect();
        unit_rows(&mut matrix, DIMENSION);
        let labels: Vec<f64> = (0..ROWS)
            .map(|_| f64::from(2 * random::uniform_below(rng, 2)) - 1.0)
            .collect();

        let mut problem = Self {
            blocks: Vec::new(),
            gram: vec![0.0; DIMENSION * DIMENSION],
            product: vec![0.0; DIMENSION],
            start: 0.5 * squared_norm(&labels),
            minimum: 0.0,
        };

        let block = ROWS / NODES;
        let partitions = matrix.chunks_exact(block * DIMENSION);
        for (rows, labels) in partitions.zip(labels.chunks_exact(block)) {
            let mut gram = vec![0.0; DIMENSION * DIMENSION];
            for row in rows.chunks_exact(DIMENSION) {
                for (entry, out) in row.iter().zip(gram.chunks_exact_mut(DIMENSION)) {
                    axpy(*entry, row, out);
                }
            }
            let mut product = vec![0.0; DIMENSION];
            transposed_vector(rows, labels, &mut product);

            axpy(1.0, &gram, &mut problem.gram);
            axpy(1.0, &product, &mut problem.product);
            problem.blocks.push((to_f32(&gram), to_f32(&product)));
        }

        let operator = |x: &[f64], out: &mut [f64]| matrix_vector(&problem.gram, x, out);
        let solution = solve(operator, &problem.product, 1e-11);
        problem.minimum = problem.value(&solution);
        problem
    }

    /// Returns f(y) = ½ yᵀAᵀAy − bᵀAy + ½‖b‖².
    pub fn value(&self, point: &[f64]) -> f64 {
        let mut gram_product = vec![0.0; point.len()];
        matrix_vector(&self.gram, point, &mut gram_product);
        0.5 * dot(&gram_product, point) - dot(&self.product, point) + self.start
    }
}

/// Rounds values to single precision.
fn to_f32(values: &[f64]) -> Vec<f32> {
    values.iter().map(|value| *value as f32).collect()
}

/// The state of a run of one variant.
pub struct Preliminary {
    arm: Arm,
    /// The step size β = δ.
    step_size: f64,
    /// The iterate y.
    pub point: Vec<f64>,
    residuals: Vec<Vec<f64>>,
    rounded: Vec<f32>,
    gradient: Vec<f32>,
    corrected: Vec<f64>,
    sent: Vec<f64>,
    selected: Vec<u32>,
    selector: Selector,
    rng: ChaCha8Rng,
}

impl Preliminary {
    /// Starts at y = 0 with zero residuals.
    pub fn new(arm: Arm, step_size: f64, rng: ChaCha8Rng) -> Self {
        let zero = vec![0.0; DIMENSION];
        Self {
            arm,
            step_size,
            point: zero.clone(),
            residuals: vec![zero.clone(); NODES],
            rounded: Vec::new(),
            gradient: vec![0.0; DIMENSION],
            corrected: zero.clone(),
            sent: zero,
            selected: Vec::new(),
            selector: Selector::new(),
            rng,
        }
    }

    /// Takes one step on all nodes.
    pub fn step(&mut self, problem: &LeastSquares) {
        let beta = self.step_size;
        self.sent.fill(0.0);
        self.rounded.clear();
        self.rounded.extend(self.point.iter().map(|y| *y as f32));

        for (residual, (gram, product)) in self.residuals.iter_mut().zip(&problem.blocks) {
            self.gradient.fill(0.0);
            let point = View::rows(&self.rounded, DIMENSION);
            add_product(point, gram, DIMENSION, DIMENSION, &mut self.gradient);
            let terms = self.gradient.iter().zip(product);
            for (corrected, (gram_product, product)) in self.corrected.iter_mut().zip(terms) {
                *corrected = f64::from(gram_product - product);
            }

            // The preliminary code sends a step divided by β; the published method sends the step
            // itself.
            let unit = if self.arm == Arm::Published {
                axpy(beta, &self.corrected, residual);
                self.corrected.copy_from_slice(residual);
                1.0
            } else {
                for (corrected, residual) in self.corrected.iter_mut().zip(&mut *residual) {
                    let gradient = *corrected;
                    *corrected += beta * *residual;
                    *residual += gradient;
                }
                beta
            };

            self.selected.clear();
            match self.arm {
                Arm::WeakTopk | Arm::Published => {
                    self.selector
                        .select(&self.corrected, KEPT, &mut self.selected);
                }
                Arm::WeakDense => self.selected.extend(0..DIMENSION as u32),
                Arm::WeakBlock => {
                    let block = random::uniform_below(&mut self.rng, (DIMENSION / KEPT) as u32);
                    let start = block * KEPT as u32;
                    self.selected.extend(start..start + KEPT as u32);
                }
            }

            for index in &self.selected {
                let step = unit * self.corrected[*index as usize];
                self.sent[*index as usize] += step;
                residual[*index as usize] -= step;
            }
        }

        axpy(-1.0, &self.sent, &mut self.point);
    }
}

/// The least-squares problem of the preliminary code.
#[derive(Debug, Deserialize)]
pub(crate) struct LeastSquaresSetup {}

impl Shared for LeastSquaresSetup {
    const STREAMS: &'static [&'static str] = &["instance"];

    type Made = LeastSquares;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<LeastSquares, CellError> {
        Ok(LeastSquares::drawn(&mut setup.stream("instance")?))
    }

    fn bytes(_problem: &LeastSquares) -> usize {
        (4 * NODES + 8) * DIMENSION * (DIMENSION + 1)
    }
}

/// Measures the loss of one variant during a run.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct WeakFeedback {
    step_size: Positive,
    arm: Arm,
}

impl Experiment for WeakFeedback {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let problem = &*cell.shared::<LeastSquaresSetup>()?;
        let mut run = Preliminary::new(self.arm, *self.step_size, cell.stream("compressor")?);
        let range = problem.start - problem.minimum;

        let mut lowest = f64::INFINITY;
        let mut last = f64::NAN;
        cell.run_steps(
            &mut run,
            |run| run.step(problem),
            |run, _| {
                last = problem.value(&run.point);
                lowest = lowest.min(last);
                [("gap", (last - problem.minimum) / range)]
            },
        )?;

        // The final loss above the run's lowest, relative to the initial gap.
        cell.scalar("rise", (last - lowest) / range)?;
        if last.is_finite() {
            return Ok(Outcome::Done);
        }
        let step = cell.last_step();
        Ok(Outcome::Diverged { step })
    }
}
