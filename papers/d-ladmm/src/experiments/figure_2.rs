//! Figure 2: the recovery error of D-LADMM and of LADMM on simulated problems (Section 5.1).
//!
//! The paper gives the data, the depth, the loss, the learning rate and the metric. We inferred the
//! initial layers, the batch size, the scaling of the loss, and LADMM's penalty and step size.

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::normal::Paired;
use harness_numerics::order::nan_last;
use harness_numerics::random::unit;
use rand::Rng;
use serde::Deserialize;

use crate::layer::{Layer, Problem, State, grid, grid_search, output, tuned_ladmm};
use crate::printed::{self, Batch, Update, select};
use crate::script::{self, BATCH};
use crate::sparse::gaussian_problem;

/// The probability that an entry of Z* or E* is not 0.
const DENSITY: f64 = 0.1;

/// The paper's number of layers. Longer runs of LADMM are tuned for this many iterations.
const DEPTH: usize = 15;

/// The number of validation problems, on which all tuning is done.
const VALIDATION: usize = 100;

/// The number of training steps after which Adam's step sizes are compared.
const TRIAL_STEPS: usize = 150;

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// The network, trained as printed.
    Sgd,
    /// The network, trained by Adam with tuned step sizes.
    Adam,
    /// LADMM with α = 0.5, 1 and 5, and a tuned penalty.
    LadmmHalf,
    LadmmOne,
    LadmmFive,
    /// LADMM with a tuned α and a tuned, growing penalty.
    GrowingLadmm,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Shape {
    /// Twice as many columns as rows, which fits the variance that the paper gives for A.
    Wide,
    /// Twice as many rows as columns, as printed.
    Tall,
}

/// The layers from which training starts.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Start {
    /// LADMM with α = 0.5.
    #[default]
    Ladmm,
    /// Those of the authors' denoising script.
    Script,
}

/// How the squares of equation 9 are combined over a batch.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Scaling {
    Sum,
    #[default]
    PerProblem,
    PerEntry,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Figure2 {
    method: Method,
    shape: Shape,
    /// The smaller dimension of A.
    short_side: BoundedInt<2, 1000>,
    training_problems: BoundedInt<{ BATCH as u64 }, 100_000>,
    test_problems: BoundedInt<10, 100_000>,
    epochs: BoundedInt<0, 1000>,
    #[serde(default)]
    start: Start,
    #[serde(default)]
    scaling: Scaling,
}

impl Experiment for Figure2 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let side = self.short_side.size();
        let (rows, columns) = match self.shape {
            Shape::Wide => (side, 2 * side),
            Shape::Tall => (2 * side, side),
        };
        let stream = |name| cell.substream("problems", name);
        let problem = gaussian_problem(rows, columns, &mut stream("matrix")?);
        let validation = Examples::draw(&problem, VALIDATION, &mut stream("tuning")?);
        let test = Examples::draw(&problem, self.test_problems.size(), &mut stream("test")?);

        let depth = cell.last_step() as usize;
        let ladmm = |weight| vec![validation.ladmm(&problem, weight, depth); depth];
        let layers = match self.method {
            Method::LadmmHalf => ladmm(0.5),
            Method::LadmmOne => ladmm(1.0),
            Method::LadmmFive => ladmm(5.0),
            Method::GrowingLadmm => validation.growing_ladmm(&problem, depth),
            Method::Sgd | Method::Adam => self.network(cell, &problem, &validation, depth)?,
        };

        let mut state = State::new(&problem, &test.x);
        for (layer, step) in layers.iter().zip(1..) {
            state.step(&problem, &test.x, layer);
            let nmse = test.nmse(&state);
            if !nmse.is_finite() {
                return Ok(Outcome::Diverged { step });
            }
            cell.at(step, &[("nmse", nmse)])?;
        }
        Ok(Outcome::Done)
    }
}

