//! `reproduce`: reruns papers and evaluates their claims.

use std::process::ExitCode;

use harness_cli::Paper;

/// An allocator that keeps freed memory for the next cell. The benchmarks use it too.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Every paper, sorted by slug.
const PAPERS: &[&Paper] = &[
];

fn main() -> ExitCode {
    harness_cli::main(PAPERS, harness_cli::facts!())
}

#[cfg(test)]
mod tests {
    use super::PAPERS;

    #[test]
    fn every_paper_conforms() {
        harness_testkit::conform_all(PAPERS);
    }
}
