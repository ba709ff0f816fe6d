//! Adversarial examples: the smallest perturbation in the ℓ∞ norm that gives an input a target class.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::kernels::{axpy, matrix_vector, transposed_vector};
use rand::Rng;
use serde::Deserialize;

use crate::noise::fill_normal;
use crate::pprs::{Momentum, Objective, Pprs, sweep_ticks};
use crate::subgradients::{argmax, sign};

const LAYERS: usize = 4;
const WIDTH: usize = 16;
const CLASSES: usize = 10;
/// The weight λ of the classification loss.
const PENALTY: f64 = 300.0;
/// The number of perturbations K per sweep.
const PERTURBATIONS: u64 = 10;

/// `‖δ‖_∞ + (λ/C) Σ_{c ≠ y} max(0, 1 − z_y + z_c)` as a function of δ, where z holds the C logits of a
/// random ReLU network at the input x + δ, and y is the target class.
#[derive(Debug)]
struct Perturbation {
    /// Each layer's weights, of shape outputs × inputs.
    weights: Vec<Vec<f64>>,
    input: Vec<f64>,
    target: usize,
    /// The input of each layer, then the logits.
    activations: Vec<Vec<f64>>,
    /// The loss's gradient with respect to each of the activations.
    gradients: Vec<Vec<f64>>,
    /// A buffer for the absolute values of δ.
    magnitudes: Vec<f64>,
}

impl Perturbation {
    /// Draws a network with He initialisation and a standard normal input. The target is the class
    /// after the predicted one.
    fn draw(dimension: usize, rng: &mut impl Rng) -> Self {
        let sizes: [usize; LAYERS + 1] = [dimension, WIDTH, WIDTH, WIDTH, CLASSES];
        let input = draw_normal(dimension, 1.0, rng);
        let weights = sizes
            .windows(2)
            .map(|pair| draw_normal(pair[0] * pair[1], (2.0 / pair[0] as f64).sqrt(), rng))
            .collect();

        let zeros: Vec<Vec<f64>> = sizes.iter().map(|size| vec![0.0; *size]).collect();
        let mut problem = Self {
            weights,
            input,
            target: 0,
            activations: zeros.clone(),
            gradients: zeros,
            magnitudes: vec![0.0; dimension],
        };

        problem.loss(&vec![0.0; dimension]);
        problem.target = (argmax(&problem.activations[LAYERS]) + 1) % CLASSES;
        problem
    }

    /// Computes the activations at the input x + δ, where δ is `point`.
    fn forward(&mut self, point: &[f64]) {
        self.activations[0].copy_from_slice(&self.input);
        axpy(1.0, point, &mut self.activations[0]);
        for (layer, weights) in self.weights.iter().enumerate() {
            let (inputs, outputs) = self.activations.split_at_mut(layer + 1);
            matrix_vector(weights, &inputs[layer], &mut outputs[0]);
            if layer + 1 < LAYERS {
                for x in &mut outputs[0] {
                    *x = x.max(0.0);
                }
            }
        }
    }

    /// Returns the objective. Stores the activations and the gradient with respect to the logits.
    fn loss(&mut self, point: &[f64]) -> f64 {
        self.forward(point);

        let logits = &self.activations[LAYERS];
        let gradient = &mut self.gradients[LAYERS];
        let weight = PENALTY / CLASSES as f64;
        let mut hinges = 0.0;
        gradient.fill(0.0);
        for (class, logit) in logits.iter().enumerate() {
            let violation = 1.0 - logits[self.target] + logit;
            if class != self.target && violation > 0.0 {
                hinges += violation;
                gradient[class] += weight;
                gradient[self.target] -= weight;
            }
        }

        for (magnitude, x) in self.magnitudes.iter_mut().zip(point) {
            *magnitude = x.abs();
        }
        self.magnitudes[argmax(&self.magnitudes)] + weight * hinges
    }
}

fn draw_normal(count: usize, scale: f64, rng: &mut impl Rng) -> Vec<f64> {
    let mut values = vec![0.0_f64; count];
    fill_normal(rng, &mut values);
    values.iter().map(|x| scale * x).collect()
}

impl Objective for Perturbation {
    fn add_subgradient(&mut self, point: &[f64], weight: f64, sum: &mut [f64]) {
        self.loss(point);
        for (layer, weights) in self.weights.iter().enumerate().rev() {
            let (inputs, outputs) = self.gradients.split_at_mut(layer + 1);
            transposed_vector(weights, &outputs[0], &mut inputs[layer]);
            if layer > 0 {
                for (g, x) in inputs[layer].iter_mut().zip(&self.activations[layer]) {
                    *g = if *x > 0.0 { *g } else { 0.0 };
                }
            }
        }
        axpy(weight, &self.gradients[0], sum);

        // The subgradient of ‖δ‖_∞.
        let largest = argmax(&self.magnitudes);
        sum[largest] += weight * sign(point[largest]);
    }
}

