//! Claims: stated as data, measured as one number per replicate, judged by intervals.
//!
//! [`measure`] reduces runs to [`Measurement`]s; [`judge`] turns these to [`Finding`]s, of which
//! [`Finding::deciding`] and [`Finding::tests`] say what a reader asks first; [`problems`] says which of
//! them are errors. All are pure. The rules are those of `docs/methodology.md`.

mod conclusion;
mod finding;
mod judge;
mod looks;
pub(crate) mod measure;
mod part;
mod problems;
mod reduce;
mod validate;

#[expect(deprecated, reason = "released name")]
pub use crate::compat::Ablation;
pub use crate::compat::plan;
pub use crate::model::{
    At, Basis, Claim, Combine, Comparison, Control, Criterion, ENDED, Estimand, Kind, Reading,
    Statistic, Test,
};
pub use crate::paper::CheckView;
pub use conclusion::{Conclusion, Counts, Holds};
pub use finding::*;
pub use judge::{judge, judge_at};
pub use looks::{next_look, undecided};
pub(crate) use measure::groups;
pub use measure::{excuse_changed_grid, measure};
pub use problems::problems;
pub use validate::{validate_refutable, validate_replicates};
