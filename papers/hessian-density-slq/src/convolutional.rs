//! Outlier eigenvalues and gradient concentration in a convolutional network on Fashion-MNIST.

mod channel;
pub(crate) mod network;
mod normalisation;
#[cfg(test)]
#[path = "../tests/unit/convolutional.rs"]
mod tests;

use std::collections::VecDeque;

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Dataset, End, Experiment, Outcome,
};
use harness_numerics::kernels::{dot, squared_norm};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::shuffle;
use kit_spectra::Lanczos;
use kit_vision::{Batch, Images};
use rand::Rng;
use serde::Deserialize;

use self::network::{Network, Normalise};
use crate::outliers::ITERATES;
use crate::training::CLASSES;

/// The output channels and stride of each convolution.
pub(crate) const CONVOLUTIONS: [[usize; 2]; 4] = [[8, 2], [16, 2], [16, 1], [32, 2]];
const BATCH: usize = 64;
const MAX_EPOCHS: u64 = 300;
/// The mean of Fashion-MNIST's pixels, on a scale from 0 to 1.
const PIXEL_MEAN: f64 = 0.286;
/// Their standard deviation.
const PIXEL_DEVIATION: f64 = 0.353;
/// The eleventh eigenvalue is also computed this many products before the end, to show convergence.
const LOOK_BACK: u64 = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Variant {
    Plain,
    Normalised,
}

/// The top eigenvalues and the gradient's concentration once SGD has reached a training loss.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ConvolutionalSpectrum {
    network: Variant,
    /// The number of training images, a multiple of the batch size.
    samples: BoundedInt<64, 60_000>,
    step_size: Positive,
    loss: Positive,
    products: BoundedInt<30, 1000>,
}

impl Experiment for ConvolutionalSpectrum {
    fn validate(&self) -> Result<(), AxisError> {
        if !self.samples.size().is_multiple_of(BATCH) {
            return Err(AxisError::invalid(
                "samples",
                "must be a multiple of the batch size, 64",
            ));
        }
        Ok(())
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec!["fashion-mnist"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let data = cell.dataset("fashion-mnist")?;
        let (images, mut rows) =
            match sample(data, self.samples.size(), &mut cell.stream("digits")?) {
                Ok(sample) => sample,
                Err(reason) => return Ok(Outcome::Skipped { reason }),
            };
        let normalise = match self.network {
            Variant::Plain => Normalise::No,
            Variant::Normalised => Normalise::WithoutScales,
        };
        let mut network = Network::new(
            images.shape()[1],
            &CONVOLUTIONS,
            images.classes(),
            normalise,
        );
        let point = network.initial(&mut cell.stream("weights")?);
        let mut loss = TrainingLoss::new(&network, &images, rows.chunks(BATCH));

        let mut order = cell.stream("order")?;
        let mut full_gradient = vec![0.0; point.len()];
        let mut sgd = Sgd::new(point, *self.step_size as f32);
        let mut value = loss.gradient(&sgd.point, &mut full_gradient);
        while value > *self.loss {
            cell.check_stop()?;
            if sgd.steps == MAX_EPOCHS * (rows.len() / BATCH) as u64 {
                return Ok(End::OutOfBudget.at(sgd.steps));
            }
            shuffle(&mut order, &mut rows);
            sgd.epoch(&mut network, &images, &rows);
            value = loss.gradient(&sgd.point, &mut full_gradient);
        }
        if !value.is_finite() {
            return Ok(End::Diverged.at(sgd.steps));
        }

        cell.scalars(&[("training-loss", value), ("steps", sgd.steps as f64)])?;
        self.record_spectrum(cell, &mut loss, &sgd)?;
        Ok(Outcome::Done)
    }
}

/// Returns the standardised training images and `count` random rows, or the reason to refuse the table.
pub(crate) fn sample<'a>(
    data: &'a Dataset,
    count: usize,
    rng: &mut impl Rng,
) -> Result<(Images<'a>, Vec<u32>), String> {
    let [images, _] = Images::of(data)?
        .normalised(PIXEL_MEAN, PIXEL_DEVIATION)
        .split();
    if images.rows() < count {
        return Err(format!(
            "the dataset has only {} training images; lower `samples`",
            images.rows()
        ));
    }

    let mut rows: Vec<u32> = (0..images.rows() as u32).collect();
    shuffle(rng, &mut rows);
    rows.truncate(count);
    Ok((images, rows))
}

