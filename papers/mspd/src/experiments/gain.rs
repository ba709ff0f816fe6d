//! Compares MSPD with subgradient descent after equal time. Both get the same search.

use harness_cell::ranges::{BoundedInt, Within};
use harness_cell::{CellContext, CellError, CellResult, Experiment};
use harness_numerics::random::{standard_normal, unit};
use libm::{log2, pow};
use rand::Rng;
use serde::Deserialize;

use crate::experiments::trial::{Budget, Point, Trial};
use crate::fast::gossip::Gossip;
use crate::problems::LocalFunctions;
use crate::problems::hinge::{Hinge, TwoPartitions};

/// Tunes a method on one partition of the rows, and measures it on another.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Gain {
    pub(super) method: Method,
    pub(super) options: Options,
    pub(super) trials: Trials,
    pub(super) delay: Within<0, 1_000_000>,
    pub(super) descent_steps: BoundedInt<1, 100_000>,
}

pub(super) type Trials = BoundedInt<54, 100_000>;

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Method {
    PrimalDual,
    SubgradientDescent,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Options {
    /// The gossip, the step size and the number of local steps. Descent also needs a decaying step to converge.
    Standard,
    /// For both methods, also the decay, the momentum and a factor on the gossip.
    Best,
}

/// The initial standard deviation of a random move along each coordinate of a [`Point`].
const STRIDES: Point = [1.0, 1.0, 1.0, 0.1, 1.5];

impl Gain {
    /// Returns the nearest point that the options allow.
    fn allowed(&self, [total, damping, decay, fraction, local]: Point) -> Point {
        let (decay, local) = (decay.clamp(0.0, 8.0), local.clamp(0.0, 10.0));
        match (self.options, self.method) {
            (Options::Standard, Method::PrimalDual) => [total, 0.0, 0.0, 1.0, local],
            (Options::Standard, Method::SubgradientDescent) => [total, 0.0, decay, 1.0, local],
            (Options::Best, _) => [total, damping.min(0.0), decay, fraction.max(0.1), local],
        }
    }

    /// Returns the first trials: three step sizes, one or 16 local steps, and three momenta if they are allowed.
    fn grid(&self, problem: &Hinge) -> Vec<Point> {
        let steps = [4.0, 16.0 * problem.radius()].map(|step| step / problem.local_lipschitz());
        let [low, high] = steps.map(log2);
        let mut points = Vec::new();
        for total in [low, f64::midpoint(low, high), high] {
            for local in [0.0, 4.0] {
                let point = |damping| self.allowed([total, damping, 2.0, 0.98, local]);
                points.extend([-1.0, -3.0, -5.0].map(point));
            }
        }
        points.dedup();
        points
    }

    fn trial(
        &self,
        budget: &Budget<'_, '_, Hinge>,
        (gossip, point): (&Gossip, Point),
    ) -> Result<Trial, CellError> {
        match self.method {
            Method::PrimalDual => budget.mspd_at(gossip, point),
            Method::SubgradientDescent => budget.descent_at(&gossip.clone().averaging(), point),
        }
    }

    /// Returns the lowest error and its setting. The grid is tried with every gossip matrix. Each remaining trial
    /// moves the best point at random, by strides that shrink tenfold during the search.
    fn tune<'g>(
        &self,
        budget: &Budget<'_, '_, Hinge>,
        gossips: &'g [Gossip; 3],
        rng: &mut impl Rng,
    ) -> Result<(f64, (&'g Gossip, Point)), CellError> {
        let (grid, trials) = (self.grid(budget.problem), self.trials.size());
        let fixed = gossips.len() * grid.len();
        let mut best = (f64::INFINITY, (&gossips[0], grid[0]));
        for index in 0..trials {
            let (mut gossip, mut point) = best.1;
            if index < fixed {
                (gossip, point) = (&gossips[index / grid.len()], grid[index % grid.len()]);
            } else {
                let scale = pow(0.1, (index - fixed) as f64 / (trials - fixed) as f64);
                while point.map(f64::to_bits) == best.1.1.map(f64::to_bits) {
                    for (value, stride) in point.iter_mut().zip(STRIDES) {
                        if unit(rng) < 0.5 {
                            *value += scale * stride * standard_normal(rng);
                        }
                    }
                    point = self.allowed(point);
                }
            }
            let error = self.trial(budget, (gossip, point))?.error;
            if error < best.0 {
                best = (error, (gossip, point));
            }
        }
        Ok(best)
    }
}

impl Experiment for Gain {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (graph, [tuning, measuring]) = &*cell.shared::<TwoPartitions>()?;
        let chebyshev = Gossip::chebyshev(graph);
        let gossips = [
            Gossip::plain(graph),
            chebyshev.clone(),
            chebyshev.repeated(),
        ];
        let budget = |problem| Budget::new(problem, *self.descent_steps, *self.delay, cell);
        let (error, setting) = self.tune(&budget(tuning), &gossips, &mut cell.stream("search")?)?;
        let rounds = setting.0.rounds as f64;
        cell.scalars(&[("tuning-error", error), ("gossip-rounds", rounds)])?;
        self.trial(&budget(measuring), setting)?
            .record(measuring, cell)
    }
}
