//! The crate's error type.

use std::io;
use std::path::{Path, PathBuf};

/// An error from reading, parsing or writing a file.
#[derive(Debug, thiserror::Error)]
pub enum PerformanceError {
    /// An I/O operation failed.
    #[error("cannot {action} {}: {source}", path.display())]
    Io {
        /// The attempted operation.
        action: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// A file has invalid contents.
    #[error("{}: {message}", path.display())]
    Wrong {
        /// The file.
        path: PathBuf,
        /// The problem, with its line number if known.
        message: String,
    },
    /// There are no estimates to read.
    #[error("no benchmark estimates under {}; `just bench` or `cargo bench -p PAPER` makes them", .0.display())]
    NoEstimates(PathBuf),
}

impl PerformanceError {
    /// Returns whether the error is due to user input rather than the system.
    pub fn is_wrong_input(&self) -> bool {
        matches!(self, Self::Wrong { .. } | Self::NoEstimates(_))
    }

    /// Returns a closure for `map_err` that wraps an I/O error.
    pub(crate) fn io(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Self {
        let path = path.to_owned();
        move |source| Self::Io {
            action,
            path,
            source,
        }
    }

    /// Creates an error for a file with invalid contents.
    #[expect(clippy::needless_pass_by_value, reason = "used in `map_err`")]
    pub(crate) fn invalid(path: &Path, message: impl ToString) -> Self {
        Self::Wrong {
            path: path.to_owned(),
            message: message.to_string(),
        }
    }
}
