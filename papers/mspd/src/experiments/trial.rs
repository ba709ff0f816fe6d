//! Runs MSPD or a baseline with one setting of its options, for a simulated time.

use harness_cell::{CellContext, CellError, CellResult, Outcome};
use libm::{exp2, pow};

use crate::fast::exact_diffusion::ExactDiffusion;
use crate::fast::fused::PrimalDual;
use crate::fast::gossip::Gossip;
use crate::fast::heavy_ball::HeavyBall;
use crate::fast::iterates::Iterates;
use crate::fast::primal_dual::iterations_within;
use crate::problems::LocalFunctions;

/// A setting, on the scales on which it is searched.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Point {
    /// log₂ of an iteration's total step, including what the momentum adds to it later.
    pub(crate) log_total_step: f64,
    /// log₂(1 − β) for the momentum β.
    pub(crate) log_damping: f64,
    /// The power p of the decay (1 − t/T)ᵖ.
    pub(crate) decay: f64,
    /// ω/(1 + β) for the factor ω on the gossip.
    pub(crate) relative_relaxation: f64,
    /// log₂ of the number of local steps.
    pub(crate) log_local_steps: f64,
}

impl Point {
    /// Creates a point from its fields in the order of their declaration.
    pub(crate) const fn from_array(values: [f64; 5]) -> Self {
        Self {
            log_total_step: values[0],
            log_damping: values[1],
            decay: values[2],
            relative_relaxation: values[3],
            log_local_steps: values[4],
        }
    }

    pub(crate) const fn to_array(self) -> [f64; 5] {
        [
            self.log_total_step,
            self.log_damping,
            self.decay,
            self.relative_relaxation,
            self.log_local_steps,
        ]
    }
}

/// A setting and its result. Values that the method does not have are NaN.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Trial {
    /// The worst node's error at the better of its last and averaged iterates.
    pub(crate) error: f64,
    pub(crate) step_size: f64,
    pub(crate) local_steps: f64,
    pub(crate) momentum: f64,
    pub(crate) decay: f64,
    pub(crate) relaxation: f64,
}

impl Trial {
    pub(crate) const NONE: Self = Self {
        error: f64::INFINITY,
        step_size: f64::NAN,
        local_steps: f64::NAN,
        momentum: f64::NAN,
        decay: f64::NAN,
        relaxation: f64::NAN,
    };

    /// Returns the setting at a point, without a result.
    fn at(point: Point) -> Self {
        let momentum = 1.0 - exp2(point.log_damping);
        Self {
            step_size: exp2(point.log_total_step + point.log_damping),
            local_steps: exp2(point.log_local_steps).round(),
            momentum,
            decay: point.decay,
            relaxation: point.relative_relaxation * (1.0 + momentum),
            ..Self::NONE
        }
    }

    /// Returns the step size of each of `count` iterations.
    fn step_sizes(self, count: u64) -> impl Iterator<Item = f64> {
        (0..count).map(move |t| self.step_size * pow(1.0 - t as f64 / count as f64, self.decay))
    }

    /// Adds the error of a run. It stays infinite if it completed no iteration.
    pub(crate) fn evaluate(mut self, iterates: &Iterates, problem: &impl LocalFunctions) -> Self {
        if iterates.count > 0 {
            let error_of_last = iterates.last_errors(problem).worst;
            self.error = iterates.errors(problem).worst.min(error_of_last);
        }
        self
    }

    /// Records the trial, and the problem's minimum and radius.
    pub(crate) fn record(
        &self,
        problem: &impl LocalFunctions,
        cell: &CellContext<'_>,
    ) -> CellResult {
        if self.error.is_infinite() {
            return Ok(Outcome::OutOfBudget { step: 0 });
        }

        cell.scalars(&[
            ("worst-error", self.error),
            ("step-size", self.step_size),
            ("local-steps", self.local_steps),
            ("momentum", self.momentum),
            ("decay", self.decay),
            ("relaxation", self.relaxation),
            ("minimum", problem.optimum()),
            ("radius", problem.radius()),
        ])?;
        Ok(Outcome::Done)
    }
}

/// A problem and the simulated time for solving it.
pub(crate) struct Budget<'r, 'a, P> {
    pub(crate) problem: &'r P,
    /// The communication delay τ.
    pub(crate) delay: f64,
    pub(crate) time: f64,
    pub(crate) cell: &'r CellContext<'a>,
}

impl<'r, 'a, P: LocalFunctions> Budget<'r, 'a, P> {
    /// Allows the time of `steps` steps of one subgradient and one communication round.
    pub(crate) fn new(problem: &'r P, steps: u64, delay: f64, cell: &'r CellContext<'a>) -> Self {
        Self {
            problem,
            delay,
            time: steps as f64 * (1.0 + delay),
            cell,
        }
    }

    /// Returns the number of iterations that fit in the budget.
    pub(crate) fn iterations(&self, rounds: u64, subgradients: u64) -> u64 {
        iterations_within(self.time, rounds as f64 * self.delay + subgradients as f64)
    }

    /// Runs MSPD with a gossip matrix.
    pub(crate) fn mspd_at(&self, gossip: &Gossip, point: Point) -> Result<Trial, CellError> {
        let trial = Trial::at(point);
        let inner = trial.local_steps as u64;

        let mut method = PrimalDual::new(self.problem, gossip, inner);
        for size in trial.step_sizes(self.iterations(gossip.rounds, inner)) {
            self.cell.check_stop()?;
            method.step_with(size, trial.relaxation, trial.momentum);
        }
        Ok(trial.evaluate(&method.iterates, self.problem))
    }

    /// Runs subgradient descent with an [averaging](Gossip::averaging) matrix.
    pub(crate) fn descent_at(&self, averaging: &Gossip, point: Point) -> Result<Trial, CellError> {
        let mut trial = Trial::at(point);
        // The local steps share the iteration's step.
        trial.step_size /= trial.local_steps;
        let local = trial.local_steps as u64;
        let gossip = averaging.clone().over_relaxed(trial.relaxation);

        let mut method = HeavyBall::new(self.problem, &gossip, local, trial.momentum);
        for size in trial.step_sizes(self.iterations(gossip.rounds, local)) {
            self.cell.check_stop()?;
            method.step(size);
        }
        Ok(trial.evaluate(&method.iterates, self.problem))
    }

    /// Runs exact diffusion with a gossip matrix.
    pub(crate) fn diffusion_at(&self, gossip: &Gossip, point: Point) -> Result<Trial, CellError> {
        let mut trial = Trial::at(point);
        // The local steps share the iteration's step.
        trial.step_size /= trial.local_steps;
        let local = trial.local_steps as u64;

        let mut method = ExactDiffusion::new(self.problem, gossip, local);
        for size in trial.step_sizes(self.iterations(gossip.rounds, local)) {
            self.cell.check_stop()?;
            method.step(size, trial.relaxation, trial.momentum);
        }
        Ok(trial.evaluate(&method.iterates, self.problem))
    }
}
