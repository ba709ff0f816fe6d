//! First-order optimisers, step-size schedules and iterate averaging: plain structs that operate on
//! `f32` or `f64` slices.
//!
//! An optimiser owns its state. Each step takes the parameters and a gradient of the same length:
//!
//! ```
//! use kit_optimisers::Momentum;
//!
//! let (mut parameters, gradient) = ([1.0, 2.0], [0.5, -1.0]);
//! let mut momentum = Momentum::new(2, 0.9, 1e-4);
//! momentum.step(0.1, &mut parameters, &gradient);
//! ```
//!
//! A negative step size performs gradient ascent, with results bit-identical to passing −g. The
//! updates are always inlined, so that they are vectorised with the calling loop.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

mod adagrad;
mod adam;
mod average;
mod descent;
mod step_sizes;

pub use adagrad::AdaGradNorm;
pub use adam::{Adam, Betas};
pub use average::Average;
pub use descent::{HeavyBall, Momentum, Nesterov, descend};
pub use step_sizes::StepSizes;
