//! SeqLip's problem for each pair of layers: P = max ‖A diag(σ) B‖ over the activation patterns
//! σ ∈ {0, 1}ⁿ. `branch_and_bound` solves it exactly, and the other searches are heuristics.

mod branch_and_bound;
mod local_search;
mod power_sweep;

use harness_numerics::kernels::{dot, inlined, norm, vectorised_call};
use harness_numerics::random::unit;
use kit_spectra::Matrix;
use rand::Rng;

/// The relative margin by which a norm must be larger to count as an improvement.
const MARGIN: f64 = 1e-12;

/// The n hidden units between two layers: A diag(σ) B = Σ σᵢ aᵢ bᵢᵀ.
#[derive(Clone, Debug)]
pub struct Interface {
    /// The vectors aᵢ, one per row. They have no more entries than the bᵢ.
    left: Matrix,
    /// The vectors bᵢ, one per row.
    right: Matrix,
}

impl Interface {
    /// Creates an interface from the columns aᵢ of A and the rows bᵢ of B, each given as the rows
    /// of a matrix. Each pair is rescaled to equal norms, which leaves all products unchanged.
    pub fn new(mut left: Matrix, mut right: Matrix) -> Self {
        for unit in 0..left.rows {
            let (a, b) = (left.row_mut(unit), right.row_mut(unit));
            let factor = (norm(b) / norm(a)).sqrt();
            // Drop a unit whose incoming or outgoing weights are all zero.
            let is_connected = factor > 0.0 && factor.is_finite();
            let inverse = if is_connected { 1.0 / factor } else { 0.0 };
            let factor = if is_connected { factor } else { 0.0 };
            for (row, factor) in [(a, factor), (b, inverse)] {
                for x in row {
                    *x *= factor;
                }
            }
        }

        // A matrix has the norm of its transpose.
        if left.columns > right.columns {
            std::mem::swap(&mut left, &mut right);
        }
        Self { left, right }
    }

    /// Creates the interface of 1ᵀ∘ReLU∘B, where B is a graph's incidence matrix. P² is then the
    /// graph's maximum cut.
    pub fn maximum_cut(nodes: usize, edges: &[[usize; 2]]) -> Self {
        let mut incidence = Matrix::new(edges.len(), vec![0.0; nodes * edges.len()]);
        for (edge, endpoints) in edges.iter().enumerate() {
            incidence.row_mut(endpoints[0])[edge] = 1.0;
            incidence.row_mut(endpoints[1])[edge] = -1.0;
        }
        Self::new(Matrix::new(1, vec![1.0; nodes]), incidence)
    }

    /// Returns the number of units.
    pub const fn units(&self) -> usize {
        self.left.rows
    }

    /// Returns A diag(σ) B, or its transpose, for σ ∈ [0, 1]ⁿ.
    pub fn product(&self, pattern: &[f64]) -> Matrix {
        self.left.scaled(pattern).transposed().times(&self.right)
    }

    /// Starts at σ ∈ [0, 1]ⁿ and sets σᵢ to 1 if (Aᵀu)ᵢ (Bv)ᵢ > 0 and to 0 otherwise, where u and v
    /// are the product's top singular vectors. Repeats until nothing changes, at most 50 times, and
    /// returns the final norm.
    pub fn by_signs(&self, mut pattern: Vec<f64>) -> f64 {
        for _ in 0..50 {
            let svd = self.product(&pattern).svd();
            if svd.values.is_empty() {
                break;
            }

            let (u, v) = (svd.left.row(0), svd.right.row(0));
            let is_on = |i| dot(self.left.row(i), u) * dot(self.right.row(i), v) > 0.0;
            let next: Vec<f64> = (0..self.units()).map(|i| f64::from(is_on(i))).collect();
            let is_unchanged = next == pattern;
            pattern = next;
            if is_unchanged {
                break;
            }
        }
        self.product(&pattern).norm()
    }

    /// Returns the best of ten runs of [`Interface::by_signs`] from uniform random patterns.
    pub fn by_signs_from_ten(&self, rng: &mut impl Rng) -> f64 {
        let mut start = || (0..self.units()).map(|_| unit(rng)).collect();
        (0..10).map(|_| self.by_signs(start())).fold(0.0, f64::max)
    }
}

/// Adds factor · a bᵀ to the matrix.
fn add_outer(matrix: &mut Matrix, factor: f64, a: &[f64], b: &[f64]) {
    vectorised_call(
        #[inline(always)]
        || {
            for (row, x) in matrix.entries.chunks_exact_mut(b.len()).zip(a) {
                inlined::axpy(factor * x, b, row);
            }
        },
    );
}
