//! Path-conditioned training: rescaling the neurons of a ReLU network before training.
#![doc = include_str!("../README.md")]

pub mod criterion;
mod experiments;
pub mod kernel;
pub mod methods;
pub mod network;
mod one_neuron;
pub mod prediction;
pub mod training;

use harness_cell::{Paper, Runner};

use crate::experiments::{
    DigitsTraining, KernelUnevenness, MoonsTraining, PredictedRescaling, RescalingByShape,
    SolverAccuracy,
};
use crate::one_neuron::OneNeuron;

/// The paper's manifest and experiments.
pub static PAPER: Paper = Paper {
    slug: "path-conditioned-training",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::of::<MoonsTraining>("moons"),
        Runner::of::<DigitsTraining>("digits"),
        Runner::of::<KernelUnevenness>("kernels"),
        Runner::of::<SolverAccuracy>("solvers"),
        Runner::of::<RescalingByShape>("shapes"),
        Runner::of::<PredictedRescaling>("random-networks"),
        Runner::of::<OneNeuron>("one-neuron"),
    ],
    checks: &[],
};
