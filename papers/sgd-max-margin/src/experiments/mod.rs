//! The experiments behind the paper's page.

pub(crate) mod demo;
pub(crate) mod equation_4;
pub(crate) mod figure_2;
pub(crate) mod figure_3;
pub(crate) mod figure_4;
mod optimiser;
pub(crate) mod pool;
pub(crate) mod real_data;
pub(crate) mod stochastic;
