//! Points of the unit cube.

use harness_numerics::kernels::inlined::axpy;
use harness_numerics::random::uniform;
use rand::Rng;

/// The most coordinates of a point.
pub const MOST_DIMENSION: usize = 4;

/// What is left free at each end of an axis, so that interpolation windows fit: h′.
pub const MARGIN: f64 = 0.1;

/// Half the width of a cluster: narrow against every grid that is used.
const CLUSTER: f64 = 2e-5;

/// At least one point of [0, 1]ᵈ.
#[derive(Clone, Debug, PartialEq)]
pub struct Points {
    dimension: usize,
    pub(crate) coordinates: Vec<f64>,
}

impl Points {
    /// Points from their coordinates, one point after the other; `None` for no points or incomplete
    /// ones, for more than four coordinates, and outside the cube.
    pub fn new(dimension: usize, coordinates: Vec<f64>) -> Option<Self> {
        let are_points = (1..=MOST_DIMENSION).contains(&dimension)
            && !coordinates.is_empty()
            && coordinates.len().is_multiple_of(dimension)
            && coordinates.iter().all(|x| (0.0..=1.0).contains(x));
        are_points.then_some(Self {
            dimension,
            coordinates,
        })
    }

    /// `count` points, uniform on [0.1, 0.9]ᵈ or, if there are clusters, in turn near centres that
    /// are uniform on [0.2, 0.8]ᵈ. Fewer points are the first of more.
    pub fn draw(rng: &mut impl Rng, count: usize, dimension: usize, clusters: usize) -> Self {
        let draws = (0..clusters * dimension).map(|_| uniform(rng, 0.2, 0.8));
        let centres: Vec<f64> = draws.collect();
        let mut coordinate = |place: usize| match centres.len() {
            0 => uniform(rng, MARGIN, 1.0 - MARGIN),
            many => centres[place % many] + uniform(rng, -CLUSTER, CLUSTER),
        };
        Self {
            dimension,
            coordinates: (0..count * dimension).map(&mut coordinate).collect(),
        }
    }

    /// The nodes u/m for u in {1, …, m}ᵈ, last axis fastest: 0 is left out, 1 is in.
    pub(crate) fn nodes(per_axis: usize, dimension: usize) -> Self {
        let count = per_axis.pow(dimension as u32);
        let coordinate = |place: usize| {
            let (node, axis) = (place / dimension, place % dimension);
            let slower = per_axis.pow((dimension - 1 - axis) as u32);
            (node / slower % per_axis + 1) as f64 / per_axis as f64
        };
        Self {
            dimension,
            coordinates: (0..count * dimension).map(coordinate).collect(),
        }
    }

    /// The points at these places.
    pub(crate) fn select(&self, places: impl Iterator<Item = usize>) -> Self {
        Self {
            dimension: self.dimension,
            coordinates: places.flat_map(|place| self.get(place)).copied().collect(),
        }
    }

    /// A coreset: the points nearest to each node u/m as one, their mean, with their weight,
    /// which must be positive. Takes memory for (m + 1)ᵈ nodes.
    pub fn merged(&self, weights: &[f64], per_axis: usize) -> (Self, Vec<f64>) {
        let width = self.dimension;
        // For every node from 0 on, last axis fastest: the weight, then the weighted sum.
        let mut cells = vec![0.0; (per_axis + 1).pow(width as u32) * (width + 1)];
        for (x, weight) in self.iter().zip(weights) {
            let nearest = x.iter().map(|x| (x * per_axis as f64).round() as usize);
            let node = nearest.fold(0, |node, place| node * (per_axis + 1) + place);
            let cell = &mut cells[node * (width + 1)..][..=width];
            cell[0] += weight;
            axpy(*weight, x, &mut cell[1..]);
        }
        let filled = || cells.chunks_exact(width + 1).filter(|cell| cell[0] > 0.0);
        let means = filled().flat_map(|cell| cell[1..].iter().map(|sum| sum / cell[0]));
        let merged = Self {
            dimension: width,
            coordinates: means.collect(),
        };
        (merged, filled().map(|cell| cell[0]).collect())
    }

    /// How many there are.
    pub const fn count(&self) -> usize {
        self.coordinates.len() / self.dimension
    }

    /// Their number of coordinates: d.
    pub const fn dimension(&self) -> usize {
        self.dimension
    }

    /// One point.
    pub fn get(&self, place: usize) -> &[f64] {
        &self.coordinates[place * self.dimension..(place + 1) * self.dimension]
    }

    /// All points in order.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = &[f64]> {
        self.coordinates.chunks_exact(self.dimension)
    }

    /// The weights of a plain mean.
    pub fn equal_weights(&self) -> Vec<f64> {
        vec![1.0 / self.count() as f64; self.count()]
    }
}
