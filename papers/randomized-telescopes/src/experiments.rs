//! The experiments. Each struct's fields are its axes.

pub(crate) mod figure_1;

use std::iter::successors;

use harness_cell::ranges::{BoundedInt, NonNegative, Positive};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::elementary::{exp, ln};
use harness_numerics::random::uniform;
use serde::Deserialize;

use crate::descent::{Descent, Objective, Random, StepRule};
use crate::linear::{FREE as UNCONSTRAINED, LinearLoop};
use crate::ode::{Inference, Solver};
use crate::rates::RateTuning;
use crate::telescope::{Costs, Sampling, Telescope};

/// The gradient estimator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// A single-sample telescope, tuned online.
    SingleSample,
    /// A Russian roulette telescope, tuned online with the single-sample tuner.
    Roulette,
    /// A Russian roulette telescope, tuned online with the authors' roulette tuner.
    ReleasedRoulette,
    /// A single-sample telescope whose probabilities halve with each level.
    Untuned,
    /// For linear loops: a telescope with the optimal distribution for the known rate r.
    KnownRate,
    /// For linear loops: a loop of length √k at step k, which is the growth that gives the best
    /// rate.
    Growing,
    /// For comparisons at equal compute: the best fixed loop length in hindsight.
    BestLoop,
    Full,
    HalfTheLoop,
    SixteenthOfTheLoop,
    FourSteps,
    EightSteps,
    SixteenSteps,
    SixtyFourSteps,
}

impl Method {
    /// Returns the length of the method's longest loop, for methods that do not adapt it.
    const fn length(self, full: u64) -> u64 {
        match self {
            Self::HalfTheLoop => full / 2,
            Self::SixteenthOfTheLoop => full / 16,
            Self::FourSteps => 4,
            Self::EightSteps => 8,
            Self::SixteenSteps => 16,
            Self::SixtyFourSteps => 64,
            _ => full,
        }
    }

    /// Returns the initial telescopes. If there are several, the best one counts.
    fn telescopes(self, full: u64, costs: &Costs) -> Vec<Telescope> {
        let shorter = (full / self.length(full)).ilog2() as usize;
        match self {
            Self::Untuned => vec![Telescope::geometric(1.0, costs)],
            Self::BestLoop => (0..=costs.last)
                .map(|level| Telescope::fixed(level, costs))
                .collect(),
            _ => vec![Telescope::fixed(costs.last - shorter, costs)],
        }
    }

    /// Returns the type of telescope that is tuned online, if any.
    const fn tuned_sampling(self) -> Option<Sampling> {
        match self {
            Self::SingleSample => Some(Sampling::SingleSample),
            Self::Roulette | Self::ReleasedRoulette => Some(Sampling::Roulette),
            _ => None,
        }
    }
}

type Validation = Result<(), AxisError>;

/// Rejects full lengths that are not powers of two, and methods that do not apply to these loops.
fn validate(axis: &str, lengths: [u64; 2], method: Method, unsupported: &[Method]) -> Validation {
    let [shortest, full] = lengths;
    if !full.is_power_of_two() {
        return Err(AxisError::invalid(
            axis,
            format!("{full} is not a power of two"),
        ));
    }
    if unsupported.contains(&method) || !(shortest..=full).contains(&method.length(full)) {
        let message = format!("not supported for loops of {shortest} to {full} steps");
        return Err(AxisError::invalid("method", message));
    }
    Ok(())
}

/// Returns the data and telescope streams for one of several runs in a cell.
fn streams(cell: &CellContext<'_>, index: u64) -> Result<[Random; 2], CellError> {
    let name = format!("place={index}");
    Ok([
        cell.substream("data", &name)?,
        cell.substream("draws", &name)?,
    ])
}

/// Measures the loss against compute on a linear loop. The k-th record is taken after 2ᵏ steps, at
/// the average of the last half of the iterates.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct LinearLoopConvergence {
    /// The rate r at which the gradients converge.
    rate: Positive,
    /// If set, r is drawn from the interval of this length that starts at `rate`.
    rate_spread: Option<NonNegative>,
    /// The length of the full loop, a power of two.
    length: BoundedInt<2, 16_777_216>,
    method: Method,
    /// The number of independent runs whose results are averaged.
    chains: BoundedInt<1, 1000>,
    /// The base-2 logarithm of the number of steps.
    doublings: BoundedInt<1, 24>,
    /// Whether the data is noisy. Defaults to true.
    noise: Option<bool>,
    /// Whether all levels in a step use the same noise. Defaults to true.
    shared_data: Option<bool>,
}

