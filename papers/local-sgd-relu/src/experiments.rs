//! Experiments on wide networks, initialised by a shared [`WideNetworkSetup`]. The fields of the
//! experiment and of the set-up are the axes.

use harness_cell::ranges::{AtLeastOne, BoundedInt, OpenFraction, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use libm::{log, pow};
use serde::Deserialize;

use crate::closeness::{Closeness, squared_distance};
use crate::data::Points;
use crate::local::{Averages, LocalSgd, Method};
use crate::network::{Unit, Wide};

/// The number of clients in all experiments except those on images.
const CLIENTS: usize = 4;

/// The width at which both output scalings agree.
const REFERENCE_WIDTH: f64 = 64.0;

/// A set-up that draws the points and initial weights.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct WideNetworkSetup {
    points_per_client: BoundedInt<1, 1000>,
    /// The input dimension d.
    dimension: BoundedInt<2, 1000>,
    /// The angle between paired points with opposite labels. By default, all points are
    /// independent.
    angle: Option<Positive>,
    /// The placement of paired points.
    pairs: Option<PairPlacement>,
    /// The activation φ. Defaults to ReLU.
    unit: Option<Unit>,
    /// The number of hidden layers L. Defaults to 1.
    depth: Option<BoundedInt<1, 20>>,
    /// The width m.
    width: BoundedInt<1, 65_536>,
    /// The width used to compute the step size. Defaults to the network's width.
    widest: Option<BoundedInt<1, 65_536>>,
    /// The output scaling. Defaults to `Standard`.
    output: Option<OutputScaling>,
    /// The number of draws of points and weights. Defaults to 1.
    draws: Option<BoundedInt<1, 100>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum PairPlacement {
    /// Both on the same client.
    Together,
    /// On different clients.
    Apart,
}

/// The scaling of the output f.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum OutputScaling {
    /// f ∝ 1/√m.
    Standard,
    /// f ∝ 1/m, with a step size proportional to m. Equal to `Standard` at m = 64.
    MeanField,
}

/// An initialised network and its points, in the order in which they are assigned to clients.
pub(crate) struct InitialisedNetwork {
    points: Points<f32>,
    wide: Wide<f32>,
    /// 1/λ, where λ is the largest curvature of any client's loss.
    step_size: f64,
}

impl WideNetworkSetup {
    /// Draws a network of the given width from the substream called `detail`.
    fn draw_network(
        &self,
        setup: &Setup<'_, '_>,
        detail: &str,
        width: usize,
    ) -> Result<Wide<f32>, CellError> {
        let unit = self.unit.unwrap_or(Unit::Relu);
        let depth = self.depth.map_or(1, BoundedInt::size);
        let rng = &mut setup.substream("weights", detail)?;
        Ok(Wide::random(
            unit,
            [self.dimension.size(), depth, width],
            rng,
        ))
    }

    /// Draws the points and weights, and derives the step size from the curvature.
    fn initialise(
        &self,
        setup: &Setup<'_, '_>,
        draw: u64,
    ) -> Result<InitialisedNetwork, CellError> {
        let count = CLIENTS * self.points_per_client.size();
        let dimension = self.dimension.size();
        let detail = format!("draw={draw}");
        let rng = &mut setup.substream("points", &detail)?;
        let points = match self.angle {
            None => Points::shards(count, dimension, rng),
            Some(angle) => {
                let together = self.pairs == Some(PairPlacement::Together);
                Points::pairs(count / 2, dimension, *angle, together, rng)
            }
        };

        let mut wide = self.draw_network(setup, &detail, self.width.size())?;
        let widest = match self.widest {
            Some(width) => &self.draw_network(setup, &detail, width.size())?,
            None => &wide,
        };
        let mut step_size = 1.0 / widest.curvature(points.examples(), CLIENTS);
        if self.output == Some(OutputScaling::MeanField) {
            let width_ratio = self.width.size() as f64 / REFERENCE_WIDTH;
            wide.scale_output(width_ratio.sqrt().recip());
            step_size *= width_ratio;
        }

        Ok(InitialisedNetwork {
            points,
            wide,
            step_size,
        })
    }
}

impl Shared for WideNetworkSetup {
    const STREAMS: &'static [&'static str] = &["points", "weights"];

    type Made = Vec<InitialisedNetwork>;

    fn validate(&self) -> Result<(), AxisError> {
        let is_odd = self.points_per_client.size() % 2 == 1;
        if self.angle.is_some() && is_odd {
            let message = "must be even, because `angle` pairs the points";
            return Err(AxisError::invalid("points-per-client", message));
        }
        Ok(())
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Vec<InitialisedNetwork>, CellError> {
        let draws = 0..self.draws.map_or(1, BoundedInt::get);
        draws.map(|draw| self.initialise(setup, draw)).collect()
    }

    fn bytes(shared: &Vec<InitialisedNetwork>) -> usize {
        shared
            .iter()
            .map(|initial| 4 * initial.wide.weights.len())
            .sum()
    }
}

