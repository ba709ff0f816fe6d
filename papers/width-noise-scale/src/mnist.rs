//! The experiment on MNIST: one network, trained for the same ε × steps at noise scales spaced by factors of √2.

use std::f64::consts::SQRT_2;

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::shuffle;
use kit_training::Batches;
use kit_vision::Images;
use libm::pow;
use serde::Deserialize;

use crate::deep::DeepNetwork;
use crate::network::Parameterisation;
use crate::sparse::{Classifier, SparseImage, SparseNetwork};
use crate::sweep::plateau_centre;
use crate::tasks::place_of_largest as argmax;

const DATASET: &str = "mnist";

/// σ0², the variance of the initial weights times their layer's fan-in.
const VARIANCE: f64 = 2.0;

/// Accuracies within this distance of the best belong to the plateau: two standard errors of 10,000 test images.
const PLATEAU_TOLERANCE: f64 = 0.005;

/// Records the accuracy against the noise scale, and the best scale.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct NoiseSweep {
    parameterisation: Parameterisation,
    width: BoundedInt<1, 100_000>,
    /// The number of hidden layers; one by default.
    hidden_layers: Option<BoundedInt<1, 100>>,
    /// The maximum number of training images.
    examples: BoundedInt<1, 100_000>,
    batch: BoundedInt<1, 100_000>,
    /// A factor that enlarges the batch at the same learning rate and steps, and so divides the noise scale.
    enlarged: BoundedInt<1, 1000>,
    /// The central noise scale of the sweep at width 64, before the batch is enlarged.
    centre: Positive,
    /// The exponent with which the central noise scale grows with the width.
    growth: Positive,
    /// The epochs at the central noise scale, which fix ε × steps for the whole sweep.
    central_epochs: Positive,
    /// The number of learning rates.
    rates: BoundedInt<1, 60>,
}

impl Experiment for NoiseSweep {
    fn datasets(&self) -> Vec<&'static str> {
        vec![DATASET]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let images = match Images::of(cell.dataset(DATASET)?) {
            Ok(images) => images,
            Err(reason) => return Ok(Outcome::Skipped { reason }),
        };
        let data = self.draw_data(cell, &images)?;
        let (rows, batch) = (data[0].len(), self.batch.size() * self.enlarged.size());
        if rows < batch {
            let reason = format!("a batch of {batch} needs more than {rows} training images");
            return Ok(Outcome::Skipped { reason });
        }
        let normaliser = match self.parameterisation {
            Parameterisation::Standard => self.width.size() as f64,
            Parameterisation::Ntk => 1.0,
        };

        let (mut scales, mut accuracies, mut fits) = (Vec::new(), Vec::new(), Vec::new());
        let centre = *self.centre * pow(self.width.size() as f64 / 64.0, *self.growth) / normaliser;
        let duration = *self.central_epochs * rows as f64 * centre;
        let below_centre = (self.rates.size() - 1) as f64 / 2.0;
        let mut rate = centre * self.batch.size() as f64 / pow(SQRT_2, below_centre);
        for index in 1..=self.rates.size() {
            let mut network = self.draw_network(cell, &images)?;
            let rates = self
                .parameterisation
                .rates(rate, images.pixels(), self.width.size());
            let accuracy = train(cell, &mut *network, &data, batch, rates, duration / rate)?;
            let chance = 1.0 / images.classes() as f64;
            let fit = accuracy.map_or(chance, |_| network.accuracy(&data[0]));
            let (scale, accuracy) = (normaliser * rate / batch as f64, accuracy.unwrap_or(chance));
            cell.at(index as u64, &[("scale", scale), ("accuracy", accuracy)])?;
            scales.push(scale);
            accuracies.push(accuracy);
            fits.push(fit);
            rate *= SQRT_2;
        }

        let best = argmax(&accuracies);
        let best_scale = plateau_centre(&scales, &accuracies, PLATEAU_TOLERANCE);
        let better_end = accuracies[0].max(accuracies[accuracies.len() - 1]);
        cell.scalars(&[
            ("best-scale", best_scale),
            ("best-ratio", best_scale / normaliser),
            ("best-accuracy", accuracies[best]),
            ("training-accuracy", fits[best]),
            ("margin", accuracies[best] - better_end),
        ])?;
        Ok(Outcome::Done)
    }
}

impl NoiseSweep {
    /// Returns a random subset of the training images, and all test images.
    fn draw_data(
        &self,
        cell: &CellContext<'_>,
        images: &Images<'_>,
    ) -> Result<[Vec<SparseImage>; 2], CellError> {
        let [training, test] = images.split();
        let mut rows: Vec<usize> = (0..training.rows()).collect();
        shuffle(&mut cell.stream("data")?, &mut rows);
        rows.truncate(self.examples.size());
        let training = rows.iter().map(|row| SparseImage::of(&training, *row));
        let test = (0..test.rows()).map(|row| SparseImage::of(&test, row));
        Ok([training.collect(), test.collect()])
    }

    /// Draws the weights from N(0, σ0²/fan-in). Every call gives the same network.
    fn draw_network(
        &self,
        cell: &CellContext<'_>,
        images: &Images<'_>,
    ) -> Result<Box<dyn Classifier>, CellError> {
        let (width, rng) = (self.width.size(), &mut cell.stream("starts")?);
        let mut widths = vec![images.pixels()];
        widths.resize(1 + self.hidden_layers.map_or(1, BoundedInt::size), width);
        widths.push(images.classes());
        let layers = widths.iter().zip(&widths[1..]).map(|(fan_in, units)| {
            let weights = normal_vector(rng, (VARIANCE / *fan_in as f64).sqrt(), fan_in * units);
            weights.into_iter().map(|weight| weight as f32).collect()
        });
        let layers: Vec<Vec<f32>> = layers.collect();
        Ok(match layers.as_slice() {
            [w, v] => Box::new(SparseNetwork::new(width, [w, v])),
            _ => Box::new(DeepNetwork::new(widths, layers)),
        })
    }
}

/// Trains the network. Returns the mean test accuracy after 80, 90 and 100 % of the steps, or `None` on divergence.
fn train(
    cell: &CellContext<'_>,
    network: &mut dyn Classifier,
    [training, test]: &[Vec<SparseImage>; 2],
    batch: usize,
    rates: [f64; 2],
    steps: f64,
) -> Result<Option<f64>, CellError> {
    let mut batches = Batches::of_epochs(training.len(), batch);
    let (mut rng, mut sum) = (cell.stream("orders")?, 0.0);
    for tenth in 1..=10 {
        for _ in 0..(steps / 10.0).round().max(1.0) as u64 {
            if batches.is_at_start() {
                cell.check_stop()?;
            }
            if !network.step(training, batches.draw(&mut rng), rates) {
                return Ok(None);
            }
        }
        if tenth >= 8 {
            sum += network.accuracy(test);
        }
    }
    Ok(Some(sum / 3.0))
}
