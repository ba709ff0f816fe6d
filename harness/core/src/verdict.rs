//! The result of judging a claim or a statement.

use serde::{Deserialize, Serialize};

/// The four verdicts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Verdict {
    /// Every part's confidence interval lies inside its criterion.
    Reproduced,
    /// Some part's confidence interval lies wholly outside its criterion.
    NotReproduced,
    /// Neither.
    Inconclusive,
    /// Data are absent, a cell failed, or the manifest declares the claim untested.
    #[default]
    Untested,
}

impl Verdict {
    /// Returns the name used in reports and `claims.json`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Reproduced => "reproduced",
            Self::NotReproduced => "not reproduced",
            Self::Inconclusive => "inconclusive",
            Self::Untested => "untested",
        }
    }
}
