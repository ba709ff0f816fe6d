//! The plain form of LPI-GD beside exact gradients, each with and without acceleration, on ridge
//! regression with one input.
//!
//! To add a method, write a function like [`exact`] and list it in [`METHODS`]. Then run
//! `just reproduce lpi-gd/demo --set method=interpolated,NAME`.

use faer::linalg::solvers::Solve;
use faer::{Col, Mat, RowRef};
use harness_cell::ranges::{BoundedInt, Within};
use harness_cell::{CellContext, CellResult, Choices, Experiment, Outcome};
use harness_numerics::random::uniform;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::method::accelerations::{catalyst, similar_triangles};
use crate::method::plain;

/// A closure that estimates the mean of [`gradient`] over the samples. It owns the method's state.
type Estimate<'a> = Box<dyn FnMut(&Col<f64>) -> Col<f64> + 'a>;
/// A method takes the settings, the samples and a random stream of its own. It returns its estimate,
/// and the number of oracle calls in one evaluation.
type Method = for<'a> fn(&Demo, &'a Mat<f64>, ChaCha8Rng) -> (Estimate<'a>, usize);

const METHODS: &[(&str, Method)] = &[
    ("interpolated", interpolated),
    // The baseline.
    ("exact", exact),
];

const PARAMETERS: usize = 10;
/// The degree q of the local polynomials.
const DEGREE: usize = 3;
/// The distance that the samples keep from the ends of [0, 1], as the interpolation requires.
const BORDER: f64 = 0.1;
/// The error at which `calls-to-accuracy` is counted.
const ACCURACY: f64 = 1e-6;
const POWER_ITERATIONS: usize = 200;

/// Calls the oracle only at the nodes of a grid, and interpolates to the samples.
fn interpolated<'a>(demo: &Demo, samples: &'a Mat<f64>, _rng: ChaCha8Rng) -> (Estimate<'a>, usize) {
    let weights = plain::grid_weights(samples, demo.grid.size(), DEGREE);
    let estimate = move |z: &Col<f64>| plain::interpolated_gradient(&weights, gradient, z);
    (Box::new(estimate), demo.grid.size())
}

/// Counts one oracle call for each sample. The closed form gives the same mean in less time.
fn exact<'a>(_demo: &Demo, samples: &'a Mat<f64>, _rng: ChaCha8Rng) -> (Estimate<'a>, usize) {
    let (h, b) = normal_equations(samples);
    (Box::new(move |z| &h * z - &b), samples.nrows())
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Acceleration {
    None,
    Nesterov,
    SimilarTriangles,
    Catalyst,
}

impl Acceleration {
    /// Returns θ after each evaluation of `g`, the gradient of an L-smooth, μ-strongly convex loss.
    fn iterates<'a>(
        self,
        g: impl FnMut(&Col<f64>) -> Col<f64> + 'a,
        l: f64,
        mu: f64,
    ) -> Box<dyn Iterator<Item = Col<f64>> + 'a> {
        match self {
            Self::None => Box::new(plain::iterates(g, PARAMETERS, l, 0.0)),
            Self::Nesterov => {
                let beta = plain::momentum(l / mu);
                Box::new(plain::iterates(g, PARAMETERS, l, beta))
            }
            Self::SimilarTriangles => Box::new(similar_triangles(g, PARAMETERS, [l, mu])),
            Self::Catalyst => {
                let kappa = (l - 2.0 * mu).max(mu);
                Box::new(catalyst(g, PARAMETERS, [l, mu], kappa, None))
            }
        }
    }
}

/// The axes of `demo.toml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Demo {
    #[serde(deserialize_with = "Demo::by_name")]
    method: Method,
    condition: Within<2, 1_000_000>,
    grid: BoundedInt<5, 1000>,
    acceleration: Acceleration,
    samples: BoundedInt<2, 1_000_000>,
}

impl Choices<Method> for Demo {
    const CHOICES: &[(&str, Method)] = METHODS;
}

impl Experiment for Demo {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let rng = &mut cell.stream("points")?;
        let n = self.samples.size();
        let samples = Mat::from_fn(n, 1, |_, _| uniform(rng, BORDER, 1.0 - BORDER));

        // H is nearly singular, so the ridge penalty μ sets the condition number L/μ.
        let (h, b) = normal_equations(&samples);
        let mu = largest_eigenvalue(&h) / (*self.condition - 1.0);
        let l = mu * *self.condition;
        let hessian = h + mu * Mat::<f64>::identity(PARAMETERS, PARAMETERS);
        let minimiser = hessian.partial_piv_lu().solve(b);

        let method_rng = cell.substream("points", "method")?;
        let (mut estimate, calls_per_step) = (self.method)(self, &samples, method_rng);
        let iterates = self.acceleration.iterates(|z| estimate(z) + mu * z, l, mu);

        let mut calls_to_accuracy = f64::INFINITY;
        for (step, theta) in (1..=cell.last_step()).zip(iterates) {
            cell.check_stop()?;
            let offset = theta - &minimiser;
            let error: f64 = 0.5 * (offset.transpose() * (&hessian * &offset));
            if !error.is_finite() {
                return Ok(Outcome::Diverged { step });
            }

            let calls = step as f64 * calls_per_step as f64;
            // Momentum can overshoot, so the accuracy counts only once the method stays there.
            if error > ACCURACY {
                calls_to_accuracy = f64::INFINITY;
            } else {
                calls_to_accuracy = calls_to_accuracy.min(calls);
            }
            if cell.checkpoints().contains(&step) {
                cell.at(step, &[("error", error), ("calls", calls)])?;
            }
        }

        cell.scalar("calls-to-accuracy", calls_to_accuracy)?;
        Ok(Outcome::Done)
    }
}

/// Returns feature j of the input x.
fn feature(x: f64, j: usize) -> f64 {
    libm::cos(j as f64 * (0.5 * x + 1.0))
}

/// Returns the value to predict for the input x.
fn target(x: f64) -> f64 {
    libm::sin(6.0 * x)
}

/// Returns the gradient of half the squared error at one sample: one oracle call.
fn gradient(x: RowRef<'_, f64>, theta: &Col<f64>) -> Col<f64> {
    let features = Col::from_fn(PARAMETERS, |j| feature(x[0], j));
    (features.transpose() * theta - target(x[0])) * features
}

/// Returns H and b such that the mean gradient over the samples is Hθ − b.
fn normal_equations(samples: &Mat<f64>) -> (Mat<f64>, Col<f64>) {
    let x = samples.col(0);
    let n = samples.nrows();
    let features = Mat::from_fn(n, PARAMETERS, |i, j| feature(x[i], j));
    let targets = Col::from_fn(n, |i| target(x[i]));
    let h = features.transpose() * &features / n as f64;
    let b = features.transpose() * targets / n as f64;
    (h, b)
}

/// Returns the largest eigenvalue of a positive semidefinite matrix, by power iteration.
fn largest_eigenvalue(h: &Mat<f64>) -> f64 {
    let mut v = Col::<f64>::ones(h.ncols());
    for _ in 0..POWER_ITERATIONS {
        v = h * &v / v.norm_l2();
    }
    v.norm_l2()
}
