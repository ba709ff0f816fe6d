//! Small dense factorisations with a fixed order of operations, safe to use inside iterations.
//!
//! For small matrices, `kit-linalg` is more accurate. It is much slower on large ones.

use crate::kernels;

/// A least-squares solver based on a Householder QR factorisation, built column by column.
///
/// A column is rejected if its distance from the span of the earlier ones is at most `tolerance`
/// times its norm.
#[derive(Clone, Debug)]
pub struct LeastSquares {
    rows: usize,
    tolerance: f64,
    /// The unit Householder vectors, concatenated. The first j entries of vector j are 0.
    normals: Vec<f64>,
    /// The upper triangular factor: column j has j + 1 entries.
    triangle: Vec<Vec<f64>>,
}

impl LeastSquares {
    /// Creates an empty factorisation for columns of length `rows`.
    pub const fn new(rows: usize, tolerance: f64) -> Self {
        Self {
            rows,
            tolerance,
            normals: Vec::new(),
            triangle: Vec::new(),
        }
    }

    /// Returns the number of columns.
    pub const fn columns(&self) -> usize {
        self.triangle.len()
    }

    /// Keeps only the first `columns` columns.
    pub fn truncate(&mut self, columns: usize) {
        self.triangle.truncate(columns);
        self.normals.truncate(columns * self.rows);
    }

    /// Appends a column. Returns `false` and changes nothing if it is linearly dependent on the
    /// earlier ones.
    pub fn push(&mut self, column: &[f64]) -> bool {
        let index = self.columns();
        if index >= self.rows {
            return false;
        }

        let mut image = column.to_vec();
        self.reflect(&mut image);
        let residual = kernels::squared_norm(&image[index..]).sqrt();
        let column_norm = kernels::squared_norm(column).sqrt();
        if residual.is_nan() || residual <= self.tolerance * column_norm {
            return false;
        }

        // Reflect the rest of the column onto one axis, with the sign that avoids cancellation.
        let pivot = if image[index] > 0.0 {
            -residual
        } else {
            residual
        };
        let mut normal = image.clone();
        normal[..index].fill(0.0);
        normal[index] -= pivot;
        let length = kernels::squared_norm(&normal).sqrt();
        self.normals
            .extend(normal.iter().map(|entry| entry / length));

        image.truncate(index);
        image.push(pivot);
        self.triangle.push(image);
        true
    }

    /// Returns the coefficients z that minimise ‖Σ zⱼ columnⱼ − target‖.
    pub fn solve(&self, target: &[f64]) -> Vec<f64> {
        let mut image = target.to_vec();
        self.reflect(&mut image);
        image.truncate(self.columns());

        for index in (0..self.columns()).rev() {
            let solved = image[index] / self.triangle[index][index];
            image[index] = solved;
            let (above, _) = image.split_at_mut(index);
            kernels::axpy(-solved, &self.triangle[index][..index], above);
        }
        image
    }

    /// Returns the minimum-norm w such that columnⱼ · w = valueⱼ for every j.
    pub fn shortest_solution(&self, values: &[f64]) -> Vec<f64> {
        let mut solution = vec![0.0; self.rows];
        for (index, value) in values.iter().enumerate().take(self.columns()) {
            let column = &self.triangle[index];
            let known = kernels::dot(&column[..index], &solution[..index]);
            solution[index] = (value - known) / column[index];
        }

        for normal in self.normals.chunks_exact(self.rows).rev() {
            let projection = kernels::dot(normal, &solution);
            kernels::axpy(-2.0 * projection, normal, &mut solution);
        }
        solution
    }

    fn reflect(&self, image: &mut [f64]) {
        for normal in self.normals.chunks_exact(self.rows) {
            let projection = kernels::dot(normal, image);
            kernels::axpy(-2.0 * projection, normal, image);
        }
    }
}

/// Returns the Cholesky factor L with L Lᵀ = A, row-major with zeros above the diagonal.
///
/// Reads only the lower triangle of A. Returns `None` if A is not positive definite to working
/// precision.
pub fn cholesky(matrix: &[f64], order: usize) -> Option<Vec<f64>> {
    let mut factor = vec![0.0; order * order];
    for row in 0..order {
        for column in 0..=row {
            let (left, right) = (&factor[row * order..], &factor[column * order..]);
            let known = kernels::dot(&left[..column], &right[..column]);
            let residual = matrix[row * order + column] - known;
            factor[row * order + column] = if row > column {
                residual / factor[column * order + column]
            } else if residual > 0.0 {
                residual.sqrt()
            } else {
                return None;
            };
        }
    }
    Some(factor)
}

/// Solves L x = b in place for a lower triangular row-major L.
pub fn solve_lower(factor: &[f64], values: &mut [f64]) {
    let order = values.len();
    for row in 0..order {
        let entries = &factor[row * order..(row + 1) * order];
        let known = kernels::dot(&entries[..row], &values[..row]);
        values[row] = (values[row] - known) / entries[row];
    }
}

/// Solves A x = b in place for a symmetric positive definite A. Returns `false` and changes nothing
/// if A is not positive definite to working precision.
pub fn solve_positive_definite(matrix: &[f64], values: &mut [f64]) -> bool {
    let order = values.len();
    let Some(factor) = cholesky(matrix, order) else {
        return false;
    };

    solve_lower(&factor, values);
    for row in (0..order).rev() {
        let solved = values[row] / factor[row * order + row];
        values[row] = solved;
        for column in 0..row {
            values[column] -= solved * factor[row * order + column];
        }
    }
    true
}

/// Solves A x = b in place for a square row-major A by Gaussian elimination with partial pivoting.
/// Returns `false`, leaving `values` unspecified, if A is singular to working precision.
pub fn solve_square(matrix: &mut [f64], values: &mut [f64]) -> bool {
    let order = values.len();
    for column in 0..order {
        let size = |row: usize| matrix[row * order + column].abs();
        let mut pivot = column;
        for row in column + 1..order {
            if size(row) > size(pivot) {
                pivot = row;
            }
        }

        let diagonal = matrix[pivot * order + column];
        if diagonal.is_nan() || diagonal == 0.0 {
            return false;
        }
        if pivot > column {
            for index in 0..order {
                matrix.swap(pivot * order + index, column * order + index);
            }
            values.swap(pivot, column);
        }

        for row in column + 1..order {
            let factor = matrix[row * order + column] / diagonal;
            for index in column..order {
                matrix[row * order + index] -= factor * matrix[column * order + index];
            }
            values[row] -= factor * values[column];
        }
    }

    // The matrix is now upper triangular.
    for row in (0..order).rev() {
        let entries = &matrix[row * order..(row + 1) * order];
        let known = kernels::dot(&entries[row + 1..], &values[row + 1..]);
        values[row] = (values[row] - known) / entries[row];
    }
    true
}
