//! AM-Adam on the released binary network: sign units, then tanh units, each after batch
//! normalisation and dropout.
//!
//! Activations have the layout of [`kit_layers::lanes`], whose products are the fastest.

mod layer;

use harness_numerics::kernels::widest_call;
use harness_numerics::real::Real;
use kit_layers::cross_entropy::loss_and_gradient;
use kit_layers::lanes::{Buffer, LANES};
use kit_vision::{Batch, Images};
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use self::layer::{Layer, Mode};
use crate::altmin::{CodeSteps, MOMENTUM};

/// The index of the output layer.
const OUTPUT: usize = 2;
/// The number of code steps per layer.
const CODE_STEPS: usize = 10;
/// The probability that dropout zeroes a unit's input.
const DROPOUT: f32 = 0.2;

/// The derivative of the sign function that the code steps use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum SignDerivative {
    /// That of tanh, as in the released code.
    Tanh,
    /// The true one. The first layer's codes and weights then never change.
    Zero,
}

/// The state of a hidden layer's units on one batch.
#[derive(Default)]
struct Units {
    codes: Buffer,
    values: Buffer,
    derivatives: Buffer,
}

/// The network and the buffers of one batch.
pub(crate) struct Network {
    layers: [Layer; 3],
    hidden: [Units; 2],
    dropout_rng: ChaCha8Rng,
    /// Two random bytes for each code.
    draws: Vec<u8>,
    input_gradient: Buffer,
    velocity: Vec<f32>,
}

impl Network {
    pub(crate) fn random(widths: [usize; 4], rng: &mut impl Rng, dropout_rng: ChaCha8Rng) -> Self {
        Self {
            layers: [0, 1, 2].map(|l| Layer::new([widths[l], widths[l + 1]], l < OUTPUT, rng)),
            hidden: Default::default(),
            dropout_rng,
            draws: Vec::new(),
            input_gradient: Buffer::default(),
            velocity: Vec::new(),
        }
    }

    /// Trains on one batch.
    pub(crate) fn update(&mut self, batch: &Batch, derivative: SignDerivative, step_size: f64) {
        let examples = batch.labels.len();
        let width = self.layers[0].units;
        self.initialise_codes(batch, Mode::Training { examples });

        let steps = CodeSteps::released(examples, width);
        self.improve_codes(1, batch, steps.top);
        if derivative == SignDerivative::Tanh {
            self.improve_codes(0, batch, steps.low);
        }

        // Each layer takes one Adam step on its mean local loss.
        let hidden_scale = 2.0 / (examples * width) as f32;
        for (layer, scale) in [(OUTPUT, 1.0 / examples as f32), (1, hidden_scale)] {
            self.local_gradient(layer, batch, scale);
            self.layers[layer].step(&self.hidden[layer - 1].values, step_size);
        }
        if derivative == SignDerivative::Tanh {
            self.local_gradient(0, batch, hidden_scale);
            self.layers[0].step(&batch.inputs, step_size);
        }
    }

    /// Returns the fraction of misclassified images, and the mean cross-entropy.
    pub(crate) fn error_and_loss(&mut self, images: &Images<'_>) -> [f64; 2] {
        let (mut errors, mut loss) = (0, 0.0);
        images.for_each_batch(8 * LANES, |batch| {
            self.initialise_codes(batch, Mode::Testing);
            self.forward(OUTPUT, Mode::Testing);

            let groups = self.layers[OUTPUT].outputs.chunks_mut(images.classes());
            for (logits, labels) in groups.zip(batch.labels.chunks(LANES)) {
                for (lane, label) in labels.iter().enumerate() {
                    let own = logits[usize::from(*label)][lane];
                    errors += usize::from(!logits.iter().all(|z| z[lane] <= own));
                }
                loss += loss_and_gradient(logits, labels, 1.0);
            }
        });

        // The bits of a computed NaN depend on the processor.
        let loss = if loss.is_nan() { f64::INFINITY } else { loss };
        [errors as f64, loss].map(|total| total / images.rows() as f64)
    }

    fn initialise_codes(&mut self, batch: &Batch, mode: Mode) {
        self.layers[0].multiply(&batch.inputs);
        for layer in 0..OUTPUT {
            self.forward(layer, mode);
            let outputs = &self.layers[layer].outputs;
            self.hidden[layer].codes.reuse(outputs.len());
            self.hidden[layer].codes.copy_from_slice(outputs);
        }
    }

