//! The metrics of tiny cells, recomputed from their definitions with naive loops.
//!
//! A test draws its problem from the same random streams as the cell. It takes the interpolation
//! weights of a single point and the optimisers' steps from the crate, because `kernels` and `plain`
//! test those.

mod baselines;
mod contest;
mod demo;
mod floors;
mod idea;
mod objective;
mod problems;
mod race;
mod replacements;
mod running_time;

use harness_testkit::Cells;
use rand_chacha::ChaCha8Rng;

/// Returns a runner whose tolerance allows for the Taylor expansion behind some error floors.
fn cells() -> Cells {
    Cells::new(&lpi_gd::PAPER).with_tolerance(1e-4, 0.0)
}

/// Returns the random stream that every cell gets for this label and substream name.
fn stream(label: &str, name: &str) -> ChaCha8Rng {
    cells().substream(label, name)
}