impl LinearLoopConvergence {
    /// Doubles the number of steps and returns the mean of the new iterates.
    fn double_steps(&self, descent: &mut Descent<'_, LinearLoop, 4>, costs: &Costs) -> [f64; 4] {
        let half = descent.steps.max(1);
        let mut mean = [0.0; 4];
        let mut averaged = 0.0;
        while descent.steps < 2 * half {
            if self.method == Method::Growing {
                // Use the smallest 2ⁿ ≥ √(k + 1).
                let level = (descent.steps + 1).next_power_of_two().ilog2().div_ceil(2) as usize;
                if descent.telescope.0[0].levels[0] != level.min(costs.last) {
                    descent.telescope = Telescope::fixed(level.min(costs.last), costs);
                }
            }

            descent.step();
            if descent.steps > half {
                for (mean, x) in mean.iter_mut().zip(&descent.x) {
                    *mean += x / half as f64;
                }
                averaged += 1.0;
            }
        }

        // A tuning counts as a step, but its iterate is not averaged, so there can be fewer than `half`.
        mean.map(|x| x * (half as f64 / averaged))
    }
}

impl Experiment for LinearLoopConvergence {
    fn validate(&self) -> Validation {
        let unsupported = [Method::BestLoop];
        validate("length", [1, *self.length], self.method, &unsupported)
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut rng = cell.stream("problems")?;
        let max_rate = *self.rate + self.rate_spread.map_or(0.0, NonNegative::get);
        let rate = uniform(&mut rng, *self.rate, max_rate);
        let last = self.length.ilog2() as usize;
        let costs = Costs { last, nested: true };
        let mut problem = LinearLoop::random(rate, last, &mut rng);
        problem.noise = self.noise.unwrap_or(true);
        problem.shared_data = self.shared_data.unwrap_or(true);

        let telescope = match self.method {
            Method::KnownRate => Telescope::geometric(rate + 0.5, &costs),
            method => method.telescopes(*self.length, &costs).remove(0),
        };

        let mut means = vec![[0.0; 2]; self.doublings.size()];
        for chain in 0..*self.chains {
            let rngs = streams(cell, chain)?;
            let mut descent = Descent::new(&problem, costs, UNCONSTRAINED, telescope.clone(), rngs);
            descent.step_sizes = [0.1, 1.0 / 64.0];
            descent.tuned = self.method.tuned_sampling();
            descent.uses_roulette_tuner = self.method == Method::ReleasedRoulette;

            for [excess, compute] in &mut means {
                cell.check_stop()?;
                let x = self.double_steps(&mut descent, &costs);
                *excess += problem.loss(&x) / *self.chains as f64;
                *compute += descent.compute / *self.chains as f64;
            }
        }

        for (doubling, [excess, compute]) in (1..).zip(&means) {
            cell.at(doubling, &[("excess", *excess), ("compute", *compute)])?;
        }
        let [excess, compute] = means[means.len() - 1];
        // At the rate 1/compute, this is the compute needed for an excess loss of 1.
        cell.scalar("needed", excess * compute)?;
        Ok(Outcome::Done)
    }
}

/// Compares methods at equal compute. Each replicate has four random problems, and records the
/// geometric mean of their losses for the best step size at each checkpoint.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct EqualComputeComparison {
    problem: Problem,
    /// The length of the full loop, a power of two. For an ODE, this is per unit of time.
    full: BoundedInt<16, 65_536>,
    method: Method,
    /// The smallest step size tried. Each further one is √10 times larger.
    step_size: Positive,
    /// The number of step sizes. Defaults to two.
    step_sizes: Option<BoundedInt<1, 20>>,
    /// Whether gradient estimates are clipped to norm 1, as in the authors' code. Defaults to true.
    /// If it is set, the fraction of clipped steps is recorded too.
    clipping: Option<bool>,
    /// Whether the learning rate starts close to its optimum. Defaults to false.
    near_optimum: Option<bool>,
    #[serde(default)]
    step_rule: StepRule,
}

/// The problem. Each discriminant is the length of its shortest loop.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Problem {
    /// Inference of the parameters of an ODE, solved by the Runge–Kutta method.
    OdeRk4 = 2,
    /// The same inference with Euler's method.
    OdeEuler = 16,
    /// Tuning of a learning-rate schedule.
    LearningRate = 4,
}

/// The number of random problems in a replicate.
const PROBLEMS: u32 = 4;
/// The decay d of the step size η/√(1 + d·k) in comparisons.
const STEP_SIZE_DECAY: f64 = 0.05;

/// The result of one setting at a checkpoint, averaged over the problems.
#[derive(Clone, Copy)]
struct Score {
    /// The geometric mean of the losses.
    loss: f64,
    /// The expected cost of a step, in full loops.
    step_cost: f64,
    step_size: f64,
    /// The fraction of steps that were clipped.
    clipped: f64,
}

impl Score {
    const WORST: Self = Self {
        loss: f64::INFINITY,
        step_cost: f64::INFINITY,
        step_size: f64::INFINITY,
        clipped: f64::INFINITY,
    };

