//! Table 4, drawn in Figures 2 (right) and 4b: the errors of logistic regression on MNIST at each
//! precision.
//!
//! Appendix H gives the settings: 3,000,000 steps, of which the first fifth are warm-up.

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use serde::Deserialize;

use super::Method;
use crate::rounding::Rounding;
use crate::softmax::{Task, Trainer};

/// The paper reports the last iterate, whose error is noisy. Our tests take the mean error of this
/// many, which are spaced by a thousandth of the run and so cover its last epoch.
const LAST_ITERATES: u64 = 20;

type Steps = BoundedInt<100, 1_000_000_000>;

/// The training error and the test error of each estimate.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Errors {
    late_iterates: [f64; 2],
    last_iterate: [f64; 2],
    average: [f64; 2],
}

fn train(
    setup: &Setup<'_, '_>,
    steps: u64,
    bits: u32,
    rounding: Rounding,
) -> Result<Errors, CellError> {
    let task = Task::of(setup.dataset("mnist")?).map_err(CellError::Bug)?;
    let (order, rng) = (setup.stream("order")?, setup.stream("rounding")?);
    let mut trainer = Trainer::new(&task, bits, rounding, order, rng);
    let (warm_up, interval) = (steps / 5, steps.div_ceil(1000));

    trainer.run(warm_up);
    trainer.start_averaging();
    trainer.run(steps - warm_up - LAST_ITERATES * interval);
    let mut iterates = Vec::new();
    for _ in 0..LAST_ITERATES {
        trainer.run(interval);
        iterates.push(trainer.weights.clone());
    }

    let errors = |models| [&task.training, &task.test].map(|rows| task.error(models, rows.clone()));
    let average = [trainer.average()];
    Ok(Errors {
        late_iterates: errors(&iterates[..]),
        last_iterate: errors(&iterates[iterates.len() - 1..]),
        average: errors(&average),
    })
}

/// A run in fixed point.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct FixedPoint {
    steps: Steps,
    fractional_bits: BoundedInt<0, 15>,
}

impl Shared for FixedPoint {
    const STREAMS: &'static [&'static str] = &["order", "rounding"];
    type Made = Errors;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Errors, CellError> {
        let bits = self.fractional_bits.get() as u32;
        train(setup, self.steps.get(), bits, Rounding::Stochastic)
    }

    fn bytes(errors: &Errors) -> usize {
        size_of_val(errors)
    }
}

/// The run in full precision, which all numbers of bits share.
#[derive(Debug, Deserialize)]
pub(crate) struct Float {
    steps: Steps,
}

impl Shared for Float {
    const STREAMS: &'static [&'static str] = &["order", "rounding"];
    type Made = Errors;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Errors, CellError> {
        train(setup, self.steps.get(), 0, Rounding::None)
    }

    fn bytes(errors: &Errors) -> usize {
        size_of_val(errors)
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Table4 {
    method: Method,
}

impl Experiment for Table4 {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["mnist"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        if let Err(reason) = Task::of(cell.dataset("mnist")?) {
            return Ok(Outcome::Skipped { reason });
        }

        let errors = match self.method {
            Method::Sgd | Method::Swa => *cell.shared::<Float>()?,
            Method::LpSgd | Method::Swalp => *cell.shared::<FixedPoint>()?,
        };
        let [late, last] = if self.method.averages() {
            [errors.average; 2]
        } else {
            [errors.late_iterates, errors.last_iterate]
        };
        cell.scalars(&[
            ("training-error", late[0]),
            ("test-error", late[1]),
            ("last-training-error", last[0]),
            ("last-test-error", last[1]),
        ])?;
        Ok(Outcome::Done)
    }
}
