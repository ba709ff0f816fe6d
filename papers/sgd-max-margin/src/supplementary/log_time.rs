//! The limit of SGD's direction, followed by gradient flow in logarithmic time.

use std::f64::consts::LN_10;

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use harness_numerics::elementary::ln;
use harness_numerics::kernels::{axpy, dot, norm};
use serde::Deserialize;

use crate::experiments::pool::{error, pooled, typical};
use crate::fast::descent::Descent;
use crate::problems::data::{Change, Eight, SETS, Sets};
use crate::problems::losses::Loss;
use crate::problems::sampler::{Order, Sampler};
use crate::problems::theory::{StepUnit, distance};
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
        let sets = cell.shared::<Sets>()?;
        let sets = &sets[..];
        let count = sets[0].rows.count();
        let step =
            |set: usize| StepUnit::Practical.step(&sets[set], Loss::Logistic, self.sampler, 1);
        let steps: Eight = std::array::from_fn(step);
        let starts = sets.iter().map(|set| vec![0.0; set.rows.dimension]);
        let mut descent = Descent::new(sets, starts.collect());
        let mut sampler = Sampler::new(self.sampler, count, 1, cell.stream("order")?);
        descent.advance(&mut sampler, Loss::Logistic, &steps, *self.epochs_before);
        let epochs = *self.epochs_before as f64;
        let flow = |set: usize| {
            let rows = &sets[set].rows;
            Flow::new(rows, steps[set], epochs, descent.weights(set, rows))
        };
        let mut flows: Vec<Flow<'_>> = (0..SETS).map(flow).collect();
        for &decade in cell.checkpoints() {
            let log_epochs = LN_10 * decade as f64;
            if log_epochs - LN_10 < ln(epochs) {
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
            let measurements = pooled(|index| {
                let (set, weights) = (&sets[index], &flows[index].weights);
                let separator = &set.separator;
                let pairs = weights.iter().zip(&earlier[index]);
                let gain: Vec<f64> = pairs.map(|(new, old)| (new - old) / LN_10).collect();
                let mut remainder = weights.clone();
                axpy(
                    -1.0,
                    &set.path(steps[index], 1.0, log_epochs),
                    &mut remainder,
                );
                let remainder = separator.project(&set.rows, &remainder);
                let replaced = set.rows.row(set.replaced);
                let within = separator.project(&set.rows, replaced);
                let gap = distance(&gain, &separator.weights);
                let touching = dot(replaced, weights) - dot(&within, weights);
                vec![
                    error("increment-error", separator.margin * gap),
                    error("residual", separator.margin * norm(&remainder)),
                    // The part of the replaced row's margin from outside the support vectors' span.
                    typical("touching-weight", touching),
                ]
            });
            cell.at(decade, &measurements)?;
        }
        Ok(Outcome::Done)
    }
}
