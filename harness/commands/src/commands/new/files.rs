//! File access with the path in every error, and changes that are undone if the command fails.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use harness_report::write_atomically;

pub(crate) fn read(path: &Path) -> Result<String> {
    fs::read_to_string(path).with_context(|| path.display().to_string())
}

/// A new project's `.gitattributes`. Sources enter digests, so they need the same bytes in every checkout.
pub const ATTRIBUTES: &str = "* text=auto eol=lf\n";

/// The writes of one command. They are undone on drop unless they are [kept](Self::keep), so that a
/// full disk does not block the next attempt.
#[derive(Default)]
pub struct Changes {
    /// New files and folders, each folder before its contents.
    created: Vec<PathBuf>,
    /// Edited files with their previous contents.
    replaced: Vec<(PathBuf, Vec<u8>)>,
}

impl Changes {
    /// Writes a file, and creates its folders.
    pub fn write(&mut self, path: &Path, content: &(impl AsRef<[u8]> + ?Sized)) -> Result<()> {
        if let Ok(previous) = fs::read(path) {
            self.replaced.push((path.to_owned(), previous));
        }

        let missing: Vec<PathBuf> = path
            .ancestors()
            .take_while(|path| path.symlink_metadata().is_err())
            .map(Path::to_owned)
            .collect();
        self.created.extend(missing.into_iter().rev());
        write_atomically(path, content.as_ref())?;
        Ok(())
    }

    /// Returns the files that existed before the command, and that it has edited.
    pub(crate) fn edited(&self) -> Vec<PathBuf> {
        let paths = self.replaced.iter().map(|(path, _)| path);
        paths
            .filter(|path| !self.created.contains(path))
            .cloned()
            .collect()
    }

    /// Makes the writes permanent.
    pub fn keep(mut self) {
        self.created.clear();
        self.replaced.clear();
    }
}

impl Drop for Changes {
    /// Ignores errors, since the command already reports the first one.
    fn drop(&mut self) {
        for path in self.created.iter().rev() {
            drop(fs::remove_file(path).or_else(|_| fs::remove_dir(path)));
        }
        for (path, previous) in self.replaced.iter().filter(|(path, _)| path.exists()) {
            drop(write_atomically(path, previous));
        }
    }
}
