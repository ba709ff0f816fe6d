//! Random layers with given singular values, trained multilayer perceptrons, and the exact
//! Lipschitz constant on a square for two inputs.

use harness_numerics::kernels;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{standard_normal, uniform};
use kit_nets::affine::{add_input_gradient, affine};
use kit_nets::{Activation, Network, Targets, Workspace};
use kit_optimisers::{Adam, Betas};
use kit_spectra::{Matrix, Svd, orthonormal};
use kit_training::{Batches, Examples, Training};
use libm::cos;
use rand::Rng;

/// Half the side of the square on which the constant is exact.
const HALF_SIDE: f64 = 100.0;
/// The tolerance within which a vertex lies on a cutting line.
const ON_THE_LINE: f64 = 1e-9;

/// Draws a matrix with independent uniform singular vectors and singular values 1, r, …, r.
pub fn spiked(outputs: usize, inputs: usize, second: f64, rng: &mut impl Rng) -> Svd {
    let rank = outputs.min(inputs);
    let mut values = vec![second; rank];
    values[0] = 1.0;
    Svd {
        values,
        left: orthonormal(rank, outputs, rng),
        right: orthonormal(rank, inputs, rng),
    }
}

/// Draws concatenated points from 2 N(0, I₂).
pub(crate) fn smooth_inputs(samples: usize, rng: &mut impl Rng) -> Vec<f64> {
    normal_vector(rng, 2.0, 2 * samples)
}

/// Draws inputs from 2 N(0, I₂) and their targets from [`gaussian_process`].
pub fn smooth_function(samples: usize, rng: &mut impl Rng) -> (Vec<f64>, Vec<f64>) {
    let inputs = smooth_inputs(samples, rng);
    let values = gaussian_process(&inputs, rng);
    (inputs, values)
}

/// Draws a function of two inputs, and returns its values at the concatenated points. It is a sum of
/// random waves, which approximates a Gaussian process with the kernel exp(−½‖x − y‖²).
pub fn gaussian_process(inputs: &[f64], rng: &mut impl Rng) -> Vec<f64> {
    const WAVES: usize = 256;
    let waves: Vec<[f64; 4]> = (0..WAVES)
        .map(|_| {
            let [amplitude, x, y] = [0; 3].map(|_| standard_normal(rng));
            [amplitude, x, y, uniform(rng, 0.0, std::f64::consts::TAU)]
        })
        .collect();

    inputs
        .chunks_exact(2)
        .map(|point| {
            let term = |[a, x, y, b]: &[f64; 4]| a * cos(x * point[0] + y * point[1] + b);
            (2.0 / WAVES as f64).sqrt() * waves.iter().map(term).sum::<f64>()
        })
        .collect()
}

/// Returns the concatenated points of a grid on |x|∞ ≤ `half_side`.
pub(crate) fn grid(half_side: f64, count: i32) -> Vec<f64> {
    let position = |k: i32| half_side * (2.0 * f64::from(k) / f64::from(count - 1) - 1.0);
    (0..count * count)
        .flat_map(|k| [position(k / count), position(k % count)])
        .collect()
}

/// A multilayer perceptron with ReLU activations.
#[derive(Clone, Debug)]
pub struct Perceptron {
    /// The architecture.
    pub network: Network<f64>,
    /// Weights and biases.
    pub parameters: Vec<f64>,
}

impl Perceptron {
    /// Creates a network with He initialisation and zero biases. `widths` holds the input, hidden
    /// and output width.
    pub fn new(widths: [usize; 3], layers: usize, rng: &mut impl Rng) -> Self {
        let [inputs, hidden, outputs] = widths;
        let mut all = vec![hidden; layers + 1];
        all[0] = inputs;
        all[layers] = outputs;

        let network = Network::dense(&all, Activation::Relu { slope_at_zero: 0.0 });
        let parameters = network.normal(2.0, rng);
        Self {
            network,
            parameters,
        }
    }

    /// Returns W₁, …, `W_K`, with one row per output.
    pub fn maps(&self) -> Vec<Matrix> {
        self.network
            .parameter_ranges()
            .iter()
            .zip(self.network.layers())
            .map(|(ranges, layer)| {
                let weights = self.parameters[ranges.weights.clone()].to_vec();
                Matrix::new(layer.outputs, weights).transposed()
            })
            .collect()
    }

    /// Replaces the weight matrices and keeps the biases.
    pub fn set_maps(&mut self, maps: impl Iterator<Item = Matrix>) {
        for (ranges, map) in self.network.parameter_ranges().iter().zip(maps) {
            self.parameters[ranges.weights.clone()].copy_from_slice(&map.transposed().entries);
        }
    }

