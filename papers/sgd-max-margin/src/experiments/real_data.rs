//! Experiments on one dataset at a time: real data, and the inequalities of the convergence proof.

use harness_cell::ranges::{AtLeastOne, BoundedInt, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Dataset, End, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::elementary::exp;
use harness_numerics::kernels::squared_norm;
use harness_numerics::random::{shuffle, uniform};
use kit_tables::views::{DIGITS_ZERO_ONE, IRIS_SETOSA};
use kit_tables::{Scaling, View};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::data::{Change, Instance, Sets, normals};
use crate::descent::{Order, Sampler, divided_step, epoch};
use crate::losses::Loss;
use crate::method::full_epoch;
use crate::separator::Rows;
use crate::theory::{Schedule, StepUnit, limit};

/// Linearly separable real datasets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Table {
    /// Iris: setosa against the rest, standardised.
    Iris,
    /// Digits: 0 against 1.
    Digits,
    /// MNIST: 0 against 1, among its first 10,000 images.
    Mnist,
}

impl Table {
    const fn name_and_view(self) -> (&'static str, View) {
        match self {
            Self::Iris => ("iris", IRIS_SETOSA),
            Self::Digits => ("digits", DIGITS_ZERO_ONE),
            Self::Mnist => ("mnist-10k", MNIST_ZERO_ONE),
        }
    }

    /// Returns the table's two classes with their separator, or why there is none.
    fn instance(self, data: &Dataset) -> Result<Instance, String> {
        let classes = self.name_and_view().1.of(data);
        let rows = Rows {
            dimension: classes.width,
            values: classes.absorbed(),
        };
        // Nothing is changed, so nothing is drawn.
        Instance::new(rows, Change::None, &mut ChaCha8Rng::seed_from_u64(0))
    }
}

/// MNIST's pixels already lie in [0, 1].
const MNIST_ZERO_ONE: View = View {
    scaling: Scaling::Raw,
    ..DIGITS_ZERO_ONE
};

/// A real dataset with its maximum-margin separator, which all cells share.
#[derive(Clone, Copy, Debug, Deserialize)]
pub(crate) struct Separated {
    data: Table,
}

impl Shared for Separated {
    const STREAMS: &'static [&'static str] = &[];

    type Made = Instance;

    fn datasets(&self) -> Vec<&'static str> {
        vec![self.data.name_and_view().0]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Instance, CellError> {
        let data = setup.dataset(self.data.name_and_view().0)?;
        self.data.instance(data).map_err(CellError::Bug)
    }

    fn bytes(set: &Instance) -> usize {
        size_of_val(&set.rows.values[..])
    }
}

/// Refuses a user's table whose classes are not linearly separable.
#[derive(Debug, Deserialize)]
pub(crate) struct DataCheck {
    data: Option<Table>,
}

impl Experiment for DataCheck {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let Some(table) = self.data else {
            return Ok(Outcome::Done);
        };
        let name = table.name_and_view().0;
        let other = if table == Table::Iris {
            "the rest"
        } else {
            "class 1"
        };
        Ok(match table.instance(cell.dataset(name)?) {
            Ok(_) => Outcome::Done,
            Err(problem) => Outcome::Skipped {
                reason: format!(
                    "class 0 of `{name}` must be separable from {other}, but {problem}"
                ),
            },
        })
    }
}

/// Trains on real data with a multiple of the practical step size.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct RealData {
    #[serde(default)]
    loss: Loss,
    sampler: Order,
    /// The last batch of an epoch takes the remaining rows.
    batch: AtLeastOne,
    /// A factor on the step size; 1 by default.
    step_factor: Option<Positive>,
    #[serde(default)]
    schedule: Schedule,
    /// Whether to use normalised gradient descent: full-batch steps on the exponential loss,
    /// divided by that loss.
    #[serde(default)]
    divided: bool,
}

