//! The number of oracle calls that each method needs.

use std::iter::successors;

use harness_cell::ranges::Positive;
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use libm::{ceil, pow};
use serde::Deserialize;

use crate::bug;
use crate::experiments::grids::grid;
use crate::experiments::instance::{Instance, Loss, Setting, dimension};
use crate::experiments::pursuit::Pursuit;
use crate::experiments::weights::FixedData;
use crate::fast::catalyst::{self, Catalyst};
use crate::fast::interpolation::Grid;
use crate::fast::optimisers::{Method, Rule};
use crate::fast::stochastic::{UNTUNED, checkpoints};
use crate::problems::axes::{Condition, Degree, Samples};
use crate::problems::data::Data;
use crate::problems::points::Points;

/// The methods. The prefix `lpi-` means interpolated gradients, `subset-` a random subset of the
/// same size as the grid, and `coreset-` the means of the data around the nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Name {
    Gd,
    Agd,
    Stm,
    Sgd,
    Svrg,
    LpiGd,
    LpiAgd,
    LpiStm,
    LpiRagd,
    LpiCatalyst,
    LpiTunedCatalyst,
    SubsetGd,
    SubsetAgd,
    CoresetAgd,
    /// A coreset whose cells ignore the label, so that each point has a mean label.
    FeatureCoresetAgd,
}

/// The smaller set of points that replaces the data.
#[derive(Clone, Copy)]
enum Terms {
    Nodes,
    /// The nodes of a grid over the features alone, each with an interpolated label.
    FeatureNodes,
    Subset,
    Coreset,
    FeatureCoreset,
}

/// The optimiser that runs on those points.
#[derive(Clone, Copy)]
enum Optimiser {
    Rule(Rule),
    /// Catalyst with the best of these settings.
    Catalyst(&'static [catalyst::Parameters]),
}

impl Name {
    /// Returns the optimiser and the replacement points, if the method does not use all data.
    const fn on_surrogate(self) -> Option<(Optimiser, Terms)> {
        match self {
            Self::LpiGd => Some((Optimiser::Rule(Rule::Gd), Terms::Nodes)),
            Self::LpiAgd => Some((Optimiser::Rule(Rule::Agd), Terms::Nodes)),
            Self::LpiStm => Some((Optimiser::Rule(Rule::Stm), Terms::Nodes)),
            Self::LpiRagd => Some((Optimiser::Rule(Rule::Ragd), Terms::Nodes)),
            Self::LpiCatalyst => Some((Optimiser::Catalyst(&[catalyst::THEORY]), Terms::Nodes)),
            Self::LpiTunedCatalyst => Some((Optimiser::Catalyst(&catalyst::GRID), Terms::Nodes)),
            Self::SubsetGd => Some((Optimiser::Rule(Rule::Gd), Terms::Subset)),
            Self::SubsetAgd => Some((Optimiser::Rule(Rule::Agd), Terms::Subset)),
            Self::CoresetAgd => Some((Optimiser::Rule(Rule::Agd), Terms::Coreset)),
            Self::FeatureCoresetAgd => Some((Optimiser::Rule(Rule::Agd), Terms::FeatureCoreset)),
            Self::Gd | Self::Agd | Self::Stm | Self::Sgd | Self::Svrg => None,
        }
    }
}

/// The rule for choosing m.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Choice {
    /// From ε alone: m = ⌈κ ε^(−⅛)⌉.
    #[default]
    Rule,
    /// Tuned in hindsight, like the baselines' step sizes: the coarsest grid with a floor of at
    /// most ε/2, up to the grid of the rule. Successive candidates differ by a seventh in m.
    Tuned,
    /// The same over every m.
    Exhaustive,
}

/// Measures the oracle calls that one method needs to reach one accuracy.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Race {
    method: Name,
    loss: Loss,
    data: Data,
    samples: Samples,
    /// The target accuracy ε.
    target: Positive,
    /// Whether ε is a fraction of Δ₀.
    #[serde(default)]
    relative: bool,
    /// The factor κ in m = ⌈κ ε^(−⅛)⌉.
    grid_factor: Positive,
    #[serde(default)]
    grid: Choice,
    degree: Degree,
    /// The condition number that sets the momentum, if it differs from the true one.
    momentum_for: Option<Condition>,
    /// Whether the grid or coreset covers the features alone, and averages the labels.
    #[serde(default)]
    mean_labels: bool,
}

