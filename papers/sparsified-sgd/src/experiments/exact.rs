//! The largest stable step size, with exact gradients.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::kernels::norm;
use harness_numerics::random;
use serde::Deserialize;

use crate::fast::cluster::{Cluster, Streams};
use crate::fast::compressors::Method;
use crate::problems::gradients::{Clipped, scale};
use crate::problems::quadratics::Quadratic;

/// Measures the stable step sizes and the iteration count for one density, on a quadratic with a
/// single node.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Exact {
    dimension: BoundedInt<2, 10_000>,
    /// The ratio n/K. At least one entry is sent.
    sparsity: BoundedInt<1, 10_000>,
    method: Method,
    /// A value of α n/K at which the method should converge.
    reaching: Positive,
    /// A value of α n/K at which the method should diverge.
    growing: Positive,
    /// The clipping threshold of the clipped run, relative to ‖x₀‖.
    clipping: Positive,
}

impl Exact {
    /// Returns the steps until ‖v‖ ≤ 1e-3‖x₀‖ (infinite if never), and the largest ‖v‖/‖x₀‖ in the
    /// second half of `max_steps` steps (infinite once it exceeds 1e4). Clipped runs do not stop at
    /// convergence. Here v is the iterate and x₀ its initial value.
    fn run_descent(
        &self,
        step_size: f64,
        clipping: f64,
        max_steps: f64,
        cell: &CellContext<'_>,
    ) -> Result<(f64, f64), CellError> {
        cell.check_stop()?;
        let mut rng = cell.stream("start")?;
        let curvatures = (0..*self.dimension).map(|_| random::uniform(&mut rng, 0.3, 1.0));
        let mut curvatures: Vec<f64> = curvatures.collect();
        let largest = curvatures.iter().copied().fold(0.0, f64::max);
        scale(1.0 / largest, &mut curvatures);
        let normals = (0..*self.dimension).map(|_| random::standard_normal(&mut rng));
        let start: Vec<f64> = normals.collect();
        let initial_norm = norm(&start);
        let mut model = Clipped::new(Quadratic(curvatures), clipping * initial_norm);
        let kept = (self.dimension.size() / self.sparsity.size()).max(1);
        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let mut cluster = Cluster::new(start, &[Vec::new()], self.method, kept, streams)?;
        cluster.batch = 0; // full batch
        let mut late_max_ratio = 0.0_f64;
        while (cluster.steps as f64) < max_steps {
            cluster.step(&mut model, step_size);
            let ratio = norm(&cluster.parameters) / initial_norm;
            if ratio <= 1e-3 && clipping.is_infinite() {
                return Ok((cluster.steps as f64, late_max_ratio));
            }
            if ratio >= 1e4 || ratio.is_nan() {
                return Ok((f64::INFINITY, f64::INFINITY));
            }
            if cluster.steps as f64 > 0.5 * max_steps {
                late_max_ratio = late_max_ratio.max(ratio);
            }
        }
        Ok((f64::INFINITY, late_max_ratio))
    }
}

impl Experiment for Exact {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sparsity = *self.sparsity as f64;
        let max_steps = 400.0 * sparsity;
        let unclipped =
            |step_size, max_steps| self.run_descent(step_size, f64::INFINITY, max_steps, cell);
        let (reached, _) = unclipped(*self.reaching / sparsity, max_steps)?;
        // Near the stability limit, divergence takes longer to show than convergence.
        let (_, grown) = unclipped(*self.growing / sparsity, 10.0 * max_steps)?;
        let (_, clipped) =
            self.run_descent(*self.growing / sparsity, *self.clipping, max_steps, cell)?;
        let mut limit = 0.5 / sparsity;
        while unclipped(limit, max_steps)?.0.is_finite() {
            limit *= libm::pow(2.0, 0.25);
        }
        // Try the smallest step size first; the best count so far caps the later runs.
        let mut min_steps = max_steps;
        for half_power in (-1..=14).rev() {
            let step_size = libm::pow(2.0, -0.5 * f64::from(half_power));
            min_steps = min_steps.min(unclipped(step_size, min_steps)?.0);
        }
        cell.scalars(&[
            ("reached", f64::from(u8::from(reached.is_finite()))),
            ("grown", f64::from(u8::from(grown.is_infinite()))),
            // The first step size on a geometric grid that fails to converge.
            ("limit", limit),
            ("fewest-steps", min_steps),
            ("clipped-norm", clipped),
        ])?;
        Ok(Outcome::Done)
    }
}
