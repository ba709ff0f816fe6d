//! How wide are the ranges of fast learning rates, and what does over-parameterisation add? On least
//! squares, and for a network on digits.

use std::f64::consts::LN_10;

use harness_cell::ranges::{AtLeastOne, Positive, Share, Whole};
use harness_cell::{AxisError, CellError, Ended, Experiment, Outcome, Running, Setup, Shared};
use kit_training::digits;
use libm::{ceil, log, log10, pow};
use rand::Rng;
use serde::Deserialize;

use crate::descent::{Adaptive, Plain, Product, Run, race, tuned};
use crate::digits::{Student, Training};
use crate::experiments::{Dimension, Method, above_one, grid, steps_or_infinite};
use crate::problem::{Problem, window_formula};

/// What does over-parameterisation gain where one eigenvalue lies far out?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Gain {
    method: Method,
    dimension: Dimension,
    condition: Positive,
    outlier_share: Share,
    start_scale: Positive,
}

impl Experiment for Gain {
    fn validate(&self) -> Result<(), AxisError> {
        above_one(self.condition)?;
        self.method.only(&[Method::Normalised, Method::Product])
    }

    fn run(&self, cell: &Running<'_>) -> Ended {
        let (dimension, condition) = (self.dimension.size(), *self.condition);
        let mut random = cell.stream("problem")?;
        let problem = Problem::outlier(dimension, condition, *self.outlier_share, &mut random);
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
    outlier_share: Share,
    start: Start,
    draws: AtLeastOne,
    per_decade: Whole<1, 100>,
}

/// A problem with the tuned steps and the window of plain gradient descent.
pub(crate) struct Rival {
    problem: Problem,
    steps: Option<u64>,
    window: f64,
}

impl Rivals {
    fn draw(&self, random: &mut impl Rng) -> Rival {
        let (dimension, condition) = (self.dimension.size(), *self.condition);
        let share = *self.outlier_share;
        let problem = if share > 0.0 {
            Problem::outlier(dimension, condition, share, random)
        } else {
            Problem::dense(dimension, condition, random)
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
    outlier_share: Share,
    start: Start,
    draws: AtLeastOne,
    per_decade: Whole<1, 100>,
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

    fn run(&self, cell: &Running<'_>) -> Ended {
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

/// The best loss of networks with biases in place of batch normalisation.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct PlainDigits {
    hidden: Whole<1, 4096>,
    samples: Whole<50, 1797>,
    steps: AtLeastOne,
}

/// Samples a step.
const BATCH: usize = 50;

/// Decimal logarithms of learning rates: from −1.5 to `highest`, and beyond.
fn exponents(highest: f64, per_decade: u64, beyond: &[f64]) -> Vec<f64> {
    let places = ((highest + 1.5) * per_decade as f64).round() as u64;
    let grid = (0..=places).map(|place| place as f64 / per_decade as f64 - 1.5);
    grid.chain(beyond.iter().copied()).collect()
}

/// The rival's learning rates, and how many of them make a decade.
fn plain_exponents() -> (Vec<f64>, u64) {
    (exponents(0.5, 8, &[1.0]), 8)
}

/// The networks with normalisation and with biases, and the losses of the latter by learning rate.
pub(crate) struct Classroom {
    student: Student,
    plain: Student,
    plain_losses: Vec<f64>,
}

impl Shared for PlainDigits {
    const STREAMS: &'static [&'static str] = &["samples", "weights", "batches"];
    type Made = Classroom;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Classroom, CellError> {
        let (data, count) = (setup.dataset("digits")?, self.samples.size());
        let [samples, _] = digits(data, count, &mut setup.stream("samples")?);
        let hidden = self.hidden.size();
        let student = |normalised| -> Result<Student, CellError> {
            let mut weights = setup.stream("weights")?;
            Ok(Student::new(&samples, hidden, normalised, &mut weights))
        };
        let plain = student(false)?;
        let losses = plain_exponents().0.into_iter().map(|exponent| {
            let training = training(pow(10.0, exponent), *self.steps);
            Ok(plain.train(&training, &mut setup.stream("batches")?))
        });
        Ok(Classroom {
            plain_losses: losses.collect::<Result<_, CellError>>()?,
            plain,
            student: student(true)?,
        })
    }

    fn bytes(made: &Classroom) -> usize {
        made.student.bytes() + made.plain.bytes()
    }
}

/// Training at a learning rate; that of scales and shifts is 0.1.
const fn training(rate: f64, steps: u64) -> Training {
    Training {
        rate,
        scale_rate: 0.1,
        held: false,
        adaptive: false,
        batch: BATCH,
        steps,
    }
}

/// Which learning rates train a network on digits?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Digits {
    method: Method,
    #[expect(dead_code, reason = "read by the set-up")]
    hidden: Whole<1, 4096>,
    #[expect(dead_code, reason = "read by the set-up")]
    samples: Whole<50, 1797>,
    steps: AtLeastOne,
    per_half_decade: Whole<1, 50>,
}

impl Experiment for Digits {
    fn validate(&self) -> Result<(), AxisError> {
        use Method::{Adaptive, Held, Normalised, OneRate, Plain};
        self.method
            .only(&[Normalised, Held, OneRate, Plain, Adaptive])
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn run(&self, cell: &Running<'_>) -> Ended {
        let shared = cell.shared::<PlainDigits>()?;
        let (mut exponents, mut per_decade) = plain_exponents();
        let mut losses = shared.plain_losses.clone();
        if self.method != Method::Plain {
            per_decade = 2 * *self.per_half_decade;
            exponents = self::exponents(3.0, per_decade, &[4.0, 5.0, 7.0]);
            losses.clear();
            for exponent in &exponents {
                cell.check_stop()?;
                let mut training = training(pow(10.0, *exponent), *self.steps);
                training.held = self.method == Method::Held;
                training.adaptive = self.method == Method::Adaptive;
                if self.method == Method::OneRate {
                    training.scale_rate = training.rate;
                }
                let student = match self.method {
                    Method::Adaptive => &shared.plain,
                    _ => &shared.student,
                };
                losses.push(student.train(&training, &mut cell.stream("batches")?));
            }
        }
        let least = |losses: &[f64]| losses.iter().copied().fold(f64::INFINITY, f64::min);
        let (best, rival) = (least(&losses), least(&shared.plain_losses));
        let good = exponents.iter().zip(&losses);
        let good = good.filter(|(exponent, loss)| **exponent <= 3.0 && **loss <= rival);
        let mut pairs = exponents.iter().zip(&losses);
        let at_hundred = pairs.find(|(exponent, _)| (**exponent - 2.0).abs() < 1e-9);
        let at_hundred = at_hundred.map_or(f64::INFINITY, |(_, loss)| *loss);
        let over_best = at_hundred / best;
        cell.scalars(&[
            ("decades", good.count() as f64 / per_decade as f64),
            ("best", best),
            ("best-plain", rival),
            (
                "loss-at-100",
                if best > rival { f64::NAN } else { over_best },
            ),
            ("worst", losses.iter().copied().fold(0.0, f64::max)),
        ])?;
        for (place, (exponent, loss)) in exponents.iter().zip(&losses).enumerate() {
            let values = [("rate", pow(10.0, *exponent)), ("loss", *loss)];
            cell.at(place as u64 + 1, &values)?;
        }
        Ok(Outcome::Done)
    }
}
