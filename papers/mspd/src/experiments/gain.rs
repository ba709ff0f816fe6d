//! Compares MSPD with its baselines after equal time. All get the same search.

use harness_cell::ranges::{BoundedInt, Within};
use harness_cell::{CellContext, CellError, CellResult, Experiment};
use harness_numerics::random::{standard_normal, unit};
use libm::{log2, pow};
use rand::Rng;
use serde::Deserialize;

use crate::experiments::trial::{Budget, Point, Trial};
use crate::fast::gossip::Gossip;
use crate::problems::LocalFunctions;
use crate::problems::hinge::TwoPartitions;
use crate::problems::network::Graph;

/// Tunes a method on one partition of the rows, and measures it on another.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Gain {
    method: Method,
    options: Options,
    trials: Trials,
    delay: Within<0, 1_000_000>,
    descent_steps: BoundedInt<1, 100_000>,
    /// Whether to search only with plain gossip. Otherwise the grid chooses the gossip for all later trials.
    #[serde(default)]
    plain_gossip: bool,
}

/// The number of tuning trials. It must cover the grid of 18 points for each of three gossip matrices.
type Trials = BoundedInt<54, 100_000>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    PrimalDual,
    SubgradientDescent,
    /// Descent with a correction for the differences between the nodes' functions.
    ExactDiffusion,
    /// MSPD with one local step.
    OneStep,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Options {
    /// The gossip, the step size and the number of local steps. The two kinds of descent also need a decaying step.
    Standard,
    /// For all methods, also the decay, the momentum and a factor on the gossip.
    Best,
}

/// The initial standard deviation of a random move along each coordinate.
const STRIDES: Point = Point {
    log_total_step: 1.0,
    log_damping: 1.0,
    decay: 1.0,
    relative_relaxation: 0.1,
    log_local_steps: 1.5,
};
/// The factor by which the strides shrink during the search.
const FINAL_STRIDE_FACTOR: f64 = 0.1;

/// With this power, the step size is already below 1 % of its initial value halfway through a run.
const MAX_DECAY: f64 = 8.0;
/// The search allows 1,024 local steps.
const MAX_LOG_LOCAL_STEPS: f64 = 10.0;
/// The factor on the gossip must stay positive.
const MIN_RELATIVE_RELAXATION: f64 = 0.1;

/// A setting and its error on the partition that is used for tuning.
struct Candidate<'g> {
    gossip: &'g Gossip,
    point: Point,
    error: f64,
}

impl Experiment for Gain {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (graph, problems) = &*cell.shared::<TwoPartitions>()?;
        self.measure(graph, problems, cell)
    }
}

impl Gain {
    /// Tunes the method on the first problem, and records its error on the second.
    pub(super) fn measure(
        &self,
        graph: &Graph,
        [tuning, held_out]: &[impl LocalFunctions; 2],
        cell: &CellContext<'_>,
    ) -> CellResult {
        let chebyshev = Gossip::chebyshev(graph);
        let gossips = [
            Gossip::plain(graph),
            chebyshev.clone(),
            chebyshev.repeated(),
        ];
        let gossips = &gossips[..if self.plain_gossip { 1 } else { gossips.len() }];

        let budget = Budget::new(tuning, *self.descent_steps, *self.delay, cell);
        let best = self.tune(&budget, gossips, &mut cell.stream("search")?)?;
        cell.scalar("tuning-error", best.error)?;
        cell.scalar("gossip-rounds", best.gossip.rounds as f64)?;

        let budget = Budget::new(held_out, *self.descent_steps, *self.delay, cell);
        let trial = self.run_trial(&budget, best.gossip, best.point)?;
        trial.record(held_out, cell)
    }

