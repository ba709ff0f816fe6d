//! Tests whether the hidden state of a trained network moves through the layers like a diffusion.
//!
//! A cell trains one network; claims fit exponents over the axis `depth`.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use serde::Deserialize;

use crate::experiments::mnist::has_diverged;
use crate::experiments::study::{ActivationKind, Depth};
use crate::fast::network::{Activation, Delta, Identity, Network, Relu, Softplus, Tanh};
use crate::fast::passes::{BATCH, Passes, forward, squared_distance};
use crate::fast::training::{Plan, adam, train_with};
use crate::problems::data::{SYNTHETIC_SAMPLES, Samples};

/// The number of layers whose steps are summed to estimate the Hurst exponent.
const SPAN: usize = 16;

/// One network, trained by Adam on the paper's synthetic task.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Training {
    activation: ActivationKind,
    delta: Delta,
    depth: Depth,
    /// Divides the depth, so that small sizes can keep the values of the axis.
    depth_divisor: BoundedInt<1, 1_000>,
    learning_rate: Positive,
    tolerance: Positive,
    max_epochs: BoundedInt<1, 1_000_000>,
}

impl Experiment for Training {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let samples = Samples::synthetic(SYNTHETIC_SAMPLES, &mut cell.stream("data")?);
        let run = match self.activation {
            ActivationKind::Tanh => Self::train::<Tanh, 10, 16>,
            ActivationKind::Relu => Self::train::<Relu, 10, 16>,
            ActivationKind::Nsp => Self::train::<Softplus, 10, 16>,
            ActivationKind::Identity => Self::train::<Identity, 10, 16>,
        };
        run(self, cell, &samples)
    }
}

impl Training {
    fn train<A: Activation, const D: usize, const P: usize>(
        &self,
        cell: &CellContext<'_>,
        samples: &Samples<D>,
    ) -> CellResult {
        let depth = self.depth.size().div_ceil(self.depth_divisor.size());
        let mut network = Network::draw(self.delta, depth, &mut cell.stream("init")?);
        let plan = Plan {
            method: adam(&network, *self.learning_rate),
            tolerance: *self.tolerance,
            max_epochs: *self.max_epochs,
            trains_constant: false,
        };

        let mut passes = Passes::new(network.depth());
        let mut rng = cell.stream("order")?;
        let outcome = train_with::<A, D, P>(&mut passes, &mut network, samples, plan, &mut rng);
        if has_diverged(outcome.loss, D) {
            let step = outcome.epochs;
            return Ok(Outcome::Diverged { step });
        }

        let path = PathStatistics::of::<A, D>(&network.widened(), samples);
        cell.scalars(&[
            ("path-variation", path.variation),
            ("hurst-exponent", path.hurst),
            ("largest-step", path.largest_step),
            ("training-loss", outcome.loss),
            ("epochs", outcome.epochs as f64),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Statistics of the hidden states h₀, …, `h_L` of the first 64 samples.
struct PathStatistics {
    /// The quadratic variation V = Σₖ ‖hₖ₊₁ − hₖ‖², relative to ‖y − x‖².
    variation: f64,
    /// H in ‖hₖ₊ₘ − hₖ‖ ∝ mᴴ, from m = 1 and m = [`SPAN`]: ½ for a diffusion, and 1 for a smooth path.
    hurst: f64,
    /// The largest fraction of V that one layer contributes. It vanishes with depth unless the path has jumps.
    largest_step: f64,
}

impl PathStatistics {
    fn of<A: Activation, const D: usize>(network: &Network<f64, D>, samples: &Samples<D>) -> Self {
        let origin = [[0.0; BATCH]; D];
        let mut batch = [origin; 2];
        let mut squared_steps = vec![0.0; network.depth()];
        let mut squared_spans = 0.0;
        let mut target = 0.0;

        for first in [0, BATCH as u32] {
            let rows: [u32; BATCH] = std::array::from_fn(|lane| first + lane as u32);
            samples.gather(&rows, &mut batch);
            let [x, y] = &batch;
            target += squared_distance(x, y);

            let mut span = origin;
            let mut layer = 0;
            forward::<A, D>(network, x, |step| {
                squared_steps[layer] += squared_distance(step, &origin);
                for (sum, step) in span.as_flattened_mut().iter_mut().zip(step.as_flattened()) {
                    *sum += step;
                }
                layer += 1;
                if layer % SPAN == 0 {
                    squared_spans += squared_distance(&span, &origin);
                    span = origin;
                }
            });
        }

        let variation: f64 = squared_steps.iter().sum();
        let in_spans: f64 = squared_steps[..network.depth() / SPAN * SPAN].iter().sum();
        Self {
            variation: variation / target,
            hurst: 0.5 + 0.5 * libm::log(squared_spans / in_spans) / libm::log(SPAN as f64),
            largest_step: squared_steps.iter().copied().fold(0.0, f64::max) / variation,
        }
    }
}

#[cfg(test)]
mod tests {
    use harness_testkit::near;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;

    fn statistics(network: &Network<f64, 10>) -> PathStatistics {
        let samples = Samples::synthetic(2 * BATCH, &mut ChaCha8Rng::seed_from_u64(1));
        PathStatistics::of::<Relu, 10>(network, &samples)
    }

    /// Returns a network whose layers all add the same vector, multiplied by their δ.
    fn translation(scales: Vec<f64>) -> Network<f64, 10> {
        let mut block = vec![0.0; Network::<f64, 10>::BLOCK];
        block[100..110].fill(1.0);
        Network {
            delta: Delta::Layered,
            weights: block.repeat(scales.len()),
            scales,
        }
    }

    #[test]
    fn a_straight_path_has_the_exponent_one_and_a_variation_that_vanishes() {
        let [shallow, deep] =
            [64, 256].map(|depth| statistics(&translation(vec![1.0 / depth as f64; depth])));
        let found = [
            deep.hurst,
            deep.largest_step,
            shallow.variation / deep.variation,
        ];
        near(&found, &[1.0, 1.0 / 256.0, 4.0], 1e-12);
    }

    #[test]
    fn a_jump_keeps_its_fraction_of_the_variation() {
        let mut scales = vec![0.0; 256];
        scales[7] = 1.0;
        near(
            &[statistics(&translation(scales)).largest_step],
            &[1.0],
            1e-12,
        );
    }

    #[test]
    fn constructed_brownian_weights_meet_the_criteria_of_a_stochastic_limit() {
        let [shallow, deep] = [512, 8192].map(|depth| {
            let mut rng = ChaCha8Rng::seed_from_u64(2);
            let mut network = Network::<f64, 10>::draw(Delta::Layered, depth, &mut rng);
            // The initial weights are of order 1/L. Brownian increments are of order 1/√L.
            let factor = 100.0 * (depth as f64).sqrt();
            network
                .weights
                .iter_mut()
                .for_each(|entry| *entry *= factor);
            network
                .scales
                .iter_mut()
                .for_each(|scale| *scale = scale.signum());
            statistics(&network)
        });
        let slope = |ratio: f64| libm::log(ratio) / libm::log(16.0);
        assert!(slope(deep.variation / shallow.variation).abs() < 0.2);
        assert!((deep.hurst - 0.5).abs() < 0.1, "{}", deep.hurst);
        assert!(slope(deep.largest_step / shallow.largest_step) < -0.5);
    }
}
