//! The range of learning rates that train a network on digits, with and without batch
//! normalisation.

use harness_cell::ranges::{AtLeastOne, BoundedInt};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use kit_tables::{Labelled, Moments};
use kit_training::digits;
use libm::pow;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::digits::{Scores, Student, Training};

/// The batch size.
const BATCH: usize = 50;
/// The allowed increase in test error over the tuned baseline, in percentage points.
const TOLERANCE: f64 = 1.0;

/// The training method.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// Batch normalisation, with a learning rate of 0.1 for scales and shifts.
    Normalised,
    /// Like `Normalised`, with each weight column rescaled to its initial norm after every step.
    Held,
    /// Like `Normalised`, with one learning rate for all parameters.
    OneRate,
    /// Biases instead of batch normalisation.
    Plain,
    /// Like `Plain`, with AdaGrad-Norm.
    Adaptive,
    /// Like `Plain`, with inputs centred by the training mean.
    Centred,
    /// Like `Centred`, with AdaGrad-Norm.
    CentredAdaptive,
}

/// The log-spaced learning rates from 10^−1.5 to 10^`highest`, and those with the `extra` exponents.
#[derive(Clone, Copy)]
struct RateGrid {
    highest: f64,
    per_decade: u64,
    extra: &'static [f64],
}

impl RateGrid {
    fn exponents(self) -> impl Iterator<Item = f64> {
        let per_decade = self.per_decade as f64;
        let intervals = ((self.highest + 1.5) * per_decade).round() as u64;
        (0..=intervals)
            .map(move |index| index as f64 / per_decade - 1.5)
            .chain(self.extra.iter().copied())
    }
}

/// The scores of a method at each learning rate.
#[derive(Clone, Debug)]
struct Sweep {
    /// Pairs of log₁₀(learning rate) and scores.
    runs: Vec<(f64, Scores)>,
    per_decade: u64,
}

impl Sweep {
    /// Trains at each learning rate of a grid.
    fn new(
        student: &Student,
        method: Method,
        steps: u64,
        grid: RateGrid,
        batches: impl Fn() -> Result<ChaCha8Rng, CellError>,
    ) -> Result<Self, CellError> {
        let mut runs = Vec::new();
        for exponent in grid.exponents() {
            let rate = pow(10.0, exponent);
            let training = Training {
                rate,
                scale_rate: if method == Method::OneRate { rate } else { 0.1 },
                held: method == Method::Held,
                adaptive: matches!(method, Method::Adaptive | Method::CentredAdaptive),
                batch: BATCH,
                steps,
            };
            runs.push((exponent, student.scores(&training, &mut batches()?)));
        }
        Ok(Self {
            runs,
            per_decade: grid.per_decade,
        })
    }

    /// Returns the scores at the learning rate with the lowest training loss.
    fn tuned(&self) -> Scores {
        let lower = |a: Scores, b: Scores| if b.loss < a.loss { b } else { a };
        self.runs
            .iter()
            .map(|run| run.1)
            .fold(Scores::DIVERGED, lower)
    }

    /// Returns the number of decades of learning rates, up to 1000, whose scores satisfy `is_good`.
    fn decades(&self, is_good: impl Fn(Scores) -> bool) -> f64 {
        let good = self
            .runs
            .iter()
            .filter(|(exponent, scores)| *exponent <= 3.0 && is_good(*scores));
        good.count() as f64 / self.per_decade as f64
    }
}

/// A set-up with the images, the initial weights and the results of the SGD baselines.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct DigitsBaselines {
    hidden: BoundedInt<1, 4096>,
    samples: BoundedInt<50, 1797>,
    steps: AtLeastOne,
}

/// The batch-normalised network, and the two baseline networks with their sweeps.
pub(crate) struct Networks {
    normalised: Student,
    plain: Baseline,
    centred: Baseline,
}

/// A network without batch normalisation, and its scores under SGD.
struct Baseline {
    student: Student,
    sweep: Sweep,
}

impl DigitsBaselines {
    fn student(
        &self,
        setup: &Setup<'_, '_>,
        images: [Labelled; 2],
        normalised: bool,
    ) -> Result<Student, CellError> {
        let [train, test] = images;
        let mut weights = setup.stream("weights")?;
        Ok(Student::new(&train, self.hidden.size(), normalised, &mut weights).tested_on(test))
    }

