//! The program behind `just reproduce core`. It has only the five core papers, so a first result does not wait for the
//! others to compile. It shares most compiled crates and its cached results with `reproduce`.

use std::process::ExitCode;

use harness_cli::Paper;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const PAPERS: &[&Paper] = &[
    &lpi_gd::PAPER,
    &mspd::PAPER,
    &resnet_scaling::PAPER,
    &sgd_max_margin::PAPER,
    &sparsified_sgd::PAPER,
];

fn main() -> ExitCode {
    harness_cli::main(PAPERS, harness_cli::facts!())
}
