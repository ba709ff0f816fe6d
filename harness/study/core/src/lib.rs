//! The table `[study]` of a manifest, and the audit of a study's claims.
//!
//! [`StudyPlugin`] reads the table into a [`Study`], which then takes part in measuring and judging as the manifest's
//! [`Audit`](harness_core::claims::audit::Audit). Every function here is pure.

mod claims;
mod manifest;
mod model;

pub use claims::{Tuning, describe_comparison, tuned_settings, unrejected};
pub use manifest::{StudyPlugin, study};
pub use model::{
    Commas, DataDoubt, Field, Flag, FlagKind, Imported, StepLine, Study, StudyManifest,
};
