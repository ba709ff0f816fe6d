//! The program that `just reproduce` and `cargo reproduce` start. It has only the five core papers, so a first result
//! does not wait for the others, or for studies and races, to compile. It hands commands that need those over to
//! `reproduce`, with which it shares all compiled crates and cached results.

// The facts that the build script generates name their types through `harness_cli`.
extern crate harness_commands as harness_cli;

use std::process::ExitCode;

use harness_commands::Paper;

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
    harness_commands::main_core(PAPERS, harness_commands::facts!())
}
