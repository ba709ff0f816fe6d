//! Errors that occur outside a cell.

use std::io;
use std::path::Path;

use harness_core::dataset::DatasetError;
use harness_core::{AxisError, Cell};

/// The maximum number of checkpoints per curve.
pub(crate) const MAX_CHECKPOINTS: u64 = 1_000_000;

/// An error from planning or executing cells.
#[derive(Debug, thiserror::Error)]
pub enum EngineError {
    /// The run store cannot be read or written.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The requested cells do not match the paper's code or manifest.
    #[error(transparent)]
    Plan(#[from] PlanError),
    /// Something that cached results depend on has changed, and it is unknown whether they still hold.
    #[error("{slug}: {reason}")]
    Unchecked {
        /// The paper.
        slug: &'static str,
        /// What has changed, and why the results were not checked.
        reason: String,
    },
}

/// An input error, detected during planning before any cell runs.
#[derive(Debug, thiserror::Error)]
pub enum PlanError {
    /// A dataset is inconsistent with its metadata.
    #[error(transparent)]
    Dataset(#[from] DatasetError),
    /// The experiment rejects a grid point.
    #[error("{}/{} {}: {problem}", cell.paper, cell.experiment, cell.axes)]
    Axes {
        /// The first cell of that point.
        cell: Box<Cell>,
        /// The reason for the rejection.
        problem: AxisError,
    },
    /// The cells, code, manifest and program are inconsistent.
    #[error("{0}")]
    Mismatch(String),
}

/// An error from the run store. Previously stored results remain intact.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The disk is full or the quota is exceeded.
    #[error("{0}")]
    Full(String),
    /// The directory or file system is read-only.
    #[error("{0}")]
    ReadOnly(String),
    /// Any other failure.
    #[error("{0}")]
    Failed(String),
}

impl StoreError {
    /// Classifies a write error by the remedy available to the user.
    pub(crate) fn write(path: &Path, error: &io::Error) -> Self {
        let name = path.display();
        match error.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => Self::Full(format!(
                "the disk is full: cannot write `{name}`; finished cells are kept, so free some space and run again"
            )),
            io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem => {
                Self::ReadOnly(format!(
                    "the result cache cannot be written: `{name}`: {error}; make it writable or choose \
                     another folder"
                ))
            }
            _ => Self::Failed(format!("cannot write `{name}`: {error}")),
        }
    }

    pub(crate) fn lock(path: &Path, error: &io::Error) -> Self {
        Self::Failed(format!(
            "cannot lock `{}`: {error}; the result cache needs a file system with file locks (flock); choose another folder with --store",
            path.display()
        ))
    }

    /// Classifies an fsync error. A full disk may be reported only at this point.
    pub(crate) fn sync(path: &Path, error: &io::Error) -> Self {
        match Self::write(path, error) {
            Self::Failed(_) => Self::Failed(format!(
                "cannot sync `{}` to disk (fsync): {error}; all finished cells were written, but a system crash could lose them",
                path.display()
            )),
            known => known,
        }
    }

    pub(crate) fn read(path: &Path, error: &io::Error) -> Self {
        Self::Failed(format!("cannot read `{}`: {error}", path.display()))
    }
}
