//! The code that only `manifest/supplementary/` runs. The paper's page needs none of it.

pub(crate) mod convnet;
pub(crate) mod directions;
pub(crate) mod flow;
pub(crate) mod full_batch;
pub(crate) mod inequalities;
pub(crate) mod log_time;
pub(crate) mod network;
pub(crate) mod noise_floor;
pub(crate) mod plane;
pub(crate) mod relu_network;
