//! Eigenvalues and eigenvectors of symmetric matrices.

use faer::{Mat, Side, fx128};

use crate::LinalgError;
use crate::factors::unique_qr;
use crate::precision::{max_abs, rounded, rounded_rows, widened};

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
    let decomposition = widened(matrix, order, order)?
        .self_adjoint_eigen(Side::Lower)
        .map_err(|_| LinalgError::NoConvergence)?;
    let spectrum = decomposition.S().column_vector();
    let (values, gap) = (rounded(spectrum, 0.0), MIN_GAP * max_abs(spectrum.as_mat()));
    let mut vectors = Vec::with_capacity(matrix.len());
    for repeated in values.chunk_by(|a, b| b - a <= gap) {
        // faer's basis depends on rounding errors. The projections of fixed vectors do not.
        let basis = (decomposition.U()).subcols(vectors.len() / order, repeated.len());
        let probes = Mat::from_fn(order, repeated.len(), |row, column| {
            let index = (column * order + row) as f64;
            fx128::from_f64(libm::cos(index * index))
        });
        let [rotation, _] = unique_qr((basis.transpose() * probes).as_ref())?;
        vectors.extend(rounded_rows((basis * rotation).transpose()));
    }
    Ok(Eigen { values, vectors })
}
