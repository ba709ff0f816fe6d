//! The distance between scalar networks with random weights and their stochastic limits.

use harness_cell::ranges::BoundedInt;
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use serde::Deserialize;

use super::depths::{check_depths, powers_of_two};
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

impl LimitErrors {
    /// Adds the squared errors for one group size against each limit, in the order of `Limit`.
    fn add<A: Activation>(
        &self,
        paths: &Paths,
        group: usize,
        limits: [&[[Lanes; 2]]; 4],
        table: &mut ErrorTable,
    ) {
        let depths = powers_of_two(self.min_depth.size(), self.max_depth.size());
        for (index, depth) in depths.iter().enumerate() {
            let layers = paths.network::<A>(*depth, group);
            for (errors, limit) in table.iter_mut().zip(limits) {
                let squares = squared_errors(&layers, limit, group);
                errors.resize(errors.len().max(index + 1), [0.0; 2]);
                errors[index][0] += squares[0];
                errors[index][1] += squares[1];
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
        if *self.min_depth < 4 {
            let message = format!("must be at least 4, found {}", *self.min_depth);
            return Err(AxisError::invalid("min-depth", message));
        }
        if self.fine_grid.is_multiple_of(*self.max_depth) {
            return Ok(());
        }
        let message = format!("{} is not a multiple of max-depth", *self.fine_grid);
        Err(AxisError::invalid("fine-grid", message))
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let mut rng = setup.stream("paths")?;
        let mut tables = Self::Made::default();
        let path_batches = self.paths.size().div_ceil(LANES);
        for _ in 0..path_batches {
            let paths = Paths::draw(self.fine_grid.size(), &mut rng);
            let limit = |inverse_group: f64, curvature: f64| {
                let equation = Equation::of(inverse_group, curvature);
                paths.limit(equation, self.max_depth.size())
            };
            let matching_limits = [Softplus::CURVATURE, Tanh::CURVATURE]
                .map(|curvature| GROUPS.map(|group| limit(1.0 / group as f64, curvature)));
            // Itô's equation without the drift from σ″(0) is the limit for tanh.
            let (stratonovich, drift_free) = (limit(0.0, 0.0), &matching_limits[1][0]);
            for (index, group) in GROUPS.into_iter().enumerate() {
                let limits = matching_limits.each_ref().map(|matching_limits| {
                    [
                        &matching_limits[index],
                        &matching_limits[0],
                        &stratonovich,
                        drift_free,
                    ]
                    .map(|l| &l[..])
                });
                self.add::<Softplus>(&paths, group, limits[0], &mut tables[0][index]);
                self.add::<Tanh>(&paths, group, limits[1], &mut tables[1][index]);
            }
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
        let group = self.group.size().ilog2() as usize;
        let errors = &tables[self.activation as usize][group][self.equation as usize];
        for (exponent, [value, derivative]) in errors.iter().enumerate() {
            let depth = *self.min_depth << exponent;
            cell.at(depth, &[("error", *value), ("backward-error", *derivative)])?;
        }
        Ok(Outcome::Done)
    }
}
