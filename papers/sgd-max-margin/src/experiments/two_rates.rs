//! The loss and the margin of the plain form on real data, for the page's figures.

use harness_cell::ranges::Positive;
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use serde::Deserialize;

use crate::method::adapter::train_plain;
use crate::problems::losses::Loss;
use crate::problems::sampler::{Order, Sampler};
use crate::problems::tables::Separated;
use crate::problems::theory::practical_step;

/// SGD on the logistic loss, with one sample per step, drawn with replacement.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct TwoRates {
    /// The learning rate, as a multiple of the practical step size.
    step_factor: Positive,
}

impl Experiment for TwoRates {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let set = cell.shared::<Separated>()?;
        let count = set.rows.count();
        let eta = *self.step_factor * practical_step(Loss::Logistic, set.sigma);
        let mut sampler = Sampler::new(Order::WithReplacement, count, 1, cell.stream("order")?);

        let mut w = vec![0.0; set.rows.dimension];
        let mut losses = Vec::new();
        let mut epochs = 0;
        for &checkpoint in cell.checkpoints() {
            cell.check_stop()?;
            w = train_plain(&set.rows, &mut sampler, eta, checkpoint - epochs, &w);
            epochs = checkpoint;

            let loss = set.loss(Loss::Logistic, &w) / count as f64;
            let margin = 1.0 - set.place(&w).margin_gap / set.separator.margin;
            cell.at(epochs, &[("mean-loss", loss), ("margin-share", margin)])?;
            losses.push(loss);
        }

        let ends = losses.first().zip(losses.last());
        let ratio = ends.map_or(f64::NAN, |(first, last)| first / last);
        cell.scalar("loss-ratio", ratio)?;
        Ok(Outcome::Done)
    }
}
