//! Turns a lack of memory into Python's `MemoryError`.
//!
//! A failed allocation in Rust aborts the process, and with it a notebook's session. Every entry point therefore asks
//! for its kernel's buffers beforehand, in a way that can fail. Results are moved into arrays, which allocates no more.

use pyo3::exceptions::PyMemoryError;
use pyo3::prelude::*;

/// Checks that `count` buffers of `length` 64-bit numbers can be allocated together. It touches none of their pages.
pub(crate) fn check_available(count: usize, length: usize) -> PyResult<()> {
    let mut buffers = vec![Vec::<u64>::new(); count];
    let is_available = buffers
        .iter_mut()
        .all(|buffer| buffer.try_reserve_exact(length).is_ok());
    // The compiler may remove an allocation that is never used, and assume that it succeeds.
    drop(std::hint::black_box(buffers));
    if is_available {
        return Ok(());
    }

    let megabytes = length.saturating_mul(8 * count).div_ceil(1_000_000);
    Err(PyMemoryError::new_err(format!(
        "this call may need {megabytes} MB more, which cannot be allocated; pass less data, or raise the memory limit"
    )))
}
