//! The plain form of SGD with a fixed learning rate beside a decaying one, on separable data.
//!
//! To add a method, write a function like [`decaying`] and list it in [`METHODS`]. Then run
//! `just reproduce sgd-max-margin/demo --set method=constant,NAME`.

use faer::{Col, Mat, RowRef};
use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellError, CellResult, Choices, Experiment, Outcome};
use harness_numerics::elementary::softplus;
use harness_numerics::random::standard_normal;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::method::Dataset;
use crate::method::plain::{logistic_derivative, train_epoch};
use crate::problems::sampler::{Order, Sampler};

/// A closure that takes the features, the labels, the indices of one epoch's samples and the weights,
/// and returns the new weights. It owns the method's state.
type Epoch<'a> = Box<dyn FnMut(&Mat<f64>, &Col<f64>, &[usize], Col<f64>) -> Col<f64> + 'a>;
/// A method takes the settings and a random stream of its own, and returns its epoch.
type Method = fn(&Demo, ChaCha8Rng) -> Epoch<'_>;

const METHODS: &[(&str, Method)] = &[
    ("constant", constant),
    // The baseline.
    ("decaying", decaying),
];

const SAMPLES: usize = 64;
/// Each class is moved this far from the separating hyperplane.
const GAP: f64 = 0.25;

/// Keeps the learning rate fixed, as the paper does.
fn constant(demo: &Demo, _rng: ChaCha8Rng) -> Epoch<'_> {
    let eta = *demo.learning_rate;
    Box::new(move |x, y, order, w| {
        train_epoch(x, y, logistic_derivative, eta, demo.batch.size(), order, w)
    })
}

/// Divides the learning rate by √t in epoch t.
fn decaying(demo: &Demo, _rng: ChaCha8Rng) -> Epoch<'_> {
    let mut t: f64 = 0.0;
    Box::new(move |x, y, order, w| {
        t += 1.0;
        let eta = *demo.learning_rate / t.sqrt();
        train_epoch(x, y, logistic_derivative, eta, demo.batch.size(), order, w)
    })
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Sampling {
    WithReplacement,
    Reshuffled,
}

/// The axes of `demo.toml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Demo {
    #[serde(deserialize_with = "Demo::by_name")]
    method: Method,
    learning_rate: Positive,
    batch: BoundedInt<1, { SAMPLES as u64 }>,
    sampling: Sampling,
    dimension: BoundedInt<2, 64>,
}

impl Choices<Method> for Demo {
    const CHOICES: &[(&str, Method)] = METHODS;
}

impl Experiment for Demo {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (x, y) = separable_data(self.dimension.size(), &mut cell.stream("instance")?);
        let max_margin = max_margin(&x, &y).ok_or_else(|| CellError::Bug("no separator".into()))?;
        let order = match self.sampling {
            Sampling::WithReplacement => Order::WithReplacement,
            Sampling::Reshuffled => Order::Reshuffled,
        };
        let mut sampler = Sampler::new(order, SAMPLES, self.batch.size(), cell.stream("order")?);

        // The method's stream is separate, so that all methods see the same batches.
        let own_stream = cell.substream("order", "method")?;
        let mut run_epoch = cell.timed(|| (self.method)(self, own_stream));
        let mut w = Col::<f64>::zeros(x.ncols());
        for epoch in 1..=cell.last_step() {
            cell.check_stop()?;
            let indices: Vec<usize> = sampler.next_epoch().iter().map(|&i| i as usize).collect();
            w = cell.timed(|| run_epoch(&x, &y, &indices, w));
            if !w.norm_l2().is_finite() {
                return Ok(Outcome::Diverged { step: epoch });
            }

            if cell.checkpoints().contains(&epoch) {
                let margins = y.as_diagonal() * (&x * &w);
                let loss = margins.map(|margin| softplus(-margin)).sum() / SAMPLES as f64;
                let margin = margins.min().unwrap_or(f64::NAN) / w.norm_l2();
                cell.at(epoch, &[("margin", margin / max_margin), ("loss", loss)])?;
            }
        }
        Ok(Outcome::Done)
    }
}

/// Returns Gaussian features and their labels. A label is the sign of the first feature.
fn separable_data(dimension: usize, rng: &mut ChaCha8Rng) -> (Mat<f64>, Col<f64>) {
    let mut x = Mat::from_fn(SAMPLES, dimension, |_, _| standard_normal(rng));
    let y = x.col(0).map(|first| first.signum());
    for i in 0..SAMPLES {
        x[(i, 0)] += GAP * y[i];
    }
    (x, y)
}

/// Returns the margin of the hard-margin support vector machine.
fn max_margin(x: &Mat<f64>, y: &Col<f64>) -> Option<f64> {
    let inputs: Vec<f64> = x.row_iter().flat_map(RowRef::iter).copied().collect();
    let labels: Vec<bool> = y.iter().map(|y| *y > 0.0).collect();
    let data = Dataset::new(&inputs, &labels).ok()?;
    Some(data.margin(&data.max_margin_weights().ok()?))
}
