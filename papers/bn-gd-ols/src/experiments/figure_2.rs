//! Figure 2 (top) and Figure 7c: the effective learning rate and the loss against the learning rate.
//!
//! The captions give the spectra, εₐ = 1, a₀ = 0 and the 5,000 steps, and Appendix B.7.1 the
//! geometric means. We inferred how Ω is measured, and that the loss is divided by uᵀHu.

use harness_cell::ranges::{AtLeastOne, BoundedInt, Finite, Positive};
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use harness_numerics::order::nan_last;
use harness_numerics::random::uniform_below;
use libm::{exp, log, pow};
use rand::Rng;
use serde::Deserialize;

use super::Method;
use crate::descent::{Normalised, advance, tuned_plain_loss};
use crate::problem::{Problem, direction};

const LARGEST_EIGENVALUE: f64 = 1e4;
/// The stability limit of gradient descent.
const MAX_RATE: f64 = 2.0 / LARGEST_EIGENVALUE;
/// The rounding error of a relative loss. Lower values are raised to it, because they may be 0.
const LOSS_FLOOR: f64 = 1e-32;
/// The number of problems that are drawn for each one that runs.
const STRATUM: u32 = 40;

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Spectrum {
    /// Evenly spaced eigenvalues, as in Figure 2.
    Even,
    /// All eigenvalues but the largest are 1, as in Figure 7c.
    Outlier,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct Figure2 {
    method: Method,
    spectrum: Spectrum,
    dimension: BoundedInt<3, 10_000>,
    first_scale: Finite,
    steps: AtLeastOne,
    draws: BoundedInt<1, 100>,
    lowest_exponent: Finite,
    per_decade: BoundedInt<1, 100>,
    /// A learning rate that is inserted into the logarithmic grid.
    extra_rate: Option<Positive>,
}

impl Figure2 {
    /// Returns the learning rate at a checkpoint, divided by [`MAX_RATE`].
    fn rate(&self, index: f64) -> f64 {
        let grid = |index| {
            pow(
                10.0,
                *self.lowest_exponent + index / *self.per_decade as f64,
            )
        };
        match self.extra_rate {
            Some(extra) => extra.clamp(grid(index - 1.0), grid(index)),
            None => grid(index),
        }
    }

    /// Draws a systematic sample of problems in the order of Ω₀. Every problem is equally likely to
    /// be kept, so means of logarithms stay unbiased, but they vary far less than with independent draws.
    fn problems(&self, rng: &mut impl Rng) -> Vec<Problem> {
        let last = self.dimension.size() - 1;
        let eigenvalue = |index: usize| match self.spectrum {
            Spectrum::Outlier if index < last => 1.0,
            _ => 1.0 + (LARGEST_EIGENVALUE - 1.0) * index as f64 / last as f64,
        };
        let draw = |_| {
            let problem = Problem {
                eigenvalues: (0..=last).map(eigenvalue).collect(),
                target: direction(last + 1, rng),
                start: direction(last + 1, rng),
            };
            (problem.omega(1.0), problem)
        };
        let mut pool: Vec<_> = (0..*self.draws * u64::from(STRATUM)).map(draw).collect();
        pool.sort_by(|a, b| nan_last(&a.0, &b.0));

        let offset = uniform_below(rng, STRATUM) as usize;
        let sample = pool.into_iter().skip(offset).step_by(STRATUM as usize);
        sample.map(|(_, problem)| problem).collect()
    }
}

impl Experiment for Figure2 {
    fn validate(&self) -> Result<(), AxisError> {
        self.method
            .require_one_of(&[Method::Normalised, Method::Held])
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let problems = self.problems(&mut cell.stream("problem")?);
        let relative = |loss: f64, problem: &Problem| {
            let zero_predictor = 0.5 * problem.product(&problem.target, &problem.target);
            (loss / zero_predictor).clamp(LOSS_FLOOR, f64::INFINITY)
        };

        let (mut omega, mut peak, mut best_loss) = (0.0_f64, 0.0_f64, f64::INFINITY);
        for &index in cell.checkpoints() {
            let rate = self.rate(index as f64);
            let start = |problem| {
                let mut method = Normalised::new(problem, 1.0, rate * MAX_RATE, 1.0);
                method.scale = *self.first_scale;
                method.held(self.method == Method::Held)
            };
            let mut methods: Vec<Normalised> = problems.iter().map(start).collect();
            advance(&mut methods, *self.steps);

            let effective =
                geometric_mean(methods.iter().map(|m| m.effective_rate().abs())) / MAX_RATE;
            let runs = methods.iter().zip(&problems);
            let loss =
                geometric_mean(runs.map(|(m, problem)| relative(m.direction_loss(), problem)));
            cell.at(
                index,
                &[
                    ("rate", rate),
                    ("effective-rate", effective),
                    ("loss", loss),
                ],
            )?;

            // For large rates, the effective one is Ω divided by the rate.
            omega = omega.max(rate * effective);
            peak = peak.max(effective);
            best_loss = best_loss.min(loss);
        }

        let predicted = geometric_mean(problems.iter().map(|problem| problem.omega(1.0)));
        let tuned = |problem| relative(tuned_plain_loss(problem, *self.steps), problem);
        cell.scalars(&[
            ("omega", omega),
            ("omega-predicted", predicted),
            ("omega-ratio", omega / predicted),
            ("peak-rate", peak),
            (
                "best-over-tuned",
                best_loss / geometric_mean(problems.iter().map(tuned)),
            ),
        ])?;
        Ok(Outcome::Done)
    }
}

fn geometric_mean(values: impl ExactSizeIterator<Item = f64>) -> f64 {
    let count = values.len() as f64;
    exp(values.map(log).sum::<f64>() / count)
}
