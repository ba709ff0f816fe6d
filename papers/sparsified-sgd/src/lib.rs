//! The convergence of sparsified gradient methods. P nodes run data-parallel SGD; each sends only the
//! K largest entries of its gradient and carries the rest forward (error feedback).
//!
//! To use the method in your own training loop, see [`method`].

mod compat;
mod experiments;
mod fast;
pub mod method;
mod problems;

pub use compat::{
    cluster, compressors, documents, exact, logistic, networks, nonconvex, preliminary, regression,
    selection, watch,
};
use harness_cell::Paper;

/// The paper as the harness runs it.
pub static PAPER: Paper = Paper {
    slug: "sparsified-sgd",
    manifest: concat!(
        include_str!("../paper.toml"),
        "\n#:file details.toml\n",
        include_str!("../details.toml"),
        "\n#:file experiments.toml\n",
        include_str!("../experiments.toml"),
        "\n#:file own-data.toml\n",
        include_str!("../own-data.toml"),
        "\n#:file findings.toml\n",
        include_str!("../findings.toml"),
        "\n#:file self-tests.toml\n",
        include_str!("../self-tests.toml"),
        "\n#:file sources.toml\n",
        include_str!("../sources.toml"),
        "\n#:file revisions.toml\n",
        include_str!("../revisions.toml"),
        "\n#:file demo.toml\n",
        include_str!("../demo.toml"),
        "\n#:file best-variants.toml\n",
        include_str!("../best-variants.toml"),
    ),
    experiments: experiments::RUNNERS,
    checks: &[],
};
