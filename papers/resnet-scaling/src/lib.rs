//! Cohen, Cont, Rossier, Xu: *Scaling Properties of Deep Residual Networks* (ICML 2021). To measure
//! the exponents of your own networks, see [`method`].
#![doc = include_str!("../README.md")]

mod compat;
mod experiments;
mod fast;
pub mod method;
mod problems;

pub use compat::{data, network, noise, passes, scalar, smooth, study, system, training};
use harness_cell::Paper;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "resnet-scaling",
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
        "\n#:file sources.toml\n",
        include_str!("../sources.toml"),
        "\n#:file revisions.toml\n",
        include_str!("../revisions.toml"),
        "\n#:file demo.toml\n",
        include_str!("../demo.toml"),
    ),
    experiments: experiments::RUNNERS,
    checks: &[],
};
