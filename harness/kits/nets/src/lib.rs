//! Small fully connected networks in `f32` or `f64`, with a fixed order of operations.
//!
//! A [`Network`] describes an architecture. Its parameters are one flat slice, and activations are
//! stored in a reusable [`Workspace`]. A batch is row-major, with one row per example. [`Targets`]
//! selects the loss: softmax cross-entropy for classes, or half the squared error for values.
//!
//! ```
//! use kit_nets::{Activation, Network, Targets, Workspace};
//!
//! let network = Network::dense(&[2, 3, 2], Activation::Relu { slope_at_zero: 0.0 });
//! let parameters = vec![0.1; network.parameters()];
//! let (inputs, classes) = ([0.5, -1.0, 2.0, 0.3], [1, 0]);
//! let mut workspace = Workspace::default();
//! let mut gradient = vec![0.0; network.parameters()];
//! // gradient += ½ Σ ∇ of the two examples' losses
//! network.add_gradient(
//!     &parameters,
//!     &inputs,
//!     Targets::Classes(&classes),
//!     0.5,
//!     &mut workspace,
//!     &mut gradient,
//! );
//! ```
//!
//! [`Network::forward_with`] and [`Network::backward_with`] take [`Hooks`] that can modify
//! activations and gradients between layers. [`Network::hessian_product`] computes exact
//! Hessian–vector products.

mod activation;
pub mod affine;
mod curvature;
mod elementwise;
mod initialisation;
pub mod loss;
mod network;
mod normalisation;
mod passes;
mod workspace;

pub use activation::Activation;
pub use curvature::Tangents;
pub use loss::Targets;
pub use network::{Layer, Network, ParameterRanges};
pub use normalisation::Normalisation;
pub use workspace::{Hooks, Workspace, gather};