impl Race {
    fn grid(&self) -> Result<Grid, AxisError> {
        let per_axis = ceil(*self.grid_factor * pow(*self.target, -0.125)) as usize;
        let dimension = dimension(self.loss, &self.data, self.samples)?;
        grid("grid-factor", per_axis, dimension, self.degree)
    }

    /// Returns the weighted nodes of the grid with m nodes per axis, or at most as many other
    /// weighted points.
    fn terms(
        &self,
        (terms, per_axis): (Terms, usize),
        instance: &Instance,
        cell: &CellContext<'_>,
    ) -> Result<(Points, Vec<f64>), CellError> {
        let (points, weights) = (&instance.points, &instance.weights);
        let (all, features) = (points.dimension(), points.dimension() - 1);
        let grid = |dimension| Grid::new(per_axis, dimension, self.degree.size()).map_err(bug);
        let fixed = cell.shared::<FixedData>()?;
        let cache = match self.data {
            Data::Uniform | Data::Clusters => &instance.interpolated,
            Data::Photograph(_) | Data::File(_) | Data::Table => &*fixed,
        };
        Ok(match terms {
            Terms::Nodes if self.data == Data::Table => {
                let nodes = cache.table_nodes(&grid(features)?, points);
                nodes.ok_or_else(|| bug("a class is empty"))?
            }
            Terms::Nodes => {
                let grid = grid(all)?;
                (grid.nodes(), cache.of(&grid, points, weights))
            }
            Terms::FeatureNodes => cache.with_mean_labels(&grid(features)?, points, weights),
            Terms::Subset => {
                let mut rng = cell.substream("draws", "subset")?;
                instance.subset(grid(all)?.nodes().count(), &mut rng)
            }
            Terms::Coreset => points.merged(weights, per_axis),
            Terms::FeatureCoreset => points.merged_along(features, weights, per_axis),
        })
    }

    /// Returns the m that the axis `grid` selects, and its weighted points.
    fn chosen(
        &self,
        terms: Terms,
        (instance, target): (&Instance, f64),
        cell: &CellContext<'_>,
    ) -> Result<(usize, (Points, Vec<f64>)), CellError> {
        let finest = self.grid().map_err(bug)?.per_axis;
        let coarsest = match terms {
            Terms::Coreset | Terms::FeatureCoreset => 1,
            Terms::Nodes | Terms::FeatureNodes | Terms::Subset => self.degree.size() + 2,
        };
        let next = |m: &usize| match self.grid {
            Choice::Rule => None,
            Choice::Tuned => Some(m + (m / 7).max(1)),
            Choice::Exhaustive => Some(m + 1),
        };
        let sizes = successors(next(&0), next).skip_while(|size| *size < coarsest);
        for size in sizes.take_while(|size| *size < finest) {
            cell.check_stop()?;
            let (points, weights) = self.terms((terms, size), instance, cell)?;
            if instance.is_floor_within(0.5 * target, &points, &weights) {
                return Ok((size, (points, weights)));
            }
        }
        Ok((finest, self.terms((terms, finest), instance, cell)?))
    }

