//! The reasons why a factorisation fails.

/// An error from a factorisation or a solve.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum LinalgError {
    /// The number of entries is not rows × columns.
    #[error("expected {rows} × {columns} entries, found {entries}")]
    Shape {
        /// The requested number of rows.
        rows: usize,
        /// The requested number of columns.
        columns: usize,
        /// The actual number of entries.
        entries: usize,
    },
    /// An entry is not finite, or so large or small that its square would lose precision.
    #[error(
        "entries must be finite, and the largest between 1e-100 and 1e100; rescale the problem"
    )]
    Range,
    /// The matrix does not have full rank in double precision.
    #[error("the matrix is rank-deficient; remove dependent rows or columns, or add a ridge")]
    RankDeficient,
    /// The matrix is not positive definite in double precision.
    #[error("the matrix is not positive definite; add a ridge, or use `solve`")]
    NotPositiveDefinite,
    /// The eigenvalue iteration did not converge.
    #[error("the eigenvalue iteration did not converge")]
    NoConvergence,
}
