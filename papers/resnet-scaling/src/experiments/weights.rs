//! One entry of a trained network's weight matrices against the layer.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use serde::Deserialize;

use super::study::{ActivationKind, Depth};
use crate::fast::network::{Delta, Identity, Network, Relu, Softplus, Tanh};
use crate::fast::passes::Passes;
use crate::fast::training::{Steps, train};
use crate::problems::data::{SYNTHETIC_SAMPLES, Samples};

/// One network, trained on the synthetic task. The curve's step is the layer.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Weights {
    activation: ActivationKind,
    delta: Delta,
    depth: Depth,
    steps: Steps,
    tolerance: Positive,
    max_epochs: BoundedInt<0, 1_000_000>,
    /// The entry's index in row-major order.
    entry: BoundedInt<0, 99>,
}

impl Experiment for Weights {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let train = match self.activation {
            ActivationKind::Tanh => train::<Tanh, 10, 16>,
            ActivationKind::Relu => train::<Relu, 10, 16>,
            ActivationKind::Nsp => train::<Softplus, 10, 16>,
            ActivationKind::Identity => train::<Identity, 10, 16>,
        };

        let depth = self.depth.size();
        let samples = Samples::synthetic(SYNTHETIC_SAMPLES, &mut cell.stream("data")?);
        let mut network = Network::draw(self.delta, depth, &mut cell.stream("init")?);
        let plan = (self.steps, *self.tolerance, *self.max_epochs);
        let mut passes = Passes::new(depth);
        let mut rng = cell.stream("order")?;
        let outcome = train(&mut passes, &mut network, &samples, plan, &mut rng);

        for layer in 0..depth {
            let weight = network.block(layer)[self.entry.size()];
            cell.at(layer as u64 + 1, &[("weight", weight.into())])?;
        }
        cell.scalars(&[("training-loss", outcome.loss)])?;
        Ok(Outcome::Done)
    }
}