impl ConvolutionalSpectrum {
    /// Records the top eigenvalues at the last iterate, and the gradient's concentration.
    fn record_spectrum(
        &self,
        cell: &CellContext<'_>,
        loss: &mut TrainingLoss,
        sgd: &Sgd,
    ) -> Result<(), CellError> {
        let probe = normal_vector(&mut cell.stream("probe")?, 1.0, sgd.point.len());
        let reorthogonalise = true;
        let mut lanczos = Lanczos::new(&probe, reorthogonalise);
        let mut earlier = f64::NAN;
        for product in 1..=self.products.get() {
            cell.check_stop()?;
            lanczos.step(|x, out| loss.hessian_product(&sgd.point, x, out));
            if product + LOOK_BACK == self.products.get() {
                earlier = eleventh(&lanczos.largest(CLASSES + 1).0);
            }
        }

        let (values, vectors) = lanczos.largest(CLASSES + 1);
        cell.scalars(&[
            ("largest", values[0]),
            ("eleventh", eleventh(&values)),
            ("isolation", values[0] / eleventh(&values)),
            ("concentration", loss.concentration(&sgd.iterates, &vectors)),
            ("drift", 1.0 - earlier / eleventh(&values)),
        ])
    }
}

/// Returns the largest eigenvalue after one outlier per class.
fn eleventh(values: &[f64]) -> f64 {
    values.get(CLASSES).copied().unwrap_or(f64::NAN)
}

/// SGD that keeps its last [`ITERATES`] iterates.
struct Sgd {
    point: Vec<f32>,
    step_size: f32,
    steps: u64,
    iterates: VecDeque<Vec<f32>>,
    batch: Batch,
    gradient: Vec<f32>,
}

impl Sgd {
    fn new(point: Vec<f32>, step_size: f32) -> Self {
        Self {
            step_size,
            steps: 0,
            iterates: VecDeque::from([point.clone()]),
            batch: Batch::default(),
            gradient: vec![0.0; point.len()],
            point,
        }
    }

    fn epoch(&mut self, network: &mut Network, images: &Images<'_>, rows: &[u32]) {
        for rows in rows.chunks(BATCH) {
            images.gather(rows, &mut self.batch);
            network.gradient(&self.point, &self.batch, &mut self.gradient);
            for (w, g) in self.point.iter_mut().zip(&self.gradient) {
                *w -= self.step_size * g;
            }
            self.steps += 1;

            // Reuse the oldest iterate's buffer.
            let mut iterate = if self.iterates.len() == ITERATES {
                self.iterates.pop_front().unwrap_or_default()
            } else {
                Vec::new()
            };
            iterate.clone_from(&self.point);
            self.iterates.push_back(iterate);
        }
    }
}

/// The mean loss over a fixed partition of the training images into batches. Each batch is
/// normalised with its own statistics, as in training.
pub(crate) struct TrainingLoss {
    /// Each batch has its own copy of the network, which keeps its activations between products.
    batches: Vec<(Network, Batch)>,
    direction: Vec<f32>,
    term: Vec<f32>,
}

impl TrainingLoss {
    pub(crate) fn new<'r>(
        network: &Network,
        images: &Images<'_>,
        partition: impl Iterator<Item = &'r [u32]>,
    ) -> Self {
        let batches = partition.map(|rows| {
            let mut batch = Batch::default();
            images.gather(rows, &mut batch);
            (network.clone(), batch)
        });
        Self {
            batches: batches.collect(),
            direction: vec![0.0; network.parameters()],
            term: vec![0.0; network.parameters()],
        }
    }

    /// Returns the loss and writes its gradient to `out`.
    pub(crate) fn gradient(&mut self, point: &[f32], out: &mut [f64]) -> f64 {
        out.fill(0.0);
        let weight = 1.0 / self.batches.len() as f64;
        let mut loss = 0.0;
        for (network, batch) in &mut self.batches {
            loss += weight * network.gradient(point, batch, &mut self.term);
            accumulate(weight, &self.term, out);
        }
        loss
    }

    /// Returns the fraction of the gradients' squared norms in the first ten of the `vectors`.
    fn concentration(&mut self, iterates: &VecDeque<Vec<f32>>, vectors: &[f64]) -> f64 {
        let mut gradient = vec![0.0; self.term.len()];
        let mut inside = 0.0;
        let mut all = 0.0;
        for iterate in iterates {
            self.gradient(iterate, &mut gradient);
            for vector in vectors.chunks(gradient.len()).take(CLASSES) {
                let coefficient = dot(vector, &gradient);
                inside += coefficient * coefficient;
            }
            all += squared_norm(&gradient);
        }
        inside / all
    }

    /// Writes a Hessian–vector product. `point` must be that of the last [`gradient`](Self::gradient).
    pub(crate) fn hessian_product(&mut self, point: &[f32], direction: &[f64], out: &mut [f64]) {
        for (single, double) in self.direction.iter_mut().zip(direction) {
            *single = *double as f32;
        }
        out.fill(0.0);
        let weight = 1.0 / self.batches.len() as f64;
        for (network, batch) in &mut self.batches {
            network.hessian_product(point, &self.direction, batch, &mut self.term);
            accumulate(weight, &self.term, out);
        }
    }
}

fn accumulate(weight: f64, term: &[f32], sum: &mut [f64]) {
    for (sum, term) in sum.iter_mut().zip(term) {
        *sum += weight * f64::from(*term);
    }
}
