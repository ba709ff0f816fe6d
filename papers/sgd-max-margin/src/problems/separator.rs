//! The exact hard-margin separator through the origin, or a certificate that none exists.
//!
//! One non-negative least-squares problem (least-distance programming; Lawson and Hanson 1974,
//! chapter 23) yields either the support of ŵ = argmin ‖w‖² subject to w·xₙ ≥ 1, or a convex
//! combination of the rows that equals 0 (Gordan's theorem).

use harness_numerics::dense::{LeastSquares, solve_lower};
use harness_numerics::elementary::ln;
use harness_numerics::kernels::{axpy, dot, matrix_vector, norm};
use kit_linalg::{least_squares, qr};

/// The relative violation of an optimality condition that is attributed to rounding errors.
pub(crate) const TOLERANCE: f64 = 1e-9;

/// The rows y·x of a labelled dataset. With the labels absorbed, a row's margin is w·row.
#[derive(Clone, Debug, PartialEq)]
pub struct Rows {
    /// The dimension d, at least 1.
    pub dimension: usize,
    /// The entries, row-major.
    pub values: Vec<f64>,
}

impl Rows {
    /// Returns the number of rows N.
    pub const fn count(&self) -> usize {
        self.values.len() / self.dimension
    }

    /// Returns one row.
    pub fn row(&self, index: usize) -> &[f64] {
        &self.values[index * self.dimension..][..self.dimension]
    }

    /// Iterates over the rows in order.
    pub fn each(&self) -> impl ExactSizeIterator<Item = &[f64]> {
        self.values.chunks_exact(self.dimension)
    }

    /// Returns the margin w·xₙ of every row.
    pub fn margins(&self, weights: &[f64]) -> Vec<f64> {
        self.each().map(|row| dot(row, weights)).collect()
    }
}

/// The maximum-margin separator ŵ with its margin and support vectors.
#[derive(Clone, Debug)]
pub struct Separator {
    /// The weights ŵ, of norm 1/γ.
    pub weights: Vec<f64>,
    /// The maximum margin γ of any unit vector.
    pub margin: f64,
    /// The support vectors' row indices with their positive multipliers αₙ. Duplicate rows appear
    /// once.
    pub support: Vec<(usize, f64)>,
    support_basis: Basis,
}

/// The factors QR of the matrix whose columns are the support vectors.
#[derive(Clone, Debug)]
struct Basis {
    q: Vec<f64>,
    r_transposed: Vec<f64>,
}

impl Basis {
    /// Returns the w of minimum norm that gives the support vectors these margins.
    fn shortest_solution(&self, margins: &[f64]) -> Vec<f64> {
        let mut coordinates = margins.to_vec();
        solve_lower(&self.r_transposed, &mut coordinates);
        let mut solution = vec![0.0; self.q.len() / margins.len()];
        matrix_vector(&self.q, &coordinates, &mut solution);
        solution
    }
}

/// Returns the transpose of a row-major matrix.
pub(crate) fn transposed(matrix: &[f64], columns: usize) -> Vec<f64> {
    let column = |column| matrix.iter().skip(column).step_by(columns);
    (0..columns).flat_map(column).copied().collect()
}

/// The reason why no separator was found.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum NoSeparator {
    /// A certificate of non-separability: z ≥ 0 with Σ zₙ = 1 and Σ zₙxₙ = 0.
    #[error("no hyperplane through the origin separates the classes")]
    Combination(Vec<f64>),
    /// Rounding errors left the optimality conditions unsatisfied.
    #[error("rounding errors hide whether the classes are separable; standardise the columns")]
    Rounding,
}

/// Computes the maximum-margin separator, or proves that the rows are not separable.
///
/// # Errors
/// See [`NoSeparator`].
pub fn separate(rows: &Rows) -> Result<Separator, NoSeparator> {
    // The tolerance for all rows is too loose for a long table with a small margin.
    match separate_with(rows, rows.count().max(rows.dimension + 1)) {
        Err(NoSeparator::Rounding) => separate_with(rows, rows.dimension + 1),
        result => result,
    }
}

/// Like [`separate`], with the tolerance for the rounding errors of `size` terms.
fn separate_with(rows: &Rows, size: usize) -> Result<Separator, NoSeparator> {
    let scale = rows.values.iter().fold(0.0_f64, |a, b| a.max(b.abs()));
    // Fit the target (0, …, 0, 1) with the columns (xₙ/scale, 1).
    let column = |row: &[f64]| row.iter().map(|x| x / scale).chain([1.0]).collect();
    let columns: Vec<Vec<f64>> = rows.each().map(column).collect();
    let mut target = vec![0.0; rows.dimension];
    target.push(1.0);

    let solution = active_set(&columns, &target, size).ok_or(NoSeparator::Rounding)?;
    if norm(&residual(&columns, &solution, &target)) < TOLERANCE {
        return Err(NoSeparator::Combination(solution));
    }

    let support = (0..rows.count()).filter(|row| solution[*row] > 0.0);
    Separator::on_support(rows, support.collect())
        .filter(|separator| separator.is_optimal(rows))
        .ok_or(NoSeparator::Rounding)
}

impl Separator {
    /// Solves the optimality conditions for the given support vectors. Returns `None` if there are
    /// none, or if they are linearly dependent.
    fn on_support(rows: &Rows, support: Vec<usize>) -> Option<Self> {
        let count = support.len();
        if count == 0 {
            return None;
        }

        let vectors = support.iter().flat_map(|row| rows.row(*row)).copied();
        let columns = transposed(&vectors.collect::<Vec<_>>(), rows.dimension);
        let factors = qr(&columns, rows.dimension, count).ok()?;
        let support_basis = Basis {
            r_transposed: transposed(&factors.r, count),
            q: factors.q,
        };

        let weights = support_basis.shortest_solution(&vec![1.0; count]);
        let multipliers = least_squares(&columns, count, &weights).ok()?;
        Some(Self {
            margin: 1.0 / norm(&weights),
            support: support.into_iter().zip(multipliers).collect(),
            weights,
            support_basis,
        })
    }

