//! The built-in methods and their search ranges.

mod descent;
mod primal_dual;

use kit_race::{Baseline, Parameter};

use crate::oracle::MethodFn;

/// A built-in method with its search ranges.
#[derive(Debug)]
pub struct Algorithm {
    /// The value of the `method` axis.
    pub name: &'static str,
    /// The hyperparameters to tune.
    pub tune: &'static [Parameter],
    /// The algorithm.
    pub method: MethodFn,
}

/// A factor on the step size in the theorem for MSPD (multi-step primal-dual).
const MSPD_PARAMETERS: &[Parameter] = &[Parameter::log("rate", 0.1, 300.0)];

impl Baseline for Algorithm {
    const ALL: &'static [Self] = &[
        Self {
            name: "chebyshev-descent",
            tune: &[Parameter::log("rate", 0.02, 100.0)],
            method: descent::chebyshev,
        },
        Self {
            name: "gossip-descent",
            tune: &[Parameter::log("rate", 0.003, 15.0)],
            method: descent::plain,
        },
        Self {
            name: "mspd-conference",
            tune: MSPD_PARAMETERS,
            method: primal_dual::conference,
        },
        Self {
            name: "mspd-journal",
            tune: MSPD_PARAMETERS,
            method: primal_dual::journal,
        },
        Self {
            name: "mspd-tail",
            tune: &[Parameter::log("rate", 0.05, 50.0)],
            method: primal_dual::tail,
        },
        Self {
            name: "mspd-decay",
            tune: MSPD_PARAMETERS,
            method: primal_dual::decay,
        },
    ];

    fn name(&self) -> &'static str {
        self.name
    }

    fn parameters(&self) -> &[Parameter] {
        self.tune
    }
}
