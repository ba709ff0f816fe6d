//! Small dense matrices and their singular values.

use harness_numerics::kernels::{axpy, dot, norm};
use harness_numerics::normal::paired;
use harness_numerics::products::{View, add_product};
use rand::Rng;

use crate::jacobi::{NEGLIGIBLE, orthogonalise};

/// A row-major matrix.
#[derive(Clone, Debug, PartialEq)]
pub struct Matrix {
    /// Number of rows.
    pub rows: usize,
    /// Number of columns, at least 1.
    pub columns: usize,
    /// Row after row.
    pub entries: Vec<f64>,
}

impl Matrix {
    /// From the entries, row after row.
    pub fn new(columns: usize, entries: Vec<f64>) -> Self {
        let rows = entries.len() / columns;
        Self {
            rows,
            columns,
            entries,
        }
    }

    /// I.
    pub fn identity(order: usize) -> Self {
        let mut entries = vec![0.0; order * order];
        entries.iter_mut().step_by(order + 1).for_each(|x| *x = 1.0);
        Self::new(order, entries)
    }

    /// One row.
    pub fn row(&self, index: usize) -> &[f64] {
        &self.entries[index * self.columns..(index + 1) * self.columns]
    }

    /// The same to be changed.
    pub fn row_mut(&mut self, index: usize) -> &mut [f64] {
        &mut self.entries[index * self.columns..(index + 1) * self.columns]
    }

    /// Some rows in this order.
    #[must_use]
    pub fn select(&self, rows: &[usize]) -> Self {
        let rows = rows.iter().flat_map(|index| self.row(*index));
        Self::new(self.columns, rows.copied().collect())
    }

    /// Every row times its factor.
    #[must_use]
    pub fn scaled(&self, factors: &[f64]) -> Self {
        let rows = self.entries.chunks_exact(self.columns).zip(factors);
        let entries = rows.flat_map(|(row, factor)| row.iter().map(move |x| factor * x));
        Self::new(self.columns, entries.collect())
    }

    /// The transpose.
    #[must_use]
    pub fn transposed(&self) -> Self {
        let column = |index| self.entries.iter().skip(index).step_by(self.columns);
        let entries = (0..self.columns).flat_map(column).copied();
        Self::new(self.rows, entries.collect())
    }

    /// The product with a matrix of as many rows as this one has columns.
    #[must_use]
    pub fn times(&self, right: &Self) -> Self {
        let mut entries = vec![0.0; self.rows * right.columns];
        let left = View::rows(&self.entries, self.columns);
        let (inner, columns) = (right.rows, right.columns);
        add_product(left, &right.entries, inner, columns, &mut entries);
        Self::new(columns, entries)
    }

    /// The largest singular value.
    pub fn norm(&self) -> f64 {
        let squares = orthogonalise(&mut self.lying(), &mut Self::new(1, Vec::new()));
        squares.into_iter().fold(0.0, f64::max).sqrt()
    }

    /// The singular value decomposition.
    pub fn svd(&self) -> Svd {
        let mut long = self.lying();
        let mut short = Self::identity(long.rows);
        let lengths = orthogonalise(&mut long, &mut short);
        let lengths: Vec<f64> = lengths.into_iter().map(f64::sqrt).collect();
        let largest = lengths.iter().copied().fold(0.0, f64::max);
        let mut kept: Vec<usize> = (0..long.rows).collect();
        kept.retain(|j| lengths[*j] > NEGLIGIBLE * largest);
        kept.sort_by(|i, j| lengths[*j].total_cmp(&lengths[*i]));
        let values: Vec<f64> = kept.iter().map(|j| lengths[*j]).collect();
        let inverses: Vec<f64> = values.iter().map(|s| 1.0 / s).collect();
        let (short, long) = (short.select(&kept), long.select(&kept).scaled(&inverses));
        let is_lying = self.rows <= self.columns;
        let (left, right) = if is_lying {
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

    /// It or its transpose, whichever has no more rows than columns.
    fn lying(&self) -> Self {
        if self.rows <= self.columns {
            self.clone()
        } else {
            self.transposed()
        }
    }

    /// Two rows, the first one before the second.
    pub(crate) fn pair(&mut self, first: usize, second: usize) -> [&mut [f64]; 2] {
        let (before, after) = self.entries.split_at_mut(second * self.columns);
        let first = &mut before[first * self.columns..][..self.columns];
        [first, &mut after[..self.columns]]
    }
}

/// M = Σ sⱼ uⱼ vⱼᵀ over the positive singular values, largest first.
#[derive(Clone, Debug, PartialEq)]
pub struct Svd {
    /// sⱼ.
    pub values: Vec<f64>,
    /// uⱼ, one a row.
    pub left: Matrix,
    /// vⱼ, one a row.
    pub right: Matrix,
}

impl Svd {
    /// The largest singular value.
    pub fn norm(&self) -> f64 {
        self.values.first().copied().unwrap_or(0.0)
    }

    /// M.
    pub fn matrix(&self) -> Matrix {
        let left = self.left.scaled(&self.values).transposed();
        left.times(&self.right)
    }
}

/// `count` orthonormal vectors of this length, at most so many, one a row: the first rows of a
/// Haar-distributed matrix. Gram–Schmidt on normal vectors, twice for orthogonality to the last
/// digits.
pub fn orthonormal(count: usize, length: usize, rng: &mut impl Rng) -> Matrix {
    let mut entries = paired(rng, 1.0, count * length);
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

/// Divides by the length; 0 stays.
pub fn normalise(vector: &mut [f64]) {
    let length = norm(vector);
    if length > 0.0 {
        for x in vector {
            *x /= length;
        }
    }
}
