//! Says what produced a variant: its options, code, manifest and files.
//!
//! Like a full-size report, a variant keeps a copy of its manifest. A comment in that copy holds the other inputs.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use anyhow::Result;
use harness_core::{Paper, Size, user_file};
use harness_report::{Provenance, code};
use serde::{Deserialize, Serialize};

use super::record::files;
use crate::maintenance::update::earlier;
use crate::own_data;
use crate::project::{Project, git};
use crate::request::RunRequest;
use crate::text::quoted;

const COMMENT: &str = "# Inputs: ";

/// The folders with code that all Rust papers share.
const SHARED_CODE: [&str; 3] = ["harness/cell", "harness/numerics", "harness/kits"];

/// The inputs of a report. An empty text is an input that the report does not record.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Inputs {
    /// The options that can change results, each with its value, and a race's entries.
    options: BTreeSet<String>,
    /// The digest of the sources.
    code: String,
    toolchain: String,
    /// The digests of the files that the options name.
    files: BTreeMap<String, String>,
    /// The digests of the sources with uncommitted edits.
    edits: BTreeMap<String, String>,
    #[serde(skip)]
    manifest: String,
}

impl Inputs {
    /// Reads the inputs of the report in a folder. For one that records none, its provenance has some.
    pub(crate) fn read(project: &Project, folder: &Path) -> Option<Self> {
        let text = earlier::recorded(folder).unwrap_or_default();
        if let Some((json, manifest)) = text
            .strip_prefix(COMMENT)
            .and_then(|it| it.split_once('\n'))
        {
            let inputs = serde_json::from_str(json).ok()?;
            return Some(Self {
                manifest: manifest.to_owned(),
                ..inputs
            });
        }
        let provenance = provenance(project, folder)?;
        Some(Self {
            options: options(&shlex::split(&provenance.command)?),
            code: provenance
                .verified
                .map_or(provenance.source_digest, |it| it.source_digest),
            toolchain: provenance.toolchain,
            manifest: text,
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
        for (name, before, now) in [
            ("the source code", &before.code, &now.code),
            ("the toolchain", &before.toolchain, &now.toolchain),
            ("the manifest", &before.manifest, &now.manifest),
        ] {
            if !before.is_empty() && !now.is_empty() && before != now {
                found.push(name.to_owned());
            }
        }
        // Committing an edit removes it from the list, but leaves the code the same.
        if before.code != now.code {
            let paths: BTreeSet<&String> = before.edits.keys().chain(now.edits.keys()).collect();
            let edited = paths
                .into_iter()
                .filter(|path| before.edits.get(*path) != now.edits.get(*path));
            found.extend(edited.map(|path| format!("uncommitted edits of {}", code(path))));
        }
        for (path, digest) in &before.files {
            if now.files.get(path).is_some_and(|other| other != digest) {
                found.push(format!("the contents of {}", code(path)));
            }
        }
        found
    }
}

/// Records the inputs of a run in the report that it has just written.
pub(crate) fn record(
    project: &Project,
    request: &RunRequest,
    paper: &Paper,
    folder: &Path,
) -> Result<()> {
    let mut files = files(request);
    for argument in own_data::arguments(project, request)? {
        if let Ok(bytes) = user_file::bytes(&argument.path) {
            files.insert(argument.path, digest(&bytes));
        }
    }
    if let Some(with) = &request.with {
        files.insert(
            with.path.display().to_string(),
            digest(with.text.as_bytes()),
        );
    }
    // These two are no options that a user types, and they hold local paths.
    let mut typed = request.clone();
    let (entries, generated) = (typed.entries.take(), typed.generated.take());
    let mut options = options(&typed.flags());
    if let Some(entries) = entries {
        for entrant in entries.methods.iter().chain(&entries.problem) {
            options.insert(entrant.name.clone());
            files.insert(entrant.name.clone(), entrant.id.clone());
        }
        options.extend(
            entries
                .baselines
                .as_ref()
                .map(|names| format!("--baselines {}", names.join(","))),
        );
    }
    let manifest = generated.as_ref().map_or(paper.manifest, |it| &it.text);
    let inputs = Inputs {
        options,
        code: project.source_digest(paper.slug),
        toolchain: project.toolchain(paper.slug),
        files,
        edits: edits(project, paper.slug),
        manifest: String::new(),
    };
    let json = serde_json::to_string(&inputs)?;
    earlier::record_manifest(folder, &format!("{COMMENT}{json}\n{manifest}"))
}

/// Says how the code differs from that of the paper's own report, for a variant's page; `None` if it does not.
pub(super) fn edited_code(project: &Project, slug: &str, size: Size) -> Option<String> {
    if project.is_release() {
        return None;
    }
    let paths: Vec<String> = edits(project, slug).keys().map(|path| code(path)).collect();
    if !paths.is_empty() {
        return Some(format!(
            "This run includes uncommitted edits of {}.",
            paths.join(", ")
        ));
    }
    let mut sizes = [Size::Paper, size].into_iter();
    let reference =
        sizes.find_map(|size| provenance(project, &project.reports(size).join(slug)))?;
    let sources = project.source_digest(slug);
    (!reference.stands_for(&sources)).then(|| {
        format!(
            "The sources of this run, with digest {}, differ from those of the paper's report.",
            code(&sources[..8])
        )
    })
}

/// Reads the provenance of the report in a folder, which the cache holds for all but full-size reports.
fn provenance(project: &Project, folder: &Path) -> Option<Provenance> {
    Provenance::read(folder).ok().or_else(|| {
        let parents = ["scratch", "reports"].map(|name| project.root.join(name));
        let relative = parents
            .iter()
            .find_map(|parent| folder.strip_prefix(parent).ok())?;
        Provenance::read(&project.store().join("tables").join(relative)).ok()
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