    /// Computes a layer's outputs from the codes below. The first layer reuses its weighted sums.
    fn forward(&mut self, layer: usize, mode: Mode) {
        if layer > 0 {
            self.activate(layer - 1, mode);
            self.layers[layer].multiply(&self.hidden[layer - 1].values);
        }
        self.layers[layer].normalise(mode);
    }

    /// Computes a hidden layer's values and derivatives. As in the released code, every pass draws a
    /// new dropout mask, which precedes the activation function. A dropped sign unit is −1.
    fn activate(&mut self, layer: usize, mode: Mode) {
        let units = &mut self.hidden[layer];
        units.values.reuse(units.codes.len());
        units.derivatives.reuse(units.codes.len());
        let codes = units.codes.as_flattened();
        let values = units.values.as_flattened_mut();
        let derivatives = units.derivatives.as_flattened_mut();

        values.copy_from_slice(codes);
        if let Mode::Training { .. } = mode {
            self.draws.resize(2 * codes.len(), 0);
            self.dropout_rng.fill_bytes(&mut self.draws);
            drop_out(self.draws.as_chunks().0, values, derivatives);
        }

        f32::tanh_in_place(values);
        widest_call(
            #[inline(always)]
            || {
                for (value, derivative) in values.iter_mut().zip(&mut *derivatives) {
                    *derivative *= 1.0 - *value * *value;
                    let sign = if *value > 0.0 { 1.0 } else { -1.0 };
                    *value = if layer == 0 { sign } else { *value };
                }
            },
        );
    }

    /// Backpropagates `scale` times each example's local loss to a layer's weighted sums. That loss
    /// is the cross-entropy, or half the squared distance to the codes.
    fn local_gradient(&mut self, layer: usize, batch: &Batch, scale: f32) {
        let examples = batch.labels.len();
        self.forward(layer, Mode::Training { examples });

        let Layer { outputs, units, .. } = &mut self.layers[layer];
        if layer == OUTPUT {
            for (logits, labels) in outputs.chunks_mut(*units).zip(batch.labels.chunks(LANES)) {
                loss_and_gradient(logits, labels, scale);
            }
        } else {
            let codes = self.hidden[layer].codes.as_flattened();
            for (output, code) in outputs.as_flattened_mut().iter_mut().zip(codes) {
                *output = scale * (*output - code);
            }
        }
        self.layers[layer].backward();
    }

    /// Adapts a hidden layer's codes to the layer above, with Nesterov momentum.
    fn improve_codes(&mut self, layer: usize, batch: &Batch, step_size: f64) {
        let [step_size, momentum] = [step_size as f32, MOMENTUM as f32];
        let length = self.hidden[layer].codes.len();
        self.input_gradient.reuse(length);
        self.velocity.clear();
        self.velocity.resize(length * LANES, 0.0);

        for _ in 0..CODE_STEPS {
            self.local_gradient(layer + 1, batch, 1.0);
            self.layers[layer + 1].input_gradient(&mut self.input_gradient);

            let units = &mut self.hidden[layer];
            let codes = units.codes.as_flattened_mut();
            let derivatives = units.derivatives.as_flattened();
            let gradient = self.input_gradient.as_flattened();
            widest_call(
                #[inline(always)]
                || {
                    let state = codes.iter_mut().zip(&mut self.velocity);
                    for ((z, v), (g, derivative)) in state.zip(gradient.iter().zip(derivatives)) {
                        let g = g * derivative;
                        *v = momentum * *v + g;
                        *z -= step_size * (g + momentum * *v);
                    }
                },
            );
        }
    }
}

/// Multiplies each value by 0 or 1/(1 − [`DROPOUT`]), and stores these factors.
fn drop_out(draws: &[[u8; 2]], values: &mut [f32], factors: &mut [f32]) {
    widest_call(
        #[inline(always)]
        || {
            for ((value, factor), draw) in values.iter_mut().zip(&mut *factors).zip(draws) {
                let is_kept = f32::from(u16::from_le_bytes(*draw)) >= DROPOUT * 65_536.0;
                *factor = if is_kept { 1.0 / (1.0 - DROPOUT) } else { 0.0 };
                *value *= *factor;
            }
        },
    );
}
