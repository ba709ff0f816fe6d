//! The code that only `manifest/supplementary/` runs. The paper's page needs none of it.

pub(crate) mod convnet;
pub mod directions;
pub mod flow;
pub(crate) mod full_batch;
pub mod inequalities;
pub(crate) mod log_time;
pub(crate) mod network;
pub(crate) mod noise_floor;
pub mod plane;
pub mod relu_network;
