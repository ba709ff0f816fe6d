//! The runner `normalised-start`, against a network in double precision that handles one unit at a time.

use harness_numerics::kernels::dot;
use harness_numerics::random::uniform;
use kit_nets::Targets;
use kit_optimisers::{Adam, Betas, Nesterov, descend};
use kit_tables::shuffled;
use rand_chacha::ChaCha8Rng;

use super::images::{CLASSES, Images, Mnist, PIXELS, Score};

pub(super) const WIDTH: usize = 5;
const STEP_SIZE: f64 = 0.05;

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

/// Returns the mean and the biased variance.
fn moments(values: &[f64]) -> [f64; 2] {
    let mean = mean(values);
    [
        mean,
        dot(values, values) / values.len() as f64 - mean * mean,
    ]
}

fn standardise(values: &[f64], [mean, variance]: [f64; 2]) -> Vec<f64> {
    values
        .iter()
        .map(|u| (u - mean) / (variance + 1e-5).sqrt())
        .collect()
}

fn relu(values: &[f64]) -> Vec<f64> {
    values.iter().map(|z| z.max(0.0)).collect()
}

/// Turns the gradient of ReLU(z) into that of z.
fn relu_backward(z: &[f64], gradient: &[f64]) -> Vec<f64> {
    let pairs = z.iter().zip(gradient);
    pairs.map(|(z, g)| f64::from(*z > 0.0) * g).collect()
}

pub(super) struct Layer {
    inputs: usize,
    is_normalised: bool,
    /// Each unit's weights, followed by its bias and its gain.
    units: Vec<Vec<f64>>,
    gradients: Vec<Vec<f64>>,
    running_moments: Vec<[f64; 2]>,
    adam: Adam<f64>,
}

impl Layer {
    pub(super) fn new(
        inputs: usize,
        width: usize,
        is_normalised: bool,
        rng: &mut ChaCha8Rng,
    ) -> Self {
        let mut units = vec![[vec![0.0; inputs + 1], vec![1.0]].concat(); width];
        for index in 0..inputs + usize::from(!is_normalised) {
            for unit in &mut units {
                unit[index] = uniform(rng, -1.0, 1.0) / (inputs as f64).sqrt();
            }
        }
        Self {
            inputs,
            is_normalised,
            units,
            gradients: Vec::new(),
            running_moments: vec![[0.0, 1.0]; width],
            adam: Adam::new(width * (inputs + 2), STEP_SIZE, Betas::DEFAULT, 1e-8),
        }
    }

    fn weighted_sums(&self, unit: &[f64], x: &[f64]) -> Vec<f64> {
        x.chunks(self.inputs)
            .map(|x| dot(x, &unit[..self.inputs]))
            .collect()
    }

    /// Returns the outputs. As in PyTorch, every pass in training updates the running moments.
    pub(super) fn forward(&mut self, x: &[f64], is_training: bool) -> Vec<f64> {
        let (n, width) = (self.inputs, self.units.len());
        let mut y = vec![0.0; x.len() / n * width];
        for (j, unit) in self.units.iter().enumerate() {
            let mut u = self.weighted_sums(unit, x);
            let running = &mut self.running_moments[j];
            if self.is_normalised && is_training {
                let [mean, variance] = moments(&u);
                running[0] = 0.9 * running[0] + 0.1 * mean;
                running[1] = 0.9 * running[1] + 0.1 * variance * 200.0 / 199.0;
                u = standardise(&u, [mean, variance]);
            } else if self.is_normalised {
                u = standardise(&u, *running);
            }

            for (y, u) in y.chunks_mut(width).zip(u) {
                y[j] = unit[n] + unit[n + 1] * u;
            }
        }
        y
    }

    /// Stores the gradient of the parameters, and returns that of x.
    fn backward(&mut self, x: &[f64], dy: &[f64]) -> Vec<f64> {
        let (n, width) = (self.inputs, self.units.len());
        let mut dx = vec![0.0; x.len()];
        self.gradients.clear();
        for (j, unit) in self.units.iter().enumerate() {
            let mut du: Vec<f64> = dy.chunks(width).map(|dy| dy[j]).collect();
            let mut gradient = vec![0.0; n + 2];
            gradient[n] = du.iter().sum();

            if self.is_normalised {
                // Normalisation projects out the constant direction and that of its own output.
                let u = self.weighted_sums(unit, x);
                let output = standardise(&u, moments(&u));
                gradient[n + 1] = dot(&du, &output);
                for (du, output) in du.iter_mut().zip(output) {
                    *du = unit[n + 1] * (*du - output * gradient[n + 1] / 200.0);
                }
                du = standardise(&du, [mean(&du), moments(&u)[1]]);
            }

            for (index, &x) in x.iter().enumerate() {
                gradient[index % n] += du[index / n] * x;
                dx[index] += du[index / n] * unit[index % n];
            }
            self.gradients.push(gradient);
        }
        dx
    }

