//! Outlier eigenvalues and gradient concentration in a convolutional network on Fashion-MNIST.

mod channel;
mod network;
mod normalisation;
#[cfg(test)]
#[path = "../tests/unit/convolutional.rs"]
mod tests;

use std::collections::VecDeque;

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{AxisError, CellContext, CellResult, End, Experiment, Outcome};
use harness_numerics::kernels::{dot, squared_norm};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::shuffle;
use kit_spectra::Lanczos;
use kit_vision::{Batch, Images};
use serde::Deserialize;

use self::network::Network;
use crate::outliers::ITERATES;
use crate::training::CLASSES;

/// The output channels and stride of each convolution.
const CONVOLUTIONS: [[usize; 2]; 4] = [[8, 2], [16, 2], [16, 1], [32, 2]];
const BATCH: usize = 64;
const MAX_EPOCHS: u64 = 300;
/// The mean and standard deviation of Fashion-MNIST's pixels.
const PIXELS: [f64; 2] = [0.286, 0.353];
/// The eleventh eigenvalue is also computed this many products before the end, to show convergence.
const LOOK_BACK: u64 = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Variant {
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
        let is_multiple = self.samples.size().is_multiple_of(BATCH);
        let error = || AxisError::invalid("samples", "must be a multiple of the batch size, 64");
        is_multiple.then_some(()).ok_or_else(error)
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec!["fashion-mnist"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let images = match Images::of(cell.dataset("fashion-mnist")?) {
            Ok(images) => images.normalised(PIXELS[0], PIXELS[1]).split()[0].clone(),
            Err(reason) => return Ok(Outcome::Skipped { reason }),
        };
        if images.rows() < self.samples.size() {
            let reason = format!(
                "the dataset has only {} training images; lower `samples`",
                images.rows()
            );
            return Ok(Outcome::Skipped { reason });
        }
        let mut rows: Vec<u32> = (0..images.rows() as u32).collect();
        shuffle(&mut cell.stream("digits")?, &mut rows);
        rows.truncate(self.samples.size());
        let normalised = self.network == Variant::Normalised;
        let network = Network::new(
            images.shape()[1],
            &CONVOLUTIONS,
            images.classes(),
            normalised,
        );
        let mut point = network.initial(&mut cell.stream("weights")?);
        let mut loss = TrainingLoss::new(network, &images, &rows, point.len());

        let (mut order, mut batch) = (cell.stream("order")?, Batch::default());
        let (mut gradient, mut full_gradient) = (vec![0.0; point.len()], vec![0.0; point.len()]);
        let (mut iterates, mut steps) = (VecDeque::from([point.clone()]), 0);
        let mut value = loss.gradient(&point, &mut full_gradient);
        while value > *self.loss {
            cell.check_stop()?;
            if steps == MAX_EPOCHS * (rows.len() / BATCH) as u64 {
                return Ok(End::OutOfBudget.at(steps));
            }
            shuffle(&mut order, &mut rows);
            for rows in rows.chunks(BATCH) {
                images.gather(rows, &mut batch);
                loss.network.gradient(&point, &batch, &mut gradient);
                for (w, g) in point.iter_mut().zip(&gradient) {
                    *w -= *self.step_size as f32 * g;
                }
                let oldest = (iterates.len() == ITERATES).then(|| iterates.pop_front());
                let mut iterate = oldest.flatten().unwrap_or_default();
                iterate.clone_from(&point);
                iterates.push_back(iterate);
                steps += 1;
            }
            value = loss.gradient(&point, &mut full_gradient);
        }
        if !value.is_finite() {
            return Ok(End::Diverged.at(steps));
        }

        let probe = normal_vector(&mut cell.stream("probe")?, 1.0, point.len());
        let reorthogonalise = true;
        let (mut lanczos, mut earlier) = (Lanczos::new(&probe, reorthogonalise), f64::NAN);
        let eleventh = |values: &[f64]| values.get(CLASSES).copied().unwrap_or(f64::NAN);
        for product in 1..=self.products.get() {
            cell.check_stop()?;
            lanczos.step(|x, out| loss.hessian_product(&point, x, out));
            if product + LOOK_BACK == self.products.get() {
                earlier = eleventh(&lanczos.largest(CLASSES + 1).0);
            }
        }
        let (values, vectors) = lanczos.largest(CLASSES + 1);
        let (mut inside, mut all) = (0.0, 0.0);
        for iterate in &iterates {
            loss.gradient(iterate, &mut full_gradient);
            for vector in vectors.chunks(point.len()).take(CLASSES) {
                let coefficient = dot(vector, &full_gradient);
                inside += coefficient * coefficient;
            }
            all += squared_norm(&full_gradient);
        }
        cell.scalars(&[
            ("training-loss", value),
            ("steps", steps as f64),
            ("largest", values[0]),
            ("eleventh", eleventh(&values)),
            ("isolation", values[0] / eleventh(&values)),
            ("concentration", inside / all),
            ("drift", 1.0 - earlier / eleventh(&values)),
        ])?;
        Ok(Outcome::Done)
    }
}

/// The mean loss over a fixed partition of the training images into batches. Each batch is
/// normalised with its own statistics, as in training.
struct TrainingLoss {
    network: Network,
    batches: Vec<Batch>,
    direction: Vec<f32>,
    term: Vec<f32>,
}

impl TrainingLoss {
    fn new(network: Network, images: &Images<'_>, rows: &[u32], parameters: usize) -> Self {
        let mut batches = vec![Batch::default(); rows.len() / BATCH];
        for (rows, batch) in rows.chunks(BATCH).zip(&mut batches) {
            images.gather(rows, batch);
        }
        Self {
            network,
            batches,
            direction: vec![0.0; parameters],
            term: vec![0.0; parameters],
        }
    }

    /// Returns the loss and writes its gradient to `out`.
    fn gradient(&mut self, point: &[f32], out: &mut [f64]) -> f64 {
        out.fill(0.0);
        let (mut loss, weight) = (0.0, 1.0 / self.batches.len() as f64);
        for batch in &self.batches {
            loss += weight * self.network.gradient(point, batch, &mut self.term);
            accumulate(weight, &self.term, out);
        }
        loss
    }

    fn hessian_product(&mut self, point: &[f32], direction: &[f64], out: &mut [f64]) {
        for (single, double) in self.direction.iter_mut().zip(direction) {
            *single = *double as f32;
        }
        out.fill(0.0);
        for batch in &self.batches {
            self.network
                .hessian_product(point, &self.direction, batch, &mut self.term);
            accumulate(1.0 / self.batches.len() as f64, &self.term, out);
        }
    }
}

fn accumulate(weight: f64, term: &[f32], sum: &mut [f64]) {
    for (sum, term) in sum.iter_mut().zip(term) {
        *sum += weight * f64::from(*term);
    }
}
