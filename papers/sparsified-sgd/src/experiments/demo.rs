//! The plain form of top-k SGD beside dense SGD, on softmax regression of handwritten digits.
//!
//! To add a compressor, write a function like [`top_k`]; for any other method, one like [`dense`].
//! List it in [`METHODS`], and run `just reproduce sparsified-sgd/demo --set method=top-k,NAME`.

use faer::{Col, Mat};
use harness_cell::ranges::{BoundedInt, Fraction, Positive};
use harness_cell::{CellContext, CellResult, Choices, Experiment, Outcome};
use harness_numerics::random::{shuffle, uniform_below};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::method::plain;

/// The function `g(p, v)`, which returns a mini-batch gradient of node p.
type Gradient<'a> = &'a mut dyn FnMut(usize, &Col<f64>) -> Col<f64>;
/// A closure that updates the parameters once, and returns the mean number of bits that a node sent.
/// It owns the method's state.
type Step<'a> = Box<dyn FnMut(&mut Col<f64>, Gradient<'_>) -> usize + 'a>;
/// A method takes the settings and a random stream of its own, and returns its step.
type Method = fn(&Demo, ChaCha8Rng) -> Step<'_>;

const METHODS: &[(&str, Method)] = &[
    ("top-k", top_k),
    ("top-k-signs", top_k_signs),
    // The baseline.
    ("dense", dense),
];

const PIXELS: usize = 64;
const MAX_INTENSITY: f64 = 16.0;
/// The pixels, and a constant 1 for the bias.
const INPUTS: usize = PIXELS + 1;
const CLASSES: usize = 10;
const PARAMETERS: usize = INPUTS * CLASSES;
const BATCH_SIZE: usize = 8;
const BITS_PER_VALUE: usize = 32;
const BITS_PER_INDEX: usize = PARAMETERS.next_power_of_two().ilog2() as usize;

/// Sends the k entries of largest absolute value.
fn top_k(demo: &Demo, _rng: ChaCha8Rng) -> Step<'_> {
    sparse_sgd(demo, |a, k| {
        let bits = k * (BITS_PER_VALUE + BITS_PER_INDEX);
        (plain::keep_top_k(a, k), bits)
    })
}

/// Sends only the signs of those entries, and their mean magnitude.
fn top_k_signs(demo: &Demo, _rng: ChaCha8Rng) -> Step<'_> {
    sparse_sgd(demo, |a, k| {
        let bits = k * (1 + BITS_PER_INDEX) + BITS_PER_VALUE;
        (plain::top_k_signs(a, k), bits)
    })
}

/// Sends the whole gradient.
fn dense(demo: &Demo, _rng: ChaCha8Rng) -> Step<'_> {
    let nodes = demo.nodes.size();
    Box::new(move |v, g| {
        let mut sum = Col::<f64>::zeros(PARAMETERS);
        for p in 0..nodes {
            sum += g(p, v);
        }
        *v -= *demo.step_size / nodes as f64 * sum;
        PARAMETERS * BITS_PER_VALUE
    })
}

/// Returns the paper's step for a compressor. `compress(a, k)` returns the compressed vector,
/// and the number of bits that it takes to send. The density determines k.
fn sparse_sgd<'a>(
    demo: &'a Demo,
    mut compress: impl FnMut(&Col<f64>, usize) -> (Col<f64>, usize) + 'a,
) -> Step<'a> {
    let k = ((*demo.density * PARAMETERS as f64).round() as usize).max(1);
    let mut residuals = vec![Col::zeros(PARAMETERS); demo.nodes.size()];
    Box::new(move |v, g| {
        let mut total_bits = 0;
        let send = |a: &Col<f64>| {
            let (message, bits) = compress(a, k);
            total_bits += bits;
            message
        };
        plain::step(v, &mut residuals, send, *demo.step_size, g);
        if !demo.error_feedback {
            residuals.fill(Col::zeros(PARAMETERS));
        }
        total_bits.div_ceil(residuals.len())
    })
}

/// The axes of `demo.toml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Demo {
    #[serde(deserialize_with = "Demo::by_name")]
    method: Method,
    density: Fraction,
    nodes: BoundedInt<1, 1000>,
    error_feedback: bool,
    step_size: Positive,
}

impl Choices<Method> for Demo {
    const CHOICES: &[(&str, Method)] = METHODS;
}

impl Experiment for Demo {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let data = cell.dataset("digits")?;
        let mut rows: Vec<&[f64]> = (0..data.rows).map(|row| data.row(row)).collect();
        shuffle(&mut cell.stream("split")?, &mut rows);

        let nodes = self.nodes.size();
        let mut rng = cell.stream("batch")?;
        let mut g = |p: usize, v: &Col<f64>| {
            let shard = &rows[p * rows.len() / nodes..(p + 1) * rows.len() / nodes];
            let (_, gradient) = loss_and_gradient(&draw_batch(shard, &mut rng), v);
            gradient
        };

        // The method's stream is separate, so that all methods see the same batches.
        let own_stream = cell.substream("batch", "method")?;
        let mut take_step = cell.timed(|| (self.method)(self, own_stream));
        let mut v = Col::zeros(PARAMETERS);
        let mut bits = 0;
        for step in 1..=cell.last_step() {
            cell.check_stop()?;
            bits += cell.timed(|| take_step(&mut v, &mut g));
            if cell.checkpoints().contains(&step) {
                let (loss, _) = loss_and_gradient(&rows, &v);
                if !loss.is_finite() {
                    return Ok(Outcome::Diverged { step });
                }
                cell.at(step, &[("loss", loss), ("megabits", bits as f64 / 1e6)])?;
            }
        }
        Ok(Outcome::Done)
    }
}

/// Draws a mini-batch of rows with replacement.
fn draw_batch<'a>(rows: &[&'a [f64]], rng: &mut ChaCha8Rng) -> Vec<&'a [f64]> {
    let mut batch = Vec::with_capacity(BATCH_SIZE);
    for _ in 0..BATCH_SIZE {
        let index = uniform_below(rng, rows.len() as u32);
        batch.push(rows[index as usize]);
    }
    batch
}

/// Returns the mean cross-entropy and its gradient. Each row holds the pixels, and then the label.
fn loss_and_gradient(rows: &[&[f64]], v: &Col<f64>) -> (f64, Col<f64>) {
    let count = rows.len() as f64;
    let x = Mat::from_fn(rows.len(), INPUTS, |i, j| {
        if j < PIXELS {
            rows[i][j] / MAX_INTENSITY
        } else {
            1.0
        }
    });
    let weights = Mat::from_fn(INPUTS, CLASSES, |j, class| v[class * INPUTS + j]);
    let scores = &x * weights;

    let mut loss = 0.0;
    // The predicted probabilities minus the one-hot labels.
    let mut errors = Mat::<f64>::zeros(rows.len(), CLASSES);
    for (i, row) in rows.iter().enumerate() {
        let label = row[PIXELS] as usize;
        // Subtracting the largest score prevents overflow.
        let max = scores.row(i).max().unwrap_or(0.0);
        let odds = scores.row(i).map(|score| libm::exp(score - max));
        loss += (libm::log(odds.sum()) + max - scores[(i, label)]) / count;
        errors.row_mut(i).copy_from(&odds / odds.sum());
        errors[(i, label)] -= 1.0;
    }

    let gradient = x.transpose() * errors / count;
    let flattened = Col::from_fn(PARAMETERS, |i| gradient[(i % INPUTS, i / INPUTS)]);
    (loss, flattened)
}