    /// Tries the grid with every gossip matrix, and spends the remaining trials on random moves from the
    /// best point.
    fn tune<'g>(
        &self,
        budget: &Budget<'_, '_, impl LocalFunctions>,
        gossips: &'g [Gossip],
        rng: &mut impl Rng,
    ) -> Result<Candidate<'g>, CellError> {
        let grid = self.grid(budget.problem);
        let mut best = Candidate {
            gossip: &gossips[0],
            point: grid[0],
            error: f64::INFINITY,
        };
        for gossip in gossips {
            for &point in &grid {
                let error = self.run_trial(budget, gossip, point)?.error;
                if error < best.error {
                    best = Candidate {
                        gossip,
                        point,
                        error,
                    };
                }
            }
        }

        let moves = self.trials.size() - gossips.len() * grid.len();
        for index in 0..moves {
            let scale = pow(FINAL_STRIDE_FACTOR, index as f64 / moves as f64);
            let point = self.random_move(best.point, scale, rng);
            let error = self.run_trial(budget, best.gossip, point)?.error;
            if error < best.error {
                best.point = point;
                best.error = error;
            }
        }
        Ok(best)
    }

    /// Returns the first trials: three total steps from min(4, 0.8R)/L to 16R/L, one or 16 local steps,
    /// and the momenta 1/2, 7/8 and 31/32 if they are allowed.
    fn grid(&self, problem: &impl LocalFunctions) -> Vec<Point> {
        let low = log2(f64::min(4.0, 0.8 * problem.radius()) / problem.local_lipschitz());
        let high = log2(16.0 * problem.radius() / problem.local_lipschitz());

        let mut points = Vec::new();
        for log_total_step in [low, f64::midpoint(low, high), high] {
            for log_local_steps in [0.0, 4.0] {
                for log_damping in [-1.0, -3.0, -5.0] {
                    let point = self.restrict(Point {
                        log_total_step,
                        log_damping,
                        decay: 2.0,
                        // The limit of stability is 1.
                        relative_relaxation: 0.98,
                        log_local_steps,
                    });
                    if !points.contains(&point) {
                        points.push(point);
                    }
                }
            }
        }
        points
    }

    /// Moves each coordinate with probability ½, until that gives another allowed point.
    fn random_move(&self, start: Point, scale: f64, rng: &mut impl Rng) -> Point {
        loop {
            let mut coordinates = start.to_array();
            for (value, stride) in coordinates.iter_mut().zip(STRIDES.to_array()) {
                if unit(rng) < 0.5 {
                    *value += scale * stride * standard_normal(rng);
                }
            }

            let point = self.restrict(Point::from_array(coordinates));
            if point != start {
                return point;
            }
        }
    }

    /// Returns the nearest point that the options allow.
    fn restrict(&self, mut point: Point) -> Point {
        point.log_damping = point.log_damping.min(0.0);
        point.decay = point.decay.clamp(0.0, MAX_DECAY);
        point.relative_relaxation = point.relative_relaxation.max(MIN_RELATIVE_RELAXATION);
        point.log_local_steps = point.log_local_steps.clamp(0.0, MAX_LOG_LOCAL_STEPS);

        if self.method == Method::OneStep {
            point.log_local_steps = 0.0;
        }
        if self.options == Options::Standard {
            // β = 0 and ω = 1.
            point.log_damping = 0.0;
            point.relative_relaxation = 1.0;
            if matches!(self.method, Method::PrimalDual | Method::OneStep) {
                point.decay = 0.0;
            }
        }
        point
    }

    fn run_trial(
        &self,
        budget: &Budget<'_, '_, impl LocalFunctions>,
        gossip: &Gossip,
        point: Point,
    ) -> Result<Trial, CellError> {
        match self.method {
            Method::PrimalDual | Method::OneStep => budget.mspd_at(gossip, point),
            Method::ExactDiffusion => budget.diffusion_at(gossip, point),
            Method::SubgradientDescent => budget.descent_at(&gossip.clone().averaging(), point),
        }
    }
}

/// A small problem's best setting is far from the edges of the search, so these tests check them directly.
#[cfg(test)]
mod tests {
    use harness_cell::Axes;
    use harness_testkit::conformance::dataset;
    use harness_testkit::near;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::problems::hinge::{Hinge, Split, Table};

    fn best_variants() -> [Gain; 2] {
        let axes = Axes::new()
            .with("options", "best")
            .with("trials", 60)
            .with("delay", 5)
            .with("descent-steps", 9);
        ["primal-dual", "subgradient-descent"].map(|method| {
            axes.clone()
                .with("method", method)
                .fill()
                .expect("valid axes")
        })
    }

    #[test]
    fn both_methods_have_the_documented_limits() {
        for gain in best_variants() {
            let nearest = |value| gain.restrict(Point::from_array([value; 5])).to_array();
            near(&nearest(99.0), &[99.0, 0.0, 8.0, 99.0, log2(1024.0)], 0.0);
            near(&nearest(-99.0), &[-99.0, -99.0, 0.0, 0.1, 0.0], 0.0);
        }
    }

    #[test]
    fn both_methods_start_from_the_documented_grid() {
        let rng = &mut ChaCha8Rng::seed_from_u64(1);
        let data = dataset("breast-cancer");
        let problem = Hinge::new(Table::BreastCancer, &data, 3, Split::Random, rng);
        let totals = [4.0, f64::sqrt(320.0), 80.0].map(|step| step / problem.local_lipschitz());

        for gain in best_variants() {
            let grid = gain.grid(&problem);
            assert_eq!(grid.len(), 18);
            for (index, point) in grid.into_iter().enumerate() {
                let total = totals[index / 6];
                let local = [1.0, 16.0][index / 3 % 2];
                let beta = [0.5, 0.875, 0.968_75][index % 3];
                let expected = [log2(total), log2(1.0 - beta), 2.0, 0.98, log2(local)];
                near(&point.to_array(), &expected, 1e-12);
            }
        }
    }
}
