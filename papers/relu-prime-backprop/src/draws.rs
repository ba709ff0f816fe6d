//! Random weights, biases and pixels.

use harness_numerics::kernels::widest_call;
use harness_numerics::random::{uniform_below, unit};
use kit_nets::Network;
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

/// The distribution of weights, biases and pixels, with a = 1/√(fan-in).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Draw {
    /// Uniform on ±a with 53 random bits, and grey pixels.
    Fine,
    /// Like `Fine`, in single precision with 24 bits, as in the authors' library.
    Single,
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
            Self::Quarters => 0.25 * f64::from(uniform_below(rng, 5)) - 0.5,
        }
    }

    /// Returns the matching pixel distribution.
    pub const fn pixels(self) -> Pixels {
        match self {
            Self::Fine | Self::Single => Pixels::Grey,
            Self::Quarters => Pixels::Binary,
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
                        *level = match self {
                            Self::Grey => low_byte,
                            Self::Binary => 255 * (low_byte & 1),
                        };
                    }
                },
            );
        }
    }
}
