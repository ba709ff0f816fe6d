//! Figure 4: the rates of the loss and the norm in 5 and 10 dimensions.
//!
//! The paper states no other setting. We use planted data, with the number of samples, the batch size
//! and the learning rate of Figure 2, so only the curves' shapes can be compared.

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellResult, Experiment};
use harness_numerics::kernels::norm;
use serde::Deserialize;

use crate::method::adapter::Plain;
use crate::problems::data::{CURVATURES, Instance, planted};
use crate::problems::losses::Loss;
use crate::problems::sampler::{Order, Sampler};

const SAMPLES: usize = 16;
const BATCH: usize = 4;

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Figure4 {
    dimension: BoundedInt<2, { SAMPLES as u64 - 1 }>,
    #[serde(default)]
    loss: Loss,
}

impl Experiment for Figure4 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let d = self.dimension.size();
        let set = Instance::unchanged(planted(
            [d, d, SAMPLES],
            CURVATURES,
            &mut cell.stream("instance")?,
        ))?;
        let mut sampler = Sampler::new(
            Order::WithReplacement,
            SAMPLES,
            BATCH,
            cell.stream("order")?,
        );
        let eta = BATCH as f64 / (set.sigma * set.sigma);

        cell.run_steps(
            &mut Plain::new(&set.rows, self.loss, BATCH, &vec![0.0; d]),
            |plain| plain.epoch(eta, sampler.next_epoch()),
            |plain, epoch| {
                let w = plain.weights();
                [
                    ("iterations", epoch as f64 * (SAMPLES / BATCH) as f64),
                    ("loss", set.loss(self.loss, &w)),
                    ("relative-norm", norm(&w) * set.separator.margin),
                ]
            },
        )
    }
}