    /// Trains with Adam and its default betas, on batches of 64 sampled with replacement.
    pub fn train(
        &mut self,
        (inputs, targets): (&[f64], Targets<'_, f64>),
        (step_size, steps): (f64, u64),
        rng: &mut impl Rng,
    ) {
        let examples = Examples {
            width: self.network.inputs(),
            inputs,
            targets,
        };
        let batches = Batches::with_replacement(examples.rows(), 64);
        let mut training = Training::new(&self.network, examples, batches);
        let mut adam = Adam::new(self.parameters.len(), step_size, Betas::DEFAULT, 1e-8);

        for _ in 0..steps {
            let gradient = training.gradient(&self.parameters, rng);
            adam.begin();
            kernels::vectorised_call(
                #[inline(always)]
                || adam.update(0, &mut self.parameters, gradient),
            );
        }
    }

    /// Returns the maximum gradient norm of the scalar output over `inputs`, one per row.
    pub fn largest_gradient(&self, inputs: &[f64]) -> f64 {
        /// The batch size, small enough for the working set to stay in cache.
        const ROWS: usize = 64;

        let Self {
            network,
            parameters,
        } = self;
        let mut workspace = Workspace::default();
        let mut gradients = Vec::new();
        let mut next = Vec::new();
        let mut transposed = Vec::new();
        let mut largest = 0.0_f64;
        for inputs in inputs.chunks(ROWS * network.inputs()) {
            network.forward(parameters, inputs, &mut workspace);

            // Backpropagate from the output to the inputs.
            gradients.clear();
            gradients.resize(inputs.len() / network.inputs(), 1.0);
            for (layer, ranges) in network.parameter_ranges().iter().enumerate().rev() {
                let (width, columns) = network.shape(layer);
                let activation = network.layers()[layer].activation;
                activation.pull_back(workspace.values(layer), &[], &mut gradients);
                next.clear();
                next.resize(gradients.len() / columns * width, 0.0);
                let weights = &parameters[ranges.weights.clone()];
                let shape = (width, columns);
                add_input_gradient(&gradients, weights, shape, &mut transposed, &mut next);
                std::mem::swap(&mut gradients, &mut next);
            }

            let norms = gradients.chunks_exact(network.inputs()).map(kernels::norm);
            largest = norms.fold(largest, f64::max);
        }
        largest
    }

    /// Returns the Lipschitz constant on the square |x|∞ ≤ 100, for two inputs and one output: the
    /// maximum gradient norm over the network's linear regions.
    pub fn lipschitz_on_square(&self) -> f64 {
        let corners = [[-1.0, -1.0], [1.0, -1.0], [1.0, 1.0], [-1.0, 1.0]];
        let square = corners.map(|corner| corner.map(|x| HALF_SIDE * x)).to_vec();
        self.largest_from(0, &[1.0, 0.0, 0.0, 1.0, 0.0, 0.0], square)
    }

    /// Returns the maximum gradient norm on a polygon where all earlier layers are affine. `inputs`
    /// holds their outputs: the coefficients of x, then those of y, then the constants.
    fn largest_from(&self, layer: usize, inputs: &[f64], polygon: Vec<[f64; 2]>) -> f64 {
        // Each unit's pre-activation is an affine function on the polygon.
        let shape = self.network.shape(layer);
        let count = shape.1;
        let ranges = &self.network.parameter_ranges()[layer];
        let weights = &self.parameters[ranges.weights.clone()];
        let mut units = Vec::new();
        affine(inputs, weights, &[], shape, &mut units);
        let bias = &self.parameters[ranges.bias.clone()];
        kernels::axpy(1.0, bias, &mut units[2 * count..]);
        if layer + 1 == self.network.layers().len() {
            return kernels::norm(&units[..2]);
        }

        // Cut the polygon wherever a unit switches on.
        let line = |unit: usize| [units[unit], units[count + unit], units[2 * count + unit]];
        let mut pieces = vec![polygon];
        for unit in 0..count {
            for piece in 0..pieces.len() {
                let other = cut(&mut pieces[piece], line(unit));
                pieces.extend(other);
            }
        }

        // This layer is affine on each piece, with the activation pattern of the piece's centre.
        let mut outputs = units.clone();
        let mut largest = 0.0_f64;
        for piece in pieces {
            let sum = |axis: usize| piece.iter().map(|corner| corner[axis]).sum::<f64>();
            let centre = [0, 1].map(|axis| sum(axis) / piece.len() as f64);
            for unit in 0..count {
                let is_on = evaluate_line(line(unit), centre) > 0.0;
                for position in [unit, count + unit, 2 * count + unit] {
                    outputs[position] = if is_on { units[position] } else { 0.0 };
                }
            }
            largest = largest.max(self.largest_from(layer + 1, &outputs, piece));
        }
        largest
    }
}

fn evaluate_line([x, y, constant]: [f64; 3], point: [f64; 2]) -> f64 {
    x * point[0] + y * point[1] + constant
}

/// Splits a convex polygon along a line that crosses it. Keeps one part and returns the other.
fn cut(polygon: &mut Vec<[f64; 2]>, line: [f64; 3]) -> Option<Vec<[f64; 2]>> {
    let mut is_above = false;
    let mut is_below = false;
    for corner in &*polygon {
        let value = evaluate_line(line, *corner);
        is_above |= value > ON_THE_LINE;
        is_below |= value < -ON_THE_LINE;
    }
    if !(is_above && is_below) {
        return None;
    }

    let sides = [1.0, -1.0];
    let mut parts = sides.map(|_| Vec::with_capacity(polygon.len() + 1));
    for (position, corner) in polygon.iter().enumerate() {
        let next = polygon[(position + 1) % polygon.len()];
        let values = [evaluate_line(line, *corner), evaluate_line(line, next)];
        for (part, sign) in parts.iter_mut().zip(sides) {
            if sign * values[0] >= -ON_THE_LINE {
                part.push(*corner);
            }
        }

        let is_between = values.iter().all(|value| value.abs() > ON_THE_LINE);
        if is_between && values[0] * values[1] < 0.0 {
            let fraction = values[0] / (values[0] - values[1]);
            let crossing = [0, 1].map(|axis| corner[axis] + fraction * (next[axis] - corner[axis]));
            for part in &mut parts {
                part.push(crossing);
            }
        }
    }

    let [kept, other] = parts;
    *polygon = kept;
    Some(other)
}
