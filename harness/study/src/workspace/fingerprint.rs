//! Short texts that change when a file or folder does.

use std::collections::BTreeMap;
use std::env;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use harness_scheduler::source::names;

use super::tree::Tree;

/// The size above which a file is fingerprinted without reading it.
const MAX_HASHED_BYTES: u64 = 16 << 20;
/// The start of the fingerprint of a [`Tree`].
pub(super) const TREE: &str = "tree ";

/// The fingerprints of a path that was only looked for.
pub(crate) const ABSENT: &str = "absent";
pub(super) const PRESENT: &str = "present";
/// The starts of the fingerprints of a folder's names and of a variable.
pub(crate) const NAMES: &str = "names ";
const VARIABLE: &str = "variable ";

/// Fingerprints of what a run has observed, by the path from the script's folder, or by `$NAME` for a variable.
pub(crate) type Inputs = BTreeMap<PathBuf, String>;

pub(crate) fn modified(file: &Path) -> Option<SystemTime> {
    file.metadata().and_then(|file| file.modified()).ok()
}

/// Fingerprints a file by its size and time of modification.
pub(crate) fn stamp(file: &Path) -> String {
    let time = modified(file).and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    format!(
        "{} bytes at {}",
        file.metadata().map_or(0, |file| file.len()),
        time.unwrap_or_default().as_nanos()
    )
}

/// Fingerprints a file by its bytes, or a folder by its names.
pub(crate) fn content(path: &Path) -> String {
    let mut hasher = blake3::Hasher::new();
    if File::open(path)
        .and_then(|file| hasher.update_reader(file).map(drop))
        .is_err()
    {
        let mut names = names(path);
        names.sort();
        hasher.update(names.join("/").as_bytes());
    }
    hasher.finalize().to_hex()[..32].to_owned()
}

/// Returns the [`stamp`] of a large file, and the [`content`] of anything else.
pub(crate) fn fingerprint(path: &Path) -> String {
    match path.metadata() {
        Ok(file) if file.is_file() && file.len() > MAX_HASHED_BYTES => stamp(path),
        _ => content(path),
    }
}

/// Returns the input for an environment variable. It holds only a digest, because values can be secret.
pub(crate) fn variable(name: &str) -> (PathBuf, String) {
    let digest = blake3::hash(format!("{name}={:?}", env::var_os(name)).as_bytes());
    (
        format!("${name}").into(),
        format!("{VARIABLE}{}", &digest.to_hex()[..32]),
    )
}

/// Returns the name of the variable that an input stands for, if it does.
pub(crate) fn variable_name<'a>(name: &'a Path, fingerprint: &str) -> Option<&'a str> {
    let name = name.to_str()?.strip_prefix('$');
    name.filter(|_| fingerprint.starts_with(VARIABLE))
}

/// Returns whether a fingerprint only says whether a path exists.
pub(crate) fn is_lookup(fingerprint: &str) -> bool {
    [ABSENT, PRESENT].contains(&fingerprint)
}

/// Returns whether a path still has its [`stamp`], its [`content`] or the fingerprint of its tree.
pub(crate) fn is_current(path: &Path, fingerprint: &str) -> bool {
    if fingerprint.starts_with(TREE) {
        Tree::scan(path).is_some_and(|tree| tree.fingerprint(Path::new("")) == fingerprint)
    } else if fingerprint.contains(' ') {
        stamp(path) == fingerprint
    } else {
        path.exists() && content(path) == fingerprint
    }
}
