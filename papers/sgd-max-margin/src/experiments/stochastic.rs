//! SGD on eight random datasets, compared with the theory's predictions for each.
//!
//! s is the step size per sample, E the number of epochs and γ the maximum margin.

use harness_cell::ranges::{AtLeastOne, BoundedInt, NonNegative, Positive};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::elementary::ln;
use harness_numerics::kernels::{dot, norm};
use serde::{Deserialize, Serialize};

use crate::experiments::pool::{Measurement, Pool, error, pooled, typical};
use crate::fast::descent::Descent;
use crate::problems::data::{Eight, Instance, SETS, Sets, normals};
use crate::problems::losses::Loss;
use crate::problems::sampler::{Order, Sampler};
use crate::problems::theory::{Schedule, StepUnit, apart, distance, limit};

/// The number of steps between interruption checks and snapshots.
const CHECK_INTERVAL: u64 = 1 << 20;

/// The rule that scales the step size η with the batch size B.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Scaling {
    /// η = B s with a constant s.
    #[default]
    Proportional,
    /// A constant η, so that s = η/B decreases.
    Fixed,
}

impl Scaling {
    /// Returns the factor by which s is divided at this batch size.
    pub(crate) fn shrink(self, batch: usize) -> f64 {
        if self == Self::Fixed {
            batch as f64
        } else {
            1.0
        }
    }
}

/// One run on each of eight datasets. If `WITH_GD` is set, gradient descent runs for as many
/// epochs.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Stochastic<const WITH_GD: bool> {
    #[serde(default)]
    loss: Loss,
    sampler: Order,
    /// The batch size B; 1 by default.
    batch: Option<AtLeastOne>,
    rows: Option<BoundedInt<3, 128>>,
    #[serde(default)]
    scaling: Scaling,
    step_unit: StepUnit,
    step_factor: Positive,
    /// The step-size schedule. Predictions always assume that the initial step size stays constant.
    #[serde(default)]
    schedule: Schedule,
    /// γ‖w₀‖ for a start in a random direction; 0 by default.
    start: Option<NonNegative>,
    /// If set, checkpoints count the rescaled time T = sEγ² of the slowest dataset, and this is the
    /// final T. Otherwise they count epochs.
    time: Option<AtLeastOne>,
}

/// The resumable state of a run.
#[derive(Serialize, Deserialize)]
struct State {
    epochs: u64,
    recorded: u64,
    run: (Descent, Sampler),
    full_batch: Option<(Descent, Sampler)>,
    history: Vec<Checkpoint>,
}

/// The losses and weights at a checkpoint.
#[derive(Serialize, Deserialize)]
struct Checkpoint {
    epochs: u64,
    losses: Eight,
    weights: Vec<Vec<f64>>,
}

impl Checkpoint {
    /// Returns the latest checkpoint that is at least about `factor` times earlier than the last.
    fn before(history: &[Self], factor: u64) -> Option<&Self> {
        let now = history.last()?.epochs;
        history
            .iter()
            .rev()
            .find(|earlier| earlier.epochs * factor / 10 * 9 <= now)
    }
}

impl<const WITH_GD: bool> Stochastic<WITH_GD> {
    fn batch(&self) -> usize {
        self.batch.map_or(1, BoundedInt::size)
    }

    /// Returns the step size s per sample, for η proportional to B.
    fn step(&self, set: &Instance) -> f64 {
        let (loss, order, batch) = (self.loss, self.sampler, self.batch());
        *self.step_factor * self.step_unit.step(set, loss, order, batch)
    }

    /// Returns each dataset's step size s for this batch size.
    fn steps(&self, sets: &[Instance], batch: usize) -> Eight {
        std::array::from_fn(|set| self.step(&sets[set]) / self.scaling.shrink(batch))
    }

    /// Returns each dataset's initial weights w₀.
    fn starts(
        &self,
        cell: &CellContext<'_>,
        sets: &[Instance],
    ) -> Result<Vec<Vec<f64>>, CellError> {
        let Some(length) = self.start else {
            let origin = sets.iter().map(|set| vec![0.0; set.rows.dimension]);
            return Ok(origin.collect());
        };
        let rng = &mut cell.stream("start")?;
        let start = |set: &Instance| {
            let direction = normals(set.rows.dimension, rng);
            let scale = *length / (set.separator.margin * norm(&direction));
            direction.iter().map(|x| scale * x).collect()
        };
        Ok(sets.iter().map(start).collect())
    }

