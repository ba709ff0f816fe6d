//! SGD on a small network that classifies digits as odd or even.

use harness_cell::ranges::{AtLeastOne, BoundedInt, Positive};
use harness_cell::{AxisError, CellContext, CellResult, Experiment};
use kit_training::digits;
use serde::Deserialize;

use crate::experiments::stochastic::Scaling;
use crate::problems::sampler::{Order, Sampler};
use crate::supplementary::relu_network::{Network, images};

/// Trains the network on 200 digits.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Digits {
    sampler: Order,
    batch: AtLeastOne,
    #[serde(default)]
    scaling: Scaling,
    /// The step size s for a batch size of 1.
    step: Positive,
    /// The number of rows that are repeated with the opposite label; 0 by default.
    contradictions: Option<BoundedInt<0, 200>>,
}

/// The size of the training set.
const ROWS: usize = 200;

impl Digits {
    fn contradictions(&self) -> usize {
        self.contradictions.map_or(0, BoundedInt::size)
    }
}

impl Experiment for Digits {
    fn validate(&self) -> Result<(), AxisError> {
        self.sampler.check_not_adverse()?;
        let rows = ROWS + self.contradictions();
        if rows.is_multiple_of(self.batch.size()) {
            return Ok(());
        }
        let message = format!("{} does not divide the {rows} rows", *self.batch);
        Err(AxisError::invalid("batch", message))
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let rng = &mut cell.stream("instance")?;
        let [mut digits, _] = digits(cell.dataset("digits")?, ROWS, rng);

        // The rows beyond `ROWS` repeat the first ones, with the opposite label.
        let repeated = self.contradictions();
        digits.inputs.extend_from_within(..repeated * digits.width);
        digits.classes.extend_from_within(..repeated);
        let sign = |(row, class): (usize, &u32)| {
            let is_odd = class % 2 == 1;
            if is_odd == (row < ROWS) { 1.0 } else { -1.0 }
        };
        let labels: Vec<f64> = digits.classes.iter().enumerate().map(sign).collect();
        let images = images(digits.width, &digits.inputs);

        let batch = self.sampler.batch(self.batch.size(), images.len());
        let step = *self.step / self.scaling.shrink(batch);
        let network = Network::draw(digits.width, rng);
        let sampler = Sampler::new(self.sampler, images.len(), batch, cell.stream("order")?);

        // The losses at earlier checkpoints.
        let history: Vec<(u64, f64)> = Vec::new();
        let mut state = (network, sampler, history);
        cell.run_steps_resumable(
            &mut state,
            |(network, sampler, _)| {
                network.epoch(&images, &labels, step, batch, sampler.next_epoch());
            },
            |(network, _, history), epoch| {
                let loss = network.loss(&images, &labels);
                let earlier = history.iter().rfind(|(earlier, _)| earlier * 9 <= epoch);
                let loss_ratio = earlier.map_or(1.0, |(_, earlier)| loss / earlier);
                history.push((epoch, loss));
                // `fall` is the loss divided by the loss after about a tenth as many epochs.
                [("loss", loss), ("fall", loss_ratio)]
            },
        )
    }
}
