//! Figures 2 (left) and 4a: the distance from the solution of a linear regression.
//!
//! Appendix G gives the data and the loss, and Section 4.3 the number format. We inferred the start
//! at zero and that there is no warm-up. We fitted the step size, which is not stated, and the number
//! of steps for each plotted iteration.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::kernels::dot;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{standard_normal, uniform};
use serde::Deserialize;

use super::Method;
use crate::descent::{LowPrecision, squared_distance};
use crate::method::Swalp;
use crate::regression::{Regression, SampleDescent};
use crate::rounding::{Grid, Rounder};

/// The paper's 4,096 samples in 256 dimensions have this ratio.
const ROWS_PER_DIMENSION: usize = 16;
/// The gap δ of 6 fractional bits.
const SPACING: f64 = 1.0 / 64.0;

/// Standard normal inputs and label noise, with true weights that are uniform in [−1, 1].
#[derive(Debug, Deserialize)]
pub(crate) struct Data {
    dimension: BoundedInt<1, 1000>,
}

impl Shared for Data {
    const STREAMS: &'static [&'static str] = &["instance"];
    type Made = Regression;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Regression, CellError> {
        let (d, rng) = (self.dimension.size(), &mut setup.stream("instance")?);
        let inputs = normal_vector(rng, 1.0, ROWS_PER_DIMENSION * d * d);
        let truth: Vec<f64> = (0..d).map(|_| uniform(rng, -1.0, 1.0)).collect();
        let targets = inputs
            .chunks_exact(d)
            .map(|x| dot(x, &truth) + standard_normal(rng))
            .collect();
        Regression::solve(inputs, targets)
            .ok_or_else(|| CellError::Bug("the inputs do not have full rank".to_owned()))
    }

    fn bytes(data: &Regression) -> usize {
        size_of_val(data.inputs.as_slice())
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Figure2Left {
    method: Method,
    dimension: BoundedInt<1, 1000>,
    step_size: Positive,
    /// The number of single-sample steps for each plotted iteration, by default 1.
    steps_per_iteration: Option<BoundedInt<1, 1000>>,
}

impl Experiment for Figure2Left {
    fn validate(&self) -> Result<(), AxisError> {
        if *self.step_size * (self.dimension.get() + 2) as f64 >= 1.0 {
            let message = "SGD diverges unless it is below 1/(dimension + 2)";
            return Err(AxisError::invalid("step-size", message));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let data = &*cell.shared::<Data>()?;
        let mut swalp = Swalp::around(LowPrecision {
            descent: SampleDescent {
                data,
                // The paper's loss (w·x − y)² has no factor ½.
                step_size: 2.0 * *self.step_size,
                order: cell.stream("order")?,
            },
            weights: vec![0.0; self.dimension.size()],
            grid: Grid::word(SPACING, 8),
            rounder: Rounder::new(self.method.rounding(), cell.stream("rounding")?),
        });

        // The paper's reference line, E‖Q(w*) − w*‖² for stochastic rounding.
        let fractions = data.minimiser.iter().map(|w| (w / SPACING).fract().abs());
        let rounded = SPACING * SPACING * fractions.map(|p| p * (1.0 - p)).sum::<f64>();

        let steps_per_iteration = self.steps_per_iteration.map_or(1, BoundedInt::get);
        let mut done = 0;
        for &step in cell.checkpoints() {
            cell.check_stop()?;
            swalp.run((step - done) * steps_per_iteration);
            done = step;

            let average = swalp.average().filter(|_| self.method.averages());
            let estimate = average.as_deref().unwrap_or(swalp.weights());
            let distance = squared_distance(estimate, &data.minimiser);
            let metrics = [
                ("distance", distance),
                ("rounded-solution", rounded),
                ("against-rounded", distance / rounded),
            ];
            cell.at(step, &metrics)?;
        }
        Ok(Outcome::Done)
    }
}
