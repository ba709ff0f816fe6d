//! The code that only the manifests in `supplementary/` run. The paper's page needs none of it.

pub(crate) mod fractional;
pub(crate) mod hidden_path;
