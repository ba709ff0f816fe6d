//! Deep ReLU networks on a few samples, with one layer per pipeline stage.
#![expect(
    clippy::inline_always,
    reason = "compiled for wider vectors by `DeepNet`"
)]

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::uniform_below;
use rand::Rng;
use serde::Deserialize;

use crate::noise::fill_normal;
use crate::pprs::{Momentum, Objective, Pprs, sweep_ticks};
use crate::subgradients::sign;

/// The number of layers, and hence of stages.
const DEPTH: usize = 20;
const INPUTS: usize = 8;
const WIDTH: usize = 16;
/// The smoothing radius γ.
const RADIUS: f32 = 0.003;
/// A run has diverged if a weight is larger than this.
const MAX_WEIGHT: f32 = 1e4;
/// The step sizes, of which each method tries five consecutive ones.
const STEP_SIZES: [f32; 6] = [0.0003, 0.001, 0.003, 0.01, 0.03, 0.1];

/// A layer's weights, of shape inputs × outputs. The first layer uses only eight rows, and the last
/// only one column.
type Layer = [[f32; WIDTH]; WIDTH];

/// A layer's activations on five samples, which is as many as fit in the vector registers.
type Batch = [[f32; WIDTH]; 5];

/// The mean absolute error of a network on random samples with labels ±1, as a function of its
/// weights.
#[derive(Clone, Debug)]
pub struct DeepNet {
    /// The inputs and labels. The last batch is padded with zeros, which have no effect.
    batches: Vec<(Batch, [f32; 5])>,
    samples: f32,
    /// Each layer's inputs for the last batch.
    layer_inputs: Box<[Batch; DEPTH]>,
    /// A buffer for a layer's transpose.
    transposed: Box<Layer>,
}

impl DeepNet {
    /// Draws the samples, and returns the objective with initial weights.
    pub fn draw(samples: usize, rng: &mut impl Rng) -> (Self, Vec<f32>) {
        let batches = samples.div_ceil(5);
        let mut inputs = vec![Batch::default(); batches];
        let mut labels = vec![[0.0; 5]; batches];
        let rows = inputs.as_flattened_mut().iter_mut();
        for (input, label) in rows.zip(labels.as_flattened_mut()).take(samples) {
            fill_normal(rng, &mut input[..INPUTS]);
            *label = [-1.0, 1.0][uniform_below(rng, 2) as usize];
        }

        // The variance is 2/fan-in, or 1/fan-in in the last layer.
        let mut weights = vec![0.0; DEPTH * WIDTH * WIDTH];
        fill_normal(rng, &mut weights);
        for (index, weight) in weights.iter_mut().enumerate() {
            *weight *= match index / (WIDTH * WIDTH) {
                0 => 0.5,
                layer if layer == DEPTH - 1 => 0.25,
                _ => 0.125_f32.sqrt(),
            };
        }

        let net = Self {
            batches: inputs.into_iter().zip(labels).collect(),
            samples: samples as f32,
            layer_inputs: Box::default(),
            transposed: Box::default(),
        };
        (net, weights)
    }

    /// Returns the loss at the given weights.
    pub fn loss(&self, point: &[f32]) -> f64 {
        let mut sum = 0.0;
        let mut layer_inputs = [Batch::default(); DEPTH];
        vectorised_call(
            #[inline(always)]
            || {
                for (inputs, labels) in &self.batches {
                    let errors = forward(layers(point), inputs, labels, &mut layer_inputs);
                    sum += errors.iter().map(|error| error.abs()).sum::<f32>();
                }
            },
        );
        f64::from(sum / self.samples)
    }
}

impl Objective<f32> for DeepNet {
    fn add_subgradient(&mut self, point: &[f32], weight: f32, sum: &mut [f32]) {
        let (gradients, _) = sum.as_chunks_mut().0.as_chunks_mut();
        vectorised_call(
            #[inline(always)]
            || {
                for (inputs, labels) in &self.batches {
                    let errors = forward(layers(point), inputs, labels, &mut self.layer_inputs);
                    let mut upstream = Batch::default();
                    for (upstream, error) in upstream.iter_mut().zip(errors) {
                        upstream[0] = weight / self.samples * sign(error);
                    }

                    for index in (0..DEPTH).rev() {
                        let layer_inputs = &self.layer_inputs[index];
                        add_gradient(layer_inputs, &upstream, &mut gradients[index]);
                        if index > 0 {
                            transpose(&layers(point)[index], &mut self.transposed);
                            let sums = product(&upstream, &self.transposed);
                            let units = sums.as_flattened().iter().zip(layer_inputs.as_flattened());
                            for (derivative, (sum, x)) in
                                upstream.as_flattened_mut().iter_mut().zip(units)
                            {
                                *derivative = if *x > 0.0 { *sum } else { 0.0 };
                            }
                        }
                    }
                }
            },
        );
    }
}

