//! The declaration that a paper's last bits depend on the processor.

use serde::{Deserialize, Serialize};

/// The tolerance within which a paper's results agree between processors: `|a − b| ≤ absolute + relative × max(|a|, |b|)`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NativeArithmetic {
    /// The bits of both terms, which JSON preserves.
    relative: u64,
    absolute: u64,
}

impl NativeArithmetic {
    /// Creates a tolerance.
    pub const fn new(relative: f64, absolute: f64) -> Self {
        Self {
            relative: relative.to_bits(),
            absolute: absolute.to_bits(),
        }
    }

    /// Returns the tolerated fraction of the larger number.
    pub const fn relative(self) -> f64 {
        f64::from_bits(self.relative)
    }

    /// Returns the difference that is tolerated besides.
    pub const fn absolute(self) -> f64 {
        f64::from_bits(self.absolute)
    }
}