/// Measures the lowest loss of any iterate within a time budget, with the best settings of a grid.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct AttackSearch {
    dimension: BoundedInt<1, 100_000>,
    stages: BoundedInt<1, 10_000>,
    /// The time budget, in sweeps with one point.
    sweeps: BoundedInt<10, 100_000>,
    /// The smallest step size. The largest is 1000 times larger.
    smallest_step: Positive,
    /// The number of settings to try, at most. A method with fewer other parameters gets more step
    /// sizes. By default, every method gets seven step sizes.
    settings: Option<BoundedInt<18, 10_000>>,
    method: Method,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    GradientDescent,
    Nag,
    Pprs,
    /// PPRS's time per sweep and momenta, without noise.
    Unsmoothed,
}

/// Returns `count` ≥ 2 step sizes, spaced logarithmically over three decades.
fn step_sizes(smallest: f64, count: usize) -> impl Iterator<Item = f64> {
    let exponent = move |index: usize| 3.0 * index as f64 / (count - 1) as f64;
    (0..count).map(move |index| smallest * libm::pow(10.0, exponent(index)))
}

impl Experiment for AttackSearch {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let dimension = self.dimension.size();
        let mut problem = Perturbation::draw(dimension, &mut cell.stream("instance")?);
        let (copies, momenta, radii): (u64, &[f64], &[f64]) = match self.method {
            Method::GradientDescent => (1, &[0.0], &[0.0]),
            Method::Nag => (1, &[0.5, 0.9, 0.99], &[0.0]),
            Method::Pprs => (PERTURBATIONS, &[0.0, 0.9, 0.99], &[0.001, 0.01, 0.1]),
            Method::Unsmoothed => (PERTURBATIONS, &[0.0, 0.9, 0.99], &[0.0]),
        };
        let start = vec![0.0; dimension];
        let initial_loss = problem.loss(&start);

        let mut runs = Vec::new();
        let combinations = momenta.len() * radii.len();
        let count = self.settings.map_or(7, |total| total.size() / combinations);
        for step_size in step_sizes(*self.smallest_step, count) {
            for &momentum in momenta {
                for &radius in radii {
                    runs.push(Pprs::new(
                        &start,
                        step_size,
                        radius,
                        Momentum::Constant(momentum),
                    ));
                }
            }
        }

        let budget = *self.sweeps * sweep_ticks(1, *self.stages);
        let mut rng = cell.stream("noise")?;
        let draws = if radii[0] > 0.0 { copies as usize } else { 0 };
        let mut noise = vec![0.0; draws * dimension];

        let mut lowest_loss = initial_loss;
        let mut best_step = 0.0;
        for _ in 0..budget / sweep_ticks(copies, *self.stages) {
            cell.check_stop()?;
            fill_normal(&mut rng, &mut noise);
            for run in &mut runs {
                run.step(&mut problem, &noise);
                let loss = problem.loss(run.point());
                if loss < lowest_loss && run.point().iter().all(|x| x.is_finite()) {
                    lowest_loss = loss;
                    best_step = run.step_size;
                }
            }
        }

        cell.scalars(&[("loss", lowest_loss), ("step-size", best_step)])?;
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::{Objective, Perturbation, fill_normal, step_sizes};

    #[test]
    fn every_grid_of_step_sizes_covers_the_same_range() {
        for count in [7, 21, 63] {
            let grid: Vec<f64> = step_sizes(1e-4, count).collect();
            assert_eq!(grid.len(), count);
            for (index, expected) in [(0, 1e-4), (count / 2, 1e-5_f64.sqrt()), (count - 1, 0.1)] {
                assert!((grid[index] / expected - 1.0).abs() < 1e-12);
            }
        }
    }

    #[test]
    fn the_subgradient_matches_finite_differences() {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let mut problem = Perturbation::draw(12, &mut rng);
        let (mut point, mut gradient) = ([0.0; 12], [0.0; 12]);
        assert!(problem.loss(&point) >= 30.0, "the start is misclassified");
        fill_normal(&mut rng, &mut point);
        problem.add_subgradient(&point, 1.0, &mut gradient);
        assert!(gradient.iter().all(|g| g.abs() > 0.0));
        for (index, g) in gradient.iter().enumerate() {
            let mut at = |offset: f64| {
                let mut shifted = point;
                shifted[index] += offset;
                problem.loss(&shifted)
            };
            assert!(((at(1e-6) - at(-1e-6)) / 2e-6 - g).abs() < 1e-5);
        }
    }
}
