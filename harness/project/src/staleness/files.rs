//! Digests the files that a worker or a script reads, by their paths from its folder.

use std::fs::{self, File};
use std::io::Read as _;
use std::path::{Component, Path, PathBuf};
use std::time::Instant;

use harness_core::manifest::{Study, split_files};
use harness_engine::{Work, is_code};

use super::manifest_copy::with_line_feeds;
use super::record::{FOLDER_DIGEST, FileDigests};
use crate::project::{ParsedPaper, Project};
use crate::study::script::traced_inputs;

/// For a larger file, only the length and this many bytes are hashed, so that a dataset does not slow every command.
const MAX_HASHED_BYTES: u64 = 256 << 20;
/// In a text up to this size, line endings do not count, because Git may convert them.
const MAX_TEXT_BYTES: u64 = 16 << 20;
/// Replaces the digest of code that was saved during the run, whose results come from the earlier version.
const EDITED_DIGEST: &str = "edited during the run";

/// Digests the recorded files that still exist, and the listed sources; `None` for Rust code and for a table.
pub(super) fn current(
    project: &Project,
    paper: &ParsedPaper,
    recorded: Option<&FileDigests>,
) -> Option<FileDigests> {
    let folder = program_folder(project, paper)?;
    let mut names = project.papers.source_names(&folder, &paper.model);
    names.extend(recorded.into_iter().flat_map(FileDigests::keys).cloned());

    let mut digests = digest_all(project, paper, &folder, names);
    digests.retain(|_, digest| digest != FOLDER_DIGEST);
    Some(digests)
}

/// Digests the files that the cached runs of some cells have read, and the listed sources; `None` for Rust code, for a
/// table, and if the cache has no trace of a script's runs.
pub(super) fn read_by(
    project: &Project,
    paper: &ParsedPaper,
    work: &Work<'_>,
) -> Option<FileDigests> {
    let folder = program_folder(project, paper)?;
    let mut names = observed_names(project, paper, work)?;
    names.retain(|name| is_same_in_every_clone(name));
    if paper.model.study().is_none() {
        // A worker runs in its own folder, so it may read back a file that it has just written there.
        names.retain(|name| {
            is_code(name.as_ref()) || !is_edited_since(&folder.join(name), project.opened)
        });
    }
    names.extend(project.papers.source_names(&folder, &paper.model));

    let mut digests = digest_all(project, paper, &folder, names);
    for (name, digest) in &mut digests {
        if is_code(name.as_ref()) && is_edited_since(&folder.join(name), project.opened) {
            EDITED_DIGEST.clone_into(digest);
        }
    }
    Some(digests)
}

/// Returns the files that a program was seen to read.
fn observed_names(project: &Project, paper: &ParsedPaper, work: &Work<'_>) -> Option<Vec<String>> {
    if paper.model.study().is_none() {
        let program = project.papers.program(paper.slug())?;
        return Some((**program).as_ref().unlisted_names(&project.store()));
    }

    let traced = traced_inputs(project, work);
    if traced.is_empty() {
        return None;
    }
    // `FOLDER/` was listed, and `FOLDER/**` is a path in `shared`.
    let names = traced
        .keys()
        .map(|name| name.trim_end_matches("**").trim_end_matches('/'));
    Some(names.map(str::to_owned).collect())
}

/// Returns whether a file was written between `start` and now. A time in the future says nothing.
fn is_edited_since(path: &Path, start: Instant) -> bool {
    // Measured first, so that a pause of this thread cannot make the file seem newer.
    let run_time = start.elapsed();
    let age = path
        .metadata()
        .and_then(|file| file.modified())
        .ok()
        .and_then(|time| time.elapsed().ok());
    age.is_some_and(|age| age < run_time)
}

fn program_folder(project: &Project, paper: &ParsedPaper) -> Option<PathBuf> {
    let study = paper.model.study();
    if paper.model.worker.is_none() || study.is_some_and(Study::is_imported) {
        return None;
    }

    let mut folder = project.papers.folder(paper.slug());
    folder.extend(study.map(|study| &study.folder));
    Some(folder)
}

/// Digests the named paths that exist. The manifest is left out, so that rewording it changes no record.
fn digest_all(
    project: &Project,
    paper: &ParsedPaper,
    folder: &Path,
    names: Vec<String>,
) -> FileDigests {
    let home = project.papers.folder(paper.slug());
    let manifest_files: Vec<PathBuf> = split_files(paper.paper.manifest)
        .iter()
        .filter_map(|(name, _)| home.join(name).canonicalize().ok())
        .collect();

    let mut digests = FileDigests::new();
    for name in names {
        if Path::new(&name).is_relative()
            && !digests.contains_key(&name)
            && let Ok(path) = folder.join(&name).canonicalize()
            && !manifest_files.contains(&path)
            && let Some(digest) = digest(&path)
        {
            digests.insert(name, digest);
        }
    }
    digests
}

/// Returns whether a path stays inside the program's folder, and avoids the files that tools generate there.
fn is_same_in_every_clone(name: &str) -> bool {
    Path::new(name)
        .components()
        .all(|component| match component {
            Component::Normal(part) => ![".git", "__pycache__", "site-packages"]
                .iter()
                .any(|generated| part == *generated),
            other => other == Component::CurDir,
        })
}

fn digest(path: &Path) -> Option<String> {
    let metadata = path.metadata().ok()?;
    if metadata.is_dir() {
        return Some(FOLDER_DIGEST.to_owned());
    }
    // Reading a pipe could block.
    if !metadata.is_file() {
        return None;
    }

    let mut hasher = blake3::Hasher::new();
    if metadata.len() <= MAX_TEXT_BYTES
        && let Ok(text) = fs::read_to_string(path)
    {
        hasher.update(with_line_feeds(text).as_bytes());
    } else {
        hasher.update(&metadata.len().to_le_bytes());
        hasher
            .update_reader(File::open(path).ok()?.take(MAX_HASHED_BYTES))
            .ok()?;
    }
    Some(hasher.finalize().to_hex()[..32].to_owned())
}
