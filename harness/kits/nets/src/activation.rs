//! What follows a layer's affine map, entry by entry.

use harness_numerics::real::Real;

use crate::entries::each;

/// φ.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Activation<T> {
    /// z.
    Identity,
    /// tanh z.
    Tanh,
    /// max(z, 0). Not-a-number is passed on, so that divergence is seen.
    Relu {
        /// What counts as φ′(0).
        slope_at_zero: T,
    },
}

impl<T: Real> Activation<T> {
    /// Replaces z by φ(z).
    pub fn apply(self, values: &mut [T]) {
        match self {
            Self::Identity => {}
            Self::Tanh => T::tanh_in_place(values),
            Self::Relu { .. } => each(values, [], |z, []| if z <= T::ZERO { T::ZERO } else { z }),
        }
    }

    /// Whether φ′(z) does not follow from φ(z), so that z must be kept.
    pub(crate) fn needs_argument(self) -> bool {
        matches!(self, Self::Relu { slope_at_zero } if slope_at_zero != T::ZERO)
    }

    /// Multiplies slopes by φ′(z), given φ(z). `arguments` is z where φ(z) does not tell φ′(z):
    /// for `Relu` with another slope at 0 than 0.
    pub fn pull_back(self, values: &[T], arguments: &[T], slopes: &mut [T]) {
        match self {
            Self::Identity => {}
            Self::Tanh => each(slopes, [values], |slope, [value]| {
                slope * (T::ONE - value * value)
            }),
            Self::Relu { slope_at_zero } if self.needs_argument() => {
                each(slopes, [arguments], |slope, [z]| {
                    let slope = if z == T::ZERO {
                        slope * slope_at_zero
                    } else {
                        slope
                    };
                    if z < T::ZERO { T::ZERO } else { slope }
                });
            }
            Self::Relu { .. } => each(slopes, [values], |slope, [value]| {
                if value <= T::ZERO { T::ZERO } else { slope }
            }),
        }
    }

    /// tangents ← tangents · φ′(z) + slopes · φ″(z) ż, given φ(z) and its derivative
    /// φ′(z) ż along a direction: the derivative of [`Activation::pull_back`]. `slopes` are
    /// those that it is given.
    pub(crate) fn pull_back_tangent(
        self,
        (values, value_tangents): (&[T], &[T]),
        arguments: &[T],
        slopes: &[T],
        tangents: &mut [T],
    ) {
        self.pull_back(values, arguments, tangents);
        if self == Self::Tanh {
            each(
                tangents,
                [values, value_tangents, slopes],
                |tangent, [value, change, slope]| {
                    let product = value * change;
                    tangent - (product + product) * slope
                },
            );
        }
    }
}
