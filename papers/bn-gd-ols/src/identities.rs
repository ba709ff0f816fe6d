//! Self-tests of the method's invariances and of the spectrum of H*.

use harness_cell::ranges::Positive;
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use libm::pow;
use serde::Deserialize;

use crate::descent::{Normalised, Plain, Product, Run, Step};
use crate::experiments::{Dimension, Method, check_condition};
use crate::problem::Problem;

/// Checks identities that hold by construction.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Identities {
    dimension: Dimension,
    condition: Positive,
    /// The exponent p in the learning rate cᵖε for the start cw₀. The identity needs p = 2.
    scaling_power: Positive,
    /// The method whose |w| is tracked: `Normalised` or `Product`.
    method: Method,
    /// Whether to use the projected matrix H* rather than H.
    projected: bool,
    /// A multiplier for gradient descent's learning rates. The identities need 1.
    rate_factor: Positive,
}

impl Identities {
    /// Returns the factor by which gradient descent shrinks the error in the last of `steps` steps.
    fn plain_contraction(&self, problem: &Problem, rate: f64, steps: u64) -> f64 {
        let mut run = Run::new(Plain::new(problem, *self.rate_factor * rate));
        run.until(0.0, steps - 1);
        let before = run.excess;
        run.until(0.0, steps);
        (run.excess / before).sqrt()
    }
}

impl Experiment for Identities {
    fn validate(&self) -> Result<(), AxisError> {
        check_condition(self.condition)?;
        self.method
            .require_one_of(&[Method::Normalised, Method::Product])
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut rng = cell.stream("problem")?;
        let problem = Problem::dense(self.dimension.size(), *self.condition, &mut rng);

        let scaling = |factor: f64| {
            [0.1, 1.0].map(|rate| scaling_gap(&problem, rate, factor, *self.scaling_power))
        };
        let gaps = [1e-3, 10.0, 1e4].map(scaling);
        let exact = scaling(1024.0);
        let [trace, condition] = operator_statistics(&problem, self.projected);

        // Gradient descent runs at its optimal learning rate, and 5 % above its stability limit.
        let optimal_rate = 2.0 / (problem.eigenvalues[0] + problem.largest());
        let expected = (problem.condition() - 1.0) / (problem.condition() + 1.0);
        let plain_gap =
            (self.plain_contraction(&problem, optimal_rate, 3000) / expected - 1.0).abs();
        let plain_growth = self.plain_contraction(&problem, 1.05 * 2.0 / problem.largest(), 200);

        cell.scalars(&[
            ("scaling-gap", largest(gaps.as_flattened())),
            ("exact-scaling-gap", largest(&exact)),
            ("norm-fall", max_norm_decrease(&problem, self.method)),
            ("trace-gap", trace),
            ("condition-ratio", condition),
            ("plain-rate-gap", plain_gap),
            ("plain-growth", plain_growth),
        ])?;
        Ok(Outcome::Done)
    }
}

fn largest(values: &[f64]) -> f64 {
    values.iter().copied().fold(0.0, f64::max)
}

/// Returns the largest relative change in scale and excess loss over 100 steps, when w₀ is
/// multiplied by c and ε by a power of c.
fn scaling_gap(problem: &Problem, normalised: f64, factor: f64, power: f64) -> f64 {
    let rate = problem.rate(normalised);
    let mut one = Normalised::new(problem, 1.0, rate, 1.0);
    let other = problem.clone().start_times(factor);
    let mut other = Normalised::new(&other, 1.0, rate * pow(factor, power), 1.0);

    let mut gap = 0.0_f64;
    for _ in 0..100 {
        let (excess, scaled) = (one.step(), other.step());
        gap = gap.max((scaled / excess - 1.0).abs());
        gap = gap.max((other.scale / one.scale - 1.0).abs());
    }
    gap
}

/// Returns the largest relative decrease of |w| in one step.
fn max_norm_decrease(problem: &Problem, method: Method) -> f64 {
    fn decreases<S: Step>(mut method: S, norm: fn(&S) -> f64) -> f64 {
        let mut decrease = f64::NEG_INFINITY;
        let mut before = norm(&method).sqrt();
        for _ in 0..500 {
            method.step();
            let after = norm(&method).sqrt();
            decrease = decrease.max(1.0 - after / before);
            before = after;
        }
        decrease
    }

    let decreases = [0.1, 1.0, 10.0].map(|rate| {
        if method == Method::Product {
            let rate = 2.0 * rate / problem.largest();
            return decreases(Product::new(problem, rate), Product::squared_norm);
        }
        let method = Normalised::new(problem, 1.0, problem.rate(rate), 1.0);
        decreases(method, Normalised::squared_norm)
    });
    decreases.into_iter().fold(f64::NEG_INFINITY, f64::max)
}

/// Returns two statistics of H* (or of H, if not `projected`): the relative gap between its
/// eigenvalue sum and the trace of H*, and its condition number divided by that of H.
fn operator_statistics(problem: &Problem, projected: bool) -> [f64; 2] {
    let removed: f64 = problem
        .eigenvalues
        .iter()
        .zip(&problem.target)
        .map(|(l, u)| (l * u) * (l * u))
        .sum();
    let weight = problem.product(&problem.target, &problem.target);
    let trace = problem.eigenvalues.iter().sum::<f64>() - removed / weight;

    let count = problem.eigenvalues.len() - 1;
    let values: Vec<f64> = if projected {
        (0..count)
            .map(|index| problem.projected_eigenvalue(index))
            .collect()
    } else {
        problem.eigenvalues.clone()
    };
    let condition = values[values.len() - 1] / values[0];
    [
        (values.iter().sum::<f64>() / trace - 1.0).abs(),
        condition / problem.condition(),
    ]
}