impl InitialisedNetwork {
    fn train(&self, method: Method) -> LocalSgd<'_, f32> {
        self.wide.train(method, self.points.examples(), CLIENTS)
    }

    /// Returns the fewest rounds in which any of `methods` reduces the loss to `fraction` of its
    /// initial value, or infinity if that takes more than `max_rounds`.
    fn rounds(
        &self,
        cell: &CellContext<'_>,
        methods: &[Method],
        fraction: f64,
        max_rounds: f64,
    ) -> Result<f64, CellError> {
        let mut fewest = f64::INFINITY;
        for method in methods {
            let mut training = self.train(*method);
            let target = fraction * training.loss();
            let mut rounds = 0.0;
            while rounds + 1.0 <= max_rounds.min(fewest) {
                cell.check_stop()?;
                training.round();
                rounds += 1.0;
                if training.loss() <= target {
                    fewest = rounds;
                }
            }
        }
        Ok(fewest)
    }
}

/// Tests whether clients that each hold a single label can fit all points.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct FitAllPoints {
    local_steps: BoundedInt<1, 1000>,
    gradients: GradientKind,
    averages: Averages,
}

/// The examples used in a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum GradientKind {
    /// All of the client's points.
    Full,
    /// One of the client's points, drawn at random.
    Stochastic,
}

impl Experiment for FitAllPoints {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let initial = &cell.shared::<WideNetworkSetup>()?[0];
        let count = initial.points.labels.len();
        let step_size = match self.gradients {
            GradientKind::Full => initial.step_size,
            GradientKind::Stochastic => {
                0.5 / initial.wide.curvature(initial.points.examples(), count)
            }
        };

        let mut training = initial.train(Method {
            averages: self.averages,
            ..Method::plain(step_size, self.local_steps.size())
        });
        if self.gradients == GradientKind::Stochastic {
            training.draw_batches(1, cell.stream("batches")?);
        }

        let mut losses = Vec::new();
        cell.run_steps(&mut training, LocalSgd::round, |training, _round| {
            losses.push(training.loss());
            let last = losses.len() - 1;
            [
                ("loss", losses[last] / losses[0]),
                ("late-fall", log(losses[last / 2] / losses[last])),
            ]
        })
    }
}

/// Measures the rounds needed when points lie close to points with the opposite label.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct LabelSeparation {
    local_steps: BoundedInt<1, 1000>,
    most_rounds: AtLeastOne,
}

impl Experiment for LabelSeparation {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        const TARGET_FRACTION: f64 = 0.03;

        let initial = &cell.shared::<WideNetworkSetup>()?[0];
        let method = Method::plain(initial.step_size, self.local_steps.size());
        let rounds = initial.rounds(cell, &[method], TARGET_FRACTION, *self.most_rounds as f64)?;
        cell.scalar("rounds", rounds)?;
        Ok(Outcome::Done)
    }
}

/// Tests whether local steps save communication rounds.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct RoundSavings {
    local_steps: BoundedInt<1, 1000>,
    /// Whether both methods may use momentum.
    momentum: bool,
    /// The round limit for synchronous gradient descent.
    most_rounds: AtLeastOne,
    /// The round limit for local SGD, as a multiple of the rounds that synchronous gradient descent
    /// needs.
    most_ratio: Positive,
}

/// Returns one method for each pair of a multiple of `step_size` and a momentum.
fn methods(grid: &[[f64; 2]], step_size: f64, local_steps: usize) -> Vec<Method> {
    grid.iter()
        .map(|[factor, momentum]| Method {
            momentum: *momentum,
            ..Method::plain(factor * step_size, local_steps)
        })
        .collect()
}

impl Experiment for RoundSavings {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        const TARGET_FRACTION: f64 = 0.01;

        let initial = &cell.shared::<WideNetworkSetup>()?[0];
        // Pairs of step size, in units of the inverse largest curvature, and momentum.
        let (synchronous_grid, local_grid): (&[[f64; 2]], &[[f64; 2]]) = if self.momentum {
            (
                &[[1.0, 0.5], [1.0, 0.7], [2.0, 0.5], [2.0, 0.7]],
                &[[1.0, 0.3], [1.0, 0.5], [1.0, 0.7]],
            )
        } else {
            (
                &[[1.0, 0.0], [1.5, 0.0], [1.9, 0.0]],
                &[[1.0, 0.0], [1.9, 0.0]],
            )
        };

