//! Train/test splits.

use harness_numerics::random;
use rand::Rng;

/// Splits the row indices into (training, test), both ascending. Every n-th row, starting with the
/// n-th, is a test row.
pub fn every_nth(rows: usize, n: usize) -> (Vec<u32>, Vec<u32>) {
    (0..rows as u32).partition(|row| *row as usize % n != n - 1)
}

/// Returns a random permutation of the row indices. Slice it to obtain a random split.
pub fn shuffled(rows: usize, rng: &mut impl Rng) -> Vec<u32> {
    let mut order: Vec<u32> = (0..rows as u32).collect();
    random::shuffle(rng, &mut order);
    order
}
