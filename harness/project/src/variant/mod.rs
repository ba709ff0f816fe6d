//! Variants: runs whose cells differ from a paper's own.
//!
//! `editor` applies a request to a manifest, with `change` for `--set`, `--case` and `--data`, and `tuning` for `--tune`.
//! `time` adds the running time, `unknown` answers a wrong axis, and `description` removes the paper's own findings.
//! `sweep` and `figures` choose the table and the figures of the results. `record` names a variant and its folders, and
//! records it in the store.
//! The rules for claims on a changed grid are in `harness_core::manifest`.

mod cases;
mod change;
mod description;
mod editor;
pub(crate) mod figures;
mod record;
mod spelling;
mod sweep;
pub(crate) mod time;
mod tuning;
mod uncompiled;
mod unknown;

pub(crate) use self::record::files;
pub(crate) use change::ManifestChange;
pub(crate) use description::mark_as_variant;
pub(crate) use editor::{apply_changes, check_experiment};
pub(crate) use record::{
    PREFIX, SEPARATOR, VariantRecord, folders, published_command, recorded, reports,
};
pub use record::{record, tables_folder};
pub(crate) use sweep::{printed_sweeps, sweep};
