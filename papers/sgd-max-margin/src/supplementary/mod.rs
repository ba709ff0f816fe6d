//! The code that only `manifest/supplementary/` runs. The paper's page needs none of it.

pub(crate) mod convnet;
mod minimum;
pub(crate) mod network;
pub(crate) mod noise_floor;
pub mod plane;
pub mod relu_network;