    fn baseline(
        &self,
        setup: &Setup<'_, '_>,
        images: [Labelled; 2],
    ) -> Result<Baseline, CellError> {
        let normalised = false;
        let student = self.student(setup, images, normalised)?;
        let grid = RateGrid {
            highest: 0.5,
            per_decade: 8,
            extra: &[1.0],
        };
        let sweep = Sweep::new(&student, Method::Plain, *self.steps, grid, || {
            setup.stream("batches")
        })?;
        Ok(Baseline { student, sweep })
    }
}

impl Shared for DigitsBaselines {
    const STREAMS: &'static [&'static str] = &["samples", "weights", "batches"];
    type Made = Networks;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Networks, CellError> {
        let data = setup.dataset("digits")?;
        let images = digits(data, self.samples.size(), &mut setup.stream("samples")?);

        let mut centred = images.clone();
        let width = images[0].width;
        let moments = Moments::of(width, images[0].inputs.chunks_exact(width));
        for part in &mut centred {
            moments.centre(&mut part.inputs);
        }

        let normalised = true;
        Ok(Networks {
            normalised: self.student(setup, images.clone(), normalised)?,
            plain: self.baseline(setup, images)?,
            centred: self.baseline(setup, centred)?,
        })
    }

    fn bytes(shared: &Networks) -> usize {
        3 * shared.normalised.bytes()
    }
}

/// Sweeps the learning rate of a network on digits.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Digits {
    method: Method,
    #[expect(dead_code, reason = "read by the set-up")]
    hidden: BoundedInt<1, 4096>,
    #[expect(dead_code, reason = "read by the set-up")]
    samples: BoundedInt<50, 1797>,
    steps: AtLeastOne,
    per_half_decade: BoundedInt<1, 50>,
}

impl Digits {
    /// Runs the method's sweep, unless the set-up has already done so.
    fn sweep(&self, cell: &CellContext<'_>, networks: &Networks) -> Result<Sweep, CellError> {
        let student = match self.method {
            Method::Plain => return Ok(networks.plain.sweep.clone()),
            Method::Centred => return Ok(networks.centred.sweep.clone()),
            Method::Normalised | Method::Held | Method::OneRate => &networks.normalised,
            Method::Adaptive => &networks.plain.student,
            Method::CentredAdaptive => &networks.centred.student,
        };

        let grid = RateGrid {
            highest: 3.0,
            per_decade: 2 * *self.per_half_decade,
            extra: &[4.0, 5.0, 7.0],
        };
        Sweep::new(student, self.method, *self.steps, grid, || {
            cell.check_stop()?;
            cell.stream("batches")
        })
    }
}

impl Experiment for Digits {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let shared = cell.shared::<DigitsBaselines>()?;
        let sweep = self.sweep(cell, &shared)?;
        let best = sweep.tuned();
        let plain = shared.plain.sweep.tuned();
        let centred = shared.centred.sweep.tuned();

        let relative_loss_at_100 = if best.loss > plain.loss {
            f64::NAN
        } else {
            let run = sweep
                .runs
                .iter()
                .find(|(exponent, _)| (exponent - 2.0).abs() < 1e-9);
            run.map_or(f64::INFINITY, |(_, scores)| scores.loss) / best.loss
        };
        let losses = sweep.runs.iter().map(|run| run.1.loss);
        cell.scalars(&[
            ("decades", sweep.decades(|scores| scores.loss <= plain.loss)),
            ("best", best.loss),
            ("best-plain", plain.loss),
            ("loss-at-100", relative_loss_at_100),
            ("worst", losses.fold(0.0, f64::max)),
            ("tuned-error", best.error),
            (
                "accurate-decades",
                sweep.decades(|scores| scores.error <= centred.error + TOLERANCE),
            ),
        ])?;

        for (index, (exponent, scores)) in (1..).zip(&sweep.runs) {
            let rate = ("rate", pow(10.0, *exponent));
            cell.at(
                index,
                &[rate, ("loss", scores.loss), ("error", scores.error)],
            )?;
        }
        Ok(Outcome::Done)
    }
}
