//! Says what produced a report: its options, code, manifest and files.
//!
//! Like a full-size report, a variant keeps a copy of its manifest. A comment in that copy holds the other inputs. For a
//! paper's own report this file is in the cache, so that an edit that keeps the results changes no committed file.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::diagnostics::listed;
use harness_core::{Paper, Size, user_file};
use harness_engine::Work;
use harness_report::{Provenance, code};
use kit_race::Entry;
use serde::{Deserialize, Serialize};

use crate::maintenance::update::earlier;
use crate::project::{Project, git};
use crate::request::RunRequest;
use crate::study::script::tracked_inputs;
use crate::text::quoted;
use crate::{own_data, variant};

const COMMENT: &str = "# Inputs: ";

/// The folders with code that all Rust papers share.
const SHARED_CODE: [&str; 3] = ["harness/cell", "harness/numerics", "harness/kits"];

/// The inputs of a report. An empty text is an input that the report does not record.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Inputs {
    /// The value of `--name`.
    pub(crate) name: Option<String>,
    /// The options that can change results, each with its value, and a race's entries.
    options: BTreeSet<String>,
    /// The digest of the sources.
    code: String,
    toolchain: String,
    /// The digests of the files that the options name.
    files: BTreeMap<String, String>,
    /// The fingerprints of a race's entries, and of the files and variables that a study read.
    tracked: BTreeMap<String, String>,
    /// The digests of the sources with uncommitted edits.
    pub(crate) edits: BTreeMap<String, String>,
    #[serde(skip)]
    pub(crate) manifest: String,
}

impl Inputs {
    /// Collects the inputs of a run that has just ended.
    pub(crate) fn of_run(project: &Project, request: &RunRequest, work: &Work<'_>) -> Result<Self> {
        let slug = work.paper.slug;
        // These two are no options that a user types, and they hold local paths.
        let mut typed = request.clone();
        let (entries, generated) = (typed.entries.take(), typed.generated.take());
        let mut inputs = Self {
            name: request.name.clone(),
            options: options(&typed.flags()),
            code: project.source_digest(slug),
            toolchain: project.toolchain(slug),
            files: named_files(project, request)?,
            tracked: tracked_inputs(project, work),
            edits: BTreeMap::new(),
            manifest: generated.map_or_else(|| work.paper.manifest.to_owned(), |it| it.text),
        };
        if request.is_variant() {
            inputs.edits = edits(project, slug);
        }
        if let Some(entries) = entries {
            for entrant in entries.all() {
                inputs.options.insert(entrant.name.clone());
                inputs
                    .tracked
                    .insert(entrant.name.clone(), entrant.id.clone());
            }
            if let Some(names) = entries.baselines {
                inputs
                    .options
                    .insert(format!("--baselines {}", names.join(",")));
            }
        }
        if let Some(study) = project.model_of(work.manifest).study()
            && study.is_imported()
        {
            // A table is its study's only source.
            let table = std::mem::take(&mut inputs.code);
            inputs.tracked.insert(study.results.clone(), table);
        }
        Ok(inputs)
    }

    /// Writes the inputs of the report in `folder` into `directory`.
    pub(crate) fn write(&self, directory: &Path, folder: &Path) -> Result<()> {
        let json = serde_json::to_string(self)?;
        earlier::record_in(
            directory,
            folder,
            &format!("{COMMENT}{json}\n{}", self.manifest),
        )
    }

