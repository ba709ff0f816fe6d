//! The frequency of exactly zero pre-activations at initialisation.

use std::array::from_fn;

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use harness_numerics::kernels::widest_call;
use harness_numerics::random::{uniform_below, unit};
use harness_numerics::real::Real;
use kit_nets::{Activation, Network};
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::arithmetic::{Arithmetic, Bits, Brain, Double, FewBits, Half, Inputs, Single, affine};

/// The distribution of weights, biases and pixels, with a = 1/√(fan-in).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Draw {
    /// Uniform on ±a with 53 random bits, and grey pixels.
    Fine,
    /// Like `Fine`, in single precision with 24 bits, as in the authors' library.
    Single,
    /// Uniform on ±a with 16 random bits, and black-and-white pixels.
    Coarse,
    /// Uniform on {−½, −¼, 0, ¼, ½}, and black-and-white pixels.
    Quarters,
}

impl Draw {
    /// Draws a network's parameters in storage order.
    pub fn parameters(self, shape: &Network<f64>, rng: &mut ChaCha8Rng) -> Vec<f64> {
        let mut parameters = vec![0.0; shape.parameters()];
        for (layer, layout) in shape.parameter_ranges().iter().enumerate() {
            let bound = 1.0 / (shape.shape(layer).0 as f64).sqrt();
            for parameter in &mut parameters[layout.weights.start..layout.bias.end] {
                *parameter = self.sample(bound, rng);
            }
        }
        parameters
    }

    pub(crate) fn sample(self, bound: f64, rng: &mut ChaCha8Rng) -> f64 {
        match self {
            Self::Fine => unit(rng) * (2.0 * bound) - bound,
            Self::Single => {
                let unit = (rng.next_u32() >> 8) as f32 / 16_777_216.0;
                let bound = bound as f32;
                f64::from(unit * (2.0 * bound) - bound)
            }
            Self::Coarse => {
                f64::from(uniform_below(rng, 1 << 16)) / 65_536.0 * (2.0 * bound) - bound
            }
            Self::Quarters => 0.25 * f64::from(uniform_below(rng, 5)) - 0.5,
        }
    }

    /// Returns the matching pixel distribution: binary for the coarse draws, and `otherwise` for
    /// the rest.
    pub const fn pixels(self, otherwise: Pixels) -> Pixels {
        match self {
            Self::Fine | Self::Single => otherwise,
            Self::Coarse | Self::Quarters => Pixels::Binary,
        }
    }
}

/// The distribution of pixels, as grey levels k from 0 to 255.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pixels {
    /// Uniform over all levels.
    Grey,
    /// 0 or 255.
    Binary,
    /// 0 with probability 81 %, and otherwise 128 to 255. This matches the second moment of MNIST.
    HandwritingLike,
}

impl Pixels {
    /// Draws grey levels, consuming two random bytes for each.
    pub fn draw(self, rng: &mut ChaCha8Rng, levels: &mut [u8]) {
        let mut bytes = [0; 2048];
        for levels in levels.chunks_mut(bytes.len() / 2) {
            let bytes = &mut bytes[..2 * levels.len()];
            rng.fill_bytes(bytes);
            widest_call(
                #[inline(always)]
                || {
                    for (level, pair) in levels.iter_mut().zip(bytes.as_chunks().0) {
                        // Read both bytes as one number, so that the loop loads full vectors.
                        let pair = u16::from_le_bytes(*pair);
                        let low_byte = pair as u8;
                        let high_byte = pair >> 8;
                        *level = match self {
                            Self::Grey => low_byte,
                            Self::Binary => 255 * (low_byte & 1),
                            Self::HandwritingLike => (low_byte | 128) * u8::from(high_byte >= 207),
                        };
                    }
                },
            );
        }
    }
}

/// A survey of the pre-activations of a ReLU network without an output layer, on random inputs.
#[derive(Clone, Copy, Debug)]
pub struct Survey<'a> {
    /// The network architecture.
    pub shape: &'a Network<f64>,
    /// Its parameters.
    pub parameters: &'a [f64],
    /// The input distribution.
    pub pixels: Pixels,
    /// Number of inputs.
    pub samples: u64,
    /// Whether to stop after the first batch with a counted pre-activation.
    pub until_first: bool,
}

