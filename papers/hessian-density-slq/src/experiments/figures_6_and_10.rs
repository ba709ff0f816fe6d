//! Figures 6 and 10: the outliers and the gradient's concentration during the paper's schedule.
//!
//! Our convolutional network on Fashion-MNIST replaces its ResNet-32 on CIFAR-10. The batch size,
//! label smoothing and schedule are those of Appendix F. The momentum coefficient and the warm-up
//! are ours.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{AxisError, CellContext, CellError, CellResult, End, Experiment, Outcome};
use harness_numerics::kernels::{matrix_vector, squared_norm};
use harness_numerics::normal::normal_vector;
use harness_numerics::statistics::median;
use kit_spectra::Lanczos;
use kit_training::Batches;
use kit_vision::Batch;
use serde::Deserialize;

use crate::convolutional::network::{Network, Normalise};
use crate::convolutional::{CONVOLUTIONS, TrainingLoss, Variant, sample};
use crate::training::CLASSES;

const BATCH: usize = 128;
const LABEL_SMOOTHING: f32 = 0.1;
const MOMENTUM: f32 = 0.9;
/// The percentages of training after which the Hessian is examined.
const EXAMINED: [u64; 7] = [10, 20, 30, 40, 60, 80, 100];
/// The percentages of training after which the learning rate is divided by ten.
const DROPS: [u64; 3] = [40, 60, 80];
/// The percentage of training over which the learning rate first rises linearly.
const WARM_UP: u64 = 5;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Figures6And10 {
    network: Variant,
    /// The number of training images, a multiple of the batch size.
    samples: BoundedInt<128, 60_000>,
    /// The full learning rate.
    step_size: Positive,
    steps: BoundedInt<10, 1_000_000>,
    products: BoundedInt<11, 1000>,
}

/// The paper's measurements at one iterate.
struct Measurement {
    loss: f64,
    /// ζ = λ₁/λ₁₀.
    ratio: f64,
    /// The fraction of the full gradient's squared norm in the top ten eigenvectors.
    concentration: f64,
    /// The relative change of λ₁₀ in the last product.
    drift: f64,
}

impl Experiment for Figures6And10 {
    fn validate(&self) -> Result<(), AxisError> {
        if !self.samples.size().is_multiple_of(BATCH) {
            let message = "must be a multiple of the batch size, 128";
            return Err(AxisError::invalid("samples", message));
        }
        Ok(())
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec!["fashion-mnist"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        if cell.last_step() != EXAMINED.len() as u64 {
            let reason = format!("`checkpoints` must be {}", EXAMINED.len());
            return Ok(Outcome::Skipped { reason });
        }
        let data = cell.dataset("fashion-mnist")?;
        let (images, rows) = match sample(data, self.samples.size(), &mut cell.stream("digits")?) {
            Ok(sample) => sample,
            Err(reason) => return Ok(Outcome::Skipped { reason }),
        };
        let normalise = match self.network {
            Variant::Plain => Normalise::No,
            Variant::Normalised => Normalise::WithScales,
        };
        let mut network = Network::new(
            images.shape()[1],
            &CONVOLUTIONS,
            images.classes(),
            normalise,
        );
        network.label_smoothing = LABEL_SMOOTHING;
        let mut point = network.initial(&mut cell.stream("weights")?);
        let mut loss = TrainingLoss::new(&network, &images, rows.chunks(BATCH));

        let mut order = cell.stream("order")?;
        let mut batches = Batches::of_epochs(rows.len(), BATCH);
        let (mut chosen, mut batch) = (Vec::new(), Batch::default());
        let (mut gradient, mut velocity) = (vec![0.0; point.len()], vec![0.0; point.len()]);
        let mut step = 0;
        let mut measurements = Vec::new();
        for (checkpoint, percent) in (1..).zip(EXAMINED) {
            while 100 * step < percent * *self.steps {
                cell.check_stop()?;
                step += 1;
                chosen.clear();
                chosen.extend(batches.draw(&mut order).iter().map(|i| rows[*i as usize]));
                images.gather(&chosen, &mut batch);
                if !network.gradient(&point, &batch, &mut gradient).is_finite() {
                    return Ok(End::Diverged.at(checkpoint));
                }

                let rate = (*self.step_size * schedule(step, *self.steps)) as f32;
                for ((w, v), g) in point.iter_mut().zip(&mut velocity).zip(&gradient) {
                    *v = MOMENTUM * *v + g;
                    *w -= rate * *v;
                }
            }

            let measured = self.measure(cell, &mut loss, &point)?;
            let values = [
                ("progress", percent as f64),
                ("training-loss", measured.loss),
                ("ratio", measured.ratio),
                ("concentration", measured.concentration),
            ];
            cell.at(checkpoint, &values)?;
            measurements.push(measured);
        }
        record_phases(cell, &measurements)?;
        Ok(Outcome::Done)
    }
}

/// Returns the learning rate of a step, counted from 1, as a fraction of the full rate.
pub(crate) fn schedule(step: u64, steps: u64) -> f64 {
    let warm_up = ((100 * step) as f64 / (WARM_UP * steps) as f64).min(1.0);
    let passed = DROPS.iter().filter(|drop| 100 * step > *drop * steps);
    passed.fold(warm_up, |rate, _| rate / 10.0)
}

impl Figures6And10 {
    fn measure(
        &self,
        cell: &CellContext<'_>,
        loss: &mut TrainingLoss,
        point: &[f32],
    ) -> Result<Measurement, CellError> {
        let mut gradient = vec![0.0; point.len()];
        let value = loss.gradient(point, &mut gradient);

        let probe = normal_vector(&mut cell.stream("probe")?, 1.0, point.len());
        let reorthogonalise = true;
        let mut lanczos = Lanczos::new(&probe, reorthogonalise);
        let mut earlier = Vec::new();
        for _ in 0..self.products.size() {
            cell.check_stop()?;
            earlier = lanczos.rule().nodes;
            lanczos.step(|x, out| loss.hessian_product(point, x, out));
        }

        let (values, vectors) = lanczos.largest(CLASSES);
        let mut coefficients = vec![0.0; values.len()];
        matrix_vector(&vectors, &gradient, &mut coefficients);
        let tenth = values.get(CLASSES - 1).unwrap_or(&f64::NAN);
        let earlier_tenth = earlier.iter().rev().nth(CLASSES - 1).unwrap_or(&f64::NAN);
        Ok(Measurement {
            loss: value,
            ratio: values[0] / tenth,
            concentration: squared_norm(&coefficients) / squared_norm(&gradient),
            drift: 1.0 - earlier_tenth / tenth,
        })
    }
}

/// Records medians over the checkpoints at the full learning rate, and over those after its second drop.
fn record_phases(cell: &CellContext<'_>, all: &[Measurement]) -> Result<(), CellError> {
    let until = |drop| EXAMINED.partition_point(|percent| *percent <= drop);
    let (early, late) = (&all[..until(DROPS[0])], &all[until(DROPS[1])..]);
    let typical = |phase: &[Measurement], value: fn(&Measurement) -> f64| {
        median(&phase.iter().map(value).collect::<Vec<_>>())
    };
    cell.scalars(&[
        ("early-loss", typical(early, |m| m.loss)),
        ("early-ratio", typical(early, |m| m.ratio)),
        ("early-concentration", typical(early, |m| m.concentration)),
        ("late-ratio", typical(late, |m| m.ratio)),
        ("late-concentration", typical(late, |m| m.concentration)),
        ("drift", typical(all, |m| m.drift)),
    ])
}
