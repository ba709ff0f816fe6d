//! A problem on which top-k without error feedback diverges.

use harness_cell::ranges::Positive;
use harness_cell::{CellContext, CellResult, Experiment};
use harness_numerics::kernels::norm;
use serde::Deserialize;

use crate::extremes::max_or_nan;
use crate::fast::cluster::{Cluster, Streams};
use crate::fast::compressors::Method;
use crate::problems::quadratics::Counterexample;

/// Runs top-1 on the [`Counterexample`] from (1, 1, 1).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Divergence {
    method: Method,
    step_size: Positive,
}

impl Experiment for Divergence {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let parts = [vec![0], vec![1], vec![2]];
        let mut cluster = Cluster::new(vec![1.0; 3], &parts, self.method, 1, streams)?;
        cluster.batch = 0; // full batch

        // The closed form of every coordinate without error feedback.
        let exact = |step| libm::pow(1.0 + 11.0 * *self.step_size / 6.0, step as f64);
        let mut deviation = 0.0_f64;
        cell.run_steps(
            &mut cluster,
            |cluster| {
                cluster.step(&mut Counterexample, *self.step_size);
                let expected = exact(cluster.steps);
                for entry in &cluster.parameters {
                    deviation = max_or_nan(deviation, (entry - expected).abs() / expected);
                }
            },
            |cluster, step| {
                let expected = exact(step) * 3.0_f64.sqrt();
                [
                    ("norm", norm(&cluster.parameters)),
                    ("exact-norm", expected),
                ]
            },
        )?;

        cell.scalar("deviation", deviation)?;
        Ok(cluster.outcome())
    }
}
