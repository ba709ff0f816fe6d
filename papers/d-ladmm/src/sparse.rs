//! Experiments on random sparse problems with known optima.

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use harness_numerics::normal::{Paired, normal_vector};
use harness_numerics::products::{View, add_product};
use harness_numerics::random::unit;
use kit_tables::unit_rows;
use rand::Rng;
use serde::Deserialize;

use crate::exact_admm;
use crate::growing;
use crate::layer::{Layer, Problem, State, grid, size as l1_norm, states, tuned_ladmm};
use crate::script;
use crate::simplex::optimum;
use crate::training::{Family, Loss, train};

/// The regularisation weight α.
const WEIGHT: f64 = 0.5;

/// The number of problems per training step.
const BATCH: usize = 16;

/// The solver or trained network that supplies the layers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// Tuned LADMM.
    Ladmm,
    /// Tuned LADMM with a growing penalty.
    GrowingLadmm,
    /// Tuned exact ADMM, which has no layers.
    ExactAdmm,
    /// The initialisation of all networks: LADMM with η = ‖A‖² and the best β.
    Untrained,
    Free,
    Matched,
    FixedMatrices,
    FixedThresholds,
    /// Fixed thresholds, and the terms of the authors' loss with our weights and step size.
    ReleasedLoss,
    /// The loss, batch size and optimiser of the authors' script.
    ReleasedScript,
    /// Like `Free`, with half as many layers.
    HalfDepth,
}

impl Method {
    /// Returns the method's layers, which are trained from `start` if it is a network.
    fn layers(
        self,
        problem: &Problem<f32>,
        tuning: &[f32],
        ladmm: &Layer<f32>,
        start: &Layer<f32>,
        depth: usize,
        batches: impl ExactSizeIterator<Item = Vec<f32>>,
    ) -> Vec<Layer<f32>> {
        let (family, loss, step_size) = match self {
            Self::ExactAdmm => return Vec::new(),
            Self::Ladmm => return vec![ladmm.clone(); depth],
            Self::GrowingLadmm => return growing::tuned(problem, tuning, depth),
            Self::Untrained => return vec![start.clone(); depth],
            Self::ReleasedScript => return script::train(problem, start, depth, batches),
            Self::Matched => (Family::Matched, Loss::Objective, 0.02),
            Self::FixedMatrices => (Family::FixedMatrices, Loss::Objective, 0.02),
            Self::FixedThresholds => (Family::FixedThresholds, Loss::Objective, 0.01),
            Self::ReleasedLoss => (Family::FixedThresholds, Loss::Released, 0.01),
            Self::Free | Self::HalfDepth => (Family::Free, Loss::Objective, 0.01),
        };
        train(problem, start, depth, (family, loss), step_size, batches)
    }
}

/// Draws problems X = AZ + E. Each entry of Z and E is N(0, 1) with probability 0.1, and otherwise 0.
fn draw(problem: &Problem<f32>, count: usize, rng: &mut impl Rng) -> Vec<f32> {
    let mut normal = Paired::default();
    let mut entry = || {
        let is_drawn = unit(rng) < 0.1;
        let value = if is_drawn { normal.draw(rng) } else { 0.0 };
        value as f32
    };

    let (m, d) = (problem.rows, problem.columns);
    // Draw −Z, which has the same distribution as Z.
    let minus_z: Vec<f32> = (0..count * d).map(|_| entry()).collect();
    let mut x: Vec<f32> = (0..count * m).map(|_| entry()).collect();
    let minus_z = View::rows(&minus_z, d);
    add_product(minus_z, &problem.minus_transposed, d, m, &mut x);
    x
}

/// Draws a Gaussian matrix with unit columns.
pub(crate) fn gaussian_problem(rows: usize, columns: usize, rng: &mut impl Rng) -> Problem<f32> {
    let mut transposed = normal_vector(rng, 1.0, rows * columns);
    unit_rows(&mut transposed, rows);
    Problem::new(rows, &transposed, WEIGHT)
}

/// A set-up with a random matrix and the layers tuned or trained for it.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct SparseSetup {
    rows: BoundedInt<1, 1000>,
    columns: BoundedInt<1, 1000>,
    layers: BoundedInt<2, 1000>,
    training_steps: BoundedInt<1, 1_000_000>,
    /// The number of problems in each of the tuning and test sets.
    problems: BoundedInt<1, 100_000>,
    method: Method,
}

