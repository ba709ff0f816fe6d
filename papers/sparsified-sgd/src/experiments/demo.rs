//! The plain form of top-k SGD beside dense SGD, on softmax regression of handwritten digits.
//!
//! To add a method, write a function like [`dense`] and list it in [`METHODS`]. Then run
//! `just reproduce sparsified-sgd/demo --set method=top-k,NAME`.

use faer::{Col, Mat, MatRef};
use harness_cell::ranges::{BoundedInt, Fraction, Positive};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::random::{shuffle, uniform_below};
use serde::{Deserialize, Deserializer, de};

use crate::method::plain;

/// The function `g(p, v)`, which returns a mini-batch gradient of node p.
type Gradient<'a> = &'a mut dyn FnMut(usize, &Col<f64>) -> Col<f64>;
/// A method takes a number of steps from 0. It returns the parameters and the bits of one message.
type Method = fn(&Demo, Gradient<'_>, usize) -> (Col<f64>, usize);

const METHODS: &[(&str, Method)] = &[("top-k", top_k), ("dense", dense)];

/// The number of parameters: a weight for each of 64 pixels and a bias, for each of 10 classes.
const N: usize = 65 * 10;
/// The number of rows in a node's mini-batch.
const BATCH: usize = 8;

fn top_k(demo: &Demo, g: Gradient<'_>, steps: usize) -> (Col<f64>, usize) {
    let k = ((*demo.density * N as f64).round() as usize).max(1);
    // A gradient that is cut to k entries beforehand leaves no residual to feed back.
    let g = |p: usize, v: &Col<f64>| match g(p, v) {
        gradient if demo.error_feedback => gradient,
        gradient => plain::keep_top_k(&gradient, k),
    };
    let alpha = |_| *demo.step_size;
    let v = plain::train(Col::zeros(N), demo.nodes.size(), k, steps, alpha, g);
    // An entry has a 32-bit value and a 10-bit index.
    (v, k * (32 + 10))
}

fn dense(demo: &Demo, g: Gradient<'_>, steps: usize) -> (Col<f64>, usize) {
    let (nodes, mut v) = (demo.nodes.size(), Col::<f64>::zeros(N));
    for _ in 0..steps {
        let sum = (0..nodes).fold(Col::<f64>::zeros(N), |sum, p| sum + g(p, &v));
        v -= *demo.step_size / nodes as f64 * sum;
    }
    (v, N * 32)
}

/// Returns the mean cross-entropy and its gradient, for rows of 64 pixels and a label.
fn loss_and_gradient(rows: &[&[f64]], v: &Col<f64>) -> (f64, Col<f64>) {
    let input = |i: usize, j: usize| if j < 64 { rows[i][j] / 16.0 } else { 1.0 };
    let (x, count) = (Mat::from_fn(rows.len(), 65, input), rows.len() as f64);
    let v: Vec<f64> = v.iter().copied().collect();
    let (mut scores, mut loss) = (&x * MatRef::from_column_major_slice(&v, 65, 10), 0.0);
    for (mut scores, row) in scores.row_iter_mut().zip(rows) {
        let (label, max) = (row[64] as usize, scores.max().unwrap_or(0.0));
        let odds = scores.map(|score| libm::exp(score - max));
        loss += (libm::log(odds.sum()) + max - scores[label]) / count;
        // The row becomes the loss's gradient with respect to the scores.
        scores.copy_from(&odds / odds.sum());
        scores[label] -= 1.0;
    }
    let gradient = x.transpose() * scores / count;
    (loss, Col::from_fn(N, |i| gradient[(i % 65, i / 65)]))
}

/// The axes of `demo.toml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Demo {
    #[serde(deserialize_with = "by_name")]
    method: Method,
    density: Fraction,
    nodes: BoundedInt<1, 1000>,
    error_feedback: bool,
    step_size: Positive,
}

impl Experiment for Demo {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (data, nodes) = (cell.dataset("digits")?, self.nodes.size());
        let mut rows: Vec<&[f64]> = (0..data.rows).map(|row| data.row(row)).collect();
        shuffle(&mut cell.stream("split")?, &mut rows);

        // A method returns only its final parameters, so each checkpoint repeats the same run.
        for &steps in cell.checkpoints() {
            let mut rng = cell.stream("batch")?;
            let mut g = |p: usize, v: &Col<f64>| {
                let own = &rows[p * rows.len() / nodes..(p + 1) * rows.len() / nodes];
                let draw = |()| own[uniform_below(&mut rng, own.len() as u32) as usize];
                loss_and_gradient(&[(); BATCH].map(draw), v).1
            };
            let (v, bits) = (self.method)(self, &mut g, steps as usize);
            let (loss, _) = loss_and_gradient(&rows, &v);
            if !loss.is_finite() {
                return Ok(Outcome::Diverged { step: steps });
            }
            let megabits = bits as f64 * steps as f64 / 1e6;
            cell.at(steps, &[("loss", loss), ("megabits", megabits)])?;
        }
        Ok(Outcome::Done)
    }
}

/// Looks up the value of the axis `method` in [`METHODS`].
fn by_name<'de, D: Deserializer<'de>>(value: D) -> Result<Method, D::Error> {
    let name = String::deserialize(value)?;
    let (names, functions): (Vec<&str>, Vec<Method>) = METHODS.iter().copied().unzip();
    match names.iter().position(|known| *known == name) {
        Some(index) => Ok(functions[index]),
        None => Err(de::Error::unknown_variant(&name, names.leak())),
    }
}
