//! Figure 1, and Figure 1 of the supplement: the iterations that solve the toy problem.
//!
//! Section 3.1 gives the settings. The authors' script adds Adam's constants, that both samples of a
//! pair share z, and that all four samples of an iteration can solve the problem.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::statistics::median;
use rand::Rng;
use serde::Deserialize;

use crate::distribution::Distribution;
use crate::one_shot::cosine_schedule;
use crate::search::{Method, Search};
use crate::toy::Toy;

/// The number of searches behind each published point.
const SEARCHES: u32 = 100;

/// A batch of searches with one setting.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Figure1 {
    method: Method,
    /// The initial step size δ₀.
    initial_step: Positive,
    /// The threshold α.
    threshold: Positive,
    /// The initial learning rate of the weights.
    rate: Positive,
    variables: BoundedInt<3, 1000>,
    categories: BoundedInt<2, 100>,
    most_steps: BoundedInt<1, 10_000_000>,
    /// The total number of steps after which the batch starts no further search.
    batch_steps: BoundedInt<1, 1_000_000_000>,
}

impl Figure1 {
    /// Returns the first step that samples a solution, if any does.
    fn search(&self, rng: &mut impl Rng) -> Option<u64> {
        let sizes = vec![self.categories.size(); self.variables.size()];
        let mut toy = Toy::new(&sizes, 0, rng);
        let distribution = Distribution::new(&sizes, 0, None);
        let mut pair = distribution.pair();
        let mut search = Search::new(distribution, self.method, *self.initial_step)
            .with_threshold(*self.threshold);
        let rates = cosine_schedule(*self.rate, *self.most_steps);

        for step in 1..=*self.most_steps {
            // The first pair trains the weights.
            search.distribution.draw(&mut pair, rng);
            if toy.is_solved(&pair) {
                return Some(step);
            }
            toy.learning_rate = rates.at(step - 1);
            toy.learn(&pair, rng);

            // The second pair updates the distribution.
            search.distribution.draw(&mut pair, rng);
            if toy.is_solved(&pair) {
                return Some(step);
            }
            search.learn(&pair, toy.losses(&pair, rng));
        }
        None
    }
}

impl Experiment for Figure1 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut successes = Vec::new();
        let (mut searches, mut total_steps) = (0, 0);
        while searches < SEARCHES && total_steps < *self.batch_steps {
            cell.check_stop()?;
            let steps = self.search(&mut cell.substream("search", &searches.to_string())?);
            successes.extend(steps.map(|steps| steps as f64));
            searches += 1;
            total_steps += steps.unwrap_or(*self.most_steps);
        }

        let success_rate = successes.len() as f64 / f64::from(searches);
        let cost = if successes.is_empty() {
            f64::INFINITY
        } else {
            median(&successes) / success_rate
        };
        cell.scalars(&[
            ("cost", cost),
            ("success-rate", success_rate),
            ("searches", f64::from(searches)),
        ])?;
        Ok(Outcome::Done)
    }
}
