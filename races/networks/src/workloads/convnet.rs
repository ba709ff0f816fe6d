//! A convolutional network on Fashion-MNIST at half its resolution.

use std::ops::Range;

use harness_cell::{CellError, Dataset};
use harness_numerics::random::uniform_below;
use kit_layers::product::{Matrix, multiply};
use kit_layers::{ConvNet, Tensor};
use kit_optimisers::{Adam, Betas};
use rand_chacha::ChaCha8Rng;

use super::{Model, Network, Split, Workload, WorkloadSpec};

const DATASET: &str = "fashion-mnist";

pub(super) const SPEC: WorkloadSpec = WorkloadSpec {
    name: "convnet",
    datasets: &[DATASET],
    prepare: |setup| Ok(Box::new(Images::new(setup.dataset(DATASET)?)?)),
};

const SIDE: usize = 14;
const PIXELS: usize = SIDE * SIDE;
const CLASSES: usize = 10;
const BATCH: usize = 64;

/// Evaluation normalises with the statistics of batches of this size, so the loss depends on the parameters alone.
const EVALUATION_BATCH: usize = 500;

/// The images with their labels. The last seventh, Fashion-MNIST's test set, is held out.
struct Images {
    pixels: Vec<f32>,
    labels: Vec<u8>,
    trivial_loss: f64,
}

impl Images {
    fn new(data: &Dataset) -> Result<Self, CellError> {
        let is_class = |row| (0.0..CLASSES as f64).contains(&data.label(row));
        if data.columns != 4 * PIXELS + 1 || data.rows < 14 * BATCH || !(0..data.rows).all(is_class)
        {
            return Err(CellError::Bug(format!(
                "dataset `{DATASET}`: expected at least {} images of 28 × 28 pixels in at most {CLASSES} classes",
                14 * BATCH
            )));
        }

        let image =
            |row| (0..PIXELS).map(move |index| downsampled_pixel(data.features(row), index));
        let mut images = Self {
            pixels: (0..data.rows).flat_map(image).collect(),
            labels: (0..data.rows).map(|row| data.label(row) as u8).collect(),
            trivial_loss: f64::NAN,
        };
        images.standardise();
        images.trivial_loss = images.softmax_regression();
        Ok(images)
    }

    /// Gives the training pixels mean 0 and variance 1, whatever the unit of the data.
    fn standardise(&mut self) {
        let training = self.pixels[..PIXELS * self.training_rows()].iter();
        let count = training.len() as f64;
        let pixels = training.map(|x| f64::from(*x));
        let mean = pixels.clone().sum::<f64>() / count;
        let deviation = (pixels.map(|x| (x - mean) * (x - mean)).sum::<f64>() / count).sqrt();

        for pixel in &mut self.pixels {
            *pixel = ((f64::from(*pixel) - mean) / deviation.max(1e-30)) as f32;
        }
    }

    fn training_rows(&self) -> usize {
        self.labels.len() - self.labels.len() / 7
    }

    fn held_out(&self, split: Split) -> Range<usize> {
        let half = self.labels.len() / 14;
        let start = self.training_rows() + half * split as usize;
        start..start + half
    }

    /// Returns the images and labels of consecutive batches.
    fn batches(&self, rows: Range<usize>) -> impl Iterator<Item = (&[f32], &[u8])> + Clone {
        let pixels =
            self.pixels[PIXELS * rows.start..PIXELS * rows.end].chunks(PIXELS * EVALUATION_BATCH);
        pixels.zip(self.labels[rows].chunks(EVALUATION_BATCH))
    }

    /// Returns the mean of a batch's loss over a half of the held-out images.
    fn mean_loss(&self, split: Split, mut loss: impl FnMut(&[f32], &[u8]) -> f64) -> f64 {
        let batches = self.batches(self.held_out(split));
        let total: f64 = batches
            .map(|(pixels, labels)| labels.len() as f64 * loss(pixels, labels))
            .sum();
        total / self.held_out(split).len() as f64
    }

    /// Trains softmax regression to convergence with Adam, and returns its scoring loss.
    fn softmax_regression(&self) -> f64 {
        const STEPS: usize = 2400;
        let mut x = vec![0.0; CLASSES * (PIXELS + 1)];
        let mut gradient = x.clone();
        let mut residuals = Vec::new();
        let mut adam = Adam::new(x.len(), 0.0, Betas::DEFAULT, 1e-8);

        for (step, (pixels, labels)) in
            (0..STEPS).zip(self.batches(0..self.training_rows()).cycle())
        {
            softmax_residuals(&x, pixels, labels, &mut residuals);
            let (weights, biases) = gradient.split_at_mut(CLASSES * PIXELS);
            let left = Matrix::new(&residuals, labels.len(), CLASSES).t();
            multiply(left, Matrix::new(pixels, labels.len(), PIXELS), weights);
            for (class, bias) in biases.iter_mut().enumerate() {
                *bias = residuals.iter().skip(class).step_by(CLASSES).sum();
            }

            adam.set_step_size(0.02 * (1.0 - step as f64 / STEPS as f64));
            adam.begin();
            adam.update(0, &mut x, &gradient);
        }

        self.mean_loss(Split::Scoring, |pixels, labels| {
            softmax_residuals(&x, pixels, labels, &mut residuals)
        })
    }
}

