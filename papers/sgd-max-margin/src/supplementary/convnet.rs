//! A convolutional network that is trained on Fashion-MNIST long after it fits the training images,
//! as in Figure 2 and Table 1 of the background paper.

use harness_cell::ranges::{AtLeastOne, BoundedInt, Fraction, NonNegative, Positive};
use harness_cell::{CellContext, CellResult, Dataset, End, Experiment, Outcome};
use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::{uniform_below, unit};
use kit_optimisers::Momentum;
use kit_tables::shuffled;
use kit_vision::{Batch, Images, Layer, Score, Sequential};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::problems::sampler::{Order, Sampler};

const DATASET: &str = "fashion-mnist";
/// The index of the output layer in [`layers`].
const LAST_LAYER: usize = 4;

/// Returns two 3 × 3 convolutions of stride 2 and a dense output layer.
fn layers(channels: usize, classes: usize) -> [Layer; LAST_LAYER + 1] {
    let convolution = |channels| Layer::Convolution {
        channels,
        kernel: 3,
        stride: 2,
        padding: 1,
    };
    [
        convolution(channels),
        Layer::Relu,
        convolution(2 * channels),
        Layer::Relu,
        Layer::Dense(classes),
    ]
}

/// Trains the network by SGD with a fixed step size and reshuffled epochs.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Training {
    /// The number of training images, or all if there are fewer.
    images: AtLeastOne,
    /// The number of channels of the first convolution.
    channels: BoundedInt<1, 256>,
    batch: AtLeastOne,
    /// The step size η, which multiplies the mean gradient of a batch.
    step: Positive,
    momentum: Fraction,
    /// The coefficient λ of a penalty (λ/2)‖w‖²; 0 by default.
    weight_decay: Option<NonNegative>,
    /// The probability that a training label is replaced by a random class; 0 by default.
    label_noise: Option<Fraction>,
}

impl Training {
    /// Returns a random subset of the training images followed by the validation images, and the
    /// size of that subset.
    fn draw(&self, data: &Dataset, rng: &mut ChaCha8Rng) -> Result<(Dataset, usize), String> {
        let [training, validation] = Images::of(data)?.split();
        let mut subset = shuffled(training.rows(), rng);
        subset.truncate(self.images.size());

        let noise = self.label_noise.map_or(0.0, |noise| *noise);
        let mut values = Vec::new();
        for row in &subset {
            values.extend_from_slice(data.features(*row as usize));
            values.push(if unit(rng) < noise {
                f64::from(uniform_below(rng, training.classes() as u32))
            } else {
                data.label(*row as usize)
            });
        }

        values.extend_from_slice(&data.values[training.rows() * data.columns..]);
        let table = Dataset {
            name: data.name.clone(),
            rows: subset.len() + validation.rows(),
            columns: data.columns,
            values,
        };
        Ok((table, subset.len()))
    }

    fn train(&self, images: &Images<'_>, rows: usize, cell: &CellContext<'_>) -> CellResult {
        let training = images.slice(0..rows);
        let validation = images.slice(rows..images.rows());
        let layers = layers(self.channels.size(), images.classes());
        // Without biases the network is homogeneous in its weights, as the theory's classifiers are.
        let network = Sequential::without_biases(images.shape(), &layers);
        let weights = network.initial(&mut cell.stream("start")?);

        let decay = self.weight_decay.map_or(0.0, |decay| *decay as f32);
        let mut optimiser = Momentum::new(weights.len(), *self.momentum as f32, decay);
        let size = self.batch.size().min(rows);
        let mut sampler = Sampler::new(Order::Reshuffled, rows, size, cell.stream("order")?);
        let mut batch = Batch::default();
        let mut gradient = vec![0.0; weights.len()];

        let mut history = Vec::new();
        let outcome = cell.run_steps(
            &mut (network, weights),
            |(network, weights)| {
                for rows in sampler.next_epoch().chunks(size) {
                    training.gather(rows, &mut batch);
                    if network.gradient(weights, &batch, &mut gradient).is_nan() {
                        return Some(End::Diverged);
                    }
                    vectorised_call(
                        #[inline(always)]
                        || optimiser.step(*self.step as f32, weights, &gradient),
                    );
                }
                None
            },
            |(network, weights), _| {
                let fit = network.evaluate(weights, &training);
                let held_out = network.evaluate(weights, &validation);
                history.push(held_out);
                let last_layer = &weights[network.weights(LAST_LAYER)];
                [
                    ("training-loss", fit.loss),
                    ("training-error", 1.0 - fit.accuracy),
                    ("validation-loss", held_out.loss),
                    ("validation-error", 1.0 - held_out.accuracy),
                    ("last-layer-norm", norm(last_layer)),
                ]
            },
        )?;

        if let (Outcome::Done, Some(scalars)) = (&outcome, beyond_early_stopping(&history)) {
            cell.scalars(&scalars)?;
        }
        Ok(outcome)
    }
}

