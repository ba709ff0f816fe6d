//! Deprecated names from earlier releases.

use rand::Rng;

use crate::interpolation::{Tail, mixed_gram};
use crate::matrices::Lower;
use crate::processes::Process;

impl Tail {
    /// Draws p coordinates, in one group of equal size per process.
    #[deprecated(note = "use `mixed_gram`, `Lower::cholesky` and `Tail::new`")]
    pub fn mixed(processes: &[Vec<f64>], dimension: usize, rng: &mut impl Rng) -> Option<Self> {
        let samples = processes.first()?.len();
        let factor = Lower::cholesky(&mixed_gram(processes, dimension, rng), samples)?;
        Some(Self::new(
            &factor,
            &Process::White.autocorrelations(samples),
            dimension,
        ))
    }
}

/// Solves L X = B for a lower triangular L of the given order.
#[deprecated(note = "use `Lower::solve`")]
pub fn solve(lower: &[f64], right: &[f64], order: usize) -> Vec<f64> {
    Lower::new(lower, order).solve(right, right.len() / order)
}
