//! Deprecated names from earlier releases.

use crate::claims::{self, Measured};
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::model::{Claim, Control, ExperimentSpec, Manifest, Test};
use crate::size::Size;

/// Former name of [`Control`].
#[deprecated(note = "renamed to `Control`")]
pub type Ablation = Control;

/// The cells that a claim reads.
pub mod plan {
    use super::{Claim, ExperimentSpec, Manifest, Size, Test, claims};
    pub use crate::claims::group::Group;

    /// Returns the groups of a test at one size, ordered by their values.
    #[deprecated(note = "use `grid::claim_cells` for the cells that a claim reads")]
    pub fn groups(experiment: &ExperimentSpec, test: &Test, size: Size) -> Vec<Group> {
        claims::groups(experiment, test, size)
    }

    /// Returns the number of parts of a claim at one size.
    #[deprecated(note = "use `Finding::parts`")]
    pub fn parts(manifest: &Manifest, claim: &Claim, size: Size) -> usize {
        claims::group::count_parts(manifest, claim, size)
    }
}

impl Measured {
    /// Returns whether a cell ran out of budget.
    #[deprecated(note = "match on `Measured::OutOfBudget`")]
    pub const fn is_out_of_budget(&self) -> bool {
        matches!(self, Self::OutOfBudget(_))
    }
}

impl Diagnostics {
    /// Returns the problems in the order of the file.
    #[deprecated(note = "use `.0.iter()`")]
    pub fn iter(&self) -> std::slice::Iter<'_, Diagnostic> {
        self.0.iter()
    }

    /// Returns the number of problems.
    #[deprecated(note = "use `.0.len()`")]
    pub const fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns whether there are no problems.
    #[deprecated(note = "use `.0.is_empty()`")]
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl<'a> IntoIterator for &'a Diagnostics {
    type Item = &'a Diagnostic;
    type IntoIter = std::slice::Iter<'a, Diagnostic>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}
