//! Figure 1: which pairs of learning rates are nearly optimal, and which beat gradient descent.
//!
//! The caption gives every setting, except the draw of u.

use harness_cell::ranges::{AtLeastOne, Finite, Positive};
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use serde::Deserialize;

use super::{Dimension, Method, check_condition, grid};
use crate::descent::{Normalised, Step, advance, plain_loss, tuned_plain_loss};
use crate::problem::{Problem, direction, log_spaced, scaled};

/// An effective learning rate is near the optimal one if their ratio lies between this and its reciprocal.
const NEAR: f64 = 0.8;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct Figure1 {
    method: Method,
    dimension: Dimension,
    condition: Positive,
    /// The scale a₀ itself, not a multiple of its default.
    first_scale: Finite,
    steps: AtLeastOne,
}

impl Experiment for Figure1 {
    fn validate(&self) -> Result<(), AxisError> {
        check_condition(self.condition)?;
        self.method
            .require_one_of(&[Method::Normalised, Method::Held])
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let eigenvalues = log_spaced(self.dimension.size(), *self.condition);
        let target = direction(self.dimension.size(), &mut cell.stream("problem")?);
        let image = eigenvalues.iter().zip(&target).map(|(l, u)| l * u);
        let problem = Problem {
            start: scaled(image.collect(), 1.0),
            eigenvalues,
            target,
        };

        let optimal_rate = 2.0 / (1.0 + problem.largest());
        let plain = plain_loss(&problem, optimal_rate, *self.steps);
        let tuned = tuned_plain_loss(&problem, *self.steps);

        let mut near_optimal = 0;
        let mut losses = Vec::new();
        let rates = grid(-5.0, 16.0, 2);
        for scale_rate in grid(-10.0, 0.0, 4) {
            cell.check_stop()?;
            let start = |rate: &f64| {
                let mut method = Normalised::new(&problem, 1.0, *rate, 1.99 * scale_rate);
                method.scale = *self.first_scale;
                method.held(self.method == Method::Held)
            };
            let mut methods: Vec<Normalised> = rates.iter().map(start).collect();
            advance(&mut methods, *self.steps);

            for method in &mut methods {
                let ratio = method.effective_rate() / optimal_rate;
                near_optimal += u32::from(NEAR < ratio && ratio < 1.0 / NEAR);
                losses.push(method.step());
            }
        }

        let count_below = |limit: f64| losses.iter().filter(|loss| **loss < limit).count() as f64;
        let best = losses.iter().copied().fold(f64::INFINITY, f64::min);
        cell.scalars(&[
            ("near-optimal", f64::from(near_optimal)),
            ("below-plain", count_below(plain)),
            ("below-tuned", count_below(tuned)),
            ("best-over-plain", best / plain),
            ("best-over-tuned", best / tuned),
            ("tuned-over-plain", tuned / plain),
        ])?;
        Ok(Outcome::Done)
    }
}
