//! The plain form of SGD with a fixed learning rate beside a decaying one, on separable data.
//!
//! To add a method, write a function like [`decaying`] and list it in [`METHODS`]. Then run
//! `just reproduce sgd-max-margin/demo --set method=constant,NAME`.

use faer::{Col, Mat, RowRef};
use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::elementary::softplus;
use harness_numerics::random::standard_normal;
use serde::{Deserialize, Deserializer, de};

use crate::method::{Dataset, plain};
use crate::problems::sampler::{Order, Sampler};

/// A function that returns the indices of the next epoch's samples.
type DrawEpoch<'a> = &'a mut dyn FnMut() -> Vec<usize>;
/// A method takes the features, the labels and a number of epochs, and returns the weights.
type Method = fn(&Demo, &Mat<f64>, &Col<f64>, u64, DrawEpoch<'_>) -> Col<f64>;

const METHODS: &[(&str, Method)] = &[("constant", constant), ("decaying", decaying)];

const SAMPLES: usize = 64;
/// Each class is moved this far from the separating hyperplane.
const GAP: f64 = 0.25;

fn constant(demo: &Demo, x: &Mat<f64>, y: &Col<f64>, epochs: u64, draw: DrawEpoch<'_>) -> Col<f64> {
    plain::train(x, y, *demo.learning_rate, demo.batch.size(), epochs, draw)
}

/// Divides the learning rate by √t in epoch t.
fn decaying(demo: &Demo, x: &Mat<f64>, y: &Col<f64>, epochs: u64, draw: DrawEpoch<'_>) -> Col<f64> {
    let derivative = |margin: f64| -1.0 / (1.0 + libm::exp(margin));
    (1..=epochs).fold(Col::zeros(x.ncols()), |w, t| {
        let eta = *demo.learning_rate / (t as f64).sqrt();
        plain::train_epoch(x, y, derivative, eta, demo.batch.size(), &draw(), w)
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
    #[serde(deserialize_with = "by_name")]
    method: Method,
    learning_rate: Positive,
    batch: BoundedInt<1, { SAMPLES as u64 }>,
    sampling: Sampling,
    dimension: BoundedInt<2, 64>,
}

impl Experiment for Demo {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        // The features are Gaussian, and the label is the sign of the first.
        let (d, rng) = (self.dimension.size(), &mut cell.stream("instance")?);
        let mut x = Mat::from_fn(SAMPLES, d, |_, _| standard_normal(rng));
        let y = x.col(0).map(|first| first.signum());
        let mut first = x.col_mut(0);
        first += GAP * &y;
        let max_margin = max_margin(&x, &y).ok_or_else(|| CellError::Bug("no separator".into()))?;
        let order = match self.sampling {
            Sampling::WithReplacement => Order::WithReplacement,
            Sampling::Reshuffled => Order::Reshuffled,
        };

        // A method returns only its final weights, so each checkpoint repeats the same run.
        for &epochs in cell.checkpoints() {
            let mut sampler =
                Sampler::new(order, SAMPLES, self.batch.size(), cell.stream("order")?);
            let mut draw = || sampler.next_epoch().iter().map(|&i| i as usize).collect();
            let w = (self.method)(self, &x, &y, epochs, &mut draw);
            if !w.norm_l2().is_finite() {
                return Ok(Outcome::Diverged { step: epochs });
            }
            let margins = y.as_diagonal() * (&x * &w);
            let loss = margins.map(|margin| softplus(-margin)).sum() / SAMPLES as f64;
            let margin = margins.min().unwrap_or(f64::NAN) / w.norm_l2() / max_margin;
            cell.at(epochs, &[("loss", loss), ("margin", margin)])?;
        }
        Ok(Outcome::Done)
    }
}

/// Returns the margin of the hard-margin support vector machine.
fn max_margin(x: &Mat<f64>, y: &Col<f64>) -> Option<f64> {
    let inputs: Vec<f64> = x.row_iter().flat_map(RowRef::iter).copied().collect();
    let labels: Vec<bool> = y.iter().map(|y| *y > 0.0).collect();
    let data = Dataset::new(&inputs, &labels).ok()?;
    Some(data.margin(&data.max_margin_weights().ok()?))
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
