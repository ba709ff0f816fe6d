//! One data set at a time: real data, and the inequalities of the convergence proof.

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
use crate::separator::Rows;
use crate::theory::{Schedule, StepUnit, limit};

/// Real data sets that can be separated.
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

/// Its pixels lie in [0, 1] already.
const MNIST_ZERO_ONE: View = View {
    scaling: Scaling::Raw,
    ..DIGITS_ZERO_ONE
};

/// A real data set with its separator, which is found once for all cells.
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

    fn bytes(made: &Instance) -> usize {
        size_of_val(&made.rows.values[..])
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

/// Descent on real data with a multiple of the practical step.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct RealData {
    #[serde(default)]
    loss: Loss,
    sampler: Order,
    /// The last batch of an epoch takes the remaining rows.
    batch: AtLeastOne,
    /// Multiplies the step; 1 if left out.
    step_factor: Option<Positive>,
    #[serde(default)]
    schedule: Schedule,
    /// Whether every step takes all rows and is divided by the loss, which is then the exponential
    /// one.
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
            // ln Σ e^(−w·xₙ) has a Hessian of at most max ‖xₙ‖².
            1.0 / rows.each().map(squared_norm).fold(0.0, f64::max)
        } else {
            StepUnit::Practical.step(&set, self.loss, self.sampler, batch)
        };
        let step = self.step_factor.map_or(1.0, Positive::get) * unit;
        let mut shares = vec![0.0; rows.count()];
        let sampler = Sampler::new(self.sampler, rows.count(), batch, cell.stream("order")?);
        let mut state = (vec![0.0; rows.dimension], sampler, 0);
        let ended = cell.run_steps_resumable(
            &mut state,
            |(weights, sampler, epochs)| {
                let step = self.schedule.step(step, *epochs);
                *epochs += 1;
                if self.divided {
                    divided_step(rows, step, &mut shares, weights);
                } else {
                    let order = sampler.next_epoch();
                    let (whole, rest) = order.split_at(order.len() - order.len() % batch);
                    epoch(rows, self.loss, step, batch, whole, weights);
                    if !rest.is_empty() {
                        epoch(rows, self.loss, step, rest.len(), rest, weights);
                    }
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
                    ("loss-constant", constant),
                    ("margin-share", 1.0 - shortfall),
                    ("margin-shortfall", shortfall),
                ]
            },
        )?;
        let limit = limit(&set, self.loss, self.sampler, batch);
        cell.scalar("over-limit", step / limit)?;
        Ok(ended)
    }
}

/// How often the loss ended above what an inequality of the convergence proof allows, at random
/// weights and steps.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Inequalities {
    inequality: Inequality,
    /// What the claimed decrease is multiplied with.
    claim_factor: Positive,
    points: BoundedInt<1, 10_000_000>,
}

/// Which inequality.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Inequality {
    /// One step on one row drawn uniformly, in exact expectation:
    /// E L⁺ ≤ L − (s/N)(γ² − βσ⁴s/2) Σ ℓ′(w·xₙ)².
    WithReplacement,
    /// One epoch, one row at a time in any order: L⁺ ≤ L − s(1 − (2βσ³s/γ)(N + σ/γ))‖∇L‖².
    WithoutReplacement,
}

impl Inequality {
    /// The logistic loss before and after, and the decrease that is claimed.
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
        let bend = loss.smoothness() * sigma * sigma;
        let (after, claimed) = match self {
            Self::WithReplacement => {
                let pulls = rows.margins(weights).into_iter().map(|u| loss.pull(u));
                let squares = squared_norm(&pulls.collect::<Vec<_>>());
                let bracket = margin * margin - 0.5 * bend * sigma * sigma * step;
                let sum: f64 = order.iter().map(|row| after(&[*row])).sum();
                (sum / count, step / count * bracket * squares)
            }
            Self::WithoutReplacement => {
                // A full batch of step 1 moves the weights by −∇L.
                let mut moved = weights.to_vec();
                epoch(rows, loss, 1.0, rows.count(), order, &mut moved);
                let gradient: Vec<f64> = moved.iter().zip(weights).map(|(a, b)| a - b).collect();
                let lost = 2.0 * bend * sigma * step / margin * (count + sigma / margin);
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
        for place in 0..self.points.size() {
            cell.check_stop()?;
            let set = &sets[place % sets.len()];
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
