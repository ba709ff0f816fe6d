//! Small dense matrices and their singular values.

use harness_numerics::kernels::{axpy, dot, norm};
use harness_numerics::normal::normal_vector;
use harness_numerics::products::{View, add_product};
use rand::Rng;

use crate::jacobi::{RANK_TOLERANCE, orthogonalise};

/// A row-major matrix.
#[derive(Clone, Debug, PartialEq)]
pub struct Matrix {
    /// Number of rows.
    pub rows: usize,
    /// Number of columns, at least 1.
    pub columns: usize,
    /// The entries in row-major order.
    pub entries: Vec<f64>,
}

impl Matrix {
    /// Creates a matrix from its entries in row-major order.
    pub fn new(columns: usize, entries: Vec<f64>) -> Self {
        let rows = entries.len() / columns;
        Self {
            rows,
            columns,
            entries,
        }
    }

    /// Creates the identity matrix.
    pub fn identity(order: usize) -> Self {
        let mut entries = vec![0.0; order * order];
        entries.iter_mut().step_by(order + 1).for_each(|x| *x = 1.0);
        Self::new(order, entries)
    }

    /// Returns a row.
    pub fn row(&self, index: usize) -> &[f64] {
        &self.entries[index * self.columns..(index + 1) * self.columns]
    }

    /// Returns a mutable row.
    pub fn row_mut(&mut self, index: usize) -> &mut [f64] {
        &mut self.entries[index * self.columns..(index + 1) * self.columns]
    }

    /// Returns the given rows in the given order.
    #[must_use]
    pub fn select(&self, rows: &[usize]) -> Self {
        let rows = rows.iter().flat_map(|index| self.row(*index));
        Self::new(self.columns, rows.copied().collect())
    }

    /// Returns the matrix with each row multiplied by its factor.
    #[must_use]
    pub fn scaled(&self, factors: &[f64]) -> Self {
        let rows = self.entries.chunks_exact(self.columns).zip(factors);
        let entries = rows.flat_map(|(row, factor)| row.iter().map(move |x| factor * x));
        Self::new(self.columns, entries.collect())
    }

    /// Returns the transpose.
    #[must_use]
    pub fn transposed(&self) -> Self {
        let column = |index| self.entries.iter().skip(index).step_by(self.columns);
        let entries = (0..self.columns).flat_map(column).copied();
        Self::new(self.rows, entries.collect())
    }

    /// Returns the product self · right. `right` must have as many rows as `self` has columns.
    #[must_use]
    pub fn times(&self, right: &Self) -> Self {
        let mut entries = vec![0.0; self.rows * right.columns];
        let left = View::rows(&self.entries, self.columns);
        let (inner, columns) = (right.rows, right.columns);
        add_product(left, &right.entries, inner, columns, &mut entries);
        Self::new(columns, entries)
    }

    /// Returns the spectral norm, which is the largest singular value.
    pub fn norm(&self) -> f64 {
        let squares = orthogonalise(&mut self.wide(), &mut Self::new(1, Vec::new()));
        squares.into_iter().fold(0.0, f64::max).sqrt()
    }

    /// Computes the singular value decomposition.
    pub fn svd(&self) -> Svd {
        let mut long = self.wide();
        let mut short = Self::identity(long.rows);
        let squares = orthogonalise(&mut long, &mut short);
        let lengths: Vec<f64> = squares.into_iter().map(f64::sqrt).collect();

        let largest = lengths.iter().copied().fold(0.0, f64::max);
        let mut kept_rows: Vec<usize> = (0..long.rows).collect();
        kept_rows.retain(|j| lengths[*j] > RANK_TOLERANCE * largest);
        kept_rows.sort_by(|i, j| lengths[*j].total_cmp(&lengths[*i]));

        let values: Vec<f64> = kept_rows.iter().map(|j| lengths[*j]).collect();
        let inverses: Vec<f64> = values.iter().map(|s| 1.0 / s).collect();
        let short = short.select(&kept_rows);
        let long = long.select(&kept_rows).scaled(&inverses);

        let is_wide = self.rows <= self.columns;
        let (left, right) = if is_wide {
            (short, long)
        } else {
            (long, short)
        };
        Svd {
            values,
            left,
            right,
        }
    }

    /// Returns the matrix or its transpose, whichever has no more rows than columns.
    fn wide(&self) -> Self {
        if self.rows <= self.columns {
            self.clone()
        } else {
            self.transposed()
        }
    }

    /// Returns two mutable rows. Requires `first` < `second`.
    pub(crate) fn pair(&mut self, first: usize, second: usize) -> [&mut [f64]; 2] {
        let (before, after) = self.entries.split_at_mut(second * self.columns);
        let first = &mut before[first * self.columns..][..self.columns];
        [first, &mut after[..self.columns]]
    }
}

/// A compact SVD, M = Σ sⱼ uⱼ vⱼᵀ, over the positive singular values in descending order.
#[derive(Clone, Debug, PartialEq)]
pub struct Svd {
    /// The singular values sⱼ.
    pub values: Vec<f64>,
    /// The left singular vectors uⱼ, one per row.
    pub left: Matrix,
    /// The right singular vectors vⱼ, one per row.
    pub right: Matrix,
}

impl Svd {
    /// Returns the largest singular value.
    pub fn norm(&self) -> f64 {
        self.values.first().copied().unwrap_or(0.0)
    }

    /// Reconstructs the matrix M.
    pub fn matrix(&self) -> Matrix {
        let left = self.left.scaled(&self.values).transposed();
        left.times(&self.right)
    }
}

/// Draws the first `count` rows of a Haar-distributed orthogonal matrix of order `length`. Requires
/// `count` ≤ `length`.
///
/// Applies Gram–Schmidt to Gaussian vectors twice, for orthogonality to working precision.
pub fn orthonormal(count: usize, length: usize, rng: &mut impl Rng) -> Matrix {
    let mut entries = normal_vector(rng, 1.0, count * length);
    for index in 0..count {
        let (before, after) = entries.split_at_mut(index * length);
        let row = &mut after[..length];
        for _ in 0..2 {
            for other in before.chunks_exact(length) {
                axpy(-dot(other, row), other, row);
            }
            normalise(row);
        }
    }
    Matrix::new(length, entries)
}

/// Scales a vector to unit norm. The zero vector is unchanged.
pub fn normalise(vector: &mut [f64]) {
    let length = norm(vector);
    if length > 0.0 {
        for x in vector {
            *x /= length;
        }
    }
}
