//! SGD and normalised gradient descent on real data.

use harness_cell::ranges::{AtLeastOne, Fraction, Positive};
use harness_cell::{AxisError, CellContext, CellResult, End, Experiment};
use harness_numerics::kernels::squared_norm;
use serde::Deserialize;

use crate::fast::epoch::{divided_step, full_epoch};
use crate::problems::losses::Loss;
use crate::problems::sampler::{Order, Sampler};
use crate::problems::tables::Separated;
use crate::problems::theory::{Schedule, StepUnit, limit};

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
    /// Nesterov momentum between epochs; none by default.
    momentum: Option<Fraction>,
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
        let momentum = self.momentum.map_or(0.0, |momentum| *momentum);
        let mut state = (
            vec![0.0; rows.dimension],
            vec![0.0; rows.dimension],
            sampler,
            0,
        );
        let outcome = cell.run_steps_resumable(
            &mut state,
            |(weights, previous, sampler, epochs)| {
                let step = self.schedule.step(step, *epochs);
                *epochs += 1;
                if momentum > 0.0 {
                    for (w, previous) in weights.iter_mut().zip(previous) {
                        (*w, *previous) = (*w + momentum * (*w - *previous), *w);
                    }
                }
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
