//! A benchmark of solvers for regularised logistic regression.

pub mod problem;
pub mod solvers;
#[cfg(test)]
mod tests;

use faer::{Col, Mat};
use harness_cell::follow::End;
use harness_cell::ranges::Positive;
use harness_cell::setup::{Setup, Shared};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Choices, Dataset, Experiment, Paper, Runner,
};
use kit_tables::{Scaling, View, unit_rows};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::problem::{Oracle, Problem};
use crate::solvers::{Solver, newton};

/// The benchmark's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "my-paper",
    manifest: include_str!("../paper.toml"),
    experiments: &[Runner::with_setup::<Instance, Logistic>("logistic")],
    checks: &[],
};

/// The suboptimality at which a run stops. A step of Newton's method from far below it would end in rounding errors.
const SOLVED: f64 = 1e-8;
/// The error that the reference value f* may have.
const REFERENCE_ERROR: f64 = 1e-13;
/// The most steps of the reference solution, which usually needs about ten.
const REFERENCE_STEPS: usize = 200;
/// The suboptimality above which a run has diverged. It starts below ln 2.
const DIVERGED: f64 = 1e3;

/// One run of a solver. The fields are its axes.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Logistic {
    #[serde(deserialize_with = "Solver::by_name")]
    method: Solver,
    step_size: Option<Positive>,
}

/// The state of a run.
struct Run<'a> {
    oracle: Oracle<'a>,
    x: Col<f64>,
    /// The reason to stop, if the last evaluation found one.
    end: Option<End>,
}

impl Experiment for Logistic {
    fn validate(&self) -> Result<(), AxisError> {
        let problem = match (self.method, self.step_size) {
            (Solver::Tuned(_), None) => "this method needs a step size",
            (Solver::Untuned(_), Some(_)) => "this method takes no step size",
            _ => return Ok(()),
        };
        Err(AxisError::invalid("step-size", problem))
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = cell.shared::<Instance>()?;
        let Solved { problem, minimum } = &*instance;
        let mut run = Run {
            oracle: Oracle::new(problem, cell.stream("order")?),
            x: Col::zeros(problem.examples.nrows()),
            end: None,
        };

        // `--time` counts this set-up and the steps, but neither the reference solution nor the evaluation.
        let step_size = self.step_size.map(|alpha| *alpha);
        let mut step = cell
            .timed(|| self.method.start(&mut run.oracle, step_size))
            .expect("`validate` has checked the step size");

        cell.run_steps(
            &mut run,
            |run| {
                if run.end.is_none() {
                    step(&mut run.oracle, &mut run.x);
                }
                run.end
            },
            |run, _step| {
                let gap = problem.value(&run.x) - minimum;
                run.end = match gap {
                    ..=SOLVED => Some(End::Converged),
                    ..DIVERGED => None,
                    _ => Some(End::Diverged),
                };
                [("suboptimality", gap), ("passes", run.oracle.passes())]
            },
        )
    }
}

/// The axes of the problem, which all solvers share.
#[derive(Debug, Deserialize)]
struct Instance {
    data: Data,
    lambda: Positive,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Data {
    BreastCancer,
    Digits,
}

impl Data {
    const fn name(self) -> &'static str {
        match self {
            Self::BreastCancer => "breast-cancer",
            Self::Digits => "digits",
        }
    }
}

/// A problem with its minimum f*.
struct Solved {
    problem: Problem,
    minimum: f64,
}

impl Shared for Instance {
    const STREAMS: &'static [&'static str] = &[];
    type Made = Solved;

    fn datasets(&self) -> Vec<&'static str> {
        vec![self.data.name()]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Solved, CellError> {
        let problem = Problem {
            examples: signed_examples(setup.dataset(self.data.name())?),
            lambda: *self.lambda,
        };
        let minimum = minimum(&problem).ok_or_else(|| {
            CellError::Bug("the reference solution did not converge; raise `lambda`".to_owned())
        })?;
        Ok(Solved { problem, minimum })
    }

    fn bytes(solved: &Solved) -> usize {
        let (d, n) = solved.problem.examples.shape();
        d * n * size_of::<f64>()
    }
}

/// Returns the standardised examples, with a constant feature, as columns of unit norm. Those with an
/// even label are negated.
fn signed_examples(dataset: &Dataset) -> Mat<f64> {
    let view = View {
        positive: 1.0,
        negative: None,
        scaling: Scaling::Standardised,
        bias: true,
    };
    let mut task = view.of(dataset);
    let d = task.width;
    unit_rows(&mut task.inputs, d);

    let sign = |i| {
        if dataset.label(i) as i64 % 2 == 0 {
            -1.0
        } else {
            1.0
        }
    };
    Mat::from_fn(d, dataset.rows, |j, i| sign(i) * task.inputs[i * d + j])
}

/// Runs Newton's method until the bound f(x) − f* ≤ ‖∇f(x)‖²/2λ certifies its value.
fn minimum(problem: &Problem) -> Option<f64> {
    // Newton's method draws no random numbers.
    let f = &mut Oracle::new(problem, ChaCha8Rng::seed_from_u64(0));
    let (mut x, mut g) = (Col::zeros(f.d), Col::zeros(f.d));
    let mut step = newton(f);
    for _ in 0..REFERENCE_STEPS {
        let value = f.value_and_gradient(&x, &mut g);
        if g.squared_norm_l2() <= 2.0 * f.lambda * REFERENCE_ERROR {
            return Some(value);
        }
        step(f, &mut x);
    }
    None
}
