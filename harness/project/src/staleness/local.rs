//! The cache's record of a worker's or a script's files, which includes the private ones.

use std::fs;
use std::path::{Path, PathBuf};

use harness_report::write_atomically;
use serde::{Deserialize, Serialize};

use super::change::Change;
use crate::records::file_state::{FOLDER_DIGEST, FileDigests};
use crate::records::files::ProgramFiles;
use crate::records::inputs::tables_folder;
use crate::records::manifest_copy::data_digest;
use crate::workspace::Project;

/// The files with which this cache last wrote a report.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct LocalRecord {
    /// Identifies the report's data.
    report: String,
    /// The files that went into the report's own record.
    pub(super) public: FileDigests,
    pub(super) private: FileDigests,
}

impl LocalRecord {
    pub(super) const fn new(public: FileDigests, private: FileDigests) -> Self {
        Self {
            report: String::new(),
            public,
            private,
        }
    }

    /// Returns the file that belongs to the report in `folder`.
    pub(super) fn path(project: &Project, folder: &Path) -> Option<PathBuf> {
        Some(tables_folder(project, folder)?.join("local-inputs.json"))
    }

    /// Reads the record of the report in `folder`; `None` if it is absent, is damaged or belongs to other data.
    pub(crate) fn read(project: &Project, folder: &Path) -> Option<Self> {
        let record: Self =
            serde_json::from_slice(&fs::read(Self::path(project, folder)?).ok()?).ok()?;
        (record.report == data_digest(folder)).then_some(record)
    }

    /// Writes the record for the data that is now in `folder`. With a read-only cache, `check` only knows less.
    pub(crate) fn write(mut self, project: &Project, folder: &Path) {
        self.report = data_digest(folder);
        if let (Some(path), Ok(bytes)) = (Self::path(project, folder), serde_json::to_vec(&self)) {
            drop(write_atomically(&path, &bytes));
        }
    }

    /// Returns whether the report's own record describes the same files. It may have lost private entries since, but
    /// if it has lost a deleted file, it comes from a later run.
    pub(super) fn has_produced(&self, recorded: &FileDigests, files: &ProgramFiles<'_>) -> bool {
        let digest_of = |name| self.public.get(name).or_else(|| self.private.get(name));
        recorded
            .iter()
            .all(|(name, digest)| digest_of(name) == Some(digest))
            && self
                .public
                .keys()
                .all(|name| recorded.contains_key(name) || files.exists(name))
    }

    /// Returns the changed or deleted files among those that the report's own record lacks.
    pub(super) fn changes(self, recorded: &FileDigests, files: &ProgramFiles<'_>) -> Vec<Change> {
        let mut before = self.private;
        before.extend(self.public);
        before.retain(|name, digest| !recorded.contains_key(name) && digest != FOLDER_DIGEST);

        let now = files.digest_again(&before);
        before.retain(|name, digest| now.get(name) != Some(digest));
        before.into_keys().map(Change::File).collect()
    }
}
