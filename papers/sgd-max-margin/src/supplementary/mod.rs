//! The code that only `manifest/supplementary/` runs. The paper's page needs none of it.

pub(crate) mod convnet;
pub(crate) mod network;
pub mod plane;
pub mod relu_network;
