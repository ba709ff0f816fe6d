//! Deep `ReLU` networks on a few samples, each layer a stage of the pipeline.
#![expect(
    clippy::inline_always,
    reason = "compiled for wider vectors by `DeepNet`"
)]

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::below;
use rand::Rng;
use serde::Deserialize;

use crate::noise::fill_normal;
use crate::pprs::{Momentum, Objective, Pprs, sign, sweep_ticks};

/// Layers, and so stages.
const DEPTH: usize = 20;
const INPUTS: usize = 8;
const WIDTH: usize = 16;

/// Weights, inputs × outputs. Of the first layer only eight rows matter, of the last one a column.
type Layer = [[f32; WIDTH]; WIDTH];

/// What a layer gives for five samples: as many sums as fit into vector registers.
type Batch = [[f32; WIDTH]; 5];

/// The mean absolute error of a network, given its weights, on random samples with labels ±1.
#[derive(Clone, Debug)]
pub struct DeepNet {
    /// Inputs and labels. Zeros fill the last batch, and change nothing.
    batches: Vec<(Batch, [f32; 5])>,
    samples: f32,
    /// What every layer received for the last batch.
    received: Box<[Batch; DEPTH]>,
    /// Room for a layer's transpose.
    transposed: Box<Layer>,
}

impl DeepNet {
    /// With random samples, and its first weights.
    pub fn draw(samples: usize, rng: &mut impl Rng) -> (Self, Vec<f32>) {
        let batches = samples.div_ceil(5);
        let (mut inputs, mut labels) = (vec![Batch::default(); batches], vec![[0.0; 5]; batches]);
        let rows = inputs.as_flattened_mut().iter_mut();
        for (input, label) in rows.zip(labels.as_flattened_mut()).take(samples) {
            fill_normal(rng, &mut input[..INPUTS]);
            *label = [-1.0, 1.0][below(rng, 2) as usize];
        }
        let mut weights = vec![0.0; DEPTH * WIDTH * WIDTH];
        fill_normal(rng, &mut weights);
        for (place, weight) in weights.iter_mut().enumerate() {
            *weight *= match place / (WIDTH * WIDTH) {
                0 => 0.5,
                19 => 0.25,
                _ => 0.125_f32.sqrt(),
            };
        }
        let (batches, samples) = (inputs.into_iter().zip(labels).collect(), samples as f32);
        let net = Self {
            batches,
            samples,
            received: Box::default(),
            transposed: Box::default(),
        };
        (net, weights)
    }

    /// The loss with these weights.
    pub fn loss(&self, point: &[f32]) -> f64 {
        let (mut sum, mut received) = (0.0, [Batch::default(); DEPTH]);
        vectorised_call(
            #[inline(always)]
            || {
                for (inputs, labels) in &self.batches {
                    let errors = forward(layers(point), inputs, labels, &mut received);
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
                    let errors = forward(layers(point), inputs, labels, &mut self.received);
                    let mut slopes = Batch::default();
                    for (slopes, error) in slopes.iter_mut().zip(errors) {
                        slopes[0] = weight / self.samples * sign(error);
                    }
                    for place in (0..DEPTH).rev() {
                        let received = &self.received[place];
                        add_gradient(received, &slopes, &mut gradients[place]);
                        if place > 0 {
                            transpose(&layers(point)[place], &mut self.transposed);
                            let sums = product(&slopes, &self.transposed);
                            let units = sums.as_flattened().iter().zip(received.as_flattened());
                            for (slope, (sum, x)) in slopes.as_flattened_mut().iter_mut().zip(units)
                            {
                                *slope = if *x > 0.0 { *sum } else { 0.0 };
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

/// The outputs less the labels; what every layer receives is left in `received`.
#[inline(always)]
fn forward(
    layers: &[Layer],
    inputs: &Batch,
    labels: &[f32; 5],
    received: &mut [Batch; DEPTH],
) -> [f32; 5] {
    received[0] = *inputs;
    for place in 1..DEPTH {
        let sums = product(&received[place - 1], &layers[place - 1]);
        for (x, sum) in received[place]
            .as_flattened_mut()
            .iter_mut()
            .zip(sums.as_flattened())
        {
            *x = if *sum < 0.0 { 0.0 } else { *sum };
        }
    }
    let outputs = product(&received[DEPTH - 1], &layers[DEPTH - 1]);
    std::array::from_fn(|sample| outputs[sample][0] - labels[sample])
}

/// Adds a layer's gradient, given the slopes of what it gives.
#[inline(always)]
fn add_gradient(received: &Batch, slopes: &Batch, gradient: &mut Layer) {
    for (place, row) in gradient.iter_mut().enumerate() {
        let mut sums = *row;
        for (received, slopes) in received.iter().zip(slopes) {
            for (sum, slope) in sums.iter_mut().zip(slopes) {
                *sum += received[place] * slope;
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
    for (place, weights) in layer.iter().enumerate() {
        for (sums, row) in sums.iter_mut().zip(rows) {
            for (sum, weight) in sums.iter_mut().zip(weights) {
                *sum += row[place] * weight;
            }
        }
    }
    sums
}

/// How small is the loss after a budget of ticks, with the best step size of a grid?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Training {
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

impl Training {
    /// K (0 without noise), and μ.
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

impl Experiment for Training {
    fn validate(&self) -> Result<(), AxisError> {
        if self.sweeps() >= 10 {
            return Ok(());
        }
        let message = format!("{} is too short for ten sweeps", *self.budget);
        Err(AxisError::invalid("budget", message))
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (mut net, start) = DeepNet::draw(self.samples.size(), &mut cell.stream("instance")?);
        let (copies, momentum) = self.copies_and_momentum();
        let sweeps = self.sweeps();
        let last = sweeps / 10;
        // Without momentum the best step sizes are larger.
        let shift = usize::from(momentum <= 0.0);
        let step_sizes = &[0.0003, 0.001, 0.003, 0.01, 0.03, 0.1][shift..shift + 5];
        let new = |step_size| Pprs::new(&start, step_size, 0.003, Momentum::Constant(momentum));
        let mut runs: Vec<_> = step_sizes.iter().map(|it| (new(*it), 0.0)).collect();
        let mut rng = cell.stream("noise")?;
        let mut noise = vec![0.0; copies as usize * start.len()];
        for sweep in 0..sweeps {
            cell.check_stop()?;
            fill_normal(&mut rng, &mut noise);
            for (run, loss) in &mut runs {
                run.step(&mut net, &noise);
                if sweep >= sweeps - last {
                    *loss += net.loss(run.point()) / last as f64;
                }
            }
        }
        let losses = runs.iter().map(|(run, loss)| {
            let bounded = run.point().iter().all(|weight| weight.abs() <= 1e4);
            if bounded { *loss } else { f64::INFINITY }
        });
        cell.scalar("loss", losses.fold(f64::INFINITY, f64::min))?;
        Ok(Outcome::Done)
    }
}
