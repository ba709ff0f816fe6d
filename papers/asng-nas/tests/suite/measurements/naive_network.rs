//! A masked ReLU network in double precision, trained by SGD with momentum and cosine annealing.

use std::f64::consts::FRAC_PI_2;
use std::ops::Range;

use harness_numerics::kernels::{axpy, dot, squared_norm};
use harness_numerics::random::{standard_normal, uniform_below};
use libm::{cos, exp, log, sqrt};
use rand_chacha::ChaCha8Rng;

use super::digits::{Digits, IMAGES};

pub(super) const HIDDEN: usize = 5;
pub(super) const RATE: f64 = 0.15;

pub(super) fn draw_batch(size: usize, rows: &Range<usize>, rng: &mut ChaCha8Rng) -> Vec<usize> {
    (0..size)
        .map(|_| rows.start + uniform_below(rng, rows.len() as u32) as usize)
        .collect()
}

/// An affine map with one row for each output. The last input is 1, so the last column is the bias.
struct Layer {
    weights: Vec<Vec<f64>>,
    velocity: Vec<Vec<f64>>,
}

impl Layer {
    fn new(inputs: usize, outputs: usize, rng: &mut ChaCha8Rng) -> Self {
        let velocity = vec![vec![0.0; inputs + 1]; outputs];
        let mut weights = velocity.clone();
        for input in 0..inputs {
            for row in &mut weights {
                row[input] = standard_normal(rng) / sqrt(inputs as f64);
            }
        }
        Self { weights, velocity }
    }

    /// Completes a step whose gradient has been added to the velocity.
    fn step(&mut self, rate: f64, decay: f64) {
        for (weights, velocity) in self.weights.iter_mut().zip(&mut self.velocity) {
            axpy(decay, weights, velocity);
            axpy(-rate, velocity, weights);
            velocity.iter_mut().for_each(|v| *v *= 0.9);
        }
    }
}

pub(super) struct Network<'a> {
    digits: &'a Digits,
    first: Layer,
    second: Layer,
    decay: f64,
}

impl<'a> Network<'a> {
    pub(super) fn new(digits: &'a Digits, decay: f64, rng: &mut ChaCha8Rng) -> Self {
        let first = Layer::new(digits.inputs[0].len(), HIDDEN, rng);
        let second = Layer::new(HIDDEN, digits.targets[0].len(), rng);
        Self {
            digits,
            first,
            second,
            decay,
        }
    }

    /// Returns the masked input, the hidden layer, and the predicted pixels or probabilities.
    fn forward(&self, row: usize, mask: &[f64]) -> [Vec<f64>; 3] {
        let mut input = self.digits.inputs[row].clone();
        for (index, x) in input.iter_mut().enumerate() {
            *x *= mask[index % mask.len()];
        }
        input.push(1.0);

        let mut hidden: Vec<f64> = self
            .first
            .weights
            .iter()
            .map(|w| dot(w, &input).max(0.0))
            .collect();
        hidden.push(1.0);

        let mut output: Vec<f64> = self
            .second
            .weights
            .iter()
            .map(|w| dot(w, &hidden))
            .collect();
        if !self.digits.is_inpainting {
            let total: f64 = output.iter().map(|z| exp(*z)).sum();
            output.iter_mut().for_each(|z| *z = exp(*z) / total);
        }
        [input, hidden, output]
    }

    /// Takes a step on the mean loss over 16 random rows and the masks, after the fraction `progress` of the training.
    pub(super) fn step(
        &mut self,
        masks: &[&[f64]],
        rows: &Range<usize>,
        progress: f64,
        rng: &mut ChaCha8Rng,
    ) {
        for row in draw_batch(16, rows, rng) {
            for mask in masks {
                let [input, hidden, output] = self.forward(row, mask);
                let mut upstream = [0.0; HIDDEN + 1];
                for (unit, target) in self.digits.targets[row].iter().enumerate() {
                    let derivative = (output[unit] - target) / (16 * masks.len()) as f64;
                    axpy(derivative, &hidden, &mut self.second.velocity[unit]);
                    axpy(derivative, &self.second.weights[unit], &mut upstream);
                }
                for unit in (0..HIDDEN).filter(|unit| hidden[*unit] > 0.0) {
                    axpy(upstream[unit], &input, &mut self.first.velocity[unit]);
                }
            }
        }

        let cosine = cos(FRAC_PI_2 * progress);
        self.first.step(RATE * cosine * cosine, self.decay);
        self.second.step(RATE * cosine * cosine, self.decay);
    }

    /// Returns the total squared error or cross-entropy.
    pub(super) fn loss(&self, mask: &[f64], rows: impl IntoIterator<Item = usize>) -> f64 {
        let mut total = 0.0;
        for row in rows {
            let [_, _, mut output] = self.forward(row, mask);
            let target = &self.digits.targets[row];
            if self.digits.is_inpainting {
                axpy(-1.0, target, &mut output);
                total += squared_norm(&output);
            } else {
                total -= log(dot(target, &output));
            }
        }
        total
    }

    pub(super) fn test_error(&self, mask: &[f64]) -> f64 {
        let targets = &self.digits.targets;
        if self.digits.is_inpainting {
            return self.loss(mask, 400..IMAGES) / squared_norm(&targets[400..].concat());
        }

        let wrong = (400..IMAGES).filter(|row| {
            let [_, _, output] = self.forward(*row, mask);
            output.iter().any(|p| *p > dot(&output, &targets[*row]))
        });
        wrong.count() as f64 / (IMAGES - 400) as f64
    }
}
