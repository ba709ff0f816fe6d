//! Deprecated names from earlier releases.

use harness_numerics::real::Real;

use crate::loss::{argmax, count_correct};

/// Former name of [`count_correct`].
#[deprecated(note = "renamed to `count_correct`")]
pub fn count_right<T: Real>(outputs: &[T], width: usize, classes: &[u32]) -> usize {
    count_correct(outputs, width, classes)
}

/// Former name of [`argmax`].
#[deprecated(note = "renamed to `argmax`")]
pub fn largest<T: Real>(row: &[T]) -> usize {
    argmax(row)
}
