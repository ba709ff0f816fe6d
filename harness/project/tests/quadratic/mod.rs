//! A small paper without datasets: SGD on f(x) = ½ xᵀHx, with gradients Hx + ξ. It uses faer, so its last bits
//! depend on the processor.

use faer::{Col, Mat};
use harness_core::ranges::{BoundedInt, OpenFraction};
use harness_core::{CellContext, CellResult, Experiment, Paper, Runner};
use harness_numerics::random::standard_normal;
use serde::Deserialize;

pub(crate) static PAPER: Paper = Paper {
    slug: "my-paper",
    manifest: include_str!("paper.toml"),
    experiments: &[Runner::of::<Rates>("rates")],
    checks: &[],
};

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Rates {
    dimension: BoundedInt<1, 10_000>,
    step_size: OpenFraction,
    method: Method,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    Last,
    Averaged,
}

struct State {
    last: Col<f64>,
    mean: Col<f64>,
    steps: f64,
}

impl Experiment for Rates {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let dimension = self.dimension.size();
        let mut rng = cell.stream("noise")?;
        let samples = Mat::from_fn(4 * dimension, dimension, |_, _| standard_normal(&mut rng));
        let hessian = samples.transpose() * &samples / samples.nrows() as f64;
        let loss = |x: &Col<f64>| 0.5 * (x.transpose() * (&hessian * x));

        cell.run_steps(
            &mut State {
                last: Col::zeros(dimension),
                mean: Col::zeros(dimension),
                steps: 0.0,
            },
            |state| {
                let gradient = &hessian * &state.last;
                state.steps += 1.0;
                for i in 0..dimension {
                    state.last[i] -= *self.step_size * (gradient[i] + standard_normal(&mut rng));
                    state.mean[i] += (state.last[i] - state.mean[i]) / state.steps;
                }
            },
            |state, _step| match self.method {
                Method::Last => [("loss", loss(&state.last))],
                Method::Averaged => [("loss", loss(&state.mean))],
            },
        )
    }
}