fn layers(point: &[f32]) -> &[Layer] {
    point.as_chunks().0.as_chunks().0
}

/// Returns the outputs minus the labels, and stores each layer's inputs in `layer_inputs`.
#[inline(always)]
fn forward(
    layers: &[Layer],
    inputs: &Batch,
    labels: &[f32; 5],
    layer_inputs: &mut [Batch; DEPTH],
) -> [f32; 5] {
    layer_inputs[0] = *inputs;
    for index in 1..DEPTH {
        let sums = product(&layer_inputs[index - 1], &layers[index - 1]);
        for (x, sum) in layer_inputs[index]
            .as_flattened_mut()
            .iter_mut()
            .zip(sums.as_flattened())
        {
            *x = if *sum < 0.0 { 0.0 } else { *sum };
        }
    }

    let outputs = product(&layer_inputs[DEPTH - 1], &layers[DEPTH - 1]);
    std::array::from_fn(|sample| outputs[sample][0] - labels[sample])
}

/// Accumulates a layer's weight gradient, given the gradient with respect to its outputs.
#[inline(always)]
fn add_gradient(layer_inputs: &Batch, upstream: &Batch, gradient: &mut Layer) {
    for (index, row) in gradient.iter_mut().enumerate() {
        let mut sums = *row;
        for (layer_inputs, upstream) in layer_inputs.iter().zip(upstream) {
            for (sum, derivative) in sums.iter_mut().zip(upstream) {
                *sum += layer_inputs[index] * derivative;
            }
        }
        *row = sums;
    }
}

#[inline(always)]
fn transpose(layer: &Layer, transposed: &mut Layer) {
    for (row, weights) in layer.iter().enumerate() {
        for (column, weight) in weights.iter().enumerate() {
            transposed[column][row] = *weight;
        }
    }
}

#[inline(always)]
fn product(rows: &Batch, layer: &Layer) -> Batch {
    let mut sums = Batch::default();
    for (index, weights) in layer.iter().enumerate() {
        for (sums, row) in sums.iter_mut().zip(rows) {
            for (sum, weight) in sums.iter_mut().zip(weights) {
                *sum += row[index] * weight;
            }
        }
    }
    sums
}

/// Measures the loss after a budget of ticks, with the best step size from a grid.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct LossAtBudget {
    samples: BoundedInt<1, 10_000>,
    budget: BoundedInt<1, 1_000_000_000>,
    method: Method,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    GradientDescent,
    Nag,
    Pprs,
}

impl LossAtBudget {
    /// Returns K (0 without noise) and the momentum μ.
    const fn copies_and_momentum(&self) -> (u64, f64) {
        match self.method {
            Method::GradientDescent => (0, 0.0),
            Method::Nag => (0, 0.9),
            Method::Pprs => (4, 0.9),
        }
    }

    fn sweeps(&self) -> u64 {
        let copies = self.copies_and_momentum().0.max(1);
        *self.budget / sweep_ticks(*self.samples * copies, DEPTH as u64)
    }
}

impl Experiment for LossAtBudget {
    fn validate(&self) -> Result<(), AxisError> {
        if self.sweeps() >= 10 {
            return Ok(());
        }
        let message = format!(
            "{} is too short for ten sweeps; raise `budget` or lower `samples`",
            *self.budget
        );
        Err(AxisError::invalid("budget", message))
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (mut net, start) = DeepNet::draw(self.samples.size(), &mut cell.stream("instance")?);
        let (copies, momentum) = self.copies_and_momentum();
        let sweeps = self.sweeps();
        let averaged_sweeps = sweeps / 10;

        // Without momentum the best step sizes are larger.
        let end = STEP_SIZES.len() - usize::from(momentum > 0.0);
        let mut runs: Vec<_> = STEP_SIZES[end - 5..end]
            .iter()
            .map(|&step_size| {
                let run = Pprs::new(&start, step_size, RADIUS, Momentum::Constant(momentum));
                (run, 0.0)
            })
            .collect();

        let mut rng = cell.stream("noise")?;
        let mut noise = vec![0.0; copies as usize * start.len()];
        for sweep in 0..sweeps {
            cell.check_stop()?;
            fill_normal(&mut rng, &mut noise);
            for (run, loss) in &mut runs {
                run.step(&mut net, &noise);
                if sweep >= sweeps - averaged_sweeps {
                    *loss += net.loss(run.point()) / averaged_sweeps as f64;
                }
            }
        }

        let losses = runs.iter().map(|(run, loss)| {
            let bounded = run.point().iter().all(|weight| weight.abs() <= MAX_WEIGHT);
            if bounded { *loss } else { f64::INFINITY }
        });
        cell.scalar("loss", losses.fold(f64::INFINITY, f64::min))?;
        Ok(Outcome::Done)
    }
}