        let global_step = 1.0 / initial.wide.curvature(initial.points.examples(), 1);
        let candidates = methods(synchronous_grid, global_step, 1);
        let max_rounds = *self.most_rounds as f64;
        let synchronous = initial.rounds(cell, &candidates, TARGET_FRACTION, max_rounds)?;

        let candidates = methods(local_grid, initial.step_size, self.local_steps.size());
        let max_rounds = *self.most_ratio * synchronous.min(max_rounds);
        let local = initial.rounds(cell, &candidates, TARGET_FRACTION, max_rounds)?;

        cell.scalars(&[
            ("synchronous-rounds", synchronous),
            ("local-rounds", local),
            ("ratio", local / synchronous),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Measures how drift and activation flips change with the width.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct WidthScaling {
    local_steps: BoundedInt<1, 1000>,
    rounds: AtLeastOne,
    /// Whether to count the worst-case flips for a perturbation of the same norm instead of the
    /// actual ones.
    #[serde(default)]
    adversarial: bool,
}

impl Experiment for WidthScaling {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let networks = cell.shared::<WideNetworkSetup>()?;
        let mut rounds = Vec::new();
        let mut distance = 0.0;
        for initial in &*networks {
            let method = Method::plain(initial.step_size, self.local_steps.size());
            let mut training = initial.train(method);
            for _ in 0..*self.rounds {
                cell.check_stop()?;
                training.round();
                rounds.push(Closeness::measure(&training));
            }
            let squared_change = squared_distance(&training.weights, &initial.wide.weights);
            distance += squared_change.sqrt() / networks.len() as f64;
        }

        let mean = |statistic: fn(&Closeness) -> f64| mean(rounds.iter().map(statistic));
        let drift = mean(|round| round.drift);
        let worst = mean(|round| round.worst_flips);
        let flips = if self.adversarial {
            worst
        } else {
            mean(|round| round.flips)
        };
        let excess = rounds.iter().map(|round| round.excess_flips);
        cell.scalars(&[
            ("kink-gap", mean(|round| round.kink_gap)),
            ("flips", flips / drift),
            ("worst-flips", worst / drift),
            ("excess-flips", excess.fold(0.0, f64::max)),
            ("distance", distance),
        ])?;
        Ok(Outcome::Done)
    }
}

fn mean(values: impl ExactSizeIterator<Item = f64>) -> f64 {
    let count = values.len() as f64;
    values.sum::<f64>() / count
}

/// Measures the gradient gap against the drift. The k-th record uses the step size 4ᵏ/(256λ), for
/// the largest curvature λ.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct GapAgainstDrift {
    local_steps: BoundedInt<1, 1000>,
    rounds: AtLeastOne,
}

impl Experiment for GapAgainstDrift {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let initial = &cell.shared::<WideNetworkSetup>()?[0];
        for &step in cell.checkpoints() {
            let step_size = initial.step_size * pow(4.0, step as f64) / 256.0;
            let mut training = initial.train(Method::plain(step_size, self.local_steps.size()));
            let mut rounds = Vec::new();
            for _ in 0..*self.rounds {
                training.round();
                rounds.push(Closeness::measure(&training));
            }

            let drift = mean(rounds.iter().map(|round| round.drift));
            let gap = mean(rounds.iter().map(|round| round.kink_gap));
            cell.at(step, &[("drift", drift), ("kink-gap", gap)])?;
        }
        Ok(Outcome::Done)
    }
}

/// Measures the mean gradient gap while the loss falls to a target, by default half its initial value.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct GapWhileHalvingLoss {
    local_steps: BoundedInt<1, 1000>,
    /// The step size times the largest curvature.
    relative_step: Positive,
    /// The fraction of the initial loss at which the run ends.
    target: Option<OpenFraction>,
    most_rounds: AtLeastOne,
}

impl Experiment for GapWhileHalvingLoss {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let initial = &cell.shared::<WideNetworkSetup>()?[0];
        let step_size = *self.relative_step * initial.step_size;
        let mut training = initial.train(Method::plain(step_size, self.local_steps.size()));

        let target = self.target.map_or(0.5, |fraction| *fraction) * training.loss();
        let mut gaps = Vec::new();
        while training.loss() > target && (gaps.len() as u64) < *self.most_rounds {
            cell.check_stop()?;
            training.round();
            gaps.push(Closeness::measure(&training).total_gap);
        }

        // A run that misses the target gets NaN, which satisfies no criterion.
        let converged = training.loss() <= target;
        let gap = if converged {
            mean(gaps.iter().copied())
        } else {
            f64::NAN
        };
        cell.scalars(&[("total-gap", gap), ("rounds", gaps.len() as f64)])?;
        Ok(Outcome::Done)
    }
}
