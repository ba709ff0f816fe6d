//! The metrics of tiny cells, recomputed from their definitions with naive loops.
//!
//! A test draws its problem and its samples from the same random streams as the cell.

mod digits;
mod figure_1;
mod naive_network;
mod selection;
mod toy;
mod updates;

use harness_testkit::Cells;

fn cells() -> Cells {
    Cells::new(&asng_nas::PAPER)
}
