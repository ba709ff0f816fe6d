//! Mini-batch sampling and stochastic gradients for small networks, in `f32` or `f64`.
//!
//! ```
//! use kit_nets::{Activation, Network, Targets};
//! use kit_optimisers::descend;
//! use kit_training::{Batches, Examples, Training};
//! use rand::SeedableRng;
//!
//! let network = Network::dense(&[2, 3, 2], Activation::Tanh);
//! let examples = Examples {
//!     width: 2,
//!     inputs: &[0.5, -1.0, 2.0, 0.3, 1.0, 1.0],
//!     targets: Targets::Classes(&[1, 0, 0]),
//! };
//! let mut rng = rand_chacha::ChaCha8Rng::seed_from_u64(1);
//! let mut parameters = network.normal(1.0, &mut rng);
//! let mut training = Training::new(&network, examples, Batches::of_epochs(3, 2));
//! for _ in 0..10 {
//!     let gradient = training.gradient(&parameters, &mut rng);
//!     descend(0.1, &mut parameters, gradient);
//! }
//! ```
//!
//! [`digits`] loads the image dataset on which the papers train small networks.

mod batches;
mod examples;
mod gradient;

pub use batches::Batches;
pub use examples::{Batch, Examples, digits};
pub use gradient::Training;
