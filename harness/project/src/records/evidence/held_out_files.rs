//! Digests the files that a held-out problem reads besides its datasets.
//!
//! A file that an axis names has the key `file:PATH`, with its path from the project's root. A worker's other data have
//! the keys that they have in a report: those in `sources`, and those that it was seen to read. Code is left out,
//! because the full-size report's measurements stand in for it. A folder of data that an axis names is recorded beside its
//! files, so that a new one is noticed.

use std::collections::BTreeSet;
use std::path::{Path, absolute};

use harness_core::manifest::{HeldOutProblem, HeldOutRun, Manifest};
use harness_core::{Cell, Paper};
use harness_scheduler::source::is_code;
use kit_files::axis::path_of;
use walkdir::WalkDir;

use crate::records::file_state;
use crate::records::file_state::{FOLDER_DIGEST, FileDigests};
use crate::records::files::ProgramFiles;
use crate::workspace::{Project, provenance};

const PREFIX: &str = "file:";
/// The key of the digest of a worker's arguments. A rerun with other arguments is a revision.
const ARGUMENTS: &str = "command:";

/// The extensions of a worker's code, beside those of scripts.
const OTHER_CODE: [&str; 15] = [
    "c", "cc", "cpp", "cu", "f90", "go", "h", "hpp", "jar", "java", "pyx", "rb", "rs", "so", "ts",
];

/// The files of one paper's problems.
pub(crate) struct HeldOutFiles<'a> {
    project: &'a Project,
    manifest: &'a Manifest,
    /// `None` for a paper in Rust.
    program: Option<ProgramFiles<'a>>,
}

impl<'a> HeldOutFiles<'a> {
    /// Prepares the digests for the table at `table`.
    pub(crate) fn new(
        project: &'a Project,
        paper: &Paper,
        manifest: &'a Manifest,
        table: &Path,
    ) -> Self {
        let program = ProgramFiles::for_record(project, paper, manifest, table);
        Self {
            project,
            manifest,
            program,
        }
    }

    /// Digests the files that the axes of these cells name. A worker may get a path without `file:`.
    pub(crate) fn named(&self, cells: &[Cell]) -> FileDigests {
        let root = self.project.root.canonicalize().unwrap_or_default();
        let folder = self.project.papers.folder(&self.manifest.paper.slug);
        let folder = folder.canonicalize().unwrap_or_default();

        let digests = axis_texts(cells).into_iter().filter_map(|text| {
            let (written, path) = match text.strip_prefix(PREFIX).map(path_of) {
                Some(written) => (written, absolute(written).ok()?),
                None if self.program.is_some() && self.is_data(text) => {
                    (text, Some(folder.join(text)).filter(|path| path.is_file())?)
                }
                None => return None,
            };
            let name = path
                .strip_prefix(&root)
                .unwrap_or_else(|_| Path::new(written));
            Some((format!("{PREFIX}{}", name.display()), digest(&path)?))
        });
        digests.collect()
    }

    /// Digests a worker's data: those in `sources`, and those among the files that it has `read`. Private files count
    /// only through `sources`. The result also covers its arguments, and the folders of data that these cells name.
    pub(crate) fn of_worker(&self, cells: &[Cell], mut read: BTreeSet<String>) -> FileDigests {
        let Some(program) = &self.program else {
            return FileDigests::new();
        };
        // A worker may read back a file that it has just written.
        read.retain(|name| program.exists(name) && !program.is_edited(name));
        let mut digests = program.snapshot(read).public;
        digests.retain(|name, digest| digest != FOLDER_DIGEST && self.is_data(name));

        for text in axis_texts(cells) {
            // A folder without known data may hold outputs, or have the value's name by chance.
            let folder = text.trim_start_matches("./").trim_end_matches('/');
            let start = format!("{folder}/");
            if digests.keys().any(|name| name.starts_with(&start)) {
                digests
                    .entry(folder.to_owned())
                    .or_insert_with(|| FOLDER_DIGEST.to_owned());
            }
        }
        digests.extend(self.unrecorded(&digests));

        let command = self
            .manifest
            .worker
            .iter()
            .flat_map(|worker| &worker.command);
        let arguments: Vec<&str> = command.skip(1).map(String::as_str).collect();
        digests.insert(ARGUMENTS.to_owned(), short_digest(&arguments.join("\0")));
        digests
    }

