//! Stochastic gradient descent with a constant step size on linearly separable data. To run it on
//! your own data, see [`method`].
#![doc = include_str!("../README.md")]

mod convnet;
pub mod data;
pub mod descent;
pub mod flow;
mod lookahead;
pub mod losses;
pub mod method;
pub mod network;
mod noise_floor;
pub mod plane;
mod pool;
pub mod separator;
pub mod single;
mod speculation;
mod stochastic;
pub mod theory;

use harness_cell::{Paper, Runner};

use crate::data::Sets;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "sgd-max-margin",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::with_setup::<Sets, stochastic::Stochastic<false>>("stochastic"),
        Runner::with_setup::<Sets, stochastic::Stochastic<true>>("beside-gradient-descent"),
        Runner::with_setup::<Sets, noise_floor::NoiseFloor>("noise-floor"),
        Runner::with_setup::<Sets, plane::FullBatch>("full-batch"),
        Runner::with_setup::<Sets, plane::LateAdam>("late-adam"),
        Runner::with_setup::<Sets, flow::LogTime>("log-time"),
        Runner::with_setup::<Sets, single::Inequalities>("inequalities"),
        Runner::with_setup::<single::Separated, single::RealData>("real-data"),
        Runner::of::<network::Digits>("network"),
        Runner::of::<convnet::Training>("convnet"),
        Runner::of::<single::DataCheck>("check-data"),
    ],
    checks: &[],
};