    /// Returns whether w·xₙ ≥ 1, αₙ ≥ 0 and ŵ = Σ αₙxₙ.
    pub fn is_optimal(&self, rows: &Rows) -> bool {
        let mut remainder = self.weights.clone();
        for (row, multiplier) in &self.support {
            axpy(-multiplier, rows.row(*row), &mut remainder);
        }

        let margins = rows.margins(&self.weights);
        margins.iter().all(|margin| *margin >= 1.0 - TOLERANCE)
            && self.support.iter().all(|(_, alpha)| *alpha >= 0.0)
            && norm(&remainder) * self.margin <= TOLERANCE
    }

    /// Returns the offset w̃ of the path ŵ ln E + w̃, for the step size s per sample. It lies in the
    /// span of the support vectors and solves s e^(−w̃·xₙ) = αₙ.
    pub fn offset(&self, step: f64) -> Vec<f64> {
        let margins: Vec<f64> = self
            .support
            .iter()
            .map(|(_, alpha)| ln(step / alpha))
            .collect();
        self.support_basis.shortest_solution(&margins)
    }

    /// Projects a vector onto the span of the support vectors.
    pub fn project(&self, rows: &Rows, vector: &[f64]) -> Vec<f64> {
        let margins: Vec<f64> = self
            .support
            .iter()
            .map(|(row, _)| dot(rows.row(*row), vector))
            .collect();
        self.support_basis.shortest_solution(&margins)
    }
}

fn residual(columns: &[Vec<f64>], solution: &[f64], target: &[f64]) -> Vec<f64> {
    let mut residual = target.to_vec();
    for (column, value) in columns.iter().zip(solution) {
        axpy(-value, column, &mut residual);
    }
    residual
}

/// Returns the z ≥ 0 that minimises ‖Σ zⱼ columnⱼ − target‖. Returns `None` after 100 active-set
/// changes per column, which only rounding errors can cause.
pub fn nonnegative_least_squares(columns: &[Vec<f64>], target: &[f64]) -> Option<Vec<f64>> {
    active_set(columns, target, columns.len().max(target.len()))
}

/// Runs Lawson and Hanson's method, with the tolerance for the rounding errors of `size` terms. The
/// *passive* columns are those whose entry of the solution is positive.
fn active_set(columns: &[Vec<f64>], target: &[f64], size: usize) -> Option<Vec<f64>> {
    let entries = columns.iter().flatten();
    let largest = entries.fold(0.0_f64, |a, b| a.max(b.abs()));
    let size = size as f64;
    let tolerance = 10.0 * size * size * f64::EPSILON * largest;

    let mut solution = vec![0.0; columns.len()];
    let mut passive: Vec<usize> = Vec::new();
    for _ in 0..100 * columns.len() {
        let residual = residual(columns, &solution, target);
        let Some((column, mut values)) =
            entering_column(columns, &passive, target, &residual, tolerance)
        else {
            return Some(solution);
        };
        passive.push(column);

        while values.iter().any(|value| *value <= 0.0) {
            move_to_boundary(&passive, &values, &mut solution);
            passive.retain(|j| solution[*j] > 0.0);
            values = solve(columns, &passive, target)?;
        }

        solution.fill(0.0);
        for (j, value) in passive.iter().zip(&values) {
            solution[*j] = *value;
        }
    }
    None
}

/// Returns the column along which the residual falls fastest, and the least-squares solution on the
/// passive columns followed by that one. Returns `None` if no column helps.
fn entering_column(
    columns: &[Vec<f64>],
    passive: &[usize],
    target: &[f64],
    residual: &[f64],
    tolerance: f64,
) -> Option<(usize, Vec<f64>)> {
    let mut candidates: Vec<(usize, f64)> = (0..columns.len())
        .filter(|j| !passive.contains(j))
        .map(|j| (j, dot(&columns[j], residual)))
        .filter(|(_, gradient)| *gradient > tolerance)
        .collect();
    candidates.sort_by(|a, b| b.1.total_cmp(&a.1).then(a.0.cmp(&b.0)));

    // A column that is linearly dependent, or would leave the set at once, has a positive
    // gradient only through rounding.
    candidates.into_iter().find_map(|(j, _)| {
        let values = solve(columns, &[passive, &[j]].concat(), target)?;
        (values[passive.len()] > 0.0).then_some((j, values))
    })
}

/// Moves the passive entries of the solution towards `values`, until the first of them reaches 0.
fn move_to_boundary(passive: &[usize], values: &[f64], solution: &mut [f64]) {
    let mut fraction = f64::INFINITY;
    let mut first = 0;
    for (&j, &value) in passive.iter().zip(values) {
        let until_zero = solution[j] / (solution[j] - value);
        if value <= 0.0 && until_zero < fraction {
            fraction = until_zero;
            first = j;
        }
    }

    for (&j, value) in passive.iter().zip(values) {
        solution[j] += fraction * (value - solution[j]);
    }
    solution[first] = 0.0;
}

/// Solves least squares on a subset of the columns. Returns `None` if they are linearly dependent.
fn solve(columns: &[Vec<f64>], subset: &[usize], target: &[f64]) -> Option<Vec<f64>> {
    let mut solver = LeastSquares::new(target.len(), 1e-13);
    let is_independent = subset.iter().all(|j| solver.push(&columns[*j]));
    is_independent.then(|| solver.solve(target))
}
