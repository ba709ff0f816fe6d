//! The code that only the manifests in `supplementary/` run. The paper's page needs none of it.

pub(crate) mod bounds;
pub(crate) mod quadratic;
pub(crate) mod quadratic_loss;
