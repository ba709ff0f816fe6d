//! A cache of the nodes' weights, which depend only on the data and the grid.

use std::sync::{Mutex, PoisonError};

use harness_cell::{CellError, Setup, Shared};
use serde::Deserialize;

use crate::fast::interpolation::Grid;
use crate::problems::axes::Samples;
use crate::problems::data::Data;
use crate::problems::points::Points;
use crate::problems::table;

/// One value for each grid used so far.
#[derive(Debug)]
struct PerGrid<T>(Mutex<Vec<(Grid, T)>>);

impl<T> Default for PerGrid<T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T: Clone> PerGrid<T> {
    fn get(&self, grid: &Grid, compute: impl FnOnce() -> T) -> T {
        let cache = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, value)) = cache.iter().find(|(other, _)| other == grid) {
            return value.clone();
        }

        let value = compute();
        cache.push((*grid, value.clone()));
        value
    }
}

/// The weights of each grid used so far, for one dataset.
#[derive(Debug, Default)]
pub(crate) struct Weights {
    means: PerGrid<Vec<f64>>,
    mean_labels: PerGrid<(Points, Vec<f64>)>,
    table_nodes: PerGrid<Option<(Points, Vec<f64>)>>,
    table_counts: PerGrid<u64>,
}

impl Weights {
    /// Returns the weights ω of a grid's nodes.
    pub(crate) fn of(&self, grid: &Grid, points: &Points, point_weights: &[f64]) -> Vec<f64> {
        self.means
            .get(grid, || grid.mean_weights(points, point_weights))
    }

    /// Returns [`Grid::with_mean_labels`].
    pub(crate) fn with_mean_labels(
        &self,
        grid: &Grid,
        points: &Points,
        point_weights: &[f64],
    ) -> (Points, Vec<f64>) {
        self.mean_labels
            .get(grid, || grid.with_mean_labels(points, point_weights))
    }

    /// Returns [`table::nodes`].
    pub(crate) fn table_nodes(&self, grid: &Grid, points: &Points) -> Option<(Points, Vec<f64>)> {
        self.table_nodes.get(grid, || table::nodes(grid, points))
    }

    /// Returns [`table::weight_count`].
    pub(crate) fn table_count(&self, grid: &Grid, points: &Points) -> u64 {
        self.table_counts
            .get(grid, || table::weight_count(grid, points))
    }
}

/// Fixed data: all replicates have the same points, so they share the weights.
#[derive(Debug, Deserialize)]
#[expect(dead_code, reason = "the fields tell one set of data from another")]
pub(crate) struct FixedData {
    data: Data,
    samples: Samples,
}

impl Shared for FixedData {
    const STREAMS: &'static [&'static str] = &[];

    type Made = Weights;

    fn make(&self, _setup: &Setup<'_, '_>) -> Result<Weights, CellError> {
        Ok(Weights::default())
    }

    fn bytes(_weights: &Weights) -> usize {
        size_of::<Weights>()
    }
}