impl Experiment for RealData {
    fn validate(&self) -> Result<(), AxisError> {
        self.sampler.is_not_adverse()?;
        if self.divided && self.sampler != Order::FullBatch {
            let message = "such steps take all rows: the sampler must be `full-batch`";
            return Err(AxisError::invalid("divided", message));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let set = cell.shared::<Separated>()?;
        let (rows, margin) = (&set.rows, set.separator.margin);
        let batch = self
            .sampler
            .batch(self.batch.size().min(rows.count()), rows.count());
        let unit = if self.divided {
            // The Hessian of ln Σ e^(−w·xₙ) has a norm of at most max ‖xₙ‖².
            1.0 / rows.each().map(squared_norm).fold(0.0, f64::max)
        } else {
            StepUnit::Practical.step(&set, self.loss, self.sampler, batch)
        };
        let step = self.step_factor.map_or(1.0, Positive::get) * unit;
        let mut scratch = vec![0.0; rows.count()];
        let sampler = Sampler::new(self.sampler, rows.count(), batch, cell.stream("order")?);
        let mut state = (vec![0.0; rows.dimension], sampler, 0);
        let outcome = cell.run_steps_resumable(
            &mut state,
            |(weights, sampler, epochs)| {
                let step = self.schedule.step(step, *epochs);
                *epochs += 1;
                if self.divided {
                    divided_step(rows, step, &mut scratch, weights);
                } else {
                    full_epoch(rows, self.loss, step, batch, sampler.next_epoch(), weights);
                }
                (!squared_norm(weights).is_finite()).then_some(End::Diverged)
            },
            |(weights, ..), epochs| {
                let margins = rows.margins(weights).into_iter();
                let loss: f64 = margins.map(|u| self.loss.value(u)).sum();
                let constant = step * epochs as f64 * loss * margin * margin;
                let shortfall = set.place(weights).margin_gap / margin;
                [
                    ("loss", loss),
                    // The loss divided by its predicted value, 1/(step size · epochs · margin²).
                    ("loss-constant", constant),
                    ("margin-share", 1.0 - shortfall),
                    ("margin-shortfall", shortfall),
                ]
            },
        )?;
        let limit = limit(&set, self.loss, self.sampler, batch);
        cell.scalar("over-limit", step / limit)?;
        Ok(outcome)
    }
}

/// Counts the violations of an inequality from the convergence proof, at random weights and step
/// sizes.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Inequalities {
    inequality: Inequality,
    /// A factor on the claimed decrease.
    claim_factor: Positive,
    points: BoundedInt<1, 10_000_000>,
}

/// An inequality from the convergence proof. L and L⁺ are the loss before and after the update, s
/// is the step size and N the number of rows. See [`crate::theory`] for β, γ and σ.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Inequality {
    /// One step on a uniformly sampled row, in exact expectation: E L⁺ ≤ L − (s/N)(γ² − βσ⁴s/2) Σ
    /// ℓ′(w·xₙ)².
    WithReplacement,
    /// One epoch of single-row steps in any order: L⁺ ≤ L − s(1 − (2βσ³s/γ)(N + σ/γ))‖∇L‖².
    WithoutReplacement,
}

impl Inequality {
    /// Returns the logistic loss before and after the update, and the claimed decrease.
    pub fn descent(self, set: &Instance, step: f64, order: &[u32], weights: &[f64]) -> [f64; 3] {
        let (rows, loss) = (&set.rows, Loss::Logistic);
        let (sigma, margin) = (set.sigma, set.separator.margin);
        let total = |weights: &[f64]| -> f64 {
            let margins = rows.margins(weights).into_iter();
            margins.map(|u| loss.value(u)).sum()
        };
        let after = |order: &[u32]| {
            let mut moved = weights.to_vec();
            epoch(rows, loss, step, 1, order, &mut moved);
            total(&moved)
        };
        let count = rows.count() as f64;
        let smoothness = loss.smoothness() * sigma * sigma;
        let (after, claimed) = match self {
            Self::WithReplacement => {
                let pulls = rows.margins(weights).into_iter().map(|u| loss.pull(u));
                let squares = squared_norm(&pulls.collect::<Vec<_>>());
                let bracket = margin * margin - 0.5 * smoothness * sigma * sigma * step;
                let sum: f64 = order.iter().map(|row| after(&[*row])).sum();
                (sum / count, step / count * bracket * squares)
            }
            Self::WithoutReplacement => {
                // A full-batch step of size 1 moves the weights by −∇L.
                let mut moved = weights.to_vec();
                epoch(rows, loss, 1.0, rows.count(), order, &mut moved);
                let gradient: Vec<f64> = moved.iter().zip(weights).map(|(a, b)| a - b).collect();
                let lost = 2.0 * smoothness * sigma * step / margin * (count + sigma / margin);
                (after(order), step * (1.0 - lost) * squared_norm(&gradient))
            }
        };
        [total(weights), after, claimed]
    }
}

impl Experiment for Inequalities {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sets = cell.shared::<Sets>()?;
        let sets = &sets[..];
        let rng = &mut cell.stream("order")?;
        let sampler = match self.inequality {
            Inequality::WithReplacement => Order::WithReplacement,
            Inequality::WithoutReplacement => Order::Reshuffled,
        };
        let (mut violations, mut tightest) = (0_u32, f64::INFINITY);
        for index in 0..self.points.size() {
            cell.check_stop()?;
            let set = &sets[index % sets.len()];
            let size = exp(std::f64::consts::LN_10 * uniform(rng, -1.0, 0.5));
            let weights = normals(set.rows.dimension, rng);
            let weights: Vec<f64> = weights.iter().map(|w| size * w).collect();
            let step = limit(set, Loss::Logistic, sampler, 1) * uniform(rng, 0.01, 0.999);
            let mut order: Vec<u32> = (0..set.rows.count() as u32).collect();
            shuffle(rng, &mut order);
            let [before, after, claimed] = self.inequality.descent(set, step, &order, &weights);
            let allowed = before - *self.claim_factor * claimed + 1e-13 * before;
            violations += u32::from(after > allowed);
            tightest = tightest.min((before - after) / claimed);
        }
        cell.scalars(&[
            ("violations", f64::from(violations)),
            ("tightest-ratio", tightest),
        ])?;
        Ok(Outcome::Done)
    }
}
