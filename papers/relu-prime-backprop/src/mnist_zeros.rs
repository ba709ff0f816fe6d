//! The follow-up's count of initialisations that hit a kink on MNIST (`volume_estimation_by_architecture.ipynb`).
//!
//! Unlike [`crate::arithmetic`], this module sums with fused multiply-adds, in input order.

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use harness_numerics::kernels::widest_call;
use kit_layers::lanes::{Buffer, LANES, Lanes};
use kit_layers::linear;
use kit_vision::{Batch, Images};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::arithmetic::{Arithmetic, Half, Single};
use crate::draws::Draw;

/// The first training images of MNIST.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct TrainingImages {
    percent_of_images: BoundedInt<1, 100>,
}

impl Shared for TrainingImages {
    const STREAMS: &'static [&'static str] = &[];
    /// The images as groups × pixels and the number of pixels, or the reason why the dataset does not fit.
    type Made = Result<(Buffer, usize), String>;

    fn datasets(&self) -> Vec<&'static str> {
        vec!["mnist"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        Ok(Images::of(setup.dataset("mnist")?).map(|images| {
            let [training, _] = images.split();
            let count = (training.rows() * self.percent_of_images.size()).div_ceil(100);
            // Repeated images fill the last group, since they cannot add a first zero.
            let rows: Vec<u32> = (0..count as u32)
                .cycle()
                .take(count.next_multiple_of(LANES))
                .collect();
            let mut batch = Batch::default();
            training.gather(&rows, &mut batch);
            (batch.inputs, training.pixels())
        }))
    }

    fn bytes(made: &Self::Made) -> usize {
        made.as_ref()
            .map_or(0, |(images, _)| size_of_val(&images[..]))
    }
}

/// The position of the bias in a pre-activation's sum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum BiasOrder {
    AddedFirst,
    AddedLast,
}

/// A dense layer with its output for one group of images.
struct Layer {
    /// Outputs × inputs.
    weights: Vec<f32>,
    biases: Vec<f32>,
    output: Buffer,
}

impl Layer {
    /// Draws a layer as PyTorch does, in single precision, and rounds it.
    fn new(
        arithmetic: impl Arithmetic<Number = f32>,
        [inputs, outputs]: [usize; 2],
        rng: &mut ChaCha8Rng,
    ) -> Self {
        let bound = 1.0 / (inputs as f64).sqrt();
        let mut draw = |_| arithmetic.kept(Draw::Single.sample(bound, rng) as f32);
        Self {
            weights: (0..outputs * inputs).map(&mut draw).collect(),
            biases: (0..outputs).map(draw).collect(),
            output: Buffer::new(outputs),
        }
    }

    /// Computes the pre-activations in single precision.
    fn forward(&mut self, order: BiasOrder, x: &[Lanes]) {
        let output = &mut self.output[..];
        let biases = &self.biases;
        if order == BiasOrder::AddedFirst {
            for (z, bias) in output.iter_mut().zip(biases) {
                z.fill(*bias);
            }
            linear::add_forward(&self.weights, x.len(), x, output);
        } else {
            linear::forward(&self.weights, x.len(), x, output);
            for (z, bias) in output.iter_mut().zip(biases) {
                *z = z.map(|sum| sum + bias);
            }
        }
    }
}

/// Statistics of the pre-activations z seen so far.
struct Tally {
    /// The bits of the smallest |z|, which are ordered like the numbers.
    smallest: u32,
    positive: u64,
    count: u64,
}

impl Tally {
    /// Rounds the pre-activations, records them and applies ReLU.
    fn activate(&mut self, arithmetic: impl Arithmetic<Number = f32>, values: &mut [f32]) {
        widest_call(
            #[inline(always)]
            || {
                let mut smallest = self.smallest;
                let mut positive = 0;
                for value in values.iter_mut() {
                    let z = arithmetic.kept(*value);
                    smallest = smallest.min(z.abs().to_bits());
                    positive += u32::from(z > 0.0);
                    *value = if z > 0.0 { z } else { 0.0 };
                }
                self.smallest = smallest;
                self.positive += u64::from(positive);
                self.count += values.len() as u64;
            },
        );
    }
}

/// Passes groups of images through the layers, until one gives a zero.
fn survey(
    arithmetic: impl Arithmetic<Number = f32>,
    order: BiasOrder,
    layers: &mut [Layer],
    images: &[Lanes],
    pixels: usize,
) -> Tally {
    let mut tally = Tally {
        smallest: u32::MAX,
        positive: 0,
        count: 0,
    };
    let mut rounded = Buffer::new(pixels);

    for group in images.chunks_exact(pixels) {
        widest_call(
            #[inline(always)]
            || {
                for (out, pixel) in rounded
                    .as_flattened_mut()
                    .iter_mut()
                    .zip(group.as_flattened())
                {
                    *out = arithmetic.kept(*pixel);
                }
            },
        );

        let mut x = &rounded[..];
        for layer in &mut *layers {
            layer.forward(order, x);
            tally.activate(arithmetic, layer.output.as_flattened_mut());
            x = &layer.output;
        }
        if tally.smallest == 0 {
            break;
        }
    }
    tally
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Precision {
    Single,
    Half,
}

/// Tests whether one initialisation has a zero on the training images (E12).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct MnistZeros {
    width: BoundedInt<1, 2048>,
    hidden_layers: BoundedInt<1, 16>,
    arithmetic: Precision,
    bias: BiasOrder,
}

