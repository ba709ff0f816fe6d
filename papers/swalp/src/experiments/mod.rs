//! The paper's convex experiments (Section 4.3), one in each file.

pub(crate) mod figure_2_left;
pub(crate) mod figure_2_middle;
pub(crate) mod table_4;

use serde::Deserialize;

use crate::rounding::Rounding;

/// The four methods that they compare.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// SGD in full precision.
    Sgd,
    /// The average of its iterates.
    Swa,
    /// SGD in low precision.
    LpSgd,
    /// The average of its iterates.
    Swalp,
}

impl Method {
    const fn averages(self) -> bool {
        matches!(self, Self::Swa | Self::Swalp)
    }

    const fn rounding(self) -> Rounding {
        match self {
            Self::Sgd | Self::Swa => Rounding::None,
            Self::LpSgd | Self::Swalp => Rounding::Stochastic,
        }
    }
}
