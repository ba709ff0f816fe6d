//! Variants: runs whose cells differ from a paper's own.
//!
//! `change` applies `--set`, `--case`, `--data` and `--with` to a manifest. `record` names a variant and
//! records it in the store, and `named` finds it again.
//! The rules for claims on a changed grid are in `harness_core::manifest`.

mod change;
pub(crate) mod named;
mod record;

pub(crate) use change::{ManifestChange, apply_changes, check_experiment, mark_as_variant};
pub use record::record;
pub(crate) use record::{PREFIX, VariantRecord, command, folder_name, folders, recorded};
