//! The experiments that `paper.toml` runs.

pub(crate) mod convnet;
pub(crate) mod demo;
pub(crate) mod full_batch;
pub(crate) mod inequalities;
pub(crate) mod log_time;
pub(crate) mod network;
pub(crate) mod noise_floor;
pub(crate) mod picture;
mod pool;
pub(crate) mod real_data;
pub(crate) mod stochastic;
