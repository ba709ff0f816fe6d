//! Errors in installing a dataset. The previous files always remain.

use std::io;
use std::path::Path;

use harness_core::dataset::DatasetError;

/// An error from fetching or importing a dataset.
#[derive(Debug, thiserror::Error)]
pub enum FetchError {
    /// Its `meta.toml` is invalid, or the files do not match it.
    #[error(transparent)]
    Dataset(#[from] DatasetError),
    /// It ships with the repository, or has no download source.
    #[error("{0}")]
    NoOrigin(String),
    /// A file under `datasets/` cannot be written, or another process is writing it.
    #[error("{0}")]
    Write(String),
    /// The download failed or did not pass verification.
    #[error("{0}")]
    Refused(String),
}

impl FetchError {
    pub(super) fn write(path: &Path, error: &io::Error) -> Self {
        Self::Write(format!("cannot write `{}`: {error}", path.display()))
    }

    pub(super) fn read(path: &Path, error: &io::Error) -> Self {
        Self::Refused(format!("cannot read `{}`: {error}", path.display()))
    }
}
