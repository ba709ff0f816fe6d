//! Experiments on networks trained in a shared [`TrainingSetup`]. The fields of the experiment and
//! of the set-up are the axes.

use harness_cell::ranges::{AtLeastOne, BoundedInt, Fraction, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::statistics::median;
use rand::Rng;
use serde::Deserialize;

use crate::frames::{Frames, Scenes};
use crate::lanes::{LANES, Lanes};
use crate::network::Network;
use crate::solvers::{Rule, Solver};
use crate::training::{Method, Training};

/// A set-up that trains a network.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct TrainingSetup {
    method: Method,
    pixels: BoundedInt<2, 1000>,
    /// The probability p that a pixel is textured.
    texture: Fraction,
    /// The correlation length ℓ of the flow, in pixels.
    length: Positive,
    /// The number of channels c.
    channels: BoundedInt<1, 64>,
    /// The number of iterations N in training.
    iterations: BoundedInt<6, 600>,
    /// The number of parameter updates U.
    updates: AtLeastOne,
    batch: BoundedInt<1, 8>,
    step_size: Positive,
}

/// A trained network.
pub(crate) struct TrainedNetwork {
    network: Network<f32>,
    scenes: Scenes,
    /// The number of evaluations for which it was trained.
    evaluations: usize,
    /// The number of evaluations T used to solve for a fixed point at test time.
    solve_evaluations: usize,
    stored_states: usize,
    passes: usize,
}

impl Shared for TrainingSetup {
    const STREAMS: &'static [&'static str] = &["weights", "training"];

    type Made = TrainedNetwork;

    fn validate(&self) -> Result<(), AxisError> {
        if self.iterations.is_multiple_of(6) {
            return Ok(());
        }
        let message = format!("{} is not a multiple of 6", *self.iterations);
        Err(AxisError::invalid("iterations", message))
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<TrainedNetwork, CellError> {
        let iterations = self.iterations.size();
        let pixels = self.pixels.size();
        let scenes = Scenes::new(pixels, *self.texture, *self.length);
        let network = Network::random(self.channels.size(), &mut setup.stream("weights")?);

        let updates = self.method.updates(iterations, self.updates.size());
        let mut training = Training::new(network, pixels, self.method.gradient(iterations));
        let rng = &mut setup.stream("training")?;
        training.train(&scenes, self.batch.size(), updates, *self.step_size, rng);

        Ok(TrainedNetwork {
            stored_states: training.stored_states(),
            network: training.network,
            scenes,
            evaluations: self.method.evaluations(iterations),
            solve_evaluations: Method::Deq.evaluations(iterations),
            passes: updates * self.method.passes(iterations),
        })
    }

    fn bytes(shared: &TrainedNetwork) -> usize {
        8 * shared.network.parameters.len()
    }
}

/// Up to eight frames and their solver.
type FrameGroup = (Frames<f32>, Solver<f32>);

impl TrainedNetwork {
    /// Draws `count` frames in groups of eight.
    fn groups(&self, rule: Rule, count: usize, rng: &mut impl Rng) -> Vec<FrameGroup> {
        let length = self.network.state(self.scenes.pixels).len();
        (0..count)
            .step_by(LANES)
            .map(|first| Frames::draw(&self.scenes, count - first, rng))
            .map(|frames| (frames, Solver::new(rule, length)))
            .collect()
    }

    fn evaluate(&self, times: usize, frames: &Frames<f32>, solver: &mut Solver<f32>) {
        for _ in 0..times {
            solver.evaluate(|z, next| self.network.step(frames, z, next));
        }
    }

    /// Returns the flow that a state predicts.
    fn flow(&self, state: &[Lanes<f32>]) -> Vec<Lanes<f32>> {
        let mut flow = vec![Lanes::default(); self.scenes.pixels];
        self.network.flow(state, &mut flow);
        flow
    }

    /// Returns the squared error of a solver's solution, summed over its frames.
    fn error(&self, frames: &Frames<f32>, solver: &Solver<f32>) -> f64 {
        frames
            .squared_errors(&self.flow(solver.solution()))
            .iter()
            .sum()
    }

    /// Returns the squared error of the optimal estimate, summed over all frames.
    fn optimal_error(&self, groups: &[FrameGroup]) -> f64 {
        groups
            .iter()
            .flat_map(|(frames, _)| frames.squared_errors(&frames.posterior_mean(&self.scenes)))
            .sum()
    }
}

/// Measures the test error against the number of evaluations.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct TestError {
    solver: Rule,
    test_frames: BoundedInt<1, 100_000>,
}

impl Experiment for TestError {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let trained = cell.shared::<TrainingSetup>()?;
        let rng = &mut cell.stream("test")?;
        let mut groups = trained.groups(self.solver, self.test_frames.size(), rng);
        let optimal_error = trained.optimal_error(&groups);
        let checkpoints = cell.checkpoints();
        let trained_for = trained.evaluations as u64;

