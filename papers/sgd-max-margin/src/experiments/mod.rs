//! The experiments behind the paper's page.

pub(crate) mod demo;
mod optimiser;
pub(crate) mod picture;
pub(crate) mod pool;
pub(crate) mod real_data;
pub(crate) mod stochastic;
pub(crate) mod two_rates;
