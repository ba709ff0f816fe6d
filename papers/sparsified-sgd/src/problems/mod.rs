//! The objectives and their data.

pub mod classifier;
pub(crate) mod convnet;
pub mod documents;
pub mod gradients;
pub(crate) mod local_steps;
pub mod logistic;
pub mod nonconvex;
pub mod partition;
pub(crate) mod quadratics;
pub(crate) mod rcv1;
pub mod regression;
pub(crate) mod tasks;

use harness_numerics::random::standard_normal;
use rand_chacha::ChaCha8Rng;

/// Draws independent standard normal entries, one at a time.
pub(crate) fn gaussian_vector(length: usize, rng: &mut ChaCha8Rng) -> Vec<f64> {
    (0..length).map(|_| standard_normal(rng)).collect()
}
