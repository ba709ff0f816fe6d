//! The experiment on MNIST: one network, trained for the same ε × steps at noise scales spaced by factors of √2.
//!
//! Numbered comments quote the pseudo-code of the paper's page. Each width is a separate run, and the claims in
//! `paper.toml` fit the slope of line 9.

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

pub(crate) const DATASET: &str = "mnist";

/// σ0², the variance of the initial weights times their layer's fan-in.
pub(crate) const VARIANCE: f64 = 2.0;

/// Accuracies within this distance of the best belong to the plateau: two standard errors of 10,000 test images.
const PLATEAU_TOLERANCE: f64 = 0.005;

/// The width at which the axis `centre` is the central noise scale.
const REFERENCE_WIDTH: f64 = 64.0;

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

impl NoiseSweep {
    /// Trains the network once at each learning rate.
    fn sweep(
        &self,
        cell: &CellContext<'_>,
        images: &Images<'_>,
        data: &Split,
    ) -> Result<Curve, CellError> {
        let width = self.width.size();
        let batch = self.enlarged_batch();
        let normaliser = self.normaliser();
        let chance = 1.0 / images.classes() as f64;

        // `centre` is the central ε/B, and `duration` is ε × steps.
        let centre = *self.centre * pow(width as f64 / REFERENCE_WIDTH, *self.growth) / normaliser;
        let duration = *self.central_epochs * data.training.len() as f64 * centre;
        let below_centre = (self.rates.size() - 1) as f64 / 2.0;
        let mut rate = centre * self.batch.size() as f64 / pow(SQRT_2, below_centre);

        // 1: for each width w and each learning rate ε of a grid:
        let mut curve = Curve::default();
        for index in 1..=self.rates.size() {
            // 2: draw each layer's weights W from N(0, 2/n)
            let mut network = self.draw_network(cell, images)?;
            let rates = self.parameterisation.rates(rate, images.pixels(), width);
            let accuracy = train(cell, &mut *network, data, batch, rates, duration / rate)?;
            let (accuracy, training_accuracy) = match accuracy {
                Some(accuracy) => (accuracy, network.accuracy(&data.training)),
                None => (chance, chance),
            };

            // 7: noise scale g ← w·ε/B (standard)  or  ε/B (NTK)
            let scale = normaliser * rate / batch as f64;
            cell.at(index as u64, &[("scale", scale), ("accuracy", accuracy)])?;
            curve.scales.push(scale);
            curve.accuracies.push(accuracy);
            curve.training_accuracies.push(training_accuracy);
            rate *= SQRT_2;
        }
        Ok(curve)
    }
}

/// Trains the network. Returns the mean test accuracy after 80, 90 and 100 % of the steps, or `None` on divergence.
fn train(
    cell: &CellContext<'_>,
    network: &mut dyn Classifier,
    data: &Split,
    batch: usize,
    rates: [f64; 2],
    steps: f64,
) -> Result<Option<f64>, CellError> {
    let mut batches = Batches::of_epochs(data.training.len(), batch);
    let mut rng = cell.stream("orders")?;
    let mut sum = 0.0;

    for tenth in 1..=10 {
        // 3: for each batch of B examples, with mean gradient G:
        for _ in 0..(steps / 10.0).round().max(1.0) as u64 {
            if batches.is_at_start() {
                cell.check_stop()?;
            }
            // 4: standard:  W ← W − ε·G
            // 5: NTK:       W ← W − (ε/n)·G
            // `rates` holds ε or ε/n, for the first layer and for the others.
            if !network.step(&data.training, batches.draw(&mut rng), rates) {
                return Ok(None);
            }
        }

        // 6: record the test accuracy late in training
        if tenth >= 8 {
            sum += network.accuracy(&data.test);
        }
    }
    Ok(Some(sum / 3.0))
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
        let rows = data.training.len();
        let batch = self.enlarged_batch();
        if rows < batch {
            let reason = format!("a batch of {batch} needs more than {rows} training images");
            return Ok(Outcome::Skipped { reason });
        }

        let Curve {
            scales,
            accuracies,
            training_accuracies,
        } = self.sweep(cell, &images, &data)?;
        // 8: for each w:  best g ← centre of the accuracy's peak
        let best_scale = plateau_centre(&scales, &accuracies, PLATEAU_TOLERANCE);

        let best = argmax(&accuracies);
        let better_end = accuracies[0].max(accuracies[accuracies.len() - 1]);
        cell.scalars(&[
            ("best-scale", best_scale),
            ("best-ratio", best_scale / self.normaliser()),
            ("best-accuracy", accuracies[best]),
            ("training-accuracy", training_accuracies[best]),
            ("margin", accuracies[best] - better_end),
        ])?;
        Ok(Outcome::Done)
    }
}

/// The training and test images.
pub(crate) struct Split {
    pub(crate) training: Vec<SparseImage>,
    pub(crate) test: Vec<SparseImage>,
}

/// The results of a sweep, with one entry per learning rate.
#[derive(Default)]
struct Curve {
    scales: Vec<f64>,
    accuracies: Vec<f64>,
    training_accuracies: Vec<f64>,
}

impl NoiseSweep {
    fn enlarged_batch(&self) -> usize {
        self.batch.size() * self.enlarged.size()
    }

    /// Returns the factor that turns ε/B into the noise scale.
    fn normaliser(&self) -> f64 {
        match self.parameterisation {
            Parameterisation::Standard => self.width.size() as f64,
            Parameterisation::Ntk => 1.0,
        }
    }

    /// Returns a random subset of the training images, and all test images.
    fn draw_data(&self, cell: &CellContext<'_>, images: &Images<'_>) -> Result<Split, CellError> {
        let [training, test] = images.split();
        let mut rows: Vec<usize> = (0..training.rows()).collect();
        shuffle(&mut cell.stream("data")?, &mut rows);
        rows.truncate(self.examples.size());

        let training = rows.iter().map(|row| SparseImage::of(&training, *row));
        let test = (0..test.rows()).map(|row| SparseImage::of(&test, row));
        Ok(Split {
            training: training.collect(),
            test: test.collect(),
        })
    }

    /// Draws the weights from N(0, σ0²/fan-in). Every call gives the same network.
    fn draw_network(
        &self,
        cell: &CellContext<'_>,
        images: &Images<'_>,
    ) -> Result<Box<dyn Classifier>, CellError> {
        let width = self.width.size();
        let mut widths = vec![images.pixels()];
        widths.resize(1 + self.hidden_layers.map_or(1, BoundedInt::size), width);
        widths.push(images.classes());

        let rng = &mut cell.stream("starts")?;
        let layers: Vec<Vec<f32>> = widths
            .iter()
            .zip(&widths[1..])
            .map(|(fan_in, units)| {
                let weights =
                    normal_vector(rng, (VARIANCE / *fan_in as f64).sqrt(), fan_in * units);
                weights.into_iter().map(|weight| weight as f32).collect()
            })
            .collect();

        Ok(match layers.as_slice() {
            [w, v] => Box::new(SparseNetwork::new(width, [w, v])),
            _ => Box::new(DeepNetwork::new(widths, layers)),
        })
    }
}
