//! The experiments behind the paper's page.

pub(crate) mod demo;
pub mod depths;
pub(crate) mod exponents;
pub(crate) mod mnist;
pub(crate) mod ode_limits;
pub(crate) mod odes;
pub(crate) mod power_laws;
pub(crate) mod random_weights;
pub(crate) mod scalar_limit;
pub(crate) mod study;
pub(crate) mod summary;
pub(crate) mod system_limit;
pub(crate) mod weights;
