//! Asks Git which paths belong to a repository. All paths are absolute, and none leads through a symbolic link.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};

use anyhow::Result;

use crate::workspace::git;

/// The maximum number of paths on Git's command line.
const MAX_ARGUMENTS: usize = 200;

/// Returns the paths that `git add --all` would leave out of the repository at `top` and of its submodules.
///
/// Ignore rules alone would not do. A tracked file is committed despite them, and a folder that holds only ignored
/// files is not committed, although no rule matches it.
pub(super) fn excluded(top: &Path, paths: &[&Path]) -> Result<BTreeSet<PathBuf>> {
    let mut result = BTreeSet::new();
    let mut by_entry: BTreeMap<&Path, Vec<&Path>> = BTreeMap::new();
    for &path in paths {
        match path.strip_prefix(top) {
            Ok(_) if path == top => {}
            Ok(name) => by_entry.entry(entry_of(top, name)).or_default().push(path),
            Err(_) => result.extend([path.to_owned()]),
        }
    }
    if by_entry.is_empty() {
        return Ok(result);
    }

    let pathspecs = shortened(by_entry.keys().copied().collect());
    let command = "ls-files --cached --others --exclude-standard";
    let listed = BTreeSet::from_iter(git::list(top, command, &pathspecs)?);

    let mut absent = Vec::new();
    for (entry, paths) in by_entry {
        let is_listed = listed
            .range(entry.to_owned()..)
            .next()
            .is_some_and(|file| file.starts_with(entry));
        if !is_listed {
            for path in paths {
                if path.symlink_metadata().is_ok() {
                    result.insert(path.to_owned());
                } else {
                    absent.extend(path.strip_prefix(top));
                }
            }
        } else if top.join(entry).join(".git").exists() {
            result.extend(excluded(&top.join(entry), &paths)?);
        }
    }

    result.extend(
        git::check_ignore(top, &absent)?
            .iter()
            .map(|name| top.join(name)),
    );
    Ok(result)
}

/// The state of some existing paths in Git's index.
#[derive(Default)]
pub(super) struct Index {
    tracked: BTreeSet<PathBuf>,
    /// The files whose contents Git does not commit as they are: it filters them, or was told to overlook their edits.
    withheld: BTreeSet<PathBuf>,
}

impl Index {
    /// Asks the innermost repository of each path.
    pub(super) fn read(paths: &[&Path]) -> Result<Self> {
        let mut by_top: BTreeMap<&Path, BTreeSet<&Path>> = BTreeMap::new();
        for path in paths {
            if let Some(top) = path.parent().and_then(git::top)
                && path.symlink_metadata().is_ok()
            {
                by_top
                    .entry(top)
                    .or_default()
                    .extend(path.strip_prefix(top));
            }
        }

        let mut index = Self::default();
        for (top, names) in by_top {
            let filtered = git::filtered(top, &names.iter().copied().collect::<Vec<_>>())?;
            let filtered = filtered.iter().map(|name| top.join(name));
            index
                .withheld
                .extend(filtered.filter(|path| path.is_file()));

            for line in git::list(top, "ls-files -v", &shortened(names))? {
                let [tag, b' ', name @ ..] = line.as_os_str().as_bytes() else {
                    continue;
                };
                let path = top.join(OsStr::from_bytes(name));
                // `S` marks skip-worktree, and a lower-case letter assume-unchanged.
                if (*tag == b'S' || tag.is_ascii_lowercase()) && path.exists() {
                    index.withheld.insert(path.clone());
                }
                index.tracked.insert(path);
            }
        }
        Ok(index)
    }

    pub(super) fn withholds(&self, path: &Path) -> bool {
        self.withheld.contains(path)
    }

    /// Returns whether a path exists, but neither it nor any file below it has been added.
    pub(super) fn lacks(&self, path: &Path) -> bool {
        let next = self.tracked.range(path.to_owned()..).next();
        path.symlink_metadata().is_ok() && !next.is_some_and(|file| file.starts_with(path))
    }
}

/// Returns the name under which Git would list a path. That of a file in a submodule is the submodule's folder, which
/// is empty until it is checked out.
fn entry_of<'a>(top: &Path, name: &'a Path) -> &'a Path {
    let is_present = top.join(name).exists();
    let mut entry = name;
    for folder in name
        .ancestors()
        .filter(|folder| folder.file_name().is_some())
    {
        let path = top.join(folder);
        if path.join(".git").exists() || !is_present && is_empty_folder(&path) {
            entry = folder;
        }
    }
    entry
}

fn is_empty_folder(path: &Path) -> bool {
    path.read_dir()
        .is_ok_and(|mut entries| entries.next().is_none())
}

/// Replaces the longest relative paths with their folders until all fit on a command line. No path means all files.
fn shortened(mut names: BTreeSet<&Path>) -> Vec<&Path> {
    while names.len() > MAX_ARGUMENTS {
        let depth = names.iter().map(|name| name.iter().count()).max();
        names = names
            .into_iter()
            .map(|name| match name.parent() {
                Some(folder) if Some(name.iter().count()) == depth => folder,
                _ => name,
            })
            .collect();
    }
    names.remove(Path::new(""));
    Vec::from_iter(names)
}

/// Returns whether a path lies in a submodule that is not checked out.
pub(super) fn is_in_absent_submodule(top: &Path, path: &Path) -> bool {
    let folder = path.ancestors().find(|folder| is_empty_folder(folder));
    let Some(name) = folder.and_then(|folder| folder.strip_prefix(top).ok()) else {
        return false;
    };
    git::list(top, "ls-files", &[name]).is_ok_and(|listed| listed == [name])
}

/// Returns the tracked files that have been deleted since the last commit of `file`; `None` if that is unknown.
pub(super) fn deleted_since(top: &Path, file: &Path) -> Option<BTreeSet<PathBuf>> {
    let name = file.strip_prefix(top).ok()?.to_str()?;
    let commit = git::text(top, "--literal-pathspecs log -1 --format=%H --", &[name]).ok()??;
    if commit.is_empty() {
        return None;
    }

    let names = git::list(
        top,
        &format!("diff --name-only --diff-filter=D {commit}"),
        &[],
    )
    .ok()?;
    Some(names.iter().map(|name| top.join(name)).collect())
}
