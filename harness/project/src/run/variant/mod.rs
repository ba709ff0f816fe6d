//! Variants: runs whose cells differ from a paper's own.
//!
//! `change` applies `--set`, `--case`, `--data` and `--with` to a manifest, and `refusal` leaves out the experiments that
//! cannot use the user's table. `description` removes the paper's own findings, and `page` lists the changes. `sweep`
//! chooses the table and the figure of the results, and `unknown` answers a wrong axis. `record`
//! names a variant and records it in the store, `named` finds it again, and `stored` loads its results.
//! `edited` names its uncommitted edits.
//! The rules for claims on a changed grid are in `harness_core::manifest`.

mod cases;
mod change;
mod description;
pub(crate) mod edited;
pub(crate) mod named;
pub(crate) mod page;
mod record;
pub(crate) mod refusal;
pub(crate) mod stored;
mod sweep;
mod unknown;

pub(crate) use self::record::files;
pub(crate) use change::{ManifestChange, apply_changes, check_experiment};
pub(crate) use description::mark_as_variant;
pub use record::record;
pub(crate) use record::{PREFIX, VariantRecord, command, folder_name, folders, recorded};
