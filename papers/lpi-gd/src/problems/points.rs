//! Points in the unit cube.

use harness_numerics::kernels::inlined::axpy;
use harness_numerics::random::uniform;
use rand::Rng;

/// The maximum dimension of a point.
pub const MOST_DIMENSION: usize = 4;

/// The margin h′ at each end of an axis, which leaves space for the interpolation windows.
pub const MARGIN: f64 = 0.1;

/// The half-width of a cluster, much smaller than the spacing of any grid in use.
const CLUSTER: f64 = 2e-5;

/// Maps [0, 1] linearly to [0.1, 0.9].
pub(crate) fn into_margins(fraction: f64) -> f64 {
    MARGIN + (1.0 - 2.0 * MARGIN) * fraction
}

/// A non-empty set of points in [0, 1]ᵈ.
#[derive(Clone, Debug, PartialEq)]
pub struct Points {
    dimension: usize,
    pub(crate) coordinates: Vec<f64>,
}

impl Points {
    /// Creates points from row-major coordinates. Returns `None` if there are none, the last is
    /// incomplete, the dimension is not 1 to 4, or a point lies outside the cube.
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

    /// Draws `count` points uniformly from [0.1, 0.9]ᵈ. With clusters, the points cycle through
    /// centres drawn uniformly from [0.2, 0.8]ᵈ. A smaller sample is a prefix of a larger one.
    pub fn draw(rng: &mut impl Rng, count: usize, dimension: usize, clusters: usize) -> Self {
        let centres: Vec<f64> = (0..clusters * dimension)
            .map(|_| uniform(rng, 0.2, 0.8))
            .collect();
        let coordinates = (0..count * dimension)
            .map(|index| match centres.len() {
                0 => uniform(rng, MARGIN, 1.0 - MARGIN),
                length => centres[index % length] + uniform(rng, -CLUSTER, CLUSTER),
            })
            .collect();
        Self {
            dimension,
            coordinates,
        }
    }

    /// Returns the nodes u/m for u in {1, …, m}ᵈ, with the last axis varying fastest. They include
    /// 1 but not 0.
    pub(crate) fn nodes(per_axis: usize, dimension: usize) -> Self {
        let count = per_axis.pow(dimension as u32);
        let mut coordinates = Vec::with_capacity(count * dimension);
        for node in 0..count {
            for axis in 0..dimension {
                let stride = per_axis.pow((dimension - 1 - axis) as u32);
                let u = node / stride % per_axis + 1;
                coordinates.push(u as f64 / per_axis as f64);
            }
        }
        Self {
            dimension,
            coordinates,
        }
    }

    /// Returns the points at the given indices.
    pub(crate) fn select(&self, indices: impl Iterator<Item = usize>) -> Self {
        Self {
            dimension: self.dimension,
            coordinates: indices.flat_map(|index| self.get(index)).copied().collect(),
        }
    }

    /// Returns a coreset that merges the points nearest to each node u/m into their weighted mean.
    /// The weights must be positive. Allocates (m + 1)ᵈ cells.
    pub fn merged(&self, weights: &[f64], per_axis: usize) -> (Self, Vec<f64>) {
        self.merged_along(self.dimension, weights, per_axis)
    }

    /// Like [`Points::merged`], with a grid over the first `axes` coordinates only.
    pub(crate) fn merged_along(
        &self,
        axes: usize,
        weights: &[f64],
        per_axis: usize,
    ) -> (Self, Vec<f64>) {
        let width = self.dimension;
        // Each cell holds its total weight and then its weighted sum. The last axis varies fastest.
        let mut cells = vec![0.0; (per_axis + 1).pow(axes as u32) * (width + 1)];
        for (x, weight) in self.iter().zip(weights) {
            let nearest = x[..axes]
                .iter()
                .map(|x| (x * per_axis as f64).round() as usize);
            let node = nearest.fold(0, |node, index| node * (per_axis + 1) + index);
            let cell = &mut cells[node * (width + 1)..][..=width];
            cell[0] += weight;
            axpy(*weight, x, &mut cell[1..]);
        }

        let mut coordinates = Vec::new();
        let mut totals = Vec::new();
        for cell in cells.chunks_exact(width + 1) {
            let total = cell[0];
            if total > 0.0 {
                coordinates.extend(cell[1..].iter().map(|sum| sum / total));
                totals.push(total);
            }
        }
        let means = Self {
            dimension: width,
            coordinates,
        };
        (means, totals)
    }

    /// Returns the number of points.
    pub const fn count(&self) -> usize {
        self.coordinates.len() / self.dimension
    }

    /// Returns the dimension d.
    pub const fn dimension(&self) -> usize {
        self.dimension
    }

    /// Returns one point.
    pub fn get(&self, index: usize) -> &[f64] {
        &self.coordinates[index * self.dimension..(index + 1) * self.dimension]
    }

    /// Iterates over the points in order.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = &[f64]> {
        self.coordinates.chunks_exact(self.dimension)
    }

    /// Returns uniform weights that sum to 1.
    pub fn equal_weights(&self) -> Vec<f64> {
        vec![1.0 / self.count() as f64; self.count()]
    }
}