/// Returns one pixel of an image at half its resolution: the mean of a 2 × 2 block.
fn downsampled_pixel(image: &[f64], index: usize) -> f32 {
    let corner = 4 * SIDE * (index / SIDE) + 2 * (index % SIDE);
    let sum: f64 = [0, 1, 2 * SIDE, 2 * SIDE + 1]
        .iter()
        .map(|offset| image[corner + offset])
        .sum();
    (sum / 4.0) as f32
}

/// Writes the predicted probabilities minus the one-hot labels, and returns the mean cross-entropy.
fn softmax_residuals(x: &[f32], pixels: &[f32], labels: &[u8], out: &mut Vec<f32>) -> f64 {
    let (weights, biases) = x.split_at(CLASSES * PIXELS);
    out.resize(labels.len() * CLASSES, 0.0);
    multiply(
        Matrix::new(pixels, labels.len(), PIXELS),
        Matrix::new(weights, CLASSES, PIXELS).t(),
        out,
    );

    let mut loss = 0.0;
    for (row, label) in out.chunks_exact_mut(CLASSES).zip(labels) {
        row.iter_mut()
            .zip(biases)
            .for_each(|(logit, bias)| *logit = libm::expf(*logit + bias));
        let total: f32 = row.iter().sum();
        row.iter_mut().for_each(|weight| *weight /= total);
        loss -= libm::log(row[usize::from(*label)].into());
        row[usize::from(*label)] -= 1.0;
    }
    loss / labels.len() as f64
}

impl Workload for Images {
    fn network(&self, model: Model) -> Box<dyn Network + '_> {
        let channels = match model {
            Model::Small => [8, 16, 32],
            Model::Medium => [16, 32, 64],
            Model::Large => [32, 64, 128],
        };
        Box::new(Classifier {
            images: self,
            model: ConvNet::new([1, SIDE, SIDE], &channels, CLASSES),
            pixels: vec![0.0; BATCH * PIXELS],
            labels: [0; BATCH],
        })
    }

    fn trivial_loss(&self) -> f64 {
        self.trivial_loss
    }

    fn bytes(&self) -> usize {
        size_of_val(self.pixels.as_slice())
    }
}

struct Classifier<'a> {
    images: &'a Images,
    model: ConvNet,
    pixels: Vec<f32>,
    labels: [u8; BATCH],
}

impl Network for Classifier<'_> {
    fn tensors(&self) -> &[Tensor] {
        self.model.tensors()
    }

    fn initial(&self, rng: &mut ChaCha8Rng) -> Vec<f32> {
        self.model.initial(rng)
    }

    fn gradient(&mut self, parameters: &[f32], rng: &mut ChaCha8Rng, out: &mut [f32]) -> f64 {
        for (pixels, label) in self.pixels.chunks_exact_mut(PIXELS).zip(&mut self.labels) {
            let row = uniform_below(rng, self.images.training_rows() as u32) as usize;
            pixels.copy_from_slice(&self.images.pixels[row * PIXELS..][..PIXELS]);
            *label = self.images.labels[row];
        }
        self.model
            .gradient(parameters, &self.pixels, &self.labels, out)
    }

    fn validation_loss(&mut self, parameters: &[f32], split: Split) -> f64 {
        self.images.mean_loss(split, |pixels, labels| {
            self.model.loss(parameters, pixels, labels)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn softmax_regression_learns_separable_images_in_any_unit() {
        for unit in [1.0 / 256.0, 256.0] {
            // Each class lights one row of pixels.
            let row = |class: usize| {
                let pixels =
                    (0..4 * PIXELS).map(move |index| unit * f64::from(index / (4 * SIDE) == class));
                pixels.chain([class as f64])
            };
            let data = Dataset {
                name: DATASET.to_owned(),
                rows: 14 * BATCH,
                columns: 4 * PIXELS + 1,
                values: (0..14 * BATCH)
                    .flat_map(|index| row(index % CLASSES))
                    .collect(),
            };
            let loss = Images::new(&data).expect("valid images").trivial_loss;
            assert!(loss < 0.01, "{unit}: {loss}");
        }
    }
}
