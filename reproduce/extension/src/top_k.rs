//! The kernels of sparsified-sgd. They take vectors of `float32` or `float64`.

use harness_numerics::real::Real;
use numpy::{Element, PyArray1, PyArrayMethods};
use pyo3::prelude::*;
use sparsified_sgd::fast::selection::Selector;
use sparsified_sgd::method;

use crate::memory::check_available;

type Indices<'py> = Bound<'py, PyArray1<isize>>;
/// The indices and values of an update.
type Update<'py> = (Indices<'py>, Bound<'py, PyAny>);

/// Checks the memory for selecting `k` of `length` entries. Ties can make every entry a candidate.
fn check_selection(length: usize, k: usize) -> PyResult<()> {
    /// Shorter vectors need little memory, and the check would slow their steps down.
    const MIN_LENGTH: usize = 1 << 18;
    if length < MIN_LENGTH {
        return Ok(());
    }
    // A candidate has an index and two copies of its key. A selected entry has two indices and a value.
    check_available(3, length + k.min(length))
}

fn index_array<'py>(py: Python<'py>, indices: &[u32]) -> Indices<'py> {
    PyArray1::from_vec(py, indices.iter().map(|index| *index as isize).collect())
}

/// Returns the indices of the `k` entries of largest magnitude, in increasing order.
#[pyfunction]
pub(crate) fn select<'py>(values: &Bound<'py, PyAny>, k: usize) -> PyResult<Indices<'py>> {
    match values.cast::<PyArray1<f32>>() {
        Ok(values) => select_in(values, k),
        Err(_) => select_in(values.cast::<PyArray1<f64>>()?, k),
    }
}

fn select_in<'py, T: Real + Element>(
    values: &Bound<'py, PyArray1<T>>,
    k: usize,
) -> PyResult<Indices<'py>> {
    let (py, values) = (values.py(), values.try_readonly()?);
    let (values, mut indices) = (values.as_slice()?, Vec::new());
    check_selection(values.len(), k)?;
    py.detach(|| Selector::new().select(values, k, &mut indices));
    Ok(index_array(py, &indices))
}

/// The buffers of one worker's steps of top-k with error feedback.
#[pyclass]
pub(crate) struct InPlaceTopK(method::InPlaceTopK);

#[pymethods]
impl InPlaceTopK {
    #[new]
    fn new() -> Self {
        Self(method::InPlaceTopK::default())
    }

    /// Updates the residual and returns the update, or returns `None` if the gradient is not finite.
    fn compress<'py>(
        &mut self,
        k: usize,
        step_size: f64,
        gradient: &Bound<'py, PyAny>,
        residual: &Bound<'py, PyAny>,
    ) -> PyResult<Option<Update<'py>>> {
        match residual.cast::<PyArray1<f32>>() {
            Ok(residual) => self.compress_in(k, step_size, gradient.cast()?, residual),
            Err(_) => self.compress_in::<f64>(k, step_size, gradient.cast()?, residual.cast()?),
        }
    }
}

impl InPlaceTopK {
    fn compress_in<'py, T: Real + Element>(
        &mut self,
        k: usize,
        step_size: f64,
        gradient: &Bound<'py, PyArray1<T>>,
        residual: &Bound<'py, PyArray1<T>>,
    ) -> PyResult<Option<Update<'py>>> {
        let py = gradient.py();
        let (gradient, mut residual) = (gradient.try_readonly()?, residual.try_readwrite()?);
        let (gradient, residual) = (gradient.as_slice()?, residual.as_slice_mut()?);
        check_selection(residual.len(), k)?;
        let (worker, step_size) = (&mut self.0, T::from_f64(step_size));
        let update = py.detach(move || worker.compress(k, step_size, gradient, residual));
        Ok(update.ok().map(|(indices, values)| {
            let values = PyArray1::from_vec(py, values).into_any();
            (index_array(py, indices), values)
        }))
    }
}