/// Compares the last validation score with the one of lowest loss, where early stopping would end the run.
fn beyond_early_stopping(history: &[Score]) -> Option<[(&'static str, f64); 2]> {
    let last = history.last()?;
    let best = history.iter().fold(
        last,
        |best, score| if score.loss < best.loss { score } else { best },
    );
    Some([
        ("loss-rise", last.loss / best.loss),
        ("error-rise", best.accuracy - last.accuracy),
    ])
}

impl Experiment for Training {
    fn datasets(&self) -> Vec<&'static str> {
        vec![DATASET]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (table, rows) = match self.draw(cell.dataset(DATASET)?, &mut cell.stream("instance")?) {
            Ok(subset) => subset,
            Err(reason) => return Ok(Outcome::Skipped { reason }),
        };
        match Images::of(&table) {
            Ok(images) => self.train(&images, rows, cell),
            Err(reason) => Ok(Outcome::Skipped { reason }),
        }
    }
}

fn norm(weights: &[f32]) -> f64 {
    let squares = weights.iter().map(|w| f64::from(*w) * f64::from(*w));
    squares.sum::<f64>().sqrt()
}

#[cfg(test)]
mod tests {
    use harness_cell::Axes;
    use rand::SeedableRng;

    use super::*;

    /// Returns the rows that are drawn from 700 one-pixel images, whose pixel is their row number.
    fn drawn(images: i32, noise: f64) -> (Vec<[f64; 2]>, usize) {
        let data = Dataset {
            name: "numbered".into(),
            rows: 700,
            columns: 2,
            values: (0..700)
                .flat_map(|row| [row, row % 10])
                .map(f64::from)
                .collect(),
        };
        let axes = Axes::new()
            .with("images", images)
            .with("label-noise", noise);
        let others = ["channels", "batch", "step", "momentum"].into_iter();
        let axes = others.fold(axes, |axes, axis| axes.with(axis, 1));
        let training: Training = axes.fill().expect("valid axes");
        let rng = &mut ChaCha8Rng::seed_from_u64(1);
        let (table, rows) = training.draw(&data, rng).expect("square images");
        (table.values.as_chunks().0.to_vec(), rows)
    }

    fn count_relabelled(rows: &[[f64; 2]]) -> usize {
        let is_relabelled = |[row, label]: &&[f64; 2]| (row % 10.0 - label).abs() > 0.5;
        rows.iter().filter(is_relabelled).count()
    }

    #[test]
    fn training_images_are_distinct_and_not_used_for_validation() {
        for (images, expected) in [(50, 50), (1000, 600)] {
            let (table, rows) = drawn(images, 0.0);
            let mut numbers: Vec<usize> = table.iter().map(|row| row[0] as usize).collect();
            assert_eq!((rows, count_relabelled(&table)), (expected, 0));
            assert!(numbers.split_off(rows).into_iter().eq(600..700));
            numbers.sort_unstable();
            assert!(numbers.is_sorted_by(|a, b| a < b) && numbers[rows - 1] < 600);
        }
    }

    #[test]
    fn label_noise_changes_only_training_labels() {
        let (table, rows) = drawn(600, 0.5);
        // The count is binomial, with mean 600 × 0.5 × 0.9 and standard deviation 12.
        assert!(count_relabelled(&table[..rows]).abs_diff(270) < 48);
        assert_eq!(count_relabelled(&table[rows..]), 0);
    }
}
