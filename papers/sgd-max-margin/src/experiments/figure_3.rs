//! Figure 3: the loss and the margin at twelve batch sizes, on 2,048 samples in the plane.
//!
//! The caption gives N, the support vectors and the learning rates. We inferred sampling with
//! replacement and the distribution of the other samples, and that epoch 1 is the start.

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use harness_numerics::elementary::softplus_in_place;
use harness_numerics::kernels::{inlined, norm};
use harness_numerics::random::standard_normal;
use rand::Rng;
use serde::Deserialize;

use crate::experiments::stochastic::Scaling;
use crate::extremes::smallest;
use crate::fast;
use crate::method::adapter::Plain;
use crate::problems::data::{Instance, normals, planar};
use crate::problems::losses::Loss;
use crate::problems::sampler::{Order, Sampler};
use crate::problems::separator::Rows;
use crate::problems::theory::printed_limit;

const SAMPLES: usize = 2048;
const SUPPORT: [[f64; 2]; 4] = [[0.5, 1.5], [0.5, 1.5], [1.5, 0.5], [1.5, 0.5]];
/// Two samples on the cloud's edge, which determine the margin gap. We fitted them to panels C and E.
const EDGE: [[f64; 2]; 2] = [[0.67, 6.07], [0.11, 4.18]];

/// The initial weights.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Initial {
    /// Our estimate of the one draw that all published curves share.
    Fitted,
    /// A standard normal vector, as the caption says.
    Normal,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Figure3 {
    batch: BoundedInt<1, { SAMPLES as u64 }>,
    scaling: Scaling,
    initial: Initial,
    /// Whether the optimised form takes the steps, for benchmarks.
    #[serde(default)]
    optimised: bool,
}

impl Experiment for Figure3 {
    fn validate(&self) -> Result<(), AxisError> {
        if !SAMPLES.is_multiple_of(self.batch.size()) {
            return Err(AxisError::invalid("batch", "must divide the 2,048 samples"));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let set = Instance::unchanged(cloud(&mut cell.stream("instance")?))?;
        let batch = self.batch.size();
        let mut sampler = Sampler::new(
            Order::WithReplacement,
            SAMPLES,
            batch,
            cell.stream("order")?,
        );
        let step = printed_limit(&set, Loss::Logistic) / self.scaling.shrink(batch);
        let rng = &mut cell.stream("start")?;
        let mut w = match self.initial {
            Initial::Fitted => vec![1.25, -0.52],
            Initial::Normal => normals(2, rng),
        };
        let mut plain = Plain::new(&set.rows, Loss::Logistic, batch, &w);

        for epoch in 1..=cell.last_step() {
            cell.check_stop()?;
            if epoch > 1 {
                let order = sampler.next_epoch();
                if self.optimised {
                    fast::epoch::epoch(&set.rows, Loss::Logistic, step, batch, order, &mut w);
                } else {
                    plain.epoch(batch as f64 * step, order);
                    w = plain.weights();
                }
            }
            if cell.checkpoints().contains(&epoch) {
                cell.at(epoch, &measure(&set, &w))?;
            }
        }
        Ok(Outcome::Done)
    }
}

/// Draws the products y·x. Panel A resembles a Gaussian with the mean (4, 4), the variances 1.5 and
/// the covariance −0.5, cut off at the margin and at the two samples on its edge.
fn cloud(rng: &mut impl Rng) -> Rows {
    let mut rows = [&SUPPORT[..], &EDGE].concat();
    while rows.len() < SAMPLES {
        let along = 4.0 + standard_normal(rng) * 0.5_f64.sqrt();
        let across = standard_normal(rng);
        let [a, b] = [along + across, along - across];
        if a + b > 2.0 && a > 0.2 && b < 3.8 + 3.4 * a {
            rows.push([a, b]);
        }
    }
    planar(&rows)
}

fn measure(set: &Instance, w: &[f64]) -> [(&'static str, f64); 2] {
    // Rows of a constant width vectorise.
    let (rows, plane) = (set.rows.values.as_chunks::<2>().0, [w[0], w[1]]);
    let mut values: Vec<f64> = rows.iter().map(|row| inlined::dot(row, &plane)).collect();
    let margin = smallest(&values) / norm(w);

    for value in &mut values {
        *value = -*value;
    }
    softplus_in_place(&mut values);
    [
        ("loss", values.iter().sum()),
        ("margin-gap", set.separator.margin - margin),
    ]
}
