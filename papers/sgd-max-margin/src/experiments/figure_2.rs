//! Figure 2: the rates of the loss, the norm and the direction on the paper's 16 samples.
//!
//! The figure comes from Soudry et al. (2018), who give the batch size and the momentum. We inferred
//! w(0) = 0, η/B = 1/σ², and that t counts epochs. We chose sampling with replacement and the form of
//! momentum because they agree with the published curves.

use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::kernels::norm;
use serde::Deserialize;

use crate::method::adapter::Plain;
use crate::problems::data::{Instance, planar};
use crate::problems::losses::Loss;
use crate::problems::sampler::{Order, Sampler};

/// The products y·x, read from panel A. The first four are the support vectors.
#[rustfmt::skip]
const SAMPLES: [[f64; 2]; 16] = [
    [0.5, 1.5], [0.5, 1.5], [1.5, 0.5], [1.5, 0.5],
    [1.44, 1.04], [2.84, 1.77], [1.54, 1.63], [1.86, 1.97], [1.87, 2.07], [1.74, 1.78],
    [2.18, 1.61], [1.28, 1.08], [2.48, 1.01], [1.09, 1.96], [2.76, 2.02], [1.08, 2.17],
];
const BATCH: usize = 4;
const MOMENTUM: f64 = 0.9;

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    Sgd,
    /// Moves by an exponential average of SGD's steps. Their sum would act like a tenfold learning
    /// rate, whereas the two published curves coincide.
    Momentum,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Figure2 {
    method: Method,
    #[serde(default)]
    loss: Loss,
}

impl Experiment for Figure2 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let set = Instance::unchanged(planar(&SAMPLES))?;
        let mut plain = Plain::new(&set.rows, self.loss, BATCH, &[0.0; 2]);
        let rng = cell.stream("order")?;
        let mut sampler = Sampler::new(Order::WithReplacement, SAMPLES.len(), BATCH, rng);
        let eta = BATCH as f64 / (set.sigma * set.sigma);

        let mut path = Vec::new();
        for epoch in 1..=cell.last_step() {
            cell.check_stop()?;
            let order = sampler.next_epoch();
            match self.method {
                Method::Sgd => plain.epoch(eta, order),
                Method::Momentum => plain.momentum_epoch(eta, MOMENTUM, order),
            }
            if cell.checkpoints().binary_search(&epoch).is_ok() {
                path.push((epoch, plain.weights()));
            }
        }

        // Panel B divides by the last norm, so nothing can be recorded earlier.
        let last_norm = norm(&plain.weights());
        for (epoch, w) in &path {
            let place = set.place(w);
            let metrics = [
                ("normalised-norm", norm(w) / last_norm),
                ("mean-loss", set.loss(self.loss, w) / SAMPLES.len() as f64),
                ("angle-gap", place.cosine_gap),
                ("margin-gap", place.margin_gap),
                ("log-epochs", libm::log(*epoch as f64)),
            ];
            cell.at(*epoch, &metrics)?;
        }
        Ok(Outcome::Done)
    }
}