    fn read_in(directory: &Path, folder: &Path) -> Option<Self> {
        let text = earlier::recorded_in(directory, folder)?;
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
                .map_or(provenance.source_digest, |it| it.source_digest),
            toolchain: provenance.toolchain,
            manifest: earlier::recorded(folder).unwrap_or_default(),
            ..Self::default()
        })
    }

    /// Names each input that differs between two reports, which come with their labels.
    pub(crate) fn differences([(was, before), (is, now)]: [(&str, &Self); 2]) -> Vec<String> {
        let mut found = Vec::new();
        for (label, own, other) in [(was, before, now), (is, now, before)] {
            let only = own.options.difference(&other.options);
            found.extend(only.map(|option| format!("{} only in {label}", code(option))));
        }
        if differs(&before.code, &now.code) {
            found.push("the source code".to_owned());
        }
        // Committing an edit removes it from the list, but leaves the code the same.
        if before.code != now.code {
            let paths: BTreeSet<&String> = before.edits.keys().chain(now.edits.keys()).collect();
            let edited = paths
                .into_iter()
                .filter(|path| before.edits.get(*path) != now.edits.get(*path));
            found.extend(edited.map(|path| format!("uncommitted edits of {}", code(path))));
        }
        found.extend(before.differences_besides_code(now));
        found
    }

    /// Names the inputs that differ, other than options and code.
    pub(crate) fn differences_besides_code(&self, other: &Self) -> Vec<String> {
        let mut found = Vec::new();
        if differs(&self.toolchain, &other.toolchain) {
            found.push("the toolchain".to_owned());
        }
        if differs(&self.manifest, &other.manifest) {
            found.push("the manifest".to_owned());
        }
        let names =
            changed(&self.files, &other.files).chain(changed(&self.tracked, &other.tracked));
        found.extend(names.map(|name| format!("the contents of {name}")));
        found
    }

    /// Returns whether a paper still has the manifest and the sources of this run.
    pub(crate) fn has_definition_of(&self, project: &Project, paper: &Paper) -> bool {
        self.code == project.source_digest(paper.slug) && !differs(&self.manifest, paper.manifest)
    }

    /// Says which files and variables have changed since the run, given those that a script's valid runs have read.
    pub(crate) fn changed_files(&self, tracked: &BTreeMap<String, String>) -> Option<String> {
        let files = self.files.keys().cloned().filter_map(with_digest).collect();
        let names: Vec<String> = changed(&self.files, &files)
            .chain(changed(&self.tracked, tracked))
            .collect();
        (!names.is_empty()).then(|| format!("{} changed", listed(names.into_iter(), 5, ", ")))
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

/// Returns the digests of the files that a request names, and of those that its entries import.
fn named_files(project: &Project, request: &RunRequest) -> Result<BTreeMap<String, String>> {
    let data = own_data::arguments(project, request)?.into_iter();
    let mut paths: Vec<PathBuf> = data.map(|argument| argument.path.into()).collect();
    paths.extend(request.with.iter().map(|with| with.path.clone()));
    let current = std::env::current_dir().unwrap_or_default();
    let entrants = request.entries.iter().flat_map(crate::race::Entrants::all);
    for entry in entrants.filter_map(|entrant| Entry::find(&entrant.id)) {
        let imported = entry.traits().files.keys().map(Path::new);
        for path in imported.chain([entry.file()]) {
            // A report names no folder of this machine.
            paths.extend(
                current
                    .join(path)
                    .strip_prefix(&current)
                    .map(Path::to_owned),
            );
        }
    }
    let mut files = variant::files(request);
    files.extend(
        paths
            .iter()
            .filter_map(|path| with_digest(path.display().to_string())),
    );
    Ok(files)
}

fn with_digest(path: String) -> Option<(String, String)> {
    // Reading a pipe again could block.
    let bytes = Path::new(&path)
        .is_file()
        .then(|| user_file::bytes(&path))?;
    Some((path, digest(&bytes.ok()?)))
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

/// Returns the digests of the sources and manifests of a paper that differ from Git's `HEAD`.
fn edits(project: &Project, slug: &str) -> BTreeMap<String, String> {
    if project.is_release() {
        return BTreeMap::new();
    }
    let manifest = project.manifest_name(slug);
    let own = manifest.strip_suffix("/paper.toml").unwrap_or(".");
    let folders = [
        &[own, ":!reports", ":!*/tests/*", ":!*/benches/*", ":!*.md"],
        &SHARED_CODE[..],
    ]
    .concat();
    let names = git::text(
        &project.root,
        "diff --relative --name-only -z HEAD --",
        &folders,
    );
    let names = names.ok().flatten().unwrap_or_default();
    let entry = |path: &str| {
        Some((
            path.to_owned(),
            digest(&fs::read(project.root.join(path)).ok()?),
        ))
    };
    names.split('\0').filter_map(entry).collect()
}

/// Groups the words of a command into options. Those that only name a run or select its parts are left out.
fn options(words: &[String]) -> BTreeSet<String> {
    const IGNORED: [&str; 4] = ["--name", "--out", "--size", "--experiment"];
    let groups = words.chunk_by(|_, word| !word.starts_with("--"));
    groups
        .filter(|group| group[0].starts_with("--") && !IGNORED.contains(&group[0].as_str()))
        .map(|group| {
            group
                .iter()
                .map(|word| quoted(word))
                .collect::<Vec<_>>()
                .join(" ")
        })
        .collect()
}

fn digest(bytes: &[u8]) -> String {
    blake3::hash(bytes).to_string()
}
