//! Optimised forms of the method and its baselines, which the experiments and the library call.

pub(crate) mod catalyst;
pub(crate) mod cosine;
pub mod interpolation;
pub(crate) mod library;
pub mod optimisers;
pub(crate) mod quadrature;
pub mod stochastic;
pub(crate) mod sweep;