    /// Returns the measurements on one dataset at the latest checkpoint.
    fn read(&self, set: usize, instance: &Instance, state: &State) -> Vec<Measurement> {
        let history = &state.history;
        let now = &history[history.len() - 1];
        let (step, tail) = (self.step(instance), self.loss.tail());
        let (weights, loss, epochs) = (&now.weights[set], now.losses[set], now.epochs as f64);
        let (separator, margin) = (&instance.separator.weights, instance.separator.margin);
        let time = step * epochs * margin * margin;
        let path = instance.path(step, tail, ln(epochs));
        let [observed, expected] = [weights, &path].map(|weights| instance.place(weights));
        let increment = Checkpoint::before(history, 10).map_or(1.0, |earlier| {
            let log_ratio = ln(epochs / earlier.epochs as f64);
            let pairs = weights.iter().zip(&earlier.weights[set]);
            let gain = pairs.map(|(new, old)| tail * (new - old) / log_ratio);
            margin * distance(&gain.collect::<Vec<_>>(), separator)
        });
        let loss_ratio =
            Checkpoint::before(history, 100).map_or(1.0, |earlier| loss / earlier.losses[set]);
        let log_time = tail * dot(weights, separator) * margin * margin;
        let [gap, expected_gap] = [observed.direction_gap, expected.direction_gap];
        let mut measurements = vec![
            typical("time", time),
            typical("loss", loss),
            error("constant-error", (tail * tail * time * loss - 1.0).abs()),
            error("increment-error", increment),
            // The loss divided by the loss after about a hundredth as many epochs.
            error("fall", loss_ratio),
            ("smallest-margin", Pool::SecondSmallest, observed.smallest),
            typical("log-time", log_time),
            typical("direction-gap", gap),
            typical("direction-gap-expected", expected_gap),
            error("direction-error", apart(gap, expected_gap)),
            error(
                "margin-error",
                apart(observed.margin_gap, expected.margin_gap),
            ),
            error(
                "cosine-error",
                apart(observed.cosine_gap, expected.cosine_gap),
            ),
            error("path-error", margin * distance(weights, &path)),
        ];
        if let Some((descent, _)) = &state.full_batch {
            let other = descent.weights(set, &instance.rows);
            let separation = distance(weights, &other);
            let other_gap = instance.place(&other).direction_gap;
            let other_loss = descent.loss(set, self.loss);
            // `beside` marks a difference from gradient descent after as many epochs.
            measurements.extend([
                error("loss-beside", apart(loss, other_loss)),
                error("distance-beside", margin * separation),
                error("share-beside", separation / norm(&other)),
                typical("direction-beside", apart(gap, other_gap)),
            ]);
        }
        measurements
    }
}

impl<const WITH_GD: bool> Experiment for Stochastic<WITH_GD> {
    fn validate(&self) -> Result<(), AxisError> {
        let batch = self.batch();
        let rows = self.rows.map_or(1, BoundedInt::size);
        if !rows.is_multiple_of(batch) {
            let message = format!("{batch} does not divide the number of rows");
            return Err(AxisError::invalid("batch", message));
        }
        if batch > 1 && self.sampler == Order::Skewed {
            let message = "the skewed sampler draws one row at a time";
            return Err(AxisError::invalid("batch", message));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sets = cell.shared::<Sets>()?;
        let sets = &sets[..];
        let count = sets[0].rows.count();
        let [steps, full_batch_steps] = [self.batch(), count].map(|batch| self.steps(sets, batch));
        let slowest = sets.iter().zip(steps);
        let slowest = slowest.map(|(set, step)| step * set.separator.margin * set.separator.margin);
        let slowest = slowest.fold(f64::INFINITY, f64::min);
        let start = Descent::new(sets, self.starts(cell, sets)?);
        let sampler = |order| -> Result<Sampler, CellError> {
            let rng = cell.stream("order")?;
            Ok(Sampler::new(order, count, self.batch(), rng))
        };
        let full_batch = WITH_GD.then(|| sampler(Order::FullBatch));
        let fresh = State {
            epochs: 0,
            recorded: 0,
            full_batch: full_batch
                .transpose()?
                .map(|sampler| (start.clone(), sampler)),
            run: (start, sampler(self.sampler)?),
            history: Vec::new(),
        };
        let mut state = cell.resume().unwrap_or(fresh);
        for &checkpoint in cell.checkpoints() {
            if checkpoint <= state.recorded {
                continue;
            }
            let end = match self.time {
                None => checkpoint,
                Some(_) => (checkpoint as f64 / slowest).ceil() as u64,
            };
            while state.epochs < end {
                cell.check_stop()?;
                let epochs = match self.schedule {
                    Schedule::Constant => {
                        (CHECK_INTERVAL / count as u64).clamp(1, end - state.epochs)
                    }
                    Schedule::Decaying => 1,
                };
                let now = |first: Eight| first.map(|step| self.schedule.step(step, state.epochs));
                let (descent, sampler) = &mut state.run;
                descent.advance(sampler, self.loss, &now(steps), epochs);
                if let Some((descent, sampler)) = &mut state.full_batch {
                    descent.advance(sampler, self.loss, &now(full_batch_steps), epochs);
                }
                state.epochs += epochs;
                cell.snapshot(&state)?;
            }
            let descent = &state.run.0;
            if descent.is_lost() {
                return Ok(Outcome::Diverged { step: checkpoint });
            }
            let weights = (0..SETS).map(|set| descent.weights(set, &sets[set].rows));
            state.history.push(Checkpoint {
                epochs: end,
                losses: std::array::from_fn(|set| descent.loss(set, self.loss)),
                weights: weights.collect(),
            });
            let measurements = pooled(|set| self.read(set, &sets[set], &state));
            cell.at(checkpoint, &measurements)?;
            state.recorded = checkpoint;
        }
        let limit = |set: usize| limit(&sets[set], self.loss, self.sampler, self.batch());
        cell.scalars(&pooled(|set| {
            vec![typical("over-limit", steps[set] / limit(set))]
        }))?;
        Ok(Outcome::Done)
    }
}
