//! The weights of the nodes, which depend on the data alone and so are computed once for a grid.

use std::sync::{Mutex, PoisonError};

use harness_cell::{CellError, Setup, Shared};
use serde::Deserialize;

use crate::data::Data;
use crate::instance::Samples;
use crate::interpolation::Grid;
use crate::points::Points;

/// The weights of the grids so far, for one set of data.
#[derive(Debug, Default)]
pub(crate) struct Weights(Mutex<Vec<(Grid, Vec<f64>)>>);

impl Weights {
    /// The weights ω of the nodes of a grid.
    pub(crate) fn of(&self, grid: &Grid, points: &Points, shares: &[f64]) -> Vec<f64> {
        let known = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let place = known.iter().position(|(other, _)| other == grid);
        let place = place.unwrap_or_else(|| {
            known.push((*grid, grid.mean_weights(points, shares)));
            known.len() - 1
        });
        known[place].1.clone()
    }
}

/// Data that are not drawn: all replicates have the same points, and share their weights.
#[derive(Debug, Deserialize)]
#[expect(dead_code, reason = "the fields tell one set of data from another")]
pub(crate) struct Given {
    data: Data,
    samples: Samples,
}

impl Shared for Given {
    const STREAMS: &'static [&'static str] = &[];

    type Made = Weights;

    fn make(&self, _setup: &Setup<'_, '_>) -> Result<Weights, CellError> {
        Ok(Weights::default())
    }

    fn bytes(_made: &Weights) -> usize {
        size_of::<Weights>()
    }
}
