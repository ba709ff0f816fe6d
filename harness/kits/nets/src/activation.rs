//! Elementwise activation functions.

use harness_numerics::real::Real;

use crate::elementwise::map_in_place;

/// An activation function φ.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Activation<T> {
    /// φ(z) = z.
    Identity,
    /// φ(z) = tanh z.
    Tanh,
    /// φ(z) = max(z, 0). NaN propagates, so that divergence remains visible.
    Relu {
        /// The value used for φ′(0).
        slope_at_zero: T,
    },
}

impl<T: Real> Activation<T> {
    /// Replaces each z with φ(z).
    pub fn apply(self, values: &mut [T]) {
        match self {
            Self::Identity => {}
            Self::Tanh => T::tanh_in_place(values),
            Self::Relu { .. } => {
                map_in_place(values, [], |z, []| if z <= T::ZERO { T::ZERO } else { z });
            }
        }
    }

    /// Returns whether the backward pass needs z, because φ(z) does not determine φ′(z).
    pub(crate) fn needs_pre_activations(self) -> bool {
        matches!(self, Self::Relu { slope_at_zero } if slope_at_zero != T::ZERO)
    }

    /// Backpropagates through the activation by multiplying `gradient` by φ′(z).
    ///
    /// `values` holds φ(z). `pre_activations` holds z, and is read only for `Relu` with a non-zero
    /// `slope_at_zero`.
    pub fn pull_back(self, values: &[T], pre_activations: &[T], gradient: &mut [T]) {
        match self {
            Self::Identity => {}
            Self::Tanh => map_in_place(gradient, [values], |grad, [value]| {
                grad * (T::ONE - value * value)
            }),
            Self::Relu { slope_at_zero } if self.needs_pre_activations() => {
                map_in_place(gradient, [pre_activations], move |grad, [z]| {
                    let grad = if z == T::ZERO {
                        grad * slope_at_zero
                    } else {
                        grad
                    };
                    if z < T::ZERO { T::ZERO } else { grad }
                });
            }
            Self::Relu { .. } => map_in_place(gradient, [values], |grad, [value]| {
                if value <= T::ZERO { T::ZERO } else { grad }
            }),
        }
    }

    /// Computes the directional derivative of [`Activation::pull_back`]: tangents ← tangents ·
    /// φ′(z) + gradient · φ″(z) ż. Takes φ(z), its tangent φ′(z) ż, and the `gradient` passed to
    /// `pull_back`.
    pub(crate) fn pull_back_tangent(
        self,
        values: &[T],
        value_tangents: &[T],
        pre_activations: &[T],
        gradient: &[T],
        tangents: &mut [T],
    ) {
        if self == Self::Tanh {
            map_in_place(
                tangents,
                [values, value_tangents, gradient],
                |tangent, [value, change, grad]| {
                    let product = value * change;
                    tangent * (T::ONE - value * value) - (product + product) * grad
                },
            );
        } else {
            self.pull_back(values, pre_activations, tangents);
        }
    }
}