    /// Backpropagates the mean squared distance from the outputs to the codes.
    pub(super) fn squared_error(&mut self, x: &[f64], codes: &[f64]) -> Vec<f64> {
        let mut dy = self.forward(x, true);
        for (y, z) in dy.iter_mut().zip(codes) {
            *y = 2.0 * (*y - z) / codes.len() as f64;
        }
        self.backward(x, &dy)
    }

    /// Backpropagates the mean cross-entropy.
    pub(super) fn cross_entropy(&mut self, x: &[f64], classes: &[u32]) -> Vec<f64> {
        let mut dy = self.forward(x, true);
        Targets::Classes(classes).loss_gradient(&mut dy, CLASSES, 1.0 / 200.0);
        self.backward(x, &dy)
    }

    pub(super) fn set_adam_step_size(&mut self, step_size: f64) {
        self.adam.set_step_size(step_size);
    }

    /// Updates the parameters, if they have a gradient.
    pub(super) fn step(&mut self, method: &str) {
        self.adam.begin();
        for (j, (unit, gradient)) in self.units.iter_mut().zip(&self.gradients).enumerate() {
            if method == "sgd" {
                descend(STEP_SIZE, unit, gradient);
            } else {
                self.adam
                    .update_as_printed(j * gradient.len(), unit, gradient);
            }
        }
    }
}

fn improve_codes(codes: &mut [f64], step_size: f64, mut gradient: impl FnMut(&[f64]) -> Vec<f64>) {
    let mut nesterov = Nesterov::new(codes);
    for _ in 0..5 {
        let gradient = relu_backward(codes, &gradient(&relu(codes)));
        nesterov.step(step_size, 0.9, codes, &gradient);
    }
}

fn update([first, second, output]: &mut [Layer; 3], method: &str, batch: &Images<f64>) {
    let mut z1 = first.forward(&batch.inputs, true);
    let mut z2 = second.forward(&relu(&z1), true);

    if method == "altmin" {
        // The released code has the step size 0.3, and divides the cross-entropy by μ = 0.003.
        improve_codes(&mut z2, 0.3 / 0.003, |x| {
            output.cross_entropy(x, &batch.classes)
        });
        improve_codes(&mut z1, 0.3, |x| second.squared_error(x, &z2));
        first.squared_error(&batch.inputs, &z1);
        second.squared_error(&relu(&z1), &z2);
    }
    let dx2 = output.cross_entropy(&relu(&z2), &batch.classes);
    if matches!(method, "adam" | "sgd") {
        let dx1 = second.backward(&relu(&z1), &relu_backward(&z2, &dx2));
        first.backward(&batch.inputs, &relu_backward(&z1, &dx1));
    }

    for layer in [first, second, output] {
        layer.step(method);
    }
}

#[test]
fn every_method_is_scored_with_the_running_moments_after_its_batches() {
    let mnist = Mnist::new();
    let order = shuffled(Mnist::TRAINING_IMAGES, &mut mnist.cells.stream("order"));
    for method in ["frozen", "sgd", "adam", "altmin"] {
        let rng = &mut mnist.cells.stream("weights");
        let mut layers = [
            Layer::new(PIXELS, WIDTH, true, rng),
            Layer::new(WIDTH, WIDTH, true, rng),
            Layer::new(WIDTH, CLASSES, false, rng),
        ];
        for batch in order[..800].chunks(200) {
            update(&mut layers, method, &mnist.select(batch));
        }

        for (held_out, settling) in [("test", 0), ("validation", 0), ("test", 6)] {
            let mut more_axes = String::new();
            if settling > 0 {
                more_axes = format!("settling-passes={settling}");
                for batch in [0, 1, 2, 3, 0, 1] {
                    let batch = mnist.select(&order[200 * batch..][..200]);
                    let z1 = layers[0].forward(&batch.inputs, true);
                    layers[1].forward(&relu(&z1), true);
                }
            }

            let images = mnist.held_out(held_out);
            let z1 = layers[0].forward(&images.inputs, false);
            let z2 = layers[1].forward(&relu(&z1), false);
            let score = Score::of(&layers[2].forward(&relu(&z2), false), &images.classes);

            let axes = format!(
                "method={method} width={WIDTH} step-size={STEP_SIZE} batches=4 held-out={held_out} {more_axes}"
            );
            let metrics = mnist.cells.run("normalised-start", &axes, &[]);
            metrics.assert("loss", score.loss);
            metrics.assert("accuracy", score.accuracy);
        }
    }
}
