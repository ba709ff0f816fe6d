//! Path-conditioned training: rescaling the neurons of a ReLU network before training.
#![doc = include_str!("../README.md")]

pub mod criterion;
mod experiments;
pub mod kernel;
pub mod methods;
pub mod network;
pub mod prediction;
pub mod training;

use harness_cell::{Paper, Runner};

use crate::experiments::{
    BatchNorm, Digits, Kernels, Layers, Moons, RandomNetworks, Shapes, Solvers,
};

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "path-conditioned-training",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::of::<Moons>("moons"),
        Runner::of::<Digits>("digits"),
        Runner::of::<BatchNorm>("batch-norm"),
        Runner::of::<Kernels>("kernels"),
        Runner::of::<Solvers>("solvers"),
        Runner::of::<Shapes>("shapes"),
        Runner::of::<RandomNetworks>("random-networks"),
        Runner::of::<Layers>("layers"),
    ],
    checks: &[],
};
