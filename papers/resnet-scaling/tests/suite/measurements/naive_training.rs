//! The training protocol: the optimiser's settings, the order of the samples and the stopping rules.

use harness_numerics::random::shuffle;
use kit_optimisers::{Adam, Betas};
use rand_chacha::ChaCha8Rng;
use resnet_scaling::fast::network::{Delta, Identity, Network, Relu, Softplus, Tanh};
use resnet_scaling::fast::passes::{Method, Passes};

use super::cell::TestCell;
use super::formulas::{activation, mean};
use super::naive_data::Sample;
use super::naive_network::NaiveNetwork;

/// A network of width D in training, with the settings of a cell. P is the padded width.
pub(super) struct Trainer<'a, const D: usize, const P: usize> {
    cell: &'a TestCell,
    network: Network<f32, D>,
    method: Method<f32>,
    passes: Passes<f32, D, P>,
}

/// The result of [`Trainer::train`].
pub(super) struct Trained {
    pub(super) network: NaiveNetwork,
    /// The loss of each epoch.
    pub(super) losses: Vec<f64>,
}

impl<'a, const D: usize, const P: usize> Trainer<'a, D, P> {
    pub(super) fn new(cell: &'a TestCell, depth: usize, mut rng: ChaCha8Rng) -> Self {
        let delta = match cell.text("delta") {
            "shared" => Delta::Shared,
            "layered" => Delta::Layered,
            "held" => Delta::Held,
            _ => Delta::One,
        };
        let network = Network::draw(delta, depth, &mut rng);

        let parameters = network.weights.len() + network.scales.len();
        let adam = |rate| Method::Adam(Adam::new(parameters, rate, Betas::DEFAULT, 1e-8));
        let method = match cell.text("steps") {
            "released" => adam(0.01),
            "root" => adam(0.02 / (depth as f64).sqrt()),
            "small" => adam(0.001),
            "descent" => Method::Descent(0.1),
            _ => adam(cell.number("learning-rate")),
        };
        Self {
            cell,
            network,
            method,
            passes: Passes::new(depth),
        }
    }

    pub(super) fn network(&self) -> NaiveNetwork {
        NaiveNetwork::new(&self.network, activation(self.cell.text("activation")))
    }

    /// Takes one step on 32 samples, and returns their loss before it.
    pub(super) fn step(&mut self, samples: &[Sample]) -> f64 {
        let mut batch = [[[0.0; 32]; D]; 2];
        for (lane, sample) in samples.iter().enumerate() {
            for (i, (&x, &y)) in sample.x.iter().zip(&sample.y).enumerate() {
                batch[0][i][lane] = x as f32;
                batch[1][i][lane] = y as f32;
            }
        }

        let step = match self.cell.text("activation") {
            "tanh" => Passes::step::<Tanh>,
            "relu" => Passes::step::<Relu>,
            "nsp" => Passes::step::<Softplus>,
            _ => Passes::step::<Identity>,
        };
        step(
            &mut self.passes,
            &mut self.network,
            &batch,
            &mut self.method,
        )
    }

    /// Trains on samples that are reshuffled in every epoch.
    pub(super) fn train(mut self, samples: &[Sample], mut rng: ChaCha8Rng) -> Trained {
        let mut samples = samples.to_vec();
        let mut losses = Vec::new();
        while !should_stop(self.cell, &losses) {
            shuffle(&mut rng, &mut samples);
            let mut batch_losses = Vec::new();
            for batch in samples.chunks_exact(32) {
                batch_losses.push(self.step(batch));
            }
            losses.push(mean(&batch_losses));
        }
        Trained {
            network: self.network(),
            losses,
        }
    }
}

/// Returns whether training ends after epochs with these losses: at the target loss, at the epoch
/// limit, or five epochs after the last improvement by 1 %.
pub(super) fn should_stop(cell: &TestCell, losses: &[f64]) -> bool {
    let Some(&loss) = losses.last() else {
        return false;
    };
    let mut last_improvement = 0;
    for (epoch, &loss) in losses.iter().enumerate() {
        if loss < 0.99 * losses[last_improvement] {
            last_improvement = epoch;
        }
    }
    loss < cell.number("tolerance")
        || losses.len() == cell.number("max-epochs") as usize
        || losses[last_improvement + 1..].len() == 5
}
