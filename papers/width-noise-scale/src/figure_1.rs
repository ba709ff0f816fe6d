//! Figure 1 and supplementary Figure 1: the search over batch sizes on MNIST, with one hidden layer in the NTK
//! parameterisation.
//!
//! Sections 2.1, 3.1 and 3.3 and Supplements A to C give the settings. We inferred the cross-entropy loss, the grid of
//! batch sizes, reshuffling in each epoch, and that the first 55,000 images are the training set.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::normal::normal_vector;
use kit_training::Batches;
use kit_vision::Images;
use serde::Deserialize;

use crate::mnist::{DATASET, Split, VARIANCE};
use crate::momentum::{MOMENTUM, MomentumNetwork, with_offsets};
use crate::network::Parameterisation;
use crate::sparse::{Classifier, SparseImage};
use crate::tasks::place_of_largest as argmax;

/// A run has collapsed if its accuracy is this far below the best of its search. It is about three standard deviations
/// of the difference between two runs.
const COLLAPSE: f64 = 0.0025;

/// Records the test accuracy against the batch size, and the best noise scale.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct BatchSearch {
    width: BoundedInt<1, 100_000>,
    /// The maximum number of training images.
    examples: BoundedInt<1, 100_000>,
    /// The paper also requires 80,000 steps, which 120 epochs exceed up to a batch size of 82.
    epochs: BoundedInt<1, 100_000>,
    learning_rate: Positive,
    /// The first batch size of the grid 2, 3, 4, 6, 8, 12, …, or a number that is rounded up to one.
    smallest_batch: BoundedInt<2, 100_000>,
    /// The number of batch sizes.
    batch_sizes: BoundedInt<1, 20>,
}

impl Experiment for BatchSearch {
    fn datasets(&self) -> Vec<&'static str> {
        vec![DATASET]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let images = match Images::of(cell.dataset(DATASET)?) {
            Ok(images) => images,
            Err(reason) => return Ok(Outcome::Skipped { reason }),
        };
        let data = self.split(&images);
        let rows = data.training.len();
        let first = (1..64)
            .take_while(|index| grid(*index) < self.smallest_batch.size())
            .count()
            + 1;
        let batches: Vec<usize> = (first..first + self.batch_sizes.size()).map(grid).collect();
        if let Some(batch) = batches.iter().find(|batch| **batch > rows) {
            let reason = format!("a batch of {batch} needs more than {rows} training images");
            return Ok(Outcome::Skipped { reason });
        }

        let mut accuracies = Vec::new();
        for (index, batch) in (1..).zip(&batches) {
            let accuracy = self.train(cell, &images, &data, *batch)?;
            cell.at(
                index,
                &[("batch-size", *batch as f64), ("accuracy", accuracy)],
            )?;
            accuracies.push(accuracy);
        }

        // Single runs cannot resolve the gentle slope up to the peak, but they do resolve the collapse after it.
        let best = argmax(&accuracies);
        let has_held = |accuracy: f64| accuracy >= accuracies[best] - COLLAPSE;
        let collapsed = accuracies
            .iter()
            .take_while(|accuracy| !has_held(**accuracy));
        let mut edge = first + collapsed.count();
        // If nothing collapsed, one further run keeps the end of the grid from deciding the result.
        if edge == first && has_held(self.train(cell, &images, &data, grid(first - 1))?) {
            edge -= 1;
        }

        // Equations 3 and 5, in thousands as in Figure 1.
        let scale = |batch: usize| {
            *self.learning_rate * rows as f64
                / (batch as f64 * (1.0 - MOMENTUM) * VARIANCE)
                / 1000.0
        };
        cell.scalars(&[
            ("edge-scale", scale(grid(edge))),
            ("peak-scale", scale(batches[best])),
            ("best-accuracy", accuracies[best]),
        ])?;
        Ok(Outcome::Done)
    }
}

impl BatchSearch {
    /// Returns the first training images, and all test images.
    fn split(&self, images: &Images<'_>) -> Split {
        let [training, test] = images.split();
        let training = training.slice(0..training.rows().min(self.examples.size()));
        let [training, test] = [training, test].map(|part| {
            let rows = (0..part.rows()).map(|row| SparseImage::of(&part, row));
            rows.map(|image| with_offsets(image, part.pixels()))
                .collect()
        });
        Split { training, test }
    }

    /// Trains a network, and returns its last test accuracy, or the chance level on divergence.
    fn train(
        &self,
        cell: &CellContext<'_>,
        images: &Images<'_>,
        data: &Split,
        batch: usize,
    ) -> Result<f64, CellError> {
        // Dividing a layer's weights and biases by √n is equivalent to these variances and learning rates.
        let (pixels, width) = (images.pixels(), self.width.size());
        let rng = &mut cell.stream("starts")?;
        let [w, v] = [(pixels, width), (width, images.classes())].map(|(n, units)| {
            let weights = normal_vector(rng, (VARIANCE / n as f64).sqrt(), n * units);
            weights.into_iter().map(|x| x as f32).collect::<Vec<_>>()
        });
        let rates = Parameterisation::Ntk.rates(*self.learning_rate, pixels, width);
        let mut network = MomentumNetwork::new(width, [&w, &v]);

        let mut batches = Batches::of_epochs(data.training.len(), batch);
        let rng = &mut cell.stream("orders")?;
        for _ in 0..self.epochs.size() * data.training.len() / batch {
            if batches.is_at_start() {
                cell.check_stop()?;
            }
            if !network.step(&data.training, batches.draw(rng), rates) {
                return Ok(1.0 / images.classes() as f64);
            }
        }
        Ok(network.accuracy(&data.test))
    }
}

/// Returns an entry of the grid 1, 2, 3, 4, 6, 8, 12, …
const fn grid(index: usize) -> usize {
    ((3 - index % 2) << index.div_ceil(2)) / 2
}

#[cfg(test)]
mod tests;
