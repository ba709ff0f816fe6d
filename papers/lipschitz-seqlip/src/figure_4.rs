//! Figure 4: the bounds of ReLU networks that fit a Gaussian process with two inputs.
//!
//! Section 7 gives the kernel, the 15,000 points, the 20 units and the loss. The inputs' distribution,
//! the length scale and the optimiser are the defaults of the authors' `experiments/gp.py`.

use harness_cell::ranges::{AtLeastOne, BoundedInt};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::kernels::vectorised_call;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::shuffle;
use kit_nets::{Activation, Network, Targets, Workspace};
use kit_optimisers::{Adam, Betas};
use kit_spectra::Svd;
use kit_training::{Batch, Examples};
use serde::Deserialize;

use crate::chain::{Chain, SeqLip};
use crate::interface::Interface;
use crate::networks::{Perceptron, gaussian_process};
use crate::random_layers::Bases;
use crate::released::released_function;

const INPUT_DEVIATION: f64 = 4.0;
const BATCH_SIZE: usize = 128;
const STEP_SIZE: f64 = 1e-3;

/// The convention for counting layers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Counted {
    /// Weight matrices, as in Definition 2.
    Matrices,
    /// Hidden layers, as in the authors' script.
    HiddenLayers,
}

/// Trains one network, and compares its bounds with each other and with its exact constant.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Figure4 {
    layers: BoundedInt<2, 32>,
    counted: Counted,
    width: BoundedInt<2, 24>,
    samples: AtLeastOne,
    epochs: AtLeastOne,
    bases: Bases,
    /// Whether the greedy search leaves its start, at which all units are active.
    is_searched: bool,
}

impl Experiment for Figure4 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let rng = &mut cell.stream("data")?;
        let inputs = normal_vector(rng, INPUT_DEVIATION, 2 * self.samples.size());
        let values = gaussian_process(&inputs, rng);
        let examples = Examples {
            width: 2,
            inputs: &inputs,
            targets: Targets::Values(&values),
        };
        let mut model = self.train(cell, examples)?;

        let chain = self.bases.apply_to(Chain::new(&model.maps()));
        if self.bases == Bases::Aligned {
            model.set_maps(chain.layers.iter().map(Svd::matrix));
        }
        let (autolip, searchless) = (chain.autolip(), chain.searchless());
        let released = released_function(&chain).unwrap_or(f64::NAN);
        let exact = model.lipschitz_on_square();
        let seqlip = SeqLip::new(chain);
        let search = |interface: &Interface| {
            if self.is_searched {
                interface.greedy()
            } else {
                interface.product(&vec![1.0; interface.units()]).norm()
            }
        };

        let mut workspace = Workspace::default();
        model
            .network
            .forward(&model.parameters, &inputs, &mut workspace);
        cell.scalars(&[
            ("squared-error", 2.0 * examples.mean_loss(&mut workspace)),
            ("frobenius", seqlip.chain.frobenius()),
            ("autolip", autolip),
            ("seqlip", seqlip.bound()),
            ("lipschitz", exact),
            ("on-data", model.largest_gradient(&inputs)),
            ("gain", seqlip.gain()),
            ("released-gain", autolip / released),
            ("autolip-over-lipschitz", autolip / exact),
            ("seqlip-over-lipschitz", seqlip.bound() / exact),
            ("searchless-over-seqlip", searchless / seqlip.bound()),
            ("search-loss", seqlip.loss(search)),
        ])?;
        Ok(Outcome::Done)
    }
}

impl Figure4 {
    /// Minimises the squared error with Adam, from the initialisation of `PyTorch`.
    fn train(
        &self,
        cell: &CellContext<'_>,
        all: Examples<'_, f64>,
    ) -> Result<Perceptron, CellError> {
        let hidden = self.layers.size() - usize::from(self.counted == Counted::Matrices);
        let widths = [vec![2], vec![self.width.size(); hidden], vec![1]].concat();
        let network = Network::dense(&widths, Activation::Relu { slope_at_zero: 0.0 });
        let rng = &mut cell.substream("weights", &format!("hidden={hidden}"))?;
        let mut parameters = network.uniform(rng);

        let mut adam = Adam::new(parameters.len(), STEP_SIZE, Betas::DEFAULT, 1e-8);
        let mut schedule = Plateau::new();
        let mut order: Vec<u32> = (0..all.rows() as u32).collect();
        let (mut batch, mut workspace) = (Batch::default(), Workspace::default());
        let mut gradient = vec![0.0; parameters.len()];
        for _ in 0..self.epochs.get() {
            cell.check_stop()?;
            shuffle(rng, &mut order);
            for rows in order.chunks(BATCH_SIZE) {
                batch.gather(all, rows);
                let Examples {
                    inputs, targets, ..
                } = batch.examples();
                network.forward(&parameters, inputs, &mut workspace);
                let loss = batch.examples().mean_loss(&mut workspace);

                // The kit's loss is half the squared error.
                workspace.set_loss_gradient(targets, 1, 2.0 / rows.len() as f64);
                gradient.fill(0.0);
                network.backward(&parameters, inputs, &mut workspace, &mut gradient);
                adam.begin();
                vectorised_call(
                    #[inline(always)]
                    || adam.update(0, &mut parameters, &gradient),
                );
                adam.set_step_size(schedule.next_step_size(loss));
            }
        }
        Ok(Perceptron {
            network,
            parameters,
        })
    }
}

/// `PyTorch`'s `ReduceLROnPlateau`, which the authors apply to the loss of each mini-batch.
struct Plateau {
    step_size: f64,
    best_loss: f64,
    steps_since_best: u32,
}

impl Plateau {
    const PATIENCE: u32 = 3000;
    const FACTOR: f64 = 0.3;
    const MIN_STEP_SIZE: f64 = 1e-7;
    /// The relative decrease that counts as an improvement.
    const THRESHOLD: f64 = 1e-4;

    const fn new() -> Self {
        Self {
            step_size: STEP_SIZE,
            best_loss: f64::INFINITY,
            steps_since_best: 0,
        }
    }

    fn next_step_size(&mut self, loss: f64) -> f64 {
        self.steps_since_best += 1;
        if loss < self.best_loss * (1.0 - Self::THRESHOLD) {
            self.best_loss = loss;
            self.steps_since_best = 0;
        } else if self.steps_since_best > Self::PATIENCE {
            self.step_size = (Self::FACTOR * self.step_size).max(Self::MIN_STEP_SIZE);
            self.steps_since_best = 0;
        }
        self.step_size
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_step_size_falls_after_each_3001_steps_without_improvement() {
        let mut schedule = Plateau::new();
        let loss = |step| {
            if step < 10 {
                1.0
            } else {
                0.5 - 1e-9 * f64::from(step)
            }
        };
        let sizes: Vec<f64> = (0..40_000)
            .map(|step| schedule.next_step_size(loss(step)))
            .collect();
        for (step, expected) in [
            (3010, 1e-3),
            (3011, 3e-4),
            (6011, 3e-4),
            (6012, 9e-5),
            (39_999, 1e-7),
        ] {
            assert!((sizes[step] / expected - 1.0).abs() < 1e-12, "{step}");
        }
    }
}