    /// Scores one run on each problem.
    fn measure<const N: usize, O: Objective<N>>(
        descents: &[Descent<'_, O, N>],
        problems: &[O],
        costs: &Costs,
        step_size: f64,
    ) -> Self {
        let count = f64::from(PROBLEMS);
        let mut log_loss = 0.0;
        let mut step_cost = 0.0;
        let mut clipped = 0.0;
        for (descent, problem) in descents.iter().zip(problems) {
            log_loss += ln(problem.loss(&descent.x)) / count;
            step_cost += descent.telescope.mean_cost() / costs.full() / count;
            clipped += descent.clipped_steps as f64 / descent.steps.max(1) as f64 / count;
        }

        Self {
            loss: exp(log_loss),
            step_cost,
            step_size,
            clipped,
        }
    }
}

impl EqualComputeComparison {
    /// Runs the comparison on problems from `draw_problem`. `ranges` holds each variable's initial
    /// value, lower bound and upper bound.
    fn compare<const N: usize, O: Objective<N>>(
        &self,
        cell: &CellContext<'_>,
        draw_problem: impl Fn(&mut Random) -> O,
        ranges: [[f64; 3]; N],
        nested: bool,
    ) -> CellResult {
        let mut problems = Vec::new();
        for index in 0..PROBLEMS {
            let mut stream = cell.substream("problems", &format!("place={index}"))?;
            problems.push(draw_problem(&mut stream));
        }
        let last = (*self.full / self.problem as u64).ilog2() as usize;
        let costs = Costs { last, nested };

        let mut best = vec![Score::WORST; cell.checkpoints().len()];
        for (telescope, step_size) in self.settings(&costs) {
            let mut descents = Vec::new();
            for (index, problem) in (0..).zip(&problems) {
                let rngs = streams(cell, index)?;
                let mut descent = Descent::new(problem, costs, ranges, telescope.clone(), rngs);
                descent.step_sizes = [step_size, STEP_SIZE_DECAY];
                descent.longest = self.max_norm();
                descent.step_rule = self.step_rule;
                descent.tuned = self.method.tuned_sampling();
                descent.uses_roulette_tuner = self.method == Method::ReleasedRoulette;
                descents.push(descent);
            }

            for (loops, best) in cell.checkpoints().iter().zip(&mut best) {
                for descent in &mut descents {
                    cell.check_stop()?;
                    while descent.compute < *loops as f64 * costs.full() {
                        descent.step();
                    }
                }
                let score = Score::measure(&descents, &problems, &costs, step_size);
                if score.loss < best.loss {
                    *best = score;
                }
            }
        }

        self.record(cell, &best)
    }

    /// Returns every combination of an initial telescope and a step size.
    fn settings(&self, costs: &Costs) -> Vec<(Telescope, f64)> {
        let count = self.step_sizes.map_or(2, BoundedInt::size);
        let mut settings = Vec::new();
        for telescope in self.method.telescopes(*self.full, costs) {
            let step_sizes = successors(Some(*self.step_size), |size| Some(size * 10.0_f64.sqrt()));
            settings.extend(step_sizes.take(count).map(|size| (telescope.clone(), size)));
        }
        settings
    }

    /// Returns the norm to which gradient estimates are clipped.
    fn max_norm(&self) -> f64 {
        if self.clipping == Some(false) {
            f64::INFINITY
        } else {
            1.0
        }
    }

    fn record(&self, cell: &CellContext<'_>, scores: &[Score]) -> CellResult {
        for (loops, score) in cell.checkpoints().iter().zip(scores) {
            let mut metrics = vec![
                ("loss", score.loss),
                ("step-cost", score.step_cost),
                ("best-step-size", score.step_size),
            ];
            if self.clipping.is_some() {
                metrics.push(("clipped", score.clipped));
            }
            cell.at(*loops, &metrics)?;
        }
        Ok(Outcome::Done)
    }

    fn compare_on_ode(&self, cell: &CellContext<'_>, solver: Solver) -> CellResult {
        // Six posterior means are followed by six log standard deviations.
        let ranges = std::array::from_fn(|index| {
            if index < 6 {
                [0.0, -3.0, 3.0]
            } else {
                [ln(0.1), -5.0, 0.0]
            }
        });
        let shortest = self.problem as usize;
        let loops_are_nested = false;
        self.compare::<12, _>(
            cell,
            |rng| Inference::random(solver, shortest, rng),
            ranges,
            loops_are_nested,
        )
    }

    fn compare_on_learning_rate(&self, cell: &CellContext<'_>) -> CellResult {
        let is_near = self.near_optimum == Some(true);
        let [log_rate, decay] = if is_near { [0.3, 1.3] } else { [ln(0.02), 0.1] };
        let ranges = [[log_rate, -6.0, 0.65], [decay, 0.0, 3.0]];
        let lengths = [self.problem as usize, self.full.size()];
        let loops_are_nested = true;
        self.compare(
            cell,
            |rng| RateTuning::random(lengths, rng),
            ranges,
            loops_are_nested,
        )
    }
}

impl Experiment for EqualComputeComparison {
    fn validate(&self) -> Validation {
        let linear = [Method::KnownRate, Method::Growing];
        let lengths = [self.problem as u64, *self.full];
        validate("full", lengths, self.method, &linear)
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        match self.problem {
            Problem::OdeRk4 => self.compare_on_ode(cell, Solver::Rk4),
            Problem::OdeEuler => self.compare_on_ode(cell, Solver::Euler),
            Problem::LearningRate => self.compare_on_learning_rate(cell),
        }
    }
}
