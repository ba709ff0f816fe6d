//! One worker's error feedback around any compressor, with sparse updates and no allocation.

use harness_numerics::kernels::axpy;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use super::compressors::{Compressor, Message};

/// One worker's compressor and residual.
///
/// The residual stays bounded only if the compression error is smaller than the input. That holds
/// for `TopK`, `OneBit` and biased `RandomK`. QSGD (`Quantised`) needs more than √n/2 levels
/// to guarantee it; it is unbiased, so it is normally used without error feedback.
#[derive(Clone, Debug)]
pub struct ErrorFeedback<C> {
    compressor: C,
    residual: Vec<f64>,
    message: Message,
    rng: ChaCha8Rng,
}

impl<C: Compressor> ErrorFeedback<C> {
    /// Creates a worker with a zero residual. A randomised compressor draws from the seed 0.
    pub fn new(compressor: C, dimension: usize) -> Self {
        Self {
            compressor,
            residual: vec![0.0; dimension],
            message: Message::default(),
            rng: ChaCha8Rng::seed_from_u64(0),
        }
    }

    /// Seeds a randomised compressor. Give each worker its own seed.
    #[must_use]
    pub fn with_seed(mut self, seed: u64) -> Self {
        self.rng = ChaCha8Rng::seed_from_u64(seed);
        self
    }

    /// Adds `step_size · gradient` to the residual, and removes and returns the compressed sum.
    ///
    /// # Panics
    /// If the gradient's length is not the dimension.
    pub fn compress(&mut self, step_size: f64, gradient: &[f64]) -> Update<'_> {
        let Self {
            compressor,
            residual,
            message,
            rng,
        } = self;
        assert_eq!(
            gradient.len(),
            residual.len(),
            "the gradient has the wrong length"
        );

        axpy(step_size, gradient, residual);
        compressor.compress(residual, rng, message);
        message.detach(residual);
        message.subtract_from(residual);
        Update(message)
    }

    /// Returns the residual ε: the sum of all scaled gradients minus the sum of all updates.
    pub fn residual(&self) -> &[f64] {
        &self.residual
    }
}

/// A compressed update, as returned by [`ErrorFeedback::compress`].
#[derive(Clone, Copy, Debug)]
pub struct Update<'a>(&'a Message);

impl<'a> Update<'a> {
    /// Returns the size of the update in bits, counting 32 bits per value.
    pub const fn bits(self) -> u64 {
        self.0.bits
    }

    /// Returns the indices of [`values`](Self::values), or `None` if the update is dense.
    pub fn indices(self) -> Option<&'a [u32]> {
        self.0.is_sparse().then_some(&self.0.indices)
    }

    /// Returns the transmitted values.
    pub fn values(self) -> &'a [f64] {
        &self.0.values
    }

    /// Adds `factor` times the update to `target`.
    pub fn add_to(self, factor: f64, target: &mut [f64]) {
        self.0.add_to(factor, &[], target);
    }
}
