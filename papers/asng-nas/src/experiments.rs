//! The experiments. Each struct's fields are its axes.

use harness_cell::ranges::{BoundedInt, NonNegative, Positive};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::order::nan_last;
use harness_numerics::statistics::median;
use libm::pow;
use rand::Rng;
use serde::Deserialize;

use crate::distribution::Distribution;
use crate::images::{DistractedDigits, Examples, TRAINING};
use crate::one_shot::{OneShot, cosine_schedule};
use crate::search::{Method, Search};
use crate::toy::Toy;

/// The number of steps that a search needs to solve the toy problem.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ToySearch {
    method: Method,
    /// The initial step size δ₀.
    initial_step: Positive,
    /// The number D of categorical variables.
    variables: BoundedInt<3, 1000>,
    /// The number of categories of the first variable. Each following variable has one more.
    categories: BoundedInt<2, 100>,
    /// The number of variables after which the category counts repeat.
    sizes: BoundedInt<1, 100>,
    /// The number M of integer variables.
    integers: BoundedInt<0, 100>,
    /// The sampling scheme for a pair's integer variables.
    pairs: PairSampling,
    /// Whether probabilities have their usual lower bound. Otherwise it is 1e-6.
    floor: bool,
    /// The standard deviation σ of the loss noise.
    noise: NonNegative,
    /// The learning rate η of the weights.
    rate: Positive,
    /// The number of searches whose step counts are averaged geometrically.
    searches: BoundedInt<1, 10>,
    most_steps: BoundedInt<1, 10_000_000>,
    /// Whether a search stops when it has solved the problem.
    stops: bool,
    /// Whether to follow the authors' script, which anneals η to 0 over `most-steps` and also tests
    /// the architectures of the weight step for a solution.
    #[serde(default)]
    released: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum PairSampling {
    Independent,
    /// Antithetic, as in the authors' code.
    Mirrored,
}

impl ToySearch {
    /// Runs one search, and returns the step at which it first solved the problem.
    fn solve(
        &self,
        cell: &CellContext<'_>,
        toy: &mut Toy,
        search: &mut Search,
        rng: &mut impl Rng,
    ) -> Result<Option<u64>, CellError> {
        let rates = cosine_schedule(*self.rate, *self.most_steps);
        let mut pair = search.distribution.pair();
        let mut solved_step = None;
        for step in 1..=*self.most_steps {
            cell.check_stop()?;

            // The first pair trains the weights.
            search.distribution.draw(&mut pair, rng);
            let was_solved = self.released && toy.is_solved(&pair);
            if self.released {
                toy.learning_rate = rates.at(step - 1);
            }
            toy.learn(&pair, rng);

            // The second pair updates the distribution.
            search.distribution.draw(&mut pair, rng);
            if solved_step.is_none() && (was_solved || toy.is_solved(&pair)) {
                solved_step = Some(step);
                if self.stops {
                    break;
                }
            }
            let losses = toy.losses(&pair, rng);
            search.learn(&pair, losses);
        }
        Ok(solved_step)
    }
}

