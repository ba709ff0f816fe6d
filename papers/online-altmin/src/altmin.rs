//! Online alternating minimisation: update the codes, then each layer's weights separately.
//!
//! The codes z are auxiliary variables for the hidden pre-activations. They minimise
//!
//! `J = cross-entropy(y, φ(z_L) W_o + b_o) + ½ Σ_l ‖z_l − φ(z_{l−1}) W_l‖²`.
//!
//! Here φ is the activation, `W_l` the weights of hidden layer l, and `W_o`, `b_o` the output
//! layer. Numbered comments quote the pseudo-code of the paper's page.

use harness_numerics::kernels::vectorised_call;
use harness_numerics::real::Real;
use kit_training::Examples;

use crate::network::{Network, Pass, layer_inputs};

impl<T: Real> Pass<T> {
    /// Computes the codes for a batch, and the gradient of each layer's local loss with respect to
    /// its own weights. No gradient passes through more than one layer.
    pub fn alternate(&mut self, network: &Network<T>, batch: Examples<'_, T>, steps: CodeSteps) {
        self.update_codes(network, batch, steps);

        // 5: for l = 1, …, L + 1, independently:
        for layer in 0..=network.hidden() {
            // 6: take one Adam step on Wₗ to lower Jₗ
            // `Training::update` takes that step with this gradient.
            self.fit(network, batch, layer);
        }
    }

    /// Initialises the codes with a forward pass, then adapts them from the last layer to the first.
    pub(crate) fn update_codes(
        &mut self,
        network: &Network<T>,
        batch: Examples<'_, T>,
        steps: CodeSteps,
    ) {
        // 2: for l = 1, …, L:  zₗ ← φ(zₗ₋₁)·Wₗ
        self.forward(network, batch.inputs);

        // 3: for l = L, …, 1:
        for layer in (0..network.hidden()).rev() {
            self.improve(network, batch, layer, steps);
        }
    }

    /// Adapts a hidden layer's codes to the layer above.
    pub fn improve(
        &mut self,
        network: &Network<T>,
        batch: Examples<'_, T>,
        layer: usize,
        steps: CodeSteps,
    ) {
        let is_top = layer + 1 == network.hidden();
        let step_size = T::from_f64(if is_top { steps.top } else { steps.low });
        let [pull, momentum] = [steps.pull, MOMENTUM].map(T::from_f64);
        self.transpose(network, layer + 1);
        self.velocity.clear();
        self.velocity
            .resize(self.layers[layer].codes.len(), T::ZERO);

        // 4: take 5 Nesterov steps on zₗ to lower Jₗ₊₁
        for _ in 0..steps.count {
            self.local_output_gradient(network, batch, layer + 1, T::ONE);
            self.backward_to_inputs(network, layer + 1);

            let current = &mut self.layers[layer];
            let count = current.codes.len();
            let z = &mut current.codes[..];
            let forward_values = &current.first[..count];
            let g = &self.input_gradient[..count];
            let derivatives = &current.slopes[..count];
            let v = &mut self.velocity[..count];
            vectorised_call(
                #[inline(always)]
                || {
                    for i in 0..count {
                        let g = g[i] * derivatives[i] + pull * (z[i] - forward_values[i]);
                        v[i] = momentum * v[i] + g;
                        z[i] -= step_size * (g + momentum * v[i]);
                    }
                },
            );
            current.activate(network.units);
        }
    }

    /// Computes the gradient of a layer's mean local loss with respect to its weights, with the
    /// codes fixed. A hidden layer's loss is the squared distance to its codes, averaged over
    /// units.
    pub fn fit(&mut self, network: &Network<T>, batch: Examples<'_, T>, layer: usize) {
        let is_hidden = layer < network.hidden();
        let units = if is_hidden {
            network.shape(layer).1 as f64 / 2.0
        } else {
            1.0
        };
        let scale = T::from_f64(1.0 / (units * batch.rows() as f64));
        self.local_output_gradient(network, batch, layer, scale);
        self.weight_gradient(network, batch.inputs, layer);
    }

    /// Like [`Pass::fit`] on the first hidden layer, but reuses the forward pass, which holds the
    /// layer's outputs until its weights change.
    pub(crate) fn fit_first_layer(&mut self, network: &Network<T>, batch: Examples<'_, T>) {
        let layer = &self.layers[0];
        let scale = T::from_f64(2.0 / layer.codes.len() as f64);
        let pairs = layer.first.iter().zip(&layer.codes);
        self.output_buffer.clear();
        self.output_buffer
            .extend(pairs.map(|(output, code)| scale * (*output - *code)));
        self.weight_gradient(network, batch.inputs, 0);
    }

    /// Computes `scale` times the gradient of each example's local loss with respect to a layer's
    /// outputs: outputs minus codes, or softmax minus the one-hot label.
    fn local_output_gradient(
        &mut self,
        network: &Network<T>,
        batch: Examples<'_, T>,
        layer: usize,
        scale: T,
    ) {
        let inputs = layer_inputs(&self.layers, batch.inputs, layer);
        network.apply_with(self.product, layer, inputs, &mut self.output_buffer);

        if layer == network.hidden() {
            let classes = network.shape(layer).1;
            return batch
                .targets
                .loss_gradient(&mut self.output_buffer, classes, scale);
        }
        for (output, code) in self.output_buffer.iter_mut().zip(&self.layers[layer].codes) {
            *output = scale * (*output - *code);
        }
    }
}

/// The hyperparameters of the code updates.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct CodeSteps {
    /// The step size in the last hidden layer.
    pub top: f64,
    /// The step size in the other hidden layers.
    pub low: f64,
    /// The strength μ with which codes are pulled towards their forward-pass values. 1 gives the
    /// gradient of J.
    pub pull: f64,
    /// The number of steps per layer.
    pub count: usize,
}

impl CodeSteps {
    /// The effective per-example step sizes of the released code, with batches of 200 and 100 units.
    pub const RELEASED: Self = Self {
        top: 0.5,
        low: 3e-5,
        pull: 0.0,
        count: 5,
    };
    /// Full gradient steps on J.
    pub const FULL: Self = Self::on_objective(0.1);
    /// No code updates, which also freezes the hidden layers' weights.
    pub const NONE: Self = Self {
        count: 0,
        ..Self::RELEASED
    };

    /// Returns the released code's steps for any batch size and layer width. That code averages its
    /// losses over examples and units, and uses the step size 0.3 and μ = 0.003.
    pub fn released(batch: usize, units: usize) -> Self {
        Self {
            top: 0.3 / (0.003 * batch as f64),
            low: 0.6 / (batch * units) as f64,
            ..Self::RELEASED
        }
    }

    /// Returns gradient steps on J with the same step size in all layers.
    pub const fn on_objective(step_size: f64) -> Self {
        Self {
            top: step_size,
            low: step_size,
            pull: 1.0,
            count: 5,
        }
    }
}

/// The momentum of the code updates.
pub(crate) const MOMENTUM: f64 = 0.9;
