//! AutoLip and SeqLip on your own weights.
//!
#![doc = include_str!("../EXAMPLE.md")]

use kit_spectra::Matrix;

use crate::chain::{Chain, SeqLip};

/// A feed-forward network whose activations act entrywise and have derivatives in [0, 1], such as
/// ReLU, tanh or softplus. The bounds are for the Euclidean norm.
#[derive(Clone, Debug)]
pub struct Network(Chain);

/// The reason why weight matrices do not form a [`Network`]. Layers are numbered from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum WeightsError {
    /// There is no layer or no input.
    #[error("expected at least one layer and one input")]
    Empty,
    /// A matrix does not fit the layer before it.
    #[error(
        "layer {layer} has {weights} weights; expected a positive multiple of its {inputs} inputs"
    )]
    Shape {
        /// The layer's index.
        layer: usize,
        /// The number of its weights.
        weights: usize,
        /// The number of its inputs.
        inputs: usize,
    },
    /// A weight is infinite or NaN.
    #[error("layer {0} has a weight that is not finite")]
    NotFinite(usize),
}

impl Network {
    /// Creates a network from its number of inputs and its weight matrices, first layer first. Each
    /// matrix is row-major, with one row per output.
    ///
    /// # Errors
    /// If the shapes do not match or a weight is not finite.
    pub fn from_weights(mut inputs: usize, layers: &[&[f64]]) -> Result<Self, WeightsError> {
        if inputs == 0 || layers.is_empty() {
            return Err(WeightsError::Empty);
        }

        let mut matrices = Vec::new();
        for (layer, entries) in layers.iter().enumerate() {
            let weights = entries.len();
            if weights == 0 || !weights.is_multiple_of(inputs) {
                return Err(WeightsError::Shape {
                    layer,
                    weights,
                    inputs,
                });
            }
            if !entries.iter().all(|weight| weight.is_finite()) {
                return Err(WeightsError::NotFinite(layer));
            }

            matrices.push(Matrix::new(inputs, entries.to_vec()));
            inputs = weights / inputs;
        }
        Ok(Self(Chain::new(&matrices)))
    }

    /// Returns AutoLip, the product of the layers' spectral norms: an upper bound.
    pub fn autolip(&self) -> f64 {
        self.0.autolip()
    }

    /// Returns SeqLip, an upper bound that is at most AutoLip.
    ///
    /// The search is exact and can take time exponential in the width; the experiments use it for up
    /// to 24 units per hidden layer.
    pub fn seqlip(&self) -> f64 {
        if self.is_trivial() {
            return self.autolip();
        }
        SeqLip::new(self.0.clone()).bound()
    }

    /// Returns a greedy estimate of SeqLip for wide layers. It can be too small, so it is not a bound.
    pub fn greedy_seqlip(&self) -> f64 {
        if self.is_trivial() {
            return self.autolip();
        }
        self.0.greedy()
    }

    /// Returns whether there is nothing to search: the network has one layer, or a layer is zero.
    fn is_trivial(&self) -> bool {
        self.0.layers.len() == 1 || self.0.layers.iter().any(|layer| layer.values.is_empty())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn single_and_zero_layers_have_their_exact_constants() {
        for (layers, constant) in [
            (&[&[3.0, 4.0][..]][..], 5.0),
            (&[&[0.0; 4], &[1.0; 2]], 0.0),
        ] {
            let network = Network::from_weights(2, layers).expect("matching shapes");
            for bound in [network.autolip(), network.seqlip(), network.greedy_seqlip()] {
                assert!((bound - constant).abs() < 1e-12);
            }
        }
    }

    #[test]
    fn invalid_weights_are_rejected() {
        let error = |inputs, layers: &[&[f64]]| Network::from_weights(inputs, layers).err();
        assert_eq!(error(2, &[]), Some(WeightsError::Empty));
        assert_eq!(error(1, &[&[f64::NAN]]), Some(WeightsError::NotFinite(0)));
        let shape = WeightsError::Shape {
            layer: 1,
            weights: 4,
            inputs: 3,
        };
        assert_eq!(error(2, &[&[1.0; 6], &[1.0; 4]]), Some(shape));
    }
}