impl Figure2 {
    /// Trains the network on equation 9.
    fn network(
        &self,
        cell: &CellContext<'_>,
        problem: &Problem<f32>,
        validation: &Examples,
        depth: usize,
    ) -> Result<Vec<Layer<f32>>, CellError> {
        let (m, d) = (problem.rows, problem.columns);
        let count = self.training_problems.size();
        let training = Examples::draw(problem, count, &mut cell.substream("problems", "training")?);
        let batches = printed::batches(count, self.epochs.size(), &mut cell.stream("training")?);

        let start = match self.start {
            Start::Ladmm => validation.ladmm(problem, 0.5, depth).with_unit_penalties(),
            Start::Script => script::start(problem),
        };
        let weights = [d, m].map(|entries| match self.scaling {
            Scaling::Sum => 1.0,
            Scaling::PerProblem => 1.0 / BATCH as f64,
            Scaling::PerEntry => 1.0 / (BATCH * entries) as f64,
        });
        let train = |update, batches: &[Batch]| {
            printed::train(
                problem,
                &start,
                depth,
                update,
                batches,
                |gradients, layers, batch| {
                    let [x, z, e] = [(&training.x, m), (&training.z, d), (&training.e, m)]
                        .map(|(table, width)| select(table, width, batch));
                    gradients.find_supervised(problem, [&x, &z, &e], layers, weights);
                    cell.check_stop()
                },
            )
        };
        if let Method::Sgd = self.method {
            return train(Update::Sgd, &batches);
        }

        let trial = &batches[..TRIAL_STEPS.min(batches.len())];
        let candidates =
            [1e-5, 1e-4, 1e-3].map(|matrices| [1e-3, 1e-2].map(|vectors| [matrices, vectors]));
        // An interrupted trial has no score, and the last call below reports the interruption.
        let best = grid_search(candidates.concat(), |step_sizes| {
            train(Update::Adam(step_sizes), trial)
                .map_or(f64::NAN, |layers| validation.score(problem, &layers))
        });
        train(Update::Adam(best), &batches)
    }
}

/// Problems X = AZ* + E* with their sparse Z* and E*, one per row.
struct Examples {
    x: Vec<f32>,
    z: Vec<f32>,
    e: Vec<f32>,
}

impl Examples {
    fn draw(problem: &Problem<f32>, count: usize, rng: &mut impl Rng) -> Self {
        let mut normal = Paired::default();
        let mut entry = |_| {
            if unit(rng) < DENSITY {
                normal.draw(rng) as f32
            } else {
                0.0
            }
        };
        let z: Vec<f32> = (0..count * problem.columns).map(&mut entry).collect();
        let e: Vec<f32> = (0..count * problem.rows).map(entry).collect();

        let minus_z: Vec<f32> = z.iter().map(|z| -z).collect();
        let mut x = e.clone();
        problem.residual(&e, &minus_z, &mut x);
        Self { x, z, e }
    }

    /// Returns the normalised mean squared error of equation 22, in dB.
    fn nmse(&self, state: &State<f32>) -> f64 {
        let relative = |estimates: &[f32], truths: &[f32]| {
            let (mut error, mut norm) = (0.0, 0.0);
            for (estimate, truth) in estimates.iter().zip(truths) {
                error += f64::from((estimate - truth) * (estimate - truth));
                norm += f64::from(truth * truth);
            }
            error / norm
        };
        10.0 * libm::log10(relative(&state.z, &self.z) + relative(&state.e, &self.e))
    }

    fn score(&self, problem: &Problem<f32>, layers: &[Layer<f32>]) -> f64 {
        self.nmse(&output(problem, &self.x, layers))
    }

    /// Returns the iteration of LADMM with the best penalty. Its step size is the limit of equation 4.
    fn ladmm(&self, problem: &Problem<f32>, weight: f32, depth: usize) -> Layer<f32> {
        let problem = Problem {
            weight,
            ..problem.clone()
        };
        let penalties = grid(-2.0, 7.0, &[1.0]);
        tuned_ladmm(&problem, &self.x, depth.min(DEPTH), penalties, |state| {
            self.nmse(state)
        })
    }

    /// Returns the iterations of LADMM with the best α, first penalty and growth of the penalty.
    /// Their step size is the largest with which LADMM converges.
    fn growing_ladmm(&self, problem: &Problem<f32>, depth: usize) -> Vec<Layer<f32>> {
        let candidates = [0.25, 0.35, 0.5, 0.7, 1.0].into_iter().flat_map(|weight| {
            let problem = Problem {
                weight,
                ..problem.clone()
            };
            let schedules = grid(-2.0, 2.0, &[1.0, 4.0, 16.0, 64.0]).into_iter();
            schedules.map(move |[first, growth]| -> Vec<Layer<f32>> {
                let penalties =
                    (0..depth).map(|k| first * libm::pow(growth, k as f64 / depth as f64));
                penalties
                    .map(|beta| Layer::ladmm(&problem, [beta, 0.75]))
                    .collect()
            })
        });
        candidates
            .map(|layers| (self.score(problem, &layers), layers))
            .min_by(|a, b| nan_last(&a.0, &b.0))
            .map_or_else(Vec::new, |(_, layers)| layers)
    }
}