pub(crate) struct UnrolledNetwork {
    problem: Problem<f32>,
    layers: Vec<Layer<f32>>,
}

impl Shared for SparseSetup {
    const STREAMS: &'static [&'static str] = &["problems", "training"];

    type Made = UnrolledNetwork;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<UnrolledNetwork, CellError> {
        let (rows, columns) = (self.rows.size(), self.columns.size());
        let problem = gaussian_problem(rows, columns, &mut setup.substream("problems", "matrix")?);

        let full_depth = self.layers.size();
        let steps = self.training_steps.size();
        let (depth, steps) = match self.method {
            Method::HalfDepth => (full_depth / 2, steps),
            _ => (full_depth, steps),
        };

        let rng = &mut setup.substream("problems", "tuning")?;
        let tuning = draw(&problem, self.problems.size(), rng);
        let score = |state: &State<f32>| state.objective(&problem);
        let ladmm = tuned_ladmm(
            &problem,
            &tuning,
            depth,
            grid(-1.0, 2.5, &[1.0, 0.75]),
            score,
        );
        let start = tuned_ladmm(&problem, &tuning, depth, grid(-1.0, 2.5, &[1.0]), score);

        let rng = &mut setup.stream("training")?;
        let batch_size = match self.method {
            Method::ReleasedScript => script::BATCH,
            _ => BATCH,
        };
        let batches = (0..steps).map(|_| draw(&problem, batch_size, rng));
        let layers = self
            .method
            .layers(&problem, &tuning, &ladmm, &start, depth, batches);

        Ok(UnrolledNetwork { problem, layers })
    }

    fn bytes(shared: &UnrolledNetwork) -> usize {
        4 * shared.layers.len() * shared.problem.matrix.len()
    }
}

/// Draws problems like those of training from a named random stream.
pub(crate) fn draw_problems(
    cell: &CellContext<'_>,
    problem: &Problem<f32>,
    name: &str,
    count: usize,
) -> Result<Vec<f32>, CellError> {
    let rng = &mut cell.substream("problems", name)?;
    Ok(draw(problem, count, rng))
}

/// A batch of problems with the sum of their optimal values F*.
pub(crate) struct ProblemBatch<'a> {
    problem: &'a Problem<f32>,
    pub(crate) x: Vec<f32>,
    optimum: f64,
}

impl<'a> ProblemBatch<'a> {
    pub(crate) fn new(problem: &'a Problem<f32>, x: Vec<f32>) -> Self {
        let double = |values: &[f32]| values.iter().copied().map(f64::from).collect::<Vec<_>>();
        let matrix = double(&problem.matrix);
        let problems = x.chunks_exact(problem.rows);
        Self {
            optimum: problems.map(|x| optimum(&matrix, WEIGHT, &double(x))).sum(),
            problem,
            x,
        }
    }

    /// Returns the relative excess Σ(F(Z) − F*)/ΣF*.
    pub(crate) fn excess(&self, state: &State<f32>) -> f64 {
        state.objective(self.problem) / self.optimum - 1.0
    }
}

/// Measures the quality of the solution after each layer.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct LayerwiseQuality {
    problems: BoundedInt<1, 100_000>,
    method: Method,
}

impl Experiment for LayerwiseQuality {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let network = cell.shared::<SparseSetup>()?;
        let problem = &network.problem;
        let count = self.problems.size();
        let sample = ProblemBatch::new(problem, draw_problems(cell, problem, "test", count)?);

        let states = if self.method == Method::ExactAdmm {
            let depth = cell.last_step() as usize;
            let tuning = draw_problems(cell, problem, "tuning", count)?;
            let score = |state: &State<f32>| state.objective(problem);
            let parameters = exact_admm::tuned(problem, &tuning, depth, score);
            exact_admm::states(problem, &sample.x, depth, parameters)
        } else {
            states(problem, &sample.x, &network.layers)
        };

        for (state, step) in states.iter().zip(0..) {
            let residual = l1_norm(&state.t) / l1_norm(&sample.x);
            let excess = sample.excess(state);
            cell.at(step, &[("excess", excess), ("residual", residual)])?;
        }
        Ok(Outcome::Done)
    }
}