impl Experiment for ToySearch {
    fn validate(&self) -> Result<(), AxisError> {
        let supports_integers = matches!(self.method, Method::Adaptive | Method::Fixed);
        if *self.integers > 0 && !supports_integers {
            return Err(AxisError::invalid(
                "integers",
                "must be 0 unless `method` is `adaptive` or `fixed`",
            ));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sizes: Vec<usize> = (0..self.variables.size())
            .map(|d| self.categories.size() + d % self.sizes.size())
            .collect();
        let integers = self.integers.size();
        let lower_bound = (!self.floor).then_some(1e-6);

        let mut product = 1.0;
        let mut solved = 0;
        let mut correct = 0.0;
        let mut widths = Vec::new();
        for index in 0..*self.searches {
            let rng = &mut cell.substream("search", &index.to_string())?;
            let mut toy = Toy::new(&sizes, integers, rng);
            toy.learning_rate = *self.rate;
            toy.noise = *self.noise;
            let mut distribution = Distribution::new(&sizes, integers, lower_bound);
            distribution.mirrored = self.pairs == PairSampling::Mirrored;
            let mut search = Search::new(distribution, self.method, *self.initial_step);

            let solved_step = self.solve(cell, &mut toy, &mut search, rng)?;
            solved += u64::from(solved_step.is_some());
            product *= solved_step.unwrap_or(*self.most_steps) as f64;
            correct += toy.correct_integers(&search.distribution.theta);
            widths.extend((0..integers).map(|integer| search.distribution.normal(integer)[1]));
        }

        let capped_steps = pow(product, 1.0 / *self.searches as f64);
        let steps = if solved == *self.searches {
            capped_steps
        } else {
            f64::INFINITY
        };
        // `steps-counted` counts an unsolved search as `most-steps` instead of infinity.
        cell.scalars(&[("steps", steps), ("steps-counted", capped_steps)])?;
        if integers > 0 {
            cell.scalar("width", median(&widths))?;
            cell.scalar("correct-integers", correct / *self.searches as f64)?;
        }
        Ok(Outcome::Done)
    }
}

/// The test error of a network on the selected blocks.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct BlockSelection {
    choice: MaskSelection,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum MaskSelection {
    /// The mask that ASNG finds. The error is averaged over two searches.
    Asng,
    /// The best of nine random masks, each with weights of its own.
    Separate,
    /// The best of a hundred random masks under shared weights.
    Shared,
    /// One random mask.
    Random,
    /// All blocks.
    All,
    /// All blocks at the same contrast, with weight decay.
    Rescaled,
    /// The image's own blocks.
    Own,
}

impl Experiment for BlockSelection {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let examples = &*cell.shared::<DistractedDigits>()?;
        let rng = &mut cell.stream("training")?;

        let (mask, decay) = match self.choice {
            MaskSelection::Asng => {
                let mut error = || {
                    let mask = OneShot::new(examples, rng).run(rng);
                    examples.error(&mask, 0.0, rng)
                };
                let error = 0.5 * (error() + error());
                cell.scalar("error", error)?;
                return Ok(Outcome::Done);
            }
            MaskSelection::Separate => {
                let trained = (0..9).map(|_| {
                    let mask = examples.random_mask(rng);
                    let mut learner = examples.train(&mask, &TRAINING, 0.0, rng);
                    (learner.validation_loss(&mask), mask)
                });
                (best_mask(trained), 0.0)
            }
            MaskSelection::Shared => {
                let mut search = OneShot::new(examples, rng);
                search.train_all(rng);
                let scored = (0..100).map(|_| {
                    let mask = examples.random_mask(rng);
                    (search.learner.validation_loss(&mask), mask)
                });
                (best_mask(scored), 0.0)
            }
            MaskSelection::Random => (examples.random_mask(rng), 0.0),
            MaskSelection::All => (distractor_mask(examples, 1.0), 0.0),
            MaskSelection::Rescaled => (distractor_mask(examples, 0.5), 0.01),
            MaskSelection::Own => (distractor_mask(examples, 0.0), 0.0),
        };

        cell.scalar("error", examples.error(&mask, decay, rng))?;
        Ok(Outcome::Done)
    }
}

/// Returns the mask that keeps an image's own blocks and multiplies the distractors by `factor`.
fn distractor_mask(examples: &Examples, factor: f64) -> Vec<f64> {
    let mut mask = vec![factor; examples.blocks];
    mask[..examples.own_blocks].fill(1.0);
    mask
}

/// Returns the mask with the minimum loss, from pairs of a loss and a mask.
fn best_mask(candidates: impl Iterator<Item = (f64, Vec<f64>)>) -> Vec<f64> {
    candidates
        .min_by(|a, b| nan_last(&a.0, &b.0))
        .map(|(_, mask)| mask)
        .unwrap_or_default()
}
