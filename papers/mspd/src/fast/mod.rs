//! Optimised forms of the methods, which the experiments and the library call.

pub(crate) mod descent;
pub(crate) mod exact_diffusion;
pub mod fused;
pub mod gossip;
pub(crate) mod heavy_ball;
pub(crate) mod hinge_screen;
pub mod iterates;
pub(crate) mod mixing;
pub(crate) mod primal_dual;
pub mod smoothing;
pub(crate) mod tiled_row;

/// A count that is within this distance of an integer is rounded to that integer, whether up or down.
pub(crate) const ROUNDING_SLACK: f64 = 1e-9;
