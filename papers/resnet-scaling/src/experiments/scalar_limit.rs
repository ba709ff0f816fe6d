//! The distance between scalar networks with random weights and their stochastic limits.

use harness_cell::ranges::BoundedInt;
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use serde::Deserialize;

use super::depths::{check_depths, check_fine_grid, powers_of_two};
use crate::fast::network::{Activation, Softplus, Tanh};
use crate::problems::scalar::{Equation, LANES, Lanes, Paths, squared_errors};

/// The group sizes m.
const GROUPS: [usize; 3] = [1, 2, 4];

type Count = BoundedInt<1, 1_000_000>;

/// The errors of all networks against all equations, on the same paths.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct LimitErrors {
    /// The number of paths, rounded up to a multiple of 16.
    paths: Count,
    fine_grid: Count,
    min_depth: Count,
    max_depth: Count,
}

/// The root-mean-square forward and backward errors, by equation and depth.
type ErrorTable = [Vec<[f64; 2]>; 4];

/// A limit's value and derivative at each layer of the deepest network.
type Solution = Vec<[Lanes; 2]>;

impl LimitErrors {
    /// Solves the equation for the given 1/m and σ″(0) on a batch of paths.
    fn solve(&self, paths: &Paths, inverse_group: f64, curvature: f64) -> Solution {
        let equation = Equation::of(inverse_group, curvature);
        paths.limit(equation, self.max_depth.size())
    }

    /// Adds the squared errors of both activations and all group sizes on a batch of paths.
    fn add_batch(&self, paths: &Paths, tables: &mut [[ErrorTable; GROUPS.len()]; 2]) {
        let softplus = GROUPS.map(|m| self.solve(paths, 1.0 / m as f64, Softplus::CURVATURE));
        let tanh = GROUPS.map(|m| self.solve(paths, 1.0 / m as f64, Tanh::CURVATURE));
        let stratonovich = self.solve(paths, 0.0, 0.0);
        // Itô's equation is the limit for m = 1. For tanh it has no drift, because σ″(0) = 0.
        let drift_free = &tanh[0];

        let [softplus_tables, tanh_tables] = tables;
        for (index, group) in GROUPS.into_iter().enumerate() {
            let limits = [&softplus[index], &softplus[0], &stratonovich, drift_free];
            self.add_errors::<Softplus>(paths, group, limits, &mut softplus_tables[index]);

            let limits = [&tanh[index], &tanh[0], &stratonovich, drift_free];
            self.add_errors::<Tanh>(paths, group, limits, &mut tanh_tables[index]);
        }
    }

    /// Adds the squared errors for one group size against each limit, in the order of [`Limit`].
    fn add_errors<A: Activation>(
        &self,
        paths: &Paths,
        group: usize,
        limits: [&Solution; 4],
        table: &mut ErrorTable,
    ) {
        let depths = powers_of_two(self.min_depth.size(), self.max_depth.size());
        for (index, depth) in depths.iter().enumerate() {
            let layers = paths.network::<A>(*depth, group);
            for (errors, limit) in table.iter_mut().zip(limits) {
                let [forward, backward] = squared_errors(&layers, limit, group);
                errors.resize(depths.len(), [0.0; 2]);
                errors[index][0] += forward;
                errors[index][1] += backward;
            }
        }
    }
}

impl Shared for LimitErrors {
    const STREAMS: &'static [&'static str] = &["paths"];

    /// The errors by activation and group size.
    type Made = [[ErrorTable; GROUPS.len()]; 2];

    fn validate(&self) -> Result<(), AxisError> {
        check_depths(self.min_depth.size(), self.max_depth.size())?;
        // A network must hold at least one group of the largest size.
        if *self.min_depth < 4 {
            let message = format!("must be at least 4, found {}", *self.min_depth);
            return Err(AxisError::invalid("min-depth", message));
        }
        check_fine_grid(self.fine_grid.size(), self.max_depth.size())
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let mut rng = setup.stream("paths")?;
        let mut tables = Self::Made::default();
        let path_batches = self.paths.size().div_ceil(LANES);
        for _ in 0..path_batches {
            let paths = Paths::draw(self.fine_grid.size(), &mut rng);
            self.add_batch(&paths, &mut tables);
        }

        let count = (path_batches * LANES) as f64;
        for errors in tables.as_flattened_mut().as_flattened_mut() {
            for error in errors.as_flattened_mut() {
                *error = (*error / count).sqrt();
            }
        }
        Ok(tables)
    }

    fn bytes(tables: &Self::Made) -> usize {
        size_of_val(tables)
    }
}

/// A smooth activation, to which the limit theorems apply.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum SmoothActivation {
    /// The normalised [`Softplus`].
    Nsp,
    Tanh,
}

/// The equation to compare with.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Limit {
    /// The limit for this group size.
    Own,
    /// The limit for groups of one layer.
    Ito,
    Stratonovich,
    /// Itô's equation without the drift from σ″(0).
    DriftFree,
}

/// Measures the distance between a network and a limit equation.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Scalar {
    activation: SmoothActivation,
    group: BoundedInt<1, 4>,
    equation: Limit,
    min_depth: Count,
}

impl Experiment for Scalar {
    fn validate(&self) -> Result<(), AxisError> {
        if GROUPS.contains(&self.group.size()) {
            return Ok(());
        }
        let message = format!("expected 1, 2 or 4, found {}", *self.group);
        Err(AxisError::invalid("group", message))
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let tables = cell.shared::<LimitErrors>()?;
        let group_index = self.group.size().ilog2() as usize;
        let errors = &tables[self.activation as usize][group_index][self.equation as usize];

        for (doublings, [forward, backward]) in errors.iter().enumerate() {
            let depth = *self.min_depth << doublings;
            cell.at(depth, &[("error", *forward), ("backward-error", *backward)])?;
        }
        Ok(Outcome::Done)
    }
}
