//! CO3: gradient compression by 4-bit conversion, Huffman coding and error feedback.
#![doc = include_str!("../README.md")]

pub mod co3;
mod gradients;
pub mod laws;
pub mod quantise;
mod rate;
pub mod sketch;
mod training;

use harness_cell::{Paper, Runner};

use crate::gradients::{Design, Fit, Gradients, Quantisers, Tails, TradeOff};
use crate::rate::{Quadratic, Rate};
use crate::training::{Federated, Task};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "co3-compression",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::on::<Gradients, Fit>("laws"),
        Runner::on::<Gradients, Tails>("tails"),
        Runner::on::<Gradients, Design>("design"),
        Runner::on::<Gradients, Quantisers>("quantisers"),
        Runner::on::<Gradients, TradeOff>("trade-off"),
        Runner::on::<Task, Federated>("training"),
        Runner::on::<Quadratic, Rate>("rate"),
    ],
    checks: &[],
};
