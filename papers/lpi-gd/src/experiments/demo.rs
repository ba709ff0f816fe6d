//! The plain form of LPI-GD beside exact gradients, on ridge regression with one input.
//!
//! To add a method, write a function like [`exact`] and list it in [`METHODS`]. Then run
//! `just reproduce lpi-gd/demo --set method=interpolated,NAME`.

use std::cell::RefCell;

use faer::linalg::solvers::Solve;
use faer::{Col, Mat, RowRef};
use harness_cell::ranges::{BoundedInt, Within};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::random::uniform;
use serde::{Deserialize, Deserializer, de};

use crate::method::accelerations::{catalyst, similar_triangles, to_vec};
use crate::method::plain;

/// An estimate of the mean of [`gradient`] over the samples.
type Estimate = Box<dyn Fn(&Col<f64>) -> Col<f64>>;
/// A method takes the samples. It returns its estimate, and the oracle calls of one evaluation.
type Method = fn(&Demo, &Mat<f64>) -> (Estimate, usize);

const METHODS: &[(&str, Method)] = &[("interpolated", interpolated), ("exact", exact)];

/// The number of parameters.
const P: usize = 10;
/// The degree q of the local polynomials.
const DEGREE: usize = 3;
/// The error at which `calls-to-accuracy` is counted.
const ACCURACY: f64 = 1e-6;

fn interpolated(demo: &Demo, samples: &Mat<f64>) -> (Estimate, usize) {
    let weights = plain::grid_weights(samples, demo.grid.size(), DEGREE);
    let estimate = move |z: &Col<f64>| plain::interpolated_gradient(&weights, gradient, z);
    (Box::new(estimate), demo.grid.size())
}

fn exact(_: &Demo, samples: &Mat<f64>) -> (Estimate, usize) {
    let (h, b) = normal_equations(samples);
    (Box::new(move |z| &h * z - &b), samples.nrows())
}

/// Returns the features of an input x, and its target.
fn example(x: f64) -> (Col<f64>, f64) {
    let features = Col::from_fn(P, |j| libm::cos(j as f64 * (0.5 * x + 1.0)));
    (features, libm::sin(6.0 * x))
}

/// Returns the gradient of half the squared error at one sample: one oracle call.
fn gradient(x: RowRef<'_, f64>, theta: &Col<f64>) -> Col<f64> {
    let (features, target) = example(x[0]);
    (features.transpose() * theta - target) * features
}

/// Returns H and b such that the mean gradient over the samples is Hθ − b.
fn normal_equations(samples: &Mat<f64>) -> (Mat<f64>, Col<f64>) {
    let examples: Vec<_> = samples.col(0).iter().map(|&x| example(x)).collect();
    let features = Mat::from_fn(examples.len(), P, |i, j| examples[i].0[j]);
    let targets = Col::from_fn(examples.len(), |i| examples[i].1);
    let mean = features.transpose() / examples.len() as f64;
    (&mean * &features, &mean * targets)
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Acceleration {
    None,
    Nesterov,
    SimilarTriangles,
    Catalyst,
}

/// The axes of `demo.toml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Demo {
    #[serde(deserialize_with = "by_name")]
    method: Method,
    condition: Within<2, 1_000_000>,
    grid: BoundedInt<5, 1000>,
    acceleration: Acceleration,
    samples: BoundedInt<2, 1_000_000>,
}

impl Demo {
    /// Evaluates `g` `steps` times. Every method gets the same acceleration.
    fn descend(&self, g: impl Fn(&Col<f64>) -> Col<f64>, [l, mu]: [f64; 2], steps: u64) {
        let beta = (self.condition.sqrt() - 1.0) / (self.condition.sqrt() + 1.0);
        let kappa = (l - 2.0 * mu).max(mu);
        let on_slice = |z: &[f64]| to_vec(&g(&z.iter().copied().collect()));
        match self.acceleration {
            Acceleration::None => drop(plain::minimise(&g, P, l, 0.0, steps)),
            Acceleration::Nesterov => drop(plain::minimise(&g, P, l, beta, steps)),
            Acceleration::SimilarTriangles => drop(similar_triangles(on_slice, P, [l, mu], steps)),
            Acceleration::Catalyst => drop(catalyst(on_slice, P, [l, mu], (kappa, None), steps)),
        }
    }
}

impl Experiment for Demo {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let rng = &mut cell.stream("points")?;
        let samples = Mat::from_fn(self.samples.size(), 1, |_, _| uniform(rng, 0.1, 0.9));
        let (estimate, calls) = (self.method)(self, &samples);

        // H is nearly singular, so the ridge penalty μ sets the condition number L/μ. Power
        // iteration finds H's largest eigenvalue.
        let (h, b) = normal_equations(&samples);
        let top = (0..200).fold(Col::<f64>::ones(P), |v, _| &h * &v / v.norm_l2());
        let mu = top.norm_l2() / (*self.condition - 1.0);
        let hessian = h + mu * Mat::<f64>::identity(P, P);
        let minimiser = hessian.partial_piv_lu().solve(b);

        // `errors[t]` is the error at the point where the method stands after t evaluations.
        let errors = RefCell::new(Vec::new());
        let g = |z: &Col<f64>| {
            let offset = z - &minimiser;
            let error = 0.5 * (offset.transpose() * (&hessian * &offset));
            errors.borrow_mut().push(error);
            estimate(z) + mu * z
        };
        self.descend(g, [mu * *self.condition, mu], cell.last_step() + 1);
        let errors: Vec<f64> = errors.into_inner();

        // A method has reached the accuracy once it stays there.
        let accurate = errors.iter().rev().take_while(|error| **error <= ACCURACY);
        let needed = match accurate.count() {
            0 => f64::INFINITY,
            count => ((errors.len() - count) * calls) as f64,
        };
        cell.scalar("calls-to-accuracy", needed)?;
        for &step in cell.checkpoints() {
            let (error, calls) = (errors[step as usize], step as f64 * calls as f64);
            if !error.is_finite() {
                return Ok(Outcome::Diverged { step });
            }
            cell.at(step, &[("error", error), ("calls", calls)])?;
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
