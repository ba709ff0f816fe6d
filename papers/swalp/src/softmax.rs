//! Softmax regression on images in fixed point, with the settings of Appendix H.
//!
//! A run takes millions of steps, so one loop updates, rounds and sums the weights in single
//! precision. The tests compare it with [`Rounder`](crate::rounding::Rounder) in double precision.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::hint::black_box;
use std::ops::Range;

use harness_cell::Dataset;
use harness_numerics::elementary::exp;
use harness_numerics::kernels::{prefetch, widest_call};
use harness_numerics::order::nan_first;
use harness_numerics::random::shuffle;
use kit_layers::lanes::{Buffer, LANES, Lanes, ZERO, total};
use kit_vision::Images;
use rand_chacha::ChaCha8Rng;

use crate::rounding::{Grid, Number, Rounding};
use crate::words::Words;

/// The step size α.
const STEP_SIZE: f32 = 0.01;
/// The weight λ of the penalty ½λ‖w‖², which omits the biases.
const PENALTY: f32 = 1e-4;
/// The number of iterates that are summed in single precision, which is exact up to 17 bits.
const PARTIAL_SUM: u64 = 256;

/// A classification task. A model has one row of weights per class, whose last input is the bias.
#[derive(Debug)]
pub(crate) struct Task<'a> {
    data: &'a Dataset,
    classes: usize,
    pub(crate) training: Range<usize>,
    pub(crate) test: Range<usize>,
}

impl<'a> Task<'a> {
    /// Splits the images, or returns why the dataset is unsuitable.
    pub(crate) fn of(data: &'a Dataset) -> Result<Self, String> {
        let [training, _] = Images::of(data)?.split();
        Ok(Self {
            data,
            classes: training.classes(),
            training: 0..training.rows(),
            test: training.rows()..data.rows,
        })
    }

    /// Returns a row with one value for the pixels and another for the bias, padded with zeros.
    fn row(&self, pixel: f32, bias: f32) -> Buffer {
        let pixels = self.data.columns - 1;
        let mut row = Buffer::new((pixels + 1).div_ceil(LANES));
        row.as_flattened_mut()[..pixels].fill(pixel);
        row.as_flattened_mut()[pixels] = bias;
        row
    }

    /// Copies an image's pixels into `x`, and returns its class.
    #[inline(always)]
    fn load(&self, image: usize, x: &mut [Lanes]) -> usize {
        let pixels = self.data.features(image);
        for (x, pixel) in x.as_flattened_mut().iter_mut().zip(pixels) {
            *x = *pixel as f32;
        }
        self.data.label(image) as usize
    }

    /// Returns the mean classification error of some models, in per cent.
    pub(crate) fn error(&self, models: &[Buffer], images: Range<usize>) -> f64 {
        let (mut x, mut scores) = (self.row(0.0, 1.0), vec![0.0; self.classes]);
        let mut mistakes = 0_u64;
        widest_call(
            #[inline(always)]
            || {
                for image in images.clone() {
                    let class = self.load(image, &mut x);
                    for model in models {
                        logits(model, &x, &mut scores);
                        let best =
                            (0..self.classes).max_by(|a, b| nan_first(&scores[*a], &scores[*b]));
                        mistakes += u64::from(best != Some(class));
                    }
                }
            },
        );
        100.0 * mistakes as f64 / (images.len() * models.len()) as f64
    }

    /// Returns the norm of the objective's gradient at each model.
    pub(crate) fn gradient_norms(&self, models: &[Buffer]) -> Vec<f64> {
        let (mut x, mut residuals) = (self.row(0.0, 1.0), vec![0.0; self.classes]);
        let mut sums = vec![Buffer::new(self.classes * x.len()); models.len()];
        widest_call(
            #[inline(always)]
            || {
                for image in self.training.clone() {
                    let class = self.load(image, &mut x);
                    for (model, sum) in models.iter().zip(&mut sums) {
                        softmax_residuals(model, &x, class, &mut residuals);
                        for (row, residual) in sum.chunks_exact_mut(x.len()).zip(&residuals) {
                            for (sum, x) in row.as_flattened_mut().iter_mut().zip(x.as_flattened())
                            {
                                *sum += *residual as f32 * x;
                            }
                        }
                    }
                }
            },
        );

        let penalties = self.row(PENALTY, 0.0);
        let norm =
            |(model, sum): (&Buffer, &Buffer)| {
                let entries = model.as_flattened().iter().zip(sum.as_flattened());
                let gradient = entries.zip(penalties.as_flattened().iter().cycle()).map(
                    |((w, sum), penalty)| f64::from(sum / self.training.len() as f32 + penalty * w),
                );
                gradient.map(|g| g * g).sum::<f64>().sqrt()
            };
        models.iter().zip(&sums).map(norm).collect()
    }
}

#[inline(always)]
fn logits(model: &[Lanes], x: &[Lanes], out: &mut [f64]) {
    for (out, row) in out.iter_mut().zip(model.chunks_exact(x.len())) {
        let mut sums = ZERO;
        for (w, x) in row.iter().zip(x) {
            for lane in 0..LANES {
                sums[lane] += w[lane] * x[lane];
            }
        }
        // Without the barrier, the compiler splits the loop's vectors to suit the pairwise sum.
        *out = f64::from(total(black_box(sums)));
    }
}

