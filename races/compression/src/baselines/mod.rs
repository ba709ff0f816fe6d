//! The built-in compressors: the papers' methods, with a real wire format.

mod co3;
mod power_sgd;
mod simple;

use kit_race::{Baseline, Parameter};

pub use self::co3::CO3;
pub use self::power_sgd::POWER_SGD;
pub use self::simple::{DENSE, ONE_BIT, QSGD, TOP_K};
use crate::codec::Codec;

/// A built-in compressor with its search ranges.
#[derive(Debug)]
pub struct Compressor {
    /// The value of the `method` axis.
    pub name: &'static str,
    /// The hyperparameters to tune besides the step size.
    pub tune: &'static [Parameter],
    /// The algorithm.
    pub codec: Codec,
}

impl Baseline for Compressor {
    const ALL: &'static [Self] = &[
        Self {
            name: "co3",
            tune: &[],
            codec: CO3,
        },
        Self {
            name: "dense",
            tune: &[],
            codec: DENSE,
        },
        Self {
            name: "one-bit",
            tune: &[],
            codec: ONE_BIT,
        },
        Self {
            name: "power-sgd",
            tune: &[],
            codec: POWER_SGD,
        },
        Self {
            name: "qsgd",
            tune: &[Parameter::log("levels", 0.5, 16.0)],
            codec: QSGD,
        },
        Self {
            name: "top-k",
            tune: &[],
            codec: TOP_K,
        },
    ];

    fn name(&self) -> &'static str {
        self.name
    }

    fn parameters(&self) -> &[Parameter] {
        self.tune
    }
}
