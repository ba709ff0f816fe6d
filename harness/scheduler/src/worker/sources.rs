//! A worker's contribution to cache keys: its source files, command and version output.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use harness_core::manifest::Worker;
use kit_tracker::{matches_pattern, names};

use super::process::output_of;
use crate::key::{PROTOCOL, PaperFacts};

/// Computes the digests that a paper's cells depend on. The strings are leaked, to match the `'static` facts of
/// compiled-in papers.
pub(super) fn facts(
    slug: &'static str,
    folder: &Path,
    worker: &Worker,
    sources: &Sources,
) -> Result<PaperFacts, String> {
    let version = output_of(&worker.version, folder)?;
    Ok(PaperFacts {
        slug,
        sources: sources.digest.clone().leak(),
        shared: PROTOCOL,
        packages: version.leak(),
    })
}

/// A snapshot of a worker's source files.
#[derive(Debug, Default)]
pub struct Sources {
    /// A digest of the command and of all file names and contents.
    pub digest: String,
    /// The length and modification time of each file, by canonical path.
    files: BTreeMap<PathBuf, (u64, Option<SystemTime>)>,
}

impl Sources {
    /// Reads all sources. `is_output` identifies the harness's own output folders.
    pub fn read(
        folder: &Path,
        worker: &Worker,
        is_output: &dyn Fn(&Path) -> bool,
    ) -> Result<Self, String> {
        let mut hasher = blake3::Hasher::new();
        for word in &worker.command {
            hash_with_length(&mut hasher, word.as_bytes());
        }

        let mut files = BTreeMap::new();
        for (name, path) in list_sources(folder, worker, is_output)? {
            let fail = |error| format!("`{}`: {error}", path.display());
            let bytes = fs::read(&path).map_err(fail)?;
            hash_with_length(&mut hasher, name.as_bytes());
            hash_with_length(&mut hasher, &bytes);

            let modified = path.metadata().and_then(|file| file.modified()).ok();
            let canonical = path.canonicalize().map_err(fail)?;
            files.insert(canonical, (bytes.len() as u64, modified));
        }

        Ok(Self {
            digest: hasher.finalize().to_hex()[..32].to_owned(),
            files,
        })
    }

    /// Returns the names of the files that [`Self::read`] reads; empty if it would fail.
    pub fn names(folder: &Path, worker: &Worker, is_output: &dyn Fn(&Path) -> bool) -> Vec<String> {
        list_sources(folder, worker, is_output)
            .unwrap_or_default()
            .into_keys()
            .collect()
    }

    /// Returns the canonical paths of the sources.
    pub(super) fn paths(&self) -> impl Iterator<Item = &PathBuf> {
        self.files.keys()
    }

    /// Returns whether a canonical path is one of the sources.
    pub(super) fn contains(&self, file: &Path) -> bool {
        self.files.contains_key(file)
    }

    /// Returns a file that was added, changed or removed since this snapshot.
    pub(super) fn changed<'a>(&'a self, now: &'a Self) -> Option<&'a Path> {
        now.files
            .keys()
            .chain(self.files.keys())
            .find(|path| now.files.get(*path) != self.files.get(*path))
            .map(PathBuf::as_path)
    }
}

fn hash_with_length(hasher: &mut blake3::Hasher, bytes: &[u8]) {
    hasher.update(&(bytes.len() as u64).to_le_bytes());
    hasher.update(bytes);
}

/// Lists all sources by name. Files named in the command are always included, and `*` never matches the harness's
/// own output.
fn list_sources(
    folder: &Path,
    worker: &Worker,
    is_output: &dyn Fn(&Path) -> bool,
) -> Result<BTreeMap<String, PathBuf>, String> {
    let mut files = BTreeMap::new();
    for name in &worker.command {
        if folder.join(name).is_file() {
            files.insert(name.clone(), folder.join(name));
        }
    }

    for pattern in &worker.sources {
        let before = files.len();
        let (parent, last) = pattern.rsplit_once('/').unwrap_or(("", pattern));
        let mut pending = matching_names(folder, parent, last);
        let is_known = pending.iter().any(|name| files.contains_key(name));

        while let Some(name) = pending.pop() {
            let path = folder.join(&name);
            if last.contains('*') && is_output(&path) {
                continue;
            }
            if path.is_dir() && path.is_symlink() {
                return Err(format!(
                    "`sources`: `{name}` is a link to a folder; name the folder"
                ));
            }
            if path.is_dir() {
                pending.extend(names(&path).iter().map(|child| format!("{name}/{child}")));
            } else {
                files.insert(name, path);
            }
        }

        if files.len() == before && !is_known {
            let folder = folder.display();
            return Err(format!("`sources`: {folder} holds no `{pattern}`"));
        }
    }
    Ok(files)
}

/// Returns the entries of the subfolder `parent` that match a pattern, relative to `folder`.
fn matching_names(folder: &Path, parent: &str, pattern: &str) -> Vec<String> {
    names(&folder.join(parent))
        .into_iter()
        .filter(|name| matches_pattern(name, pattern))
        .map(|name| match parent {
            "" => name,
            _ => format!("{parent}/{name}"),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use harness_testkit::tempfile::tempdir;

    use super::*;

    #[test]
    fn the_digest_is_of_the_sources_and_of_nothing_else() {
        let folder = tempdir().expect("a folder");
        let write = |name: &str, text: &str| {
            let path = folder.path().join(name);
            fs::create_dir_all(path.parent().expect("a folder")).expect("made");
            fs::write(path, text).expect("written");
        };
        let worker = |sources: &[&str]| Worker {
            command: vec!["sh".into(), "run.sh".into()],
            sources: sources.iter().map(|name| (*name).to_owned()).collect(),
            ..Worker::default()
        };
        let of = |worker: &Worker| {
            let sources = Sources::read(folder.path(), worker, &|path| path.ends_with("runs"));
            sources.map(|sources| sources.digest)
        };
        let some = worker(&["*.py", "tables"]);
        write("run.sh", "1");
        write("a.py", "1");
        assert!(of(&some).is_err_and(|message| message.contains("holds no `tables`")));
        write("tables/deep/one.csv", "1");
        let first = of(&some);
        assert!(first.is_ok());
        write("notes.md", "1");
        write("tables/__pycache__/x", "1");
        assert_eq!(of(&some), first);
        let link = folder.path().join("tables/round");
        std::os::unix::fs::symlink("..", &link).expect("a link");
        assert!(of(&some).is_err_and(|message| message.contains("a link")));
        fs::remove_file(link).expect("removed");
        for name in ["run.sh", "a.py", "tables/deep/one.csv", "b.py"] {
            let before = of(&some);
            write(name, "2");
            assert_ne!(of(&some), before, "{name}");
        }

        let [all, named] = [worker(&["*"]), worker(&["*", "runs"])];
        let before = [of(&all), of(&named)];
        write("runs/1.log", "1");
        write("tables/runs/1.log", "1");
        assert_eq!(of(&all), before[0], "what the command writes");
        assert_ne!(of(&named), before[1], "asked for by name");
    }
}
