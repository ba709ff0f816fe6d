//! Top-k with error feedback on a residual that the caller owns, in single or double precision.

use std::error::Error;
use std::fmt;

use harness_numerics::kernels::vectorised_call;
use harness_numerics::real::Real;

use super::selection::Selector;

/// The buffers of the step ε ← ε + α g, s = top-k(ε), ε ← ε − s. They never affect its result.
#[derive(Clone, Debug, Default)]
pub struct InPlaceTopK {
    selector: Selector,
    indices: Vec<u32>,
}

/// The error for a gradient that contains NaN or infinity.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NotFinite;

impl fmt::Display for NotFinite {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("the gradient contains NaN or infinity")
    }
}

impl Error for NotFinite {}

impl InPlaceTopK {
    /// Adds `step_size · gradient` to the residual, and removes its `k` entries of largest magnitude.
    /// Returns their indices in increasing order, and their values. Ties go to the lowest index.
    ///
    /// # Errors
    /// If the gradient is not finite. The residual is then unchanged.
    ///
    /// # Panics
    /// If the lengths differ, or exceed `u32::MAX`.
    pub fn compress<T: Real>(
        &mut self,
        k: usize,
        step_size: T,
        gradient: &[T],
        residual: &mut [T],
    ) -> Result<(&[u32], Vec<T>), NotFinite> {
        assert_eq!(gradient.len(), residual.len(), "the lengths differ");
        assert!(u32::try_from(residual.len()).is_ok(), "too many entries");
        if !is_finite(gradient) {
            return Err(NotFinite);
        }

        let Self { selector, indices } = self;
        if selector.has_cutoff() && (1..residual.len()).contains(&k) {
            selector.add_and_select(step_size, gradient, residual, k, indices);
        } else {
            for (entry, g) in residual.iter_mut().zip(gradient) {
                *entry += step_size * *g;
            }
            selector.select(residual, k, indices);
        }
        let take = |index: &u32| std::mem::take(&mut residual[*index as usize]);
        let values = indices.iter().map(take).collect();
        Ok((indices, values))
    }
}

fn is_finite<T: Real>(values: &[T]) -> bool {
    let infinity = T::from_f64(f64::INFINITY);
    vectorised_call(
        #[inline(always)]
        || {
            // Unlike `all`, a loop without an early exit vectorises.
            let mut is_finite = true;
            for value in values {
                is_finite &= value.abs() < infinity;
            }
            is_finite
        },
    )
}
