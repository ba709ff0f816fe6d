//! The papers' kernels as the private Python module `reproduce.methods._kernels`.
//!
//! Python validates the input, and repeats short calls so that it can show progress and see Ctrl-C. The
//! kernels never call back into Python. `_kernels.pyi` has their signatures.

#![cfg(feature = "python")]

mod margin;
mod memory;
mod top_k;

#[pyo3::pymodule(name = "_kernels")]
mod kernels {
    #[pymodule_export]
    use super::margin::{ActiveSet, CoordinateDescent, sgd, smallest_margins};
    #[pymodule_export]
    use super::top_k::{InPlaceTopK, select};
}