/// Computes the predicted probabilities minus the one-hot class.
#[inline(always)]
fn softmax_residuals(model: &[Lanes], x: &[Lanes], class: usize, out: &mut [f64]) {
    logits(model, x, out);
    let largest = out.iter().copied().fold(f64::NEG_INFINITY, f64::max);
    for value in out.iter_mut() {
        *value = exp(*value - largest);
    }
    let sum: f64 = out.iter().sum();
    for value in out.iter_mut() {
        *value /= sum;
    }
    out[class] -= 1.0;
}

/// The training images, in a new random order in each epoch.
#[derive(Debug)]
struct Epochs {
    images: Vec<usize>,
    position: usize,
    rng: ChaCha8Rng,
}

impl Epochs {
    /// Returns the next image.
    fn draw(&mut self) -> usize {
        if self.position == 0 {
            shuffle(&mut self.rng, &mut self.images);
        }
        let image = self.images[self.position];
        self.position = (self.position + 1) % self.images.len();
        image
    }
}

/// SGD from zero on single images, and the sum of its iterates.
#[derive(Debug)]
pub(crate) struct Trainer<'a> {
    task: &'a Task<'a>,
    grid: Grid,
    rounding: Rounding,
    order: Epochs,
    next_image: usize,
    words: Words,
    /// The iterate.
    pub(crate) weights: Buffer,
    sum: Vec<f64>,
    count: u64,
}

impl<'a> Trainer<'a> {
    /// Creates a run whose weights are in [−2, 2), with at most 15 fractional bits.
    pub(crate) fn new(
        task: &'a Task<'a>,
        fractional_bits: u32,
        rounding: Rounding,
        order: ChaCha8Rng,
        mut rng: ChaCha8Rng,
    ) -> Self {
        let length = task.classes * task.row(0.0, 0.0).len();
        let mut order = Epochs {
            images: task.training.clone().collect(),
            position: 0,
            rng: order,
        };
        Self {
            task,
            grid: Grid::word(1.0 / f64::from(1 << fractional_bits), fractional_bits + 2),
            rounding,
            next_image: order.draw(),
            order,
            words: Words::new(&mut rng),
            weights: Buffer::new(length),
            sum: vec![0.0; length * LANES],
            count: 1,
        }
    }

    /// Ends the warm-up. As in Algorithm 1, the current iterate is the first of the average.
    pub(crate) fn start_averaging(&mut self) {
        self.sum = self
            .weights
            .as_flattened()
            .iter()
            .map(|w| f64::from(*w))
            .collect();
        self.count = 1;
    }

    /// Returns the average of the iterates.
    pub(crate) fn average(&self) -> Buffer {
        let mut average = self.weights.clone();
        for (w, sum) in average.as_flattened_mut().iter_mut().zip(&self.sum) {
            *w = (sum / self.count as f64) as f32;
        }
        average
    }

    /// Takes more steps.
    pub(crate) fn run(&mut self, steps: u64) {
        let (spacing, limit) = (self.grid.spacing as f32, self.grid.limit as f32);
        // Q(w + change) = w + Q(change) for w on the grid. The latter keeps tiny changes accurate.
        let rounded = move |w: f32, change: f32, u: f32| {
            let w = w + spacing * (change * spacing.inverse_power() - u).ceil();
            let w = if w < -limit { -limit } else { w };
            if w > limit - spacing {
                limit - spacing
            } else {
                w
            }
        };

        for done in (0..steps).step_by(PARTIAL_SUM as usize) {
            let steps = PARTIAL_SUM.min(steps - done);
            widest_call(
                #[inline(always)]
                || match self.rounding {
                    Rounding::Stochastic => self.steps(steps, rounded),
                    Rounding::Nearest => self.steps(steps, |w, change, _| rounded(w, change, 0.5)),
                    Rounding::None => self.steps(steps, |w, change, _| w + change),
                },
            );
        }
    }

    /// Takes a few steps. `update` gets a weight, its change and a uniform random number.
    #[inline(always)]
    fn steps(&mut self, steps: u64, update: impl Fn(f32, f32, f32) -> f32) {
        let task = self.task;
        let (mut x, decay) = (task.row(0.0, 1.0), task.row(STEP_SIZE * PENALTY, 0.0));
        let mut residuals = vec![0.0; task.classes];
        let mut partial = Buffer::new(self.weights.len());
        let width = x.len() * LANES;
        let no_words = vec![0; task.classes * width];

        for _ in 0..steps {
            let class = task.load(self.next_image, &mut x);
            self.next_image = self.order.draw();
            prefetch(task.data.row(self.next_image));
            softmax_residuals(&self.weights, &x, class, &mut residuals);

            let words = match self.rounding {
                Rounding::Stochastic => self.words.take(no_words.len()),
                Rounding::Nearest | Rounding::None => &no_words,
            };
            let (weights, sums) = (self.weights.as_flattened_mut(), partial.as_flattened_mut());
            let (x, decay) = (&x.as_flattened()[..width], &decay.as_flattened()[..width]);
            for (class, residual) in residuals.iter().enumerate() {
                let step = STEP_SIZE * *residual as f32;
                let w = &mut weights[class * width..][..width];
                let sum = &mut sums[class * width..][..width];
                let words = &words[class * width..][..width];
                for i in 0..width {
                    w[i] = update(w[i], -step * x[i] - decay[i] * w[i], f32::unit(words[i]));
                    sum[i] += w[i];
                }
            }
        }

        for (sum, partial) in self.sum.iter_mut().zip(partial.as_flattened()) {
            *sum += f64::from(*partial);
        }
        self.count += steps;
    }
}