impl Survey<'_> {
    /// Counts the pre-activations with |z| ≤ `threshold` in each layer. Inputs and biases, and
    /// hence all pre-activations, are multiplied by `scale`.
    pub fn count<A: Arithmetic>(
        &self,
        arithmetic: A,
        scale: f64,
        threshold: f64,
        rng: &mut ChaCha8Rng,
    ) -> Vec<u64> {
        /// The number of inputs per batch.
        const BATCH: u64 = 64;

        let round = |value: f64| arithmetic.kept(A::Number::from_f64(value));
        let pixels: [A::Number; 256] = from_fn(|level| round(level as f64 / 255.0 * scale));
        let layouts = self.shape.parameter_ranges();
        let mut parameters: Vec<A::Number> =
            self.parameters.iter().map(|value| round(*value)).collect();
        for index in layouts.iter().flat_map(|layout| layout.bias.clone()) {
            parameters[index] = round(self.parameters[index] * scale);
        }
        let threshold = A::Number::from_f64(threshold);

        let mut counts = vec![0; layouts.len()];
        let mut levels = vec![0; BATCH as usize * self.shape.inputs()];
        let mut images = Vec::new();
        let mut values = Vec::new();
        let mut inputs = Inputs::default();
        let mut done = 0;
        while done < self.samples {
            let rows = BATCH.min(self.samples - done) as usize;
            let levels = &mut levels[..rows * self.shape.inputs()];
            self.pixels.draw(rng, levels);
            images.clear();
            images.extend(levels.iter().map(|level| pixels[usize::from(*level)]));

            for (layer, (layout, count)) in layouts.iter().zip(&mut counts).enumerate() {
                let before = if layer == 0 { &images } else { &values };
                inputs.read(before, before.len() / rows);
                let weights = &parameters[layout.weights.clone()];
                let bias = &parameters[layout.bias.clone()];
                values.resize(rows * bias.len(), A::Number::ZERO);
                affine(arithmetic, &inputs, weights, bias, &mut values);
                *count += u64::from(count_small(&values, threshold));
            }

            if self.until_first && counts.iter().any(|count| *count > 0) {
                break;
            }
            done += rows as u64;
        }
        counts
    }
}

/// Counts the values with |z| ≤ `threshold`.
pub(crate) fn count_small<T: Real>(values: &[T], threshold: T) -> u32 {
    widest_call(
        #[inline(always)]
        || {
            let small = values.iter().map(|z| u32::from(z.abs() <= threshold));
            small.sum()
        },
    )
}

// ── The experiment ───────────────────────────────────────────────────────────────────────────────

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Architecture {
    One,
    Two,
    Three,
    Wide,
    Deep,
    /// The authors' network, with images like MNIST's.
    Authors,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum NumberFormat {
    Double,
    Single,
    Half,
    Brain,
    /// Rounding to `bits` bits after every operation.
    FewBits,
    /// Parameters rounded to `bits` bits, with arithmetic in f64.
    FewBitParameters,
}

/// The layers from which the density of pre-activations at 0 is estimated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Density {
    EachLayer,
    FirstLayer,
}

impl Density {
    /// Predicts the number of zeros in f16, where |z| ≤ 2⁻²⁵ rounds to 0.
    fn expected_zeros(self, survey: &Survey<'_>, scale: f64, rng: &mut ChaCha8Rng) -> f64 {
        /// The width of the interval around 0 on which the unscaled density is estimated.
        const WINDOW: f64 = 0.01;

        let counts = survey.count(Double, 1.0, WINDOW / 2.0, rng);
        let near_zero = match self {
            Self::EachLayer => counts.iter().sum(),
            Self::FirstLayer => counts[0] * counts.len() as u64,
        };
        near_zero as f64 / WINDOW / scale * libm::ldexp(1.0, -24)
    }
}

/// Counts the zero pre-activations at initialisation (E3).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ZeroCount {
    layers: Architecture,
    /// The number of pre-activations per network, rounded down to a multiple of those of one image.
    activations: BoundedInt<10_000, 10_000_000_000>,
    /// The number of networks over which zeros are summed.
    networks: BoundedInt<1, 100_000>,
    draw: Draw,
    /// The exponent k, where inputs and biases are multiplied by 2⁻ᵏ.
    halvings: BoundedInt<0, 60>,
    arithmetic: NumberFormat,
    /// The number of significand bits.
    bits: Bits,
    /// Whether to stop at the first zero.
    #[serde(default)]
    until_first: bool,
    /// If set, the density used to predict the number of zeros in f16.
    density: Option<Density>,
}

impl ZeroCount {
    fn draw_parameters(&self, shape: &Network<f64>, rng: &mut ChaCha8Rng) -> Vec<f64> {
        let mut parameters = self.draw.parameters(shape, rng);
        if self.arithmetic == NumberFormat::FewBitParameters {
            let few_bits = FewBits::<f64>::new(self.bits);
            for parameter in &mut parameters {
                *parameter = few_bits.kept(*parameter);
            }
        }
        parameters
    }

