//! Digests the files that a worker or a script reads, by their paths from its folder.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use harness_core::Paper;
use harness_core::manifest::{Manifest, Worker, split_files};
use harness_scheduler::source::is_code;

use super::file_state::{digest, is_edited_since};
use crate::records::file_state::{FOLDER_DIGEST, FileDigests, RECORD_FILE, UNAVAILABLE_DIGEST};
use crate::records::privacy::{Privacy, PrivateNames};
use crate::workspace::{LoadedPaper, Project};

/// Replaces the digest of code that was saved during the run, whose results come from the earlier version.
const EDITED_DIGEST: &str = "edited during the run";
/// Replaces the current digest of a file that was deleted.
const DELETED_DIGEST: &str = "deleted";
/// Starts the one digest of all files that an entry of `sources` matches, if their names are private.
const GROUP_PREFIX: &str = "files ";

/// The files of the program behind one report.
pub(crate) struct ProgramFiles<'a> {
    project: &'a Project,
    manifest: &'a Manifest,
    privacy: Privacy,
    /// The canonical paths of the manifest's files. They get no digest, so that rewording them changes no record.
    manifest_files: Vec<PathBuf>,
}

/// The digests of the files that some runs have read.
#[derive(Default)]
pub(crate) struct Snapshot {
    pub(crate) public: FileDigests,
    pub(crate) private: FileDigests,
    /// Whether `public` lacks an input.
    pub(crate) omits_inputs: bool,
    /// Git's reason if it has failed.
    pub(crate) failure: Option<String>,
}

impl<'a> ProgramFiles<'a> {
    /// Returns `None` for Rust code and for a table.
    pub(crate) fn new(
        project: &'a Project,
        paper: &'a LoadedPaper,
        report_folder: &Path,
    ) -> Option<Self> {
        Self::for_record(
            project,
            &paper.paper,
            &paper.manifest,
            &report_folder.join(RECORD_FILE),
        )
    }

    /// Like [`Self::new`], for any file that will hold the digests.
    pub(crate) fn for_record(
        project: &'a Project,
        paper: &Paper,
        manifest: &'a Manifest,
        record: &Path,
    ) -> Option<Self> {
        let privacy = Privacy::new(project, manifest, record)?;
        let home = project.papers.folder(paper.slug);
        let manifest_files = split_files(paper.manifest)
            .iter()
            .filter_map(|(name, _)| home.join(name).canonicalize().ok())
            .collect();
        Some(Self {
            project,
            manifest,
            privacy,
            manifest_files,
        })
    }

    /// Digests the files that runs were seen to read, and the listed sources.
    pub(crate) fn snapshot(&self, mut names: BTreeSet<String>) -> Snapshot {
        let sources = self.sources();
        let listed: BTreeSet<&String> = sources.values().flatten().collect();
        names.extend(listed.iter().copied().cloned());
        names.retain(|name| !self.privacy.is_generated(name) && !self.is_manifest(name));

        let PrivateNames {
            names: private,
            failure,
        } = self.privacy.private(&names);
        let mut snapshot = Snapshot {
            failure,
            ..Snapshot::default()
        };
        for (entry, files) in &sources {
            if Path::new(entry).is_relative()
                && files.iter().all(|name| private.contains(name))
                && let Some(digest) = self.group_digest(files)
            {
                snapshot.public.insert(entry.clone(), digest);
                names.retain(|name| name != entry && !files.contains(name));
            }
        }

        for name in names {
            let is_private = private.contains(&name) || Path::new(&name).is_absolute();
            // Other data outside the folder may be huge, or an output that the command names, so the cached runs track it.
            let is_hashed = listed.contains(&name)
                || !is_outside(&name)
                || !is_private
                    && self.privacy.has_repository()
                    && (is_code(name.as_ref()) || !self.privacy.is_named(&name));

            let digest = if is_hashed {
                self.digest_after_run(&name)
            } else {
                None
            };
            snapshot.omits_inputs |= is_private || digest.is_none();
            let part = if is_private {
                &mut snapshot.private
            } else {
                &mut snapshot.public
            };
            part.extend(digest.map(|digest| (name, digest)));
        }
        snapshot
    }

    /// Returns the current state of the recorded files and of new sources, apart from folders.
    pub(crate) fn current(&self, recorded: &FileDigests) -> FileDigests {
        let mut digests = self.present(recorded);

        let absent: Vec<&String> = recorded
            .keys()
            .filter(|name| !digests.contains_key(*name) && recorded[*name] != FOLDER_DIGEST)
            .collect();
        for &name in &absent {
            digests.insert(name.clone(), UNAVAILABLE_DIGEST.to_owned());
        }
        for name in self.privacy.deleted(absent) {
            digests.insert(name.clone(), DELETED_DIGEST.to_owned());
        }
        digests
    }

    /// Digests the recorded files that still exist, and the public sources that the record lacks.
    pub(crate) fn present(&self, recorded: &FileDigests) -> FileDigests {
        let mut digests = self.digest_again(recorded);
        digests.extend(self.unrecorded(recorded, &[], |_| true));
        digests
    }

