//! How wide are the ranges of fast learning rates, and what does over-parameterisation add?

use std::f64::consts::LN_10;

use harness_cell::ranges::{AtLeastOne, BoundedInt, Fraction, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use libm::{ceil, log, log10};
use rand::Rng;
use serde::Deserialize;

use crate::descent::{Adaptive, Plain, Product, Run, race, tuned};
use crate::experiments::{Dimension, Method, above_one, grid, steps_or_infinite};
use crate::problem::{Problem, window_formula};

/// What does over-parameterisation gain where one eigenvalue lies far out?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Gain {
    method: Method,
    dimension: Dimension,
    condition: Positive,
    outlier_share: Fraction,
    start_scale: Positive,
}

impl Experiment for Gain {
    fn validate(&self) -> Result<(), AxisError> {
        above_one(self.condition)?;
        self.method.only(&[Method::Normalised, Method::Product])
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (dimension, condition) = (self.dimension.size(), *self.condition);
        let mut rng = cell.stream("problem")?;
        let problem = Problem::outlier(dimension, condition, *self.outlier_share, &mut rng);
        let problem = &problem;
        let target = 0.5e-12 * problem.product(&problem.target, &problem.target);
        let plain = tuned(problem, target);
        let normalised = |rates: &[f64]| -> Vec<_> {
            let run = |rate: &f64| self.method.normalised(problem, *self.start_scale, *rate);
            rates.iter().map(run).collect()
        };
        let (rates, most) = (grid(-1.0, 5.0, 20), 100 * plain.unwrap_or(0));
        let steps = if self.method == Method::Product {
            let run = |rate: &f64| Run::new(Product::new(problem, 2.0 * rate / problem.largest()));
            race(&mut rates.iter().map(run).collect::<Vec<_>>(), target, most)
        } else {
            race(&mut normalised(&rates), target, most)
        };
        let [least, largest] = problem.projected_ends();
        let per_step = |condition: f64| log((condition - 1.0) / (condition + 1.0));
        let predicted = per_step(largest / least) / per_step(problem.condition());
        let speed_up = steps_or_infinite(plain) / steps_or_infinite(steps);
        let rates = grid(-3.0, 5.0, 10);
        let mut runs = normalised(&rates);
        race(&mut runs, f64::NEG_INFINITY, 1000);
        let ceiling = rates.iter().zip(&runs).map(|(rate, run)| {
            problem.effective_rate(problem.rate(*rate), run.method.squared_norm())
        });
        let ceiling = ceiling.fold(0.0, f64::max);
        let ceiling = (0.5 * largest * ceiling).min(1.0);
        let share = largest / problem.largest();
        let law = 0.5 * (problem.omega(1.0) * share * share).sqrt();
        cell.scalars(&[
            ("speed-up", speed_up),
            ("predicted", predicted),
            ("relative-speed-up", speed_up / predicted),
            ("ceiling", ceiling),
            ("relative-ceiling", ceiling / law),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Where the weights start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Start {
    /// A random direction.
    Random,
    /// At cosine ½ to the target.
    Aligned,
    /// A tenth of the random start.
    Short,
}

/// How much slower than tuned gradient descent a learning rate may be.
const FACTOR: u64 = 4;

/// Decades of learning rates above 1 at which AdaGrad-Norm is tried; it has no closed form.
const ADAPTIVE_DECADES: f64 = 8.0;

/// Draws, with what plain gradient descent does there; dense where nothing is on an outlier.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Rivals {
    dimension: Dimension,
    condition: Positive,
    outlier_share: Fraction,
    start: Start,
    draws: AtLeastOne,
    per_decade: BoundedInt<1, 100>,
}

/// A problem with the tuned steps and the window of plain gradient descent.
pub(crate) struct Rival {
    problem: Problem,
    steps: Option<u64>,
    window: f64,
}

impl Rivals {
    fn draw(&self, rng: &mut impl Rng) -> Rival {
        let (dimension, condition) = (self.dimension.size(), *self.condition);
        let share = *self.outlier_share;
        let problem = if share > 0.0 {
            Problem::outlier(dimension, condition, share, rng)
        } else {
            Problem::dense(dimension, condition, rng)
        };
        let problem = match self.start {
            Start::Random => problem,
            Start::Aligned => problem.aligned(),
            Start::Short => problem.start_times(0.1),
        };
        let target = 1e-10 * Run::new(Plain::new(&problem, 0.0)).first;
        let steps = tuned(&problem, target);
        let most = FACTOR * steps.unwrap_or(0);
        let arrives = |rate: &f64| {
            let method = Plain::new(&problem, 2.0 * rate / problem.largest());
            Run::new(method).until(target, most).is_some()
        };
        let rates = grid(-1.0, 1.0, *self.per_decade);
        let fast = rates.iter().filter(|rate| arrives(rate)).count();
        Rival {
            window: fast as f64 / *self.per_decade as f64,
            problem,
            steps,
        }
    }
}

impl Shared for Rivals {
    const STREAMS: &'static [&'static str] = &["problem"];
    type Made = Vec<Rival>;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let stream = |index| setup.substream("problem", &format!("draw={index}"));
        let draw = |index| Ok(self.draw(&mut stream(index)?));
        (0..*self.draws).map(draw).collect()
    }

    fn bytes(made: &Self::Made) -> usize {
        let bytes = |rival: &Rival| 24 * rival.problem.target.len();
        made.iter().map(bytes).sum()
    }
}

/// How wide is the window of learning rates that are nearly as fast as tuned gradient descent?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[expect(dead_code, reason = "some axes are read by the set-up only")]
pub(crate) struct Windows {
    method: Method,
    start_scale: Positive,
    dimension: Dimension,
    condition: Positive,
    outlier_share: Fraction,
    start: Start,
    draws: AtLeastOne,
    per_decade: BoundedInt<1, 100>,
}

/// What one draw gives.
struct Window {
    width: f64,
    formula: f64,
    relative_steps: f64,
    projected_condition: f64,
}

impl Windows {
    fn window(&self, rival: &Rival) -> Window {
        let problem = &rival.problem;
        let omega = problem.omega(*self.start_scale);
        let highest = match self.method {
            Method::Adaptive => ADAPTIVE_DECADES,
            _ => ceil(log10(omega)).max(0.0) + 2.0,
        };
        let most = FACTOR * rival.steps.unwrap_or(0);
        let (mut fast, mut least) = (0, f64::INFINITY);
        for rate in grid(-1.0, highest, *self.per_decade) {
            let steps = if self.method == Method::Adaptive {
                Run::new(Adaptive::new(problem, rate)).until_share(1e-10, most)
            } else {
                let mut run = self.method.normalised(problem, *self.start_scale, rate);
                run.until_share(1e-10, most)
            };
            if let Some(steps) = steps {
                fast += 1;
                least = least.min(steps as f64);
            }
        }
        let [low, high] = problem.projected_ends();
        Window {
            width: f64::from(fast) / *self.per_decade as f64,
            formula: window_formula(FACTOR as f64, omega),
            relative_steps: least / steps_or_infinite(rival.steps),
            projected_condition: high / low / problem.condition(),
        }
    }
}

impl Experiment for Windows {
    fn validate(&self) -> Result<(), AxisError> {
        above_one(self.condition)?;
        self.method
            .only(&[Method::Normalised, Method::Held, Method::Adaptive])
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let draws = cell.shared::<Rivals>()?;
        let mut windows = Vec::new();
        for rival in draws.iter() {
            cell.check_stop()?;
            windows.push(self.window(rival));
        }
        let mean = |number: fn(&Window) -> f64| {
            windows.iter().map(number).sum::<f64>() / windows.len() as f64
        };
        let projected = mean(|window| window.projected_condition);
        let width = mean(|window| window.width);
        let plain = draws.iter().map(|rival| rival.window).sum::<f64>() / draws.len() as f64;
        cell.scalars(&[
            ("window", width),
            ("window-in-e-folds", LN_10 * width),
            ("plain-window", plain),
            ("gain", width - plain),
            ("formula", mean(|window| window.formula)),
            ("off-formula", mean(|window| window.width - window.formula)),
            ("relative-steps", mean(|window| window.relative_steps)),
            ("projected-condition", projected),
        ])?;
        // In the order of what the formula says, as a curve for the figure.
        windows.sort_by(|a, b| a.formula.total_cmp(&b.formula));
        for (place, window) in windows.iter().enumerate() {
            let step = place as u64 + 1;
            cell.at(step, &[("draw-window", window.width)])?;
            cell.at(step, &[("draw-formula", window.formula)])?;
        }
        Ok(Outcome::Done)
    }
}