impl MnistZeros {
    fn tally(
        &self,
        arithmetic: impl Arithmetic<Number = f32>,
        images: &[Lanes],
        pixels: usize,
        rng: &mut ChaCha8Rng,
    ) -> Tally {
        let width = self.width.size();
        let mut layers: Vec<Layer> = (0..self.hidden_layers.get())
            .map(|layer| {
                let inputs = if layer == 0 { pixels } else { width };
                Layer::new(arithmetic, [inputs, width], rng)
            })
            .collect();
        survey(arithmetic, self.bias, &mut layers, images, pixels)
    }
}

impl Experiment for MnistZeros {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let shared = cell.shared::<TrainingImages>()?;
        let (images, pixels) = match &*shared {
            Ok((images, pixels)) => (&images[..], *pixels),
            Err(reason) => {
                return Ok(Outcome::Skipped {
                    reason: reason.clone(),
                });
            }
        };

        let mut rng = cell.stream("start")?;
        let tally = match self.arithmetic {
            Precision::Single => self.tally(Single, images, pixels, &mut rng),
            Precision::Half => self.tally(Half, images, pixels, &mut rng),
        };

        let units = self.width.get() * self.hidden_layers.get();
        cell.scalars(&[
            ("hit", f64::from(tally.smallest == 0)),
            ("smallest", f64::from(f32::from_bits(tally.smallest))),
            ("images-seen", (tally.count / units) as f64),
            ("active", tally.positive as f64 / tally.count as f64),
        ])?;
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use harness_numerics::random::unit;
    use rand::SeedableRng;

    use super::*;

    const PIXELS: usize = 300;

    /// Returns two layers and three groups of images.
    fn problem(arithmetic: impl Arithmetic<Number = f32>) -> ([Layer; 2], Vec<Lanes>) {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let layers = [[PIXELS, 7], [7, 7]].map(|shape| Layer::new(arithmetic, shape, &mut rng));
        let images = (0..3 * PIXELS).map(|_| std::array::from_fn(|_| unit(&mut rng) as f32));
        (layers, images.collect())
    }

    fn fused_sum(start: f32, weights: &[f32], x: &[f32]) -> f32 {
        weights
            .iter()
            .zip(x)
            .fold(start, |sum, (w, x)| libm::fmaf(*w, *x, sum))
    }

    fn compare_with_naive_sums(arithmetic: impl Arithmetic<Number = f32>, order: BiasOrder) {
        let (mut layers, images) = problem(arithmetic);
        let mut all = Vec::new();
        for (group, lane) in images
            .chunks(PIXELS)
            .flat_map(|group| (0..LANES).map(move |lane| (group, lane)))
        {
            let mut x: Vec<f32> = group
                .iter()
                .map(|pixel| arithmetic.kept(pixel[lane]))
                .collect();
            for layer in &layers {
                let sums =
                    layer
                        .weights
                        .chunks(x.len())
                        .zip(&layer.biases)
                        .map(|(weights, bias)| match order {
                            BiasOrder::AddedFirst => fused_sum(*bias, weights, &x),
                            BiasOrder::AddedLast => fused_sum(0.0, weights, &x) + bias,
                        });
                let z: Vec<f32> = sums.map(|sum| arithmetic.kept(sum)).collect();
                x = z.iter().map(|z| z.max(0.0)).collect();
                all.extend(z);
            }
        }
        let tally = survey(arithmetic, order, &mut layers, &images, PIXELS);
        assert_eq!(
            Some(tally.smallest),
            all.iter().map(|z| z.abs().to_bits()).min()
        );
        assert_eq!(
            tally.positive,
            all.iter().filter(|z| **z > 0.0).count() as u64
        );
        assert_eq!(tally.count, all.len() as u64);
    }

    #[test]
    fn the_survey_matches_naive_sums_bit_for_bit() {
        for order in [BiasOrder::AddedFirst, BiasOrder::AddedLast] {
            compare_with_naive_sums(Single, order);
            compare_with_naive_sums(Half, order);
        }
    }

    #[test]
    fn a_bias_that_cancels_a_sum_stops_the_survey_only_if_added_last() {
        let (mut layers, images) = problem(Single);
        let image: Vec<f32> = images[PIXELS..2 * PIXELS]
            .iter()
            .map(|pixel| pixel[5])
            .collect();
        layers[0].biases[0] = -fused_sum(0.0, &layers[0].weights, &image);
        let [last, first] = [BiasOrder::AddedLast, BiasOrder::AddedFirst]
            .map(|order| survey(Single, order, &mut layers, &images, PIXELS));
        assert_eq!((last.smallest, last.count), (0, 2 * 16 * 14));
        assert!(first.smallest > 0 && first.count == 3 * 16 * 14);
    }
}
