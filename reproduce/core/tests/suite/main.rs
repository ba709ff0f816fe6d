//! The short end-to-end suite of `just test`: the core papers, and the whole path of one through the real program.
//! `reproduce/tests` has the long suite, which needs all papers.

mod handover;
mod path;
mod workspace;

use harness_commands::Paper;

const PAPERS: &[&Paper] = &[
    &lpi_gd::PAPER,
    &mspd::PAPER,
    &resnet_scaling::PAPER,
    &sgd_max_margin::PAPER,
    &sparsified_sgd::PAPER,
];

#[test]
fn every_core_paper_conforms() {
    harness_testkit::conform_all(PAPERS);
}