    /// Digests the data in `sources` and in the recorded folders that a record lacks.
    fn unrecorded(&self, recorded: &FileDigests) -> FileDigests {
        let Some(program) = &self.program else {
            return FileDigests::new();
        };
        let folders = recorded
            .iter()
            .filter(|(_, digest)| *digest == FOLDER_DIGEST);
        let folders: Vec<&str> = folders.map(|(name, _)| name.as_str()).collect();
        program.unrecorded(recorded, &folders, |name| self.is_data(name))
    }

    fn is_data(&self, name: &str) -> bool {
        let path = Path::new(name);
        let executable = self
            .manifest
            .worker
            .as_ref()
            .and_then(|worker| worker.command.first());
        let is_executable = executable
            .is_some_and(|word| word.trim_start_matches("./") == name.trim_start_matches("./"));
        let has_extension = |extension: &&str| path.extension() == Some(extension.as_ref());
        !(is_executable || is_code(path) || OTHER_CODE.iter().any(has_extension))
    }

    /// Returns the name of each file that a run has recorded, and whether it is unchanged; `None` if it is not available.
    pub(crate) fn compare<'r>(&self, run: &'r HeldOutRun) -> Vec<(&'r str, Option<bool>)> {
        let mut of_worker = run.files.clone();
        of_worker.retain(|key, _| !key.starts_with(PREFIX));
        let program = self.program.as_ref();
        let mut of_worker = program.map_or_else(FileDigests::new, |it| it.digest_again(&of_worker));

        let is_file =
            |(key, digest): &(&String, &String)| *key != ARGUMENTS && *digest != FOLDER_DIGEST;
        let compared = run.files.iter().filter(is_file).map(|(key, recorded)| {
            let (name, now) = match key.strip_prefix(PREFIX) {
                Some(path) => (path, digest(&self.project.root.join(path))),
                None => (key.as_str(), of_worker.remove(key)),
            };
            (name, now.map(|now| now == *recorded))
        });
        compared.collect()
    }

    /// Returns the files that are known to have changed, or to have been added, since a run.
    pub(crate) fn changed(&self, problem: &HeldOutProblem, run: &HeldOutRun) -> BTreeSet<String> {
        if run.files.is_empty() {
            // A table without digests still has the run's commit.
            let values = problem.set.iter().flat_map(|new| &new.values);
            let paths = values
                .filter_map(|value| value.as_text()?.strip_prefix(PREFIX))
                .map(path_of);
            let root = &self.project.root;
            return paths
                .filter(|path| provenance::is_modified_since(root, &run.revision, path))
                .map(str::to_owned)
                .collect();
        }
        let compared = self.compare(run).into_iter();
        compared
            .filter(|(_, is_same)| *is_same == Some(false))
            .map(|(name, _)| name.to_owned())
            .chain(self.unrecorded(&run.files).into_keys())
            .collect()
    }
}

fn axis_texts(cells: &[Cell]) -> BTreeSet<&str> {
    let values = cells.iter().flat_map(|cell| cell.axes.iter());
    values.filter_map(|(_, value)| value.as_text()).collect()
}

fn digest(path: &Path) -> Option<String> {
    Some(short_digest(&file_digests(path)?.join(" ")))
}

fn short_digest(text: &str) -> String {
    blake3::hash(text.as_bytes()).to_hex()[..16].to_owned()
}

/// Returns the digest of a file, or those of the files in a folder of texts. Readers skip hidden ones.
pub(super) fn file_digests(path: &Path) -> Option<Vec<String>> {
    let entries = WalkDir::new(path)
        .follow_links(true)
        .sort_by_file_name()
        .into_iter();
    let visible = entries.filter_entry(|entry| {
        entry.depth() == 0 || !entry.file_name().as_encoded_bytes().starts_with(b".")
    });
    visible
        .map(|entry| file_state::digest(entry.ok()?.path()))
        .collect()
}