    /// Runs a method on replacement points. Returns its oracle calls, the number of points and
    /// their error floor.
    fn on_surrogate(
        &self,
        (optimiser, terms): (Optimiser, Terms),
        (instance, target): (&Instance, f64),
        cell: &CellContext<'_>,
    ) -> Result<(Option<u64>, u64, f64), CellError> {
        let terms = match terms {
            Terms::Nodes if self.mean_labels => Terms::FeatureNodes,
            Terms::Coreset if self.mean_labels => Terms::FeatureCoreset,
            other => other,
        };
        let (per_axis, (points, weights)) = self.chosen(terms, (instance, target), cell)?;
        if self.data == Data::Table && matches!(terms, Terms::Nodes | Terms::FeatureNodes) {
            let features = instance.points.dimension() - 1;
            let grid = Grid::new(per_axis, features, self.degree.size()).map_err(bug)?;
            let count = cell
                .shared::<FixedData>()?
                .table_count(&grid, &instance.points);
            cell.scalar("weights", count as f64)?;
        }
        let (sum, floor) = instance.surrogate(&points, &weights);
        let terms = points.count() as u64;
        // A run can dip below ε before it settles at a higher floor, which must not count as
        // success.
        if floor > 0.5 * target {
            return Ok((None, terms, floor));
        }
        let [smoothness, true_convexity] = instance.loss.constants();
        let convexity = self
            .momentum_for
            .map_or(true_convexity, |sigma| smoothness / *sigma);
        let (constants, dimension) = ([smoothness, convexity], instance.mean.minimiser.len());
        let calls = match optimiser {
            Optimiser::Rule(rule) => {
                let mut run = Pursuit::new(Method::new(rule, constants, dimension));
                instance.descend(&mut run, &sum, terms, target, cell)?
            }
            Optimiser::Catalyst(settings) => {
                let new = |setting: &_| Catalyst::new(*setting, constants, dimension);
                instance.best_catalyst(settings.iter().map(new), &sum, terms, target, cell)?
            }
        };
        Ok((calls, terms, floor))
    }
}

impl Experiment for Race {
    fn validate(&self) -> Result<(), AxisError> {
        if self.momentum_for.is_some() && self.method.on_surrogate().is_none() {
            let message = "only for methods on a grid or on random points";
            return Err(AxisError::invalid("momentum-for", message));
        }
        if self.method == Name::FeatureCoresetAgd && self.loss != Loss::Coordinate {
            let message = "this coreset averages the labels, so it needs the loss `coordinate`";
            return Err(AxisError::invalid("method", message));
        }
        if self.mean_labels && self.loss != Loss::Coordinate {
            let message = "it needs the loss `coordinate`";
            return Err(AxisError::invalid("mean-labels", message));
        }
        self.grid().map(|_| ())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = &*cell.shared::<Setting>()?;
        let target = *self.target
            * if self.relative {
                instance.initial_gap
            } else {
                1.0
            };
        let all = instance.weights.len() as u64;
        let (calls, terms, floor) = match (self.method.on_surrogate(), self.method) {
            (Some(method), _) => self.on_surrogate(method, (instance, target), cell)?,
            (_, Name::Sgd) => (instance.sgd_to(target, cell)?, 1, 0.0),
            (_, Name::Svrg) => (instance.svrg(target, cell)?, 1, 0.0),
            (_, Name::Agd) => (instance.exact(Rule::Agd, target, cell)?, all, 0.0),
            (_, Name::Stm) => (instance.exact(Rule::Stm, target, cell)?, all, 0.0),
            _ => (instance.exact(Rule::Gd, target, cell)?, all, 0.0),
        };
        let interpolates = matches!(self.method.on_surrogate(), Some((_, Terms::Nodes)));
        if self.data == Data::Table && !interpolates {
            cell.scalar("weights", 0.0)?;
        }
        // If SGD did not converge, its budget is a lower bound on the calls that it needs.
        let budget = checkpoints(instance.budget).last().unwrap_or(0);
        let spent = calls.or((self.method == Name::Sgd).then_some(budget));
        let [calls, spent] =
            [calls, spent].map(|calls| calls.map_or(f64::INFINITY, |calls| calls as f64));
        cell.scalars(&[
            ("calls", calls),
            ("spent", spent),
            ("points", terms as f64),
            ("iterations", calls / terms as f64),
            ("floor", floor / target),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Measures the suboptimality of SGD against its oracle calls.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Stochastic {
    /// Whether to use the last iterate with step size 1/L instead of the best schedule.
    #[serde(default)]
    untuned: bool,
}

impl Experiment for Stochastic {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = &*cell.shared::<Setting>()?;
        instance.sgd(cell, |calls, runs| {
            let gap = if self.untuned {
                instance.mean_gap(runs, UNTUNED)
            } else {
                instance.best_gap(runs)
            };
            cell.at(calls, &[("gap", gap)])?;
            Ok(false)
        })?;
        Ok(Outcome::Done)
    }
}