    /// Digests the wanted public files that a record lacks, among the sources and in some further folders.
    pub(crate) fn unrecorded(
        &self,
        recorded: &FileDigests,
        folders: &[&str],
        is_wanted: impl Fn(&str) -> bool,
    ) -> FileDigests {
        let mut sources = self.sources();
        sources.retain(|entry, _| {
            !recorded
                .get(entry)
                .is_some_and(|digest| digest.starts_with(GROUP_PREFIX))
        });
        let mut added: BTreeSet<String> = sources.into_values().flatten().collect();
        added.extend(folders.iter().flat_map(|folder| self.matches(folder)));
        added.retain(|name| {
            !recorded.contains_key(name) && Path::new(name).is_relative() && is_wanted(name)
        });

        let mut digests = FileDigests::new();
        let private = self.privacy.private(&added);
        // If Git fails, any of them may be ignored.
        if private.failure.is_some() {
            return digests;
        }

        for name in added.difference(&private.names) {
            digests.extend(self.digest_of(name).map(|digest| (name.clone(), digest)));
        }
        digests
    }

    /// Digests the recorded files and groups that still exist.
    pub(crate) fn digest_again(&self, recorded: &FileDigests) -> FileDigests {
        let mut digests = FileDigests::new();
        for (name, earlier) in recorded {
            let digest = if earlier.starts_with(GROUP_PREFIX) {
                self.group_digest(&self.matches(name))
            } else {
                self.digest_of(name)
            };
            digests.extend(digest.map(|digest| (name.clone(), digest)));
        }
        digests.retain(|_, digest| digest != FOLDER_DIGEST);
        digests
    }

    /// Selects the entries that a record should not have: those of an earlier release, and files that are ignored now.
    /// If Git fails, only generated files are known to be among them.
    pub(crate) fn private_entries(&self, recorded: &FileDigests) -> PrivateNames {
        let names = recorded
            .keys()
            .filter(|name| !recorded[*name].starts_with(GROUP_PREFIX));
        let mut private = self.privacy.private(names);
        if private.failure.is_some() {
            private.names.clear();
        }
        private.names.extend(
            recorded
                .keys()
                .filter(|name| self.privacy.is_generated(name))
                .cloned(),
        );

        // Git cannot judge a folder that this clone lacks, but the recorded files in it can.
        let mut folders = BTreeMap::new();
        for name in recorded
            .keys()
            .filter(|name| recorded[*name] != FOLDER_DIGEST)
        {
            for folder in Path::new(name).ancestors().skip(1) {
                *folders.entry(folder).or_insert(true) &= private.names.contains(name);
            }
        }
        for name in recorded.keys() {
            if folders.get(Path::new(name)) == Some(&true)
                && !self.exists(name)
                && !self.privacy.is_named(name)
            {
                private.names.insert(name.clone());
            }
        }
        private
    }

    /// Removes the [`Self::private_entries`], and returns whether there were any.
    pub(crate) fn remove_private(&self, recorded: &mut FileDigests) -> bool {
        let private = self.private_entries(recorded).names;
        recorded.retain(|name, _| !private.contains(name));
        !private.is_empty()
    }

    /// Returns whether `sources` has an absolute path, which no report records.
    pub(crate) fn has_absolute_source(&self) -> bool {
        let mut sources = self
            .manifest
            .worker
            .iter()
            .flat_map(|worker| &worker.sources);
        sources.any(|entry| Path::new(entry).is_absolute())
    }

    pub(crate) fn exists(&self, name: &str) -> bool {
        self.privacy.folder.join(name).exists()
    }

    /// Returns whether a file was written since the project was opened.
    pub(crate) fn is_edited(&self, name: &str) -> bool {
        is_edited_since(&self.privacy.folder.join(name), self.project.opened)
    }

    /// Returns the files of each entry of `sources`, and those in a worker's command.
    fn sources(&self) -> BTreeMap<String, BTreeSet<String>> {
        let worker = self.manifest.worker.clone().unwrap_or_default();
        let mut sources = BTreeMap::new();
        // A file in a script's command may be its output.
        if !self.manifest.runs_script() {
            for word in worker.command {
                if Path::new(&word).is_relative()
                    && self.privacy.folder.join(&word).is_file()
                    && !self.privacy.is_generated(&word)
                {
                    sources.insert(word.clone(), BTreeSet::from([word]));
                }
            }
        }
        for entry in worker.sources {
            let files = self.matches(&entry);
            sources.insert(entry, files);
        }
        sources
    }

    /// Returns the files that one entry of `sources` matches.
    fn matches(&self, entry: &str) -> BTreeSet<String> {
        let worker = Worker {
            sources: vec![entry.to_owned()],
            ..Worker::default()
        };
        let mut names = self
            .project
            .papers
            .source_names(&self.privacy.folder, &worker);
        names.retain(|name| !self.privacy.is_generated(name) && !self.is_manifest(name));
        BTreeSet::from_iter(names)
    }

    /// Returns one digest of the names and contents of some files; `None` if there are none, or one cannot be read.
    fn group_digest(&self, names: &BTreeSet<String>) -> Option<String> {
        let mut hasher = blake3::Hasher::new();
        for name in names {
            hasher.update(format!("{name}\0{}\0", self.digest_of(name)?).as_bytes());
        }
        (!names.is_empty()).then(|| format!("{GROUP_PREFIX}{}", &hasher.finalize().to_hex()[..32]))
    }

    fn digest_after_run(&self, name: &str) -> Option<String> {
        if is_code(name.as_ref()) && self.is_edited(name) {
            return Some(EDITED_DIGEST.to_owned());
        }
        self.digest_of(name)
    }

    fn digest_of(&self, name: &str) -> Option<String> {
        digest(&self.privacy.folder.join(name))
    }

    fn is_manifest(&self, name: &str) -> bool {
        self.privacy
            .folder
            .join(name)
            .canonicalize()
            .is_ok_and(|path| self.manifest_files.contains(&path))
    }
}

fn is_outside(name: &str) -> bool {
    Path::new(name).is_absolute() || Path::new(name).starts_with("..")
}
