//! The kernels of sgd-max-margin.

#![expect(clippy::needless_pass_by_value, reason = "PyO3 passes arrays by value")]

use std::time::{Duration, Instant};

use numpy::{PyArray1, PyReadonlyArray1, PyReadonlyArray2, PyReadwriteArray1, PyReadwriteArray2};
use pyo3::prelude::*;
use sgd_max_margin::fast::{active_set, coordinate_descent};
use sgd_max_margin::method::{Loss, Matrix, NoSeparator};

use crate::memory::check_available;

/// A solver returns to Python after this time.
const SLICE: Duration = Duration::from_millis(50);

/// The number of columns, the entries and, for a CSR matrix, the rows' starts and the entries' columns.
type Rows<'py> = (
    usize,
    PyReadonlyArray1<'py, f64>,
    Option<(PyReadonlyArray1<'py, usize>, PyReadonlyArray1<'py, u32>)>,
);

fn matrix<'a>((dimension, values, sparsity): &'a Rows<'_>) -> PyResult<Matrix<'a>> {
    let (dimension, values) = (*dimension, values.as_slice()?);
    Ok(match sparsity {
        None => Matrix::Dense { dimension, values },
        Some((starts, columns)) => Matrix::Sparse {
            dimension,
            starts: starts.as_slice()?,
            columns: columns.as_slice()?,
            values,
        },
    })
}

/// Checks the memory for a kernel's vectors over the rows and columns, and for `extra` further numbers.
fn check_vectors(rows: Matrix<'_>, extra: usize) -> PyResult<()> {
    /// An upper bound on the vectors that one call of a kernel allocates.
    const VECTORS: usize = 6;
    /// Covers the small allocations, for which the allocator requests memory in blocks.
    const HEADROOM: usize = 4096;
    let length = rows.dimension() + rows.count() + extra / VECTORS + HEADROOM;
    check_available(VECTORS, length)
}

/// Copies numbers into a new array.
fn to_array<'py>(py: Python<'py>, values: &[f64]) -> PyResult<Bound<'py, PyArray1<f64>>> {
    check_available(1, values.len())?;
    Ok(PyArray1::from_vec(py, values.to_vec()))
}

/// Repeats `step` until it returns a result, or for one slice of time.
#[expect(
    clippy::disallowed_methods,
    reason = "the clock decides when a solver pauses, but not which steps it takes"
)]
fn run_slice<T: Send>(py: Python<'_>, mut step: impl FnMut() -> Option<T> + Send) -> Option<T> {
    py.detach(|| {
        let start = Instant::now();
        loop {
            let result = step();
            if result.is_some() || start.elapsed() > SLICE {
                return result;
            }
        }
    })
}

/// Runs an epoch of SGD on the logistic loss for each row of `orders`, and copies the weights to that row of `path`.
#[pyfunction]
pub(crate) fn sgd(
    py: Python<'_>,
    rows: Rows<'_>,
    step_size: f64,
    batch: usize,
    orders: PyReadonlyArray2<'_, u32>,
    mut weights: PyReadwriteArray1<'_, f64>,
    mut path: PyReadwriteArray2<'_, f64>,
) -> PyResult<()> {
    let rows = matrix(&rows)?;
    check_vectors(rows, 0)?;
    let orders = orders.as_slice()?.chunks_exact(rows.count());
    let path = path.as_slice_mut()?.chunks_exact_mut(rows.dimension());
    let weights = weights.as_slice_mut()?;
    py.detach(|| {
        for (order, iterate) in orders.zip(path) {
            rows.sgd_epoch(Loss::Logistic, step_size, batch, order, weights);
            iterate.copy_from_slice(weights);
        }
    });
    Ok(())
}

/// Returns the smallest margin of each row of `path`.
#[pyfunction]
pub(crate) fn smallest_margins<'py>(
    py: Python<'py>,
    rows: Rows<'_>,
    path: PyReadonlyArray2<'_, f64>,
) -> PyResult<Bound<'py, PyArray1<f64>>> {
    let (rows, path) = (matrix(&rows)?, path.as_slice()?);
    check_vectors(rows, 2 * path.len() / rows.dimension())?;
    let margins = py.detach(|| rows.smallest_margins(path));
    Ok(PyArray1::from_vec(py, margins))
}

/// The dual active-set method for the hard margin.
#[pyclass]
pub(crate) struct ActiveSet {
    solver: active_set::ActiveSet,
    #[pyo3(get)]
    steps: usize,
}

#[pymethods]
impl ActiveSet {
    #[new]
    fn new(rows: Rows<'_>) -> PyResult<Self> {
        let rows = matrix(&rows)?;
        check_vectors(rows, 0)?;
        let solver = active_set::ActiveSet::new(rows);
        Ok(Self { solver, steps: 0 })
    }

    /// Continues for one slice of time, and returns the outcome if there is one.
    fn advance(
        &mut self,
        py: Python<'_>,
        rows: Rows<'_>,
        max_support: usize,
    ) -> PyResult<Option<&'static str>> {
        let rows = matrix(&rows)?;
        let outcome = run_slice(py, || {
            // A step adds a vector to the basis, and may double the capacity of a square matrix over the support.
            if let Err(error) = check_vectors(rows, self.solver.support().len().pow(2)) {
                return Some(Err(error));
            }
            self.steps += 1;
            let outcome = match self.solver.step(rows) {
                Ok(true) => Some("optimal"),
                Ok(false) => (self.solver.support().len() > max_support).then_some("too large"),
                Err(NoSeparator::Combination(_)) => Some("inseparable"),
                Err(NoSeparator::Rounding) => Some("rounding"),
            };
            outcome.map(Ok)
        });
        outcome.transpose()
    }

    fn weights<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyArray1<f64>>> {
        to_array(py, self.solver.weights())
    }

    fn support(&self) -> Vec<usize> {
        self.solver.support().to_vec()
    }
}

/// Dual coordinate descent for the hard margin.
#[pyclass]
pub(crate) struct CoordinateDescent {
    solver: coordinate_descent::CoordinateDescent,
    /// The work so far, in passes over all rows.
    #[pyo3(get)]
    passes: usize,
}

#[pymethods]
impl CoordinateDescent {
    #[new]
    fn new(rows: Rows<'_>) -> PyResult<Self> {
        let rows = matrix(&rows)?;
        check_vectors(rows, 0)?;
        let solver = coordinate_descent::CoordinateDescent::new(rows);
        Ok(Self { solver, passes: 0 })
    }

    /// Continues for one slice of time. It stops after `max_passes` in all, and returns whether it is at the optimum.
    fn advance(&mut self, py: Python<'_>, rows: Rows<'_>, max_passes: usize) -> PyResult<bool> {
        let rows = matrix(&rows)?;
        check_vectors(rows, 0)?;
        let outcome = run_slice(py, || {
            let is_optimal = self.solver.pass(rows);
            self.passes = self.solver.visits() / rows.count();
            (is_optimal || self.passes >= max_passes).then_some(is_optimal)
        });
        Ok(outcome == Some(true))
    }

    fn violation(&self) -> f64 {
        self.solver.violation()
    }

    fn weights<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyArray1<f64>>> {
        to_array(py, self.solver.weights())
    }

    fn multipliers<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyArray1<f64>>> {
        to_array(py, self.solver.multipliers())
    }
}