    /// Counts one network's zeros in all layers.
    fn count_zeros(&self, survey: &Survey<'_>, scale: f64, rng: &mut ChaCha8Rng) -> u64 {
        let counts = match self.arithmetic {
            NumberFormat::Double | NumberFormat::FewBitParameters => {
                survey.count(Double, scale, 0.0, rng)
            }
            NumberFormat::FewBits if self.bits != Bits(24) => {
                survey.count(FewBits::<f64>::new(self.bits), scale, 0.0, rng)
            }
            // 24 bits is native f32, whose exponent range is not exceeded here.
            NumberFormat::Single | NumberFormat::FewBits => survey.count(Single, scale, 0.0, rng),
            NumberFormat::Half => survey.count(Half, scale, 0.0, rng),
            NumberFormat::Brain => survey.count(Brain, scale, 0.0, rng),
        };
        counts.iter().sum()
    }
}

impl Experiment for ZeroCount {
    fn validate(&self) -> Result<(), AxisError> {
        let expected_bits = match self.arithmetic {
            NumberFormat::Double => Bits::DOUBLE,
            NumberFormat::Single => Bits(24),
            NumberFormat::Half => Bits(11),
            NumberFormat::Brain => Bits(8),
            NumberFormat::FewBits | NumberFormat::FewBitParameters => self.bits,
        };
        if self.bits != expected_bits {
            return Err(AxisError::invalid(
                "bits",
                "must match the precision of `arithmetic`",
            ));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (pixels, inputs, width, depth) = match self.layers {
            Architecture::One => (Pixels::Grey, 16, 32, 1),
            Architecture::Two => (Pixels::Grey, 16, 32, 2),
            Architecture::Three => (Pixels::Grey, 16, 32, 3),
            Architecture::Wide => (Pixels::Grey, 64, 64, 3),
            Architecture::Deep => (Pixels::Grey, 64, 128, 5),
            Architecture::Authors => (Pixels::HandwritingLike, 784, 256, 3),
        };
        let widths = [vec![inputs], vec![width; depth]].concat();
        let shape = Network::dense(&widths, Activation::Identity);
        let samples = self.activations.get() / (width * depth) as u64;
        let scale = libm::ldexp(1.0, -(self.halvings.get() as i32));

        let mut start = cell.stream("start")?;
        let mut data = cell.stream("data")?;
        let mut zeros = 0;
        let mut expected = 0.0;
        for _ in 0..self.networks.get() {
            cell.check_stop()?;
            let parameters = self.draw_parameters(&shape, &mut start);
            let survey = Survey {
                shape: &shape,
                parameters: &parameters,
                pixels: self.draw.pixels(pixels),
                samples,
                until_first: self.until_first,
            };
            if let Some(density) = self.density {
                expected += density.expected_zeros(&survey, scale, &mut data.clone());
            }
            zeros += self.count_zeros(&survey, scale, &mut data);
        }

        let count = self.networks.get() * samples * (width * depth) as u64;
        let zeros = zeros as f64;
        let floored_zeros = zeros.max(0.5);
        cell.scalars(&[
            ("zeros", zeros),
            ("doublings", libm::log2(floored_zeros)),
            ("rate", floored_zeros / count as f64),
            // The predicted rate of zeros.
            ("law", 0.216 * self.bits.unit_roundoff()),
        ])?;
        if self.density.is_some() {
            cell.scalar("over-predicted", zeros / expected)?;
        }
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::*;

    #[test]
    fn pre_activations_narrow_with_depth() {
        let mut rng = ChaCha8Rng::seed_from_u64(4);
        let shape = Network::dense(&[16, 32, 32, 32], Activation::Identity);
        let mut densities = [0.0; 3];
        for _ in 0..40 {
            let parameters = &Draw::Fine.parameters(&shape, &mut rng);
            let survey = Survey {
                shape: &shape,
                parameters,
                pixels: Pixels::Grey,
                samples: 2000,
                until_first: false,
            };
            let counts = survey.count(Double, 1.0, 0.005, &mut rng);
            for (density, count) in densities.iter_mut().zip(counts) {
                *density += count as f64 / (40.0 * 2000.0 * 32.0 * 0.01);
            }
        }
        for (actual, expected) in densities.iter().zip([1.11, 2.18, 2.64]) {
            assert!((actual / expected - 1.0).abs() < 0.1, "{densities:?}");
        }
    }

    #[test]
    fn inputs_have_the_second_moment_of_handwriting() {
        let mut levels = vec![0; 100_000];
        Pixels::HandwritingLike.draw(&mut ChaCha8Rng::seed_from_u64(5), &mut levels);
        let squares = levels
            .iter()
            .map(|level| f64::from(*level) * f64::from(*level));
        // MNIST's mean is 0.1307 and its standard deviation 0.3081.
        let expected = 255.0 * 255.0 * (0.1307 * 0.1307 + 0.3081 * 0.3081);
        assert!((squares.sum::<f64>() / 1e5 / expected - 1.0).abs() < 0.03);
    }
}
