//! Describes one run for `compare` and for a variant's page: its options, code, manifest and files.
//!
//! Like a full-size report, a variant keeps a copy of its manifest. A comment in that copy holds the other inputs. For a
//! paper's own report this file is in the cache, because it depends on the machine and on harmless edits.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::{Size, user_file};
use harness_report::{Provenance, code};
use serde::{Deserialize, Serialize};

use crate::records::manifest_copy;
use crate::workspace::{Project, typed_paths, versions};

const COMMENT: &str = "# Inputs: ";

/// The inputs of a report. An empty text is an input that the report does not record.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Inputs {
    /// The options that can change results, each with its value, and a race's entries.
    pub(crate) options: BTreeSet<String>,
    /// The digest of the sources.
    pub(crate) code: String,
    pub(crate) toolchain: String,
    /// The digests of the files that the options name.
    pub(crate) files: BTreeMap<String, String>,
    /// The fingerprints of a race's entries, and of the files and variables that a study read.
    pub(crate) tracked: BTreeMap<String, String>,
    /// The digests of the sources with uncommitted edits.
    pub(crate) edits: BTreeMap<String, String>,
    #[serde(skip)]
    pub(crate) manifest: String,
}

/// Returns whether the name of a tracked input is that of an environment variable.
pub fn is_variable(name: &str) -> bool {
    name.starts_with('$')
}

impl Inputs {
    /// Writes the inputs of the report in `folder` into `directory`.
    pub(crate) fn write(&self, directory: &Path, folder: &Path) -> Result<()> {
        let json = serde_json::to_string(self)?;
        manifest_copy::write_in(
            directory,
            folder,
            &format!("{COMMENT}{json}\n{}", self.manifest),
        )
    }

    fn read_in(directory: &Path, folder: &Path) -> Option<Self> {
        let text = manifest_copy::read_in(directory, folder)?;
        let (json, manifest) = text.strip_prefix(COMMENT)?.split_once('\n')?;
        Some(Self {
            manifest: manifest.to_owned(),
            ..serde_json::from_str(json).ok()?
        })
    }

    /// Reads the inputs of a variant's report.
    pub(crate) fn of_variant(folder: &Path) -> Option<Self> {
        Self::read_in(folder, folder)
    }

    /// Reads the inputs of a paper's own report, if a run with this cache wrote it.
    pub(crate) fn cached(project: &Project, folder: &Path) -> Option<Self> {
        Self::read_in(&tables_folder(project, folder)?, folder)
    }

    /// Reads the inputs of the report in a folder. For one that records none, its provenance has some.
    pub(crate) fn read(project: &Project, folder: &Path) -> Option<Self> {
        if let Some(inputs) = Self::of_variant(folder).or_else(|| Self::cached(project, folder)) {
            return Some(inputs);
        }
        let provenance = provenance(project, folder)?;
        Some(Self {
            options: options(&shlex::split(&provenance.command)?),
            code: provenance
                .verified
                .map_or(provenance.source_digest, |stamp| stamp.source_digest),
            toolchain: provenance.toolchain,
            manifest: manifest_copy::read(folder).unwrap_or_default(),
            ..Self::default()
        })
    }

    /// Names each input that differs between two reports, which come with their labels.
    pub(crate) fn differences([(was, before), (is, now)]: [(&str, &Self); 2]) -> Vec<String> {
        let mut differences = Vec::new();
        for (label, own, other) in [(was, before, now), (is, now, before)] {
            let only = own.options.difference(&other.options);
            differences.extend(only.map(|option| format!("{} only in {label}", code(option))));
        }
        if differs(&before.code, &now.code) {
            differences.push("the source code".to_owned());
        }
        // Committing an edit removes it from the list, but leaves the code the same.
        if before.code != now.code {
            let paths: BTreeSet<&String> = before.edits.keys().chain(now.edits.keys()).collect();
            let edited = paths
                .into_iter()
                .filter(|path| !now.tracked.contains_key(*path))
                .filter(|path| before.edits.get(*path) != now.edits.get(*path));
            differences.extend(edited.map(|path| format!("uncommitted edits of {}", code(path))));
        }
        differences.extend(before.differences_besides_code(now));
        differences
    }

    /// Names the inputs that differ, other than options and code.
    pub(crate) fn differences_besides_code(&self, other: &Self) -> Vec<String> {
        let mut differences = Vec::new();
        if differs(&self.toolchain, &other.toolchain)
            && !versions::are_same(&self.toolchain, &other.toolchain)
        {
            differences.push("the toolchain".to_owned());
        }
        if differs(&self.manifest, &other.manifest) {
            differences.push("the manifest".to_owned());
        }
        let names =
            changed(&self.files, &other.files).chain(changed(&self.tracked, &other.tracked));
        differences.extend(names.map(|name| format!("the contents of {name}")));
        // Other options may read other files, and are named already.
        if self.options == other.options && !self.tracked.is_empty() && !other.tracked.is_empty() {
            let [own, others] =
                [self, other].map(|inputs| inputs.tracked.keys().collect::<BTreeSet<_>>());
            differences.extend(
                own.symmetric_difference(&others)
                    .map(|name| format!("the use of {}", code(name))),
            );
        }
        differences
    }
}

fn differs(before: &str, now: &str) -> bool {
    !before.is_empty() && !now.is_empty() && !before.lines().eq(now.lines())
}

/// Returns the names, as code spans, that both maps have with different digests.
fn changed<'a>(
    before: &'a BTreeMap<String, String>,
    now: &'a BTreeMap<String, String>,
) -> impl Iterator<Item = String> + 'a {
    before
        .iter()
        .filter(|(name, digest)| now.get(*name).is_some_and(|other| other != *digest))
        .map(|(name, _)| code(name))
}

/// Pairs the path of a regular file with the digest of its contents.
pub fn with_digest(path: String) -> Option<(String, String)> {
    // Reading a pipe again could block.
    let bytes = Path::new(&path)
        .is_file()
        .then(|| user_file::bytes(&path))?;
    Some((path, blake3::hash(&bytes.ok()?).to_string()))
}

/// Reads the provenance of the report in a folder, which the cache holds for all but full-size reports.
pub(crate) fn provenance(project: &Project, folder: &Path) -> Option<Provenance> {
    let cached = || Provenance::read(&tables_folder(project, folder)?).ok();
    Provenance::read(folder).ok().or_else(cached)
}

/// Returns the folder of the cache that belongs to a report under `reports` or `scratch`.
pub(crate) fn tables_folder(project: &Project, folder: &Path) -> Option<PathBuf> {
    let folder = folder.canonicalize().ok()?;
    Size::ALL.into_iter().find_map(|size| {
        let mut parents = [project.own_reports(size), project.scratch(size)].into_iter();
        let relative =
            parents.find_map(|parent| folder.strip_prefix(parent.canonicalize().ok()?).ok())?;
        Some(
            project
                .store()
                .join("tables")
                .join(size.name())
                .join(relative),
        )
    })
}

/// Groups the words of a command into options. Those that only name a run or select its parts are left out.
pub(crate) fn options(words: &[String]) -> BTreeSet<String> {
    const IGNORED: [&str; 4] = ["--name", "--out", "--size", "--experiment"];
    let groups = words.chunk_by(|_, word| !word.starts_with("--"));
    groups
        .filter(|group| group[0].starts_with("--") && !IGNORED.contains(&group[0].as_str()))
        .map(|group| {
            group
                .iter()
                .map(|word| typed_paths::quoted_word(word))
                .collect::<Vec<_>>()
                .join(" ")
        })
        .collect()
}
