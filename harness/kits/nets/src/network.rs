//! Network architecture and parameter layout.

use std::ops::Range;

use harness_numerics::real::Real;

use crate::activation::Activation;
use crate::normalisation::Normalisation;

/// A layer: an affine map, optional batch normalisation, and an activation.
#[derive(Clone, Debug, PartialEq)]
pub struct Layer<T> {
    /// The output width.
    pub outputs: usize,
    /// Whether the affine map has a bias.
    pub bias: bool,
    /// Batch normalisation before the activation.
    pub normalisation: Option<Normalisation<T>>,
    /// The activation.
    pub activation: Activation<T>,
}

/// The index ranges of a layer's parameters in the flat slice, in storage order. Absent parameters
/// have empty ranges.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParameterRanges {
    /// The weights, row-major of shape inputs × outputs. Those into output j are at j, j + outputs,
    /// ….
    pub weights: Range<usize>,
    /// The bias.
    pub bias: Range<usize>,
    /// The batch normalisation scale γ.
    pub scale: Range<usize>,
    /// The batch normalisation shift β.
    pub shift: Range<usize>,
}

/// A sequence of layers. The parameters form one flat slice, laid out as described by [`ParameterRanges`].
#[derive(Clone, Debug, PartialEq)]
pub struct Network<T> {
    inputs: usize,
    layers: Vec<Layer<T>>,
    ranges: Vec<ParameterRanges>,
}

impl<T: Real> Network<T> {
    /// Creates a network from its input width and layers.
    ///
    /// # Panics
    /// Panics if there are no layers or a width is 0.
    pub fn new(inputs: usize, layers: Vec<Layer<T>>) -> Self {
        assert!(
            inputs > 0 && !layers.is_empty() && layers.iter().all(|layer| layer.outputs > 0),
            "a network needs layers, and every width is at least 1"
        );

        let mut ranges = Vec::new();
        let mut width = inputs;
        let mut end = 0;
        let mut take = |count: usize| {
            let range = end..end + count;
            end = range.end;
            range
        };

        for layer in &layers {
            let affine = layer.normalisation.is_some_and(|settings| settings.affine);
            let normalised = if affine { layer.outputs } else { 0 };
            ranges.push(ParameterRanges {
                weights: take(width * layer.outputs),
                bias: take(if layer.bias { layer.outputs } else { 0 }),
                scale: take(normalised),
                shift: take(normalised),
            });
            width = layer.outputs;
        }

        Self {
            inputs,
            layers,
            ranges,
        }
    }

    /// Creates a multilayer perceptron with the given widths. Every layer has a bias, and all but
    /// the last use the `hidden` activation.
    ///
    /// # Panics
    /// Panics if there are fewer than two widths or a width is 0.
    pub fn dense(widths: &[usize], hidden: Activation<T>) -> Self {
        let last = widths.len().saturating_sub(1);
        let layers = (1..widths.len()).map(|index| Layer {
            outputs: widths[index],
            bias: true,
            normalisation: None,
            activation: if index < last {
                hidden
            } else {
                Activation::Identity
            },
        });
        Self::new(widths[0], layers.collect())
    }

    /// Replaces each layer's bias with batch normalisation. The last layer is changed only if
    /// `last_too` is true.
    #[must_use]
    pub fn normalised(mut self, normalisation: Normalisation<T>, last_too: bool) -> Self {
        let count = self.layers.len() - usize::from(!last_too);
        for layer in &mut self.layers[..count] {
            layer.bias = false;
            layer.normalisation = Some(normalisation);
        }
        Self::new(self.inputs, self.layers)
    }

    /// Returns the input width.
    pub const fn inputs(&self) -> usize {
        self.inputs
    }

    /// Returns the output width.
    pub fn outputs(&self) -> usize {
        self.layers[self.layers.len() - 1].outputs
    }

    /// Returns the layers.
    pub fn layers(&self) -> &[Layer<T>] {
        &self.layers
    }

    /// Returns the parameter index ranges of each layer.
    pub fn parameter_ranges(&self) -> &[ParameterRanges] {
        &self.ranges
    }

    /// Returns the number of parameters.
    pub fn parameters(&self) -> usize {
        self.ranges[self.ranges.len() - 1].shift.end
    }

    /// Returns the (input, output) widths of a layer.
    pub fn shape(&self, layer: usize) -> (usize, usize) {
        let width = match layer {
            0 => self.inputs,
            _ => self.layers[layer - 1].outputs,
        };
        (width, self.layers[layer].outputs)
    }
}
