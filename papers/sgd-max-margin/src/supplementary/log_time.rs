//! The limit of SGD's direction, followed by gradient flow in logarithmic time.

use std::f64::consts::LN_10;

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::elementary::ln;
use harness_numerics::kernels::{axpy, dot, norm};
use serde::Deserialize;

use crate::experiments::pool::{Measurement, aggregate, second_largest, typical};
use crate::fast::descent::Descent;
use crate::problems::data::{Change, Eight, Instance, Sets};
use crate::problems::losses::Loss;
use crate::problems::sampler::{Order, Sampler};
use crate::problems::theory::{distance, practical_step};
use crate::supplementary::flow::Flow;

/// Runs SGD on the logistic loss and then continues it as gradient flow. Checkpoints count powers
/// of ten in the number of epochs.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct LogTime {
    sampler: Order,
    epochs_before: BoundedInt<2, 1_000_000_000>,
    #[serde(default)]
    change: Change,
}

impl Experiment for LogTime {
    fn validate(&self) -> Result<(), AxisError> {
        if matches!(self.change, Change::Contradicted | Change::Opposed) {
            let message = "the flow in logarithmic time needs separable data";
            return Err(AxisError::invalid("change", message));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sets = &cell.shared::<Sets>()?[..];
        let steps = std::array::from_fn(|set| practical_step(Loss::Logistic, sets[set].sigma));
        let mut flows = self.run_sgd(sets, &steps, cell)?;

        for &decade in cell.checkpoints() {
            let log_epochs = LN_10 * decade as f64;
            // A measurement needs a whole decade of the flow.
            if log_epochs - LN_10 < ln(*self.epochs_before as f64) {
                continue;
            }

            cell.check_stop()?;
            for flow in &mut flows {
                flow.advance_to(log_epochs - LN_10)?;
            }
            let earlier: Vec<Vec<f64>> = flows.iter().map(|flow| flow.weights.clone()).collect();
            for flow in &mut flows {
                flow.advance_to(log_epochs)?;
            }

            let metrics = aggregate(|set| {
                measure(
                    &sets[set],
                    steps[set],
                    log_epochs,
                    &flows[set].weights,
                    &earlier[set],
                )
            });
            cell.at(decade, &metrics)?;
        }
        Ok(Outcome::Done)
    }
}

impl LogTime {
    /// Runs SGD from the origin, and returns the flows that continue it.
    fn run_sgd<'a>(
        &self,
        sets: &'a [Instance],
        steps: &Eight,
        cell: &CellContext<'_>,
    ) -> Result<Vec<Flow<'a>>, CellError> {
        let origin = sets.iter().map(|set| vec![0.0; set.rows.dimension]);
        let mut descent = Descent::new(sets, origin.collect());
        let count = sets[0].rows.count();
        let mut sampler = Sampler::new(self.sampler, count, 1, cell.stream("order")?);
        descent.advance(&mut sampler, Loss::Logistic, steps, *self.epochs_before);

        let flows = sets.iter().enumerate().map(|(index, set)| {
            let weights = descent.weights(index, &set.rows);
            Flow::new(&set.rows, steps[index], *self.epochs_before as f64, weights)
        });
        Ok(flows.collect())
    }
}

/// Returns the measurements on one dataset. `earlier` holds the weights after a tenth of the epochs.
fn measure(
    set: &Instance,
    step: f64,
    log_epochs: f64,
    weights: &[f64],
    earlier: &[f64],
) -> Vec<Measurement> {
    let separator = &set.separator;
    let growth: Vec<f64> = weights
        .iter()
        .zip(earlier)
        .map(|(new, old)| (new - old) / LN_10)
        .collect();
    let growth_error = distance(&growth, &separator.weights);

    // The theory predicts only the part of the weights in the support vectors' span.
    let mut residual = weights.to_vec();
    axpy(-1.0, &set.path(step, log_epochs), &mut residual);
    let residual = separator.project(&set.rows, &residual);

    // This is the part of the replaced row's margin that comes from outside that span.
    let replaced = set.rows.row(set.replaced);
    let within = separator.project(&set.rows, replaced);
    let touching = dot(replaced, weights) - dot(&within, weights);

    vec![
        second_largest("increment-error", separator.margin * growth_error),
        second_largest("residual", separator.margin * norm(&residual)),
        typical("touching-weight", touching),
    ]
}
