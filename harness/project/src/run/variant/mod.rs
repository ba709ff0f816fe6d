//! Variants: runs whose cells differ from a paper's own.
//!
//! `editor` applies a request to a manifest, with `change` for `--set`, `--case` and `--data`, and `tuning` for `--tune`.
//! `unknown` answers a wrong axis, and `refusal` leaves out the experiments that cannot use the user's table.
//! `description` removes the paper's own findings, and `page` lists the changes. `sweep` and `figures` choose the table
//! and the figures of the results. `record` names a variant and records it in the store, `named` finds it again, and
//! `stored` loads its results. `edited` names its uncommitted edits.
//! The rules for claims on a changed grid are in `harness_core::manifest`.

mod cases;
mod change;
mod description;
pub(crate) mod edited;
mod editor;
pub(crate) mod figures;
pub(crate) mod named;
pub(crate) mod page;
mod record;
pub(crate) mod refusal;
pub(crate) mod stored;
mod sweep;
mod tuning;
mod unknown;

pub(crate) use self::record::files;
pub(crate) use change::ManifestChange;
pub(crate) use description::mark_as_variant;
pub(crate) use editor::{apply_changes, check_experiment};
pub use record::record;
pub(crate) use record::{
    PREFIX, VariantRecord, command, folder_name, folders, published_command, recorded,
};
pub(crate) use sweep::printed_sweeps;
