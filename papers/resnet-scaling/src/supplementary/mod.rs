//! The code that only `manifest/supplementary/` runs. The paper's page needs none of it.

pub(crate) mod hidden_path;
