//! The authors' MNIST experiment. A cell trains one network; claims fit the exponents over the axis
//! `depth`.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::random::shuffle;
use serde::Deserialize;

use crate::experiments::study::{ActivationKind, Depth};
use crate::fast::diagnostics::Diagnostics;
use crate::fast::network::{Activation, Delta, Identity, Network, Relu, Softplus, Tanh};
use crate::fast::passes::{BATCH, Passes, output};
use crate::fast::training::{Progress, adam};
use crate::problems::data::Samples;
use crate::problems::embedding::{EmbeddedMnist, PADDED_WIDTH, WIDTH};

/// The loss that the authors' plots call converged. The weights are also measured there, to show
/// whether their exponent depends on the stopping rule.
const LOOSE_TOLERANCE: f64 = 0.01;

/// The batches of an epoch.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Batches {
    /// Fixed batches in random order, as the authors' code intends.
    Shuffled,
    /// Equally many copies of the first batch. The released shuffle overwrites batches, and leaves
    /// only this one after about 20 epochs, counted over all depths.
    Overwritten,
}

/// One network, trained by Adam on embedded MNIST.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Mnist {
    activation: ActivationKind,
    delta: Delta,
    depth: Depth,
    batches: Batches,
    learning_rate: Positive,
    tolerance: Positive,
    max_epochs: BoundedInt<1, 1_000_000>,
}

impl Experiment for Mnist {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let run = match self.activation {
            ActivationKind::Tanh => Self::train_and_measure::<Tanh>,
            ActivationKind::Relu => Self::train_and_measure::<Relu>,
            ActivationKind::Nsp => Self::train_and_measure::<Softplus>,
            ActivationKind::Identity => Self::train_and_measure::<Identity>,
        };

        match &*cell.shared::<EmbeddedMnist>()? {
            Ok([training, test]) => run(self, cell, training, test),
            Err(reason) => Ok(Outcome::Skipped {
                reason: reason.clone(),
            }),
        }
    }
}

impl Mnist {
    fn train_and_measure<A: Activation>(
        &self,
        cell: &CellContext<'_>,
        training: &Samples<WIDTH>,
        test: &Samples<WIDTH>,
    ) -> CellResult {
        let mut network = Network::draw(self.delta, self.depth.size(), &mut cell.stream("init")?);
        let mut method = adam(&network, *self.learning_rate);
        let mut passes = Passes::<f32, WIDTH, PADDED_WIDTH>::new(network.depth());
        let mut rng = cell.stream("order")?;
        let mut order = self.batches.rows(training.0.len());
        let mut batch = [[[0.0; BATCH]; WIDTH]; 2];

        let mut progress = Progress::new(*self.tolerance, *self.max_epochs);
        let mut early_norms = None;
        while progress.start_epoch() {
            shuffle(&mut rng, &mut order);
            let mut sum = 0.0;
            for rows in &order {
                cell.check_stop()?;
                training.gather(rows, &mut batch);
                sum += passes.step::<A>(&mut network, &batch, &mut method);
            }

            progress.end_epoch(sum / order.len() as f64);
            if early_norms.is_none() && progress.outcome.loss < LOOSE_TOLERANCE {
                early_norms = Some(network.widened().norms());
            }
        }

        let outcome = progress.outcome;
        if has_diverged(outcome.loss, WIDTH) {
            let step = outcome.epochs;
            return Ok(Outcome::Diverged { step });
        }

        let network = network.widened();
        let norms = network.norms();
        let diagnostics = Diagnostics::of::<A, WIDTH>(&network, training);
        cell.scalars(&[
            ("scale", network.mean_scale()),
            ("max-norm", norms.largest),
            ("early-max-norm", early_norms.unwrap_or(norms).largest),
            ("increment-ratio", norms.increment_ratio()),
            ("root-sum-of-squares", norms.root_sum_of_squares),
            ("linear-reading", diagnostics.linear),
            ("neural-reading", diagnostics.neural),
            ("training-loss", outcome.loss),
            ("epochs", outcome.epochs as f64),
            ("test-accuracy", accuracy::<A>(&network, test)),
        ])?;
        Ok(Outcome::Done)
    }
}

impl Batches {
    /// Returns the rows of each batch. An incomplete last batch is dropped.
    fn rows(self, samples: usize) -> Vec<[u32; BATCH]> {
        let stride = match self {
            Self::Shuffled => BATCH,
            Self::Overwritten => 0,
        };
        (0..samples / BATCH)
            .map(|batch| std::array::from_fn(|lane| (batch * stride + lane) as u32))
            .collect()
    }
}

/// Returns whether a loss is worse than that of any untrained network. Such a network is nearly the
/// identity, and inputs and targets have unit length, so their squared distance is at most 4.
pub(crate) fn has_diverged(loss: f64, width: usize) -> bool {
    loss.is_nan() || loss > 4.0 / width as f64
}

/// Returns the fraction of samples whose class has a larger output than every other coordinate.
fn accuracy<A: Activation>(network: &Network<f64, WIDTH>, samples: &Samples<WIDTH>) -> f64 {
    let rows: Vec<u32> = (0..samples.0.len() as u32).collect();
    let mut batch = [[[0.0; BATCH]; WIDTH]; 2];
    let mut correct = 0_usize;
    for rows in rows.chunks(BATCH) {
        samples.gather(rows, &mut batch);
        let [x, y] = &batch;
        let h = output::<A, WIDTH>(network, x);

        for lane in 0..rows.len() {
            // The target is one-hot, so this product selects the output of the true class.
            let score: f64 = h.iter().zip(y).map(|(h, y)| h[lane] * y[lane]).sum();
            if h.iter().filter(|h| h[lane] >= score).count() == 1 {
                correct += 1;
            }
        }
    }
    correct as f64 / rows.len() as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shuffled_batches_cover_the_rows_and_overwritten_ones_repeat_the_first() {
        let shuffled = Batches::Shuffled.rows(70);
        assert!(shuffled.as_flattened().iter().copied().eq(0..64));
        assert_eq!(Batches::Overwritten.rows(70), [shuffled[0]; 2]);
    }

    #[test]
    fn a_finite_loss_can_count_as_diverged() {
        assert!(
            [0.2, 3e17, f64::INFINITY, f64::NAN]
                .into_iter()
                .all(|loss| has_diverged(loss, WIDTH))
        );
        // An output of zero has this loss.
        assert!(!has_diverged(1.0 / WIDTH as f64, WIDTH));
        // Opposite unit vectors have the loss 0.16.
        assert!(!has_diverged(0.159, WIDTH) && has_diverged(0.161, WIDTH));
    }

    #[test]
    fn accuracy_counts_an_incomplete_batch_and_no_ties() {
        let identity = Network {
            delta: Delta::One,
            weights: vec![0.0; Network::<f64, WIDTH>::BLOCK],
            scales: vec![1.0],
        };
        let one_hot = |class| std::array::from_fn(|index| f32::from(index == class));
        let mut samples = vec![[one_hot(3), one_hot(3)]; 38];
        samples.extend([[one_hot(2), one_hot(3)], [[0.2; WIDTH], one_hot(0)]]);
        let found = accuracy::<Tanh>(&identity, &Samples(samples));
        harness_testkit::near(&[found], &[0.95], 1e-15);
    }
}