        let mut error_as_trained = f64::NAN;
        let mut error = f64::NAN;
        for evaluation in 0..=cell.last_step() {
            cell.check_stop()?;
            if evaluation > 0 {
                for (frames, solver) in &mut groups {
                    trained.evaluate(1, frames, solver);
                }
            }
            if evaluation != trained_for && !checkpoints.contains(&evaluation) {
                continue;
            }

            let errors = groups.iter().flat_map(|(frames, solver)| {
                frames.squared_errors(&trained.flow(solver.solution()))
            });
            error = errors.sum::<f64>() / optimal_error;
            if evaluation <= trained_for {
                error_as_trained = error;
            }
            if checkpoints.contains(&evaluation) {
                cell.at(
                    evaluation,
                    &[("error", error), ("avoidable-error", error - 1.0)],
                )?;
            }
        }

        let stored = trained.stored_states as f64;
        // `running-on` is the final error over the error at the trained number of evaluations.
        cell.scalars(&[
            ("running-on", error / error_as_trained),
            ("stored-states", stored),
        ])?;
        cell.scalar("passes", trained.passes as f64)?;
        Ok(Outcome::Done)
    }
}

/// Measures how fast a solver finds the fixed point.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct SolverSpeed {
    solver: Rule,
    solved_frames: BoundedInt<1, 100_000>,
    /// The relative residual at which a frame counts as solved.
    tolerance: Positive,
}

/// The evaluation at which errors are compared before convergence.
const EARLY_EVALUATION: u64 = 12;

impl Experiment for SolverSpeed {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let trained = cell.shared::<TrainingSetup>()?;
        let rng = &mut cell.stream("test")?;
        let mut groups = trained.groups(self.solver, self.solved_frames.size(), rng);
        let optimal_error = trained.optimal_error(&groups);

        // Each frame's evaluation count and error, updated until it is solved.
        let mut needed = vec![0.0; self.solved_frames.size()];
        let mut solved_errors = vec![0.0; needed.len()];
        let mut residuals = vec![f64::INFINITY; needed.len()];
        for evaluation in 1..=cell.last_step() {
            let previous_residuals = std::mem::take(&mut residuals);
            let mut errors = Vec::new();
            for (frames, solver) in &mut groups {
                trained.evaluate(1, frames, solver);
                errors.extend(frames.squared_errors(&trained.flow(&solver.best)));
                residuals.extend(&solver.residual[..frames.count]);
            }

            for (frame, residual) in previous_residuals.into_iter().enumerate() {
                if residual > *self.tolerance {
                    needed[frame] = evaluation as f64;
                    solved_errors[frame] = errors[frame];
                }
            }
            cell.at(evaluation, &[("residual", median(&residuals))])?;
            if evaluation == EARLY_EVALUATION {
                cell.scalar("early-error", errors.iter().sum::<f64>() / optimal_error)?;
            }
        }

        cell.scalars(&[
            (
                "evaluations-needed",
                needed.iter().sum::<f64>() / needed.len() as f64,
            ),
            (
                "solved-error",
                solved_errors.iter().sum::<f64>() / optimal_error,
            ),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Measures the benefit of warm-starting from the previous frame of a video.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct VideoWarmStart {
    videos: BoundedInt<1, 100_000>,
    scenes: SceneChange,
    start: FrameInitialisation,
    /// The weight of the new flow that is mixed into each frame. The default is [`DRIFT`].
    drift: Option<Fraction>,
}

/// The change between consecutive video frames.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum SceneChange {
    /// The same scene, slightly later.
    Smooth,
    /// A new scene in every frame.
    Cuts,
}

/// The initialisation and budget for each frame after the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum FrameInitialisation {
    /// The previous frame's state, with one evaluation.
    Kept,
    /// Zero, with one evaluation.
    Zero,
    /// The previous frame's state, with no evaluation. This repeats the first frame's estimate.
    Copied,
}

/// The default weight of new flow, which renews 1 % of the variance in each frame.
const DRIFT: f64 = 0.1;

impl Experiment for VideoWarmStart {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let trained = cell.shared::<TrainingSetup>()?;
        let rng = &mut cell.stream("videos")?;
        let mut groups = trained.groups(Rule::Plain, self.videos.size(), rng);
        let drift = self.drift.map_or(DRIFT, |drift| *drift);

        let mut total_error = 0.0;
        let mut total_solved_error = 0.0;
        for &step in cell.checkpoints() {
            let mut error = 0.0;
            let mut solved_error = 0.0;
            for (frames, solver) in &mut groups {
                match self.scenes {
                    _ if step == 0 => {}
                    SceneChange::Cuts => frames.cut(&trained.scenes, rng),
                    SceneChange::Smooth => frames.drift(&trained.scenes, drift, rng),
                }

                // The reference solves every frame from zero.
                let mut solved = solver.clone();
                solved.restart();
                trained.evaluate(trained.solve_evaluations, frames, &mut solved);

                if self.start == FrameInitialisation::Zero {
                    solver.restart();
                }
                if step == 0 {
                    solver.clone_from(&solved);
                } else if self.start != FrameInitialisation::Copied {
                    trained.evaluate(1, frames, solver);
                }

                error += trained.error(frames, solver);
                solved_error += trained.error(frames, &solved);
            }

            cell.at(step, &[("error", error / trained.optimal_error(&groups))])?;
            if step > 0 {
                total_error += error;
                total_solved_error += solved_error;
            }
        }

        cell.scalar("over-solved", total_error / total_solved_error)?;
        Ok(Outcome::Done)
    }
}
