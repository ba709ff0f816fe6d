//! The baseline on the hard instances: subgradient descent with the best of several step-size schedules.

use harness_cell::{CellContext, CellError};
use kit_optimisers::StepSizes;

use crate::fast::fused::Descent;
use crate::fast::gossip::Gossip;
use crate::problems::hard_path::HardPath;

/// The size of each of the M local steps in iteration t = 1, 2, …, in units of R/L.
#[derive(Clone, Copy, Debug)]
pub(super) enum Schedule {
    /// c/√M.
    Constant(f64),
    /// c/√(Mt).
    InverseRoot(f64),
    /// c√D/(Mt). The minimum is −1/√D, so the error has a curvature of about 1/√D along the unit sphere.
    Inverse(f64),
}

impl Schedule {
    fn step_size(self, t: f64, m: f64, d: f64) -> f64 {
        match self {
            Self::Constant(c) => c / m.sqrt(),
            Self::InverseRoot(c) => c / (m * t).sqrt(),
            Self::Inverse(c) => c * d.sqrt() / (m * t),
        }
    }
}

/// Increasing numbers of local steps, each with the schedules that are tried for it.
pub(super) type Grid = Vec<(u64, Vec<Schedule>)>;

/// Returns the grid of classical descent, which takes one subgradient per iteration.
pub(super) fn plain_grid() -> Grid {
    vec![(1, [1.0, 0.3, 0.1].map(Schedule::InverseRoot).to_vec())]
}

/// Returns the grid of descent with Chebyshev gossip.
pub(super) fn chebyshev_grid() -> Grid {
    let inverse = [0.25, 0.35, 0.5].map(Schedule::Inverse).to_vec();
    let mut all = inverse.clone();
    all.extend([1.0, 0.3].map(Schedule::InverseRoot));
    all.extend([0.1, 0.03].map(Schedule::Constant));

    // Long local loops are expensive to simulate, and do best with 1/t decay. On a path of 9 nodes,
    // 256 local steps would save under 2 % of the rounds.
    vec![(1, all.clone()), (4, all.clone()), (16, all), (64, inverse)]
}

/// Returns the first iteration after which a schedule has every node within ε, or infinity if that
/// takes more than `limit`.
pub(super) fn fewest_iterations(
    problem: &HardPath,
    averaging: &Gossip,
    local_steps: u64,
    schedules: &[Schedule],
    limit: f64,
    cell: &CellContext<'_>,
) -> Result<f64, CellError> {
    let d = problem.least_subgradients() as f64;
    let start = Descent::new(
        problem,
        averaging,
        local_steps,
        1.0,
        StepSizes::Constant(1.0),
    );
    let mut methods = vec![start; schedules.len()];

    // Run all schedules in lockstep, so that the first to converge ends the search.
    for t in 1..=limit.ceil() as u64 {
        cell.check_stop()?;
        for (method, schedule) in methods.iter_mut().zip(schedules) {
            method.step_with(schedule.step_size(t as f64, local_steps as f64, d));
            if method.is_within(problem.accuracy()) {
                return Ok(t as f64);
            }
        }
    }
    Ok(f64::INFINITY)
}
