//! Eigenvalues and eigenvectors of symmetric matrices.

use faer::{Mat, fx128};

use crate::LinalgError;
use crate::factors::unique_qr;
use crate::precision::{max_abs, rounded, rounded_rows, widened};
use crate::unblocked::{eigen, product};

/// The gap, relative to the spectral norm, up to which eigenvalues count as repeated.
const MIN_GAP: f64 = 1e-12;

/// The eigendecomposition of a symmetric matrix.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Eigen {
    /// The eigenvalues in ascending order.
    pub values: Vec<f64>,
    /// The orthonormal eigenvectors, one per row, in the same order.
    pub vectors: Vec<f64>,
}

/// Returns the eigendecomposition of a symmetric matrix. Uses only its lower triangle.
///
/// The signs, and the basis for a repeated eigenvalue, are arbitrary but reproducible.
pub fn symmetric_eigen(matrix: &[f64], order: usize) -> Result<Eigen, LinalgError> {
    let a = widened(matrix, order, order)?;
    if order == 0 {
        return Ok(Eigen::default());
    }

    let (spectrum, columns) = eigen(a).ok_or(LinalgError::NoConvergence)?;
    let spectrum = spectrum.column_vector();
    let values = rounded(spectrum, 0.0);
    let gap = MIN_GAP * max_abs(spectrum.as_mat());

    let mut vectors = Vec::with_capacity(matrix.len());
    for repeated in values.chunk_by(|a, b| b - a <= gap) {
        // faer's basis depends on rounding errors. The projections of fixed vectors do not.
        let basis = columns.subcols(vectors.len() / order, repeated.len());
        let probes = Mat::from_fn(order, repeated.len(), |row, column| {
            let index = (column * order + row) as f64;
            fx128::from_f64(libm::cos(index * index))
        });
        let [rotation, _] = unique_qr(product(basis.transpose(), probes.as_ref()).as_ref())?;
        vectors.extend(rounded_rows(product(basis, rotation.as_ref()).transpose()));
    }
    Ok(Eigen { values, vectors })
}
