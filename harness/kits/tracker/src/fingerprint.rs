//! Short texts that change when a file, a folder or a variable does.

use std::env;
use std::fs::{File, Metadata};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use crate::names::{name_from, names};

/// The start of the fingerprint of a link.
pub const LINK: &str = "link ";
/// The start of the fingerprint of a variable.
const VARIABLE: &str = "variable ";

/// Fingerprints a file by its size and time of modification.
pub fn stamp(file: &Path) -> String {
    stamp_of(file.metadata().ok().as_ref())
}

/// Returns the [`stamp`] of a file with this metadata.
pub fn stamp_of(file: Option<&Metadata>) -> String {
    let time = file.and_then(|file| file.modified().ok()?.duration_since(UNIX_EPOCH).ok());
    let bytes = file.map_or(0, Metadata::len);
    format!("{bytes} bytes at {}", time.unwrap_or_default().as_nanos())
}

/// Fingerprints an installed file by its [`stamp`], followed by `@` and its path. A package need not move with the
/// project, so the path in an `old` fingerprint replaces one that does not exist.
pub fn installed(file: &Path, old: &str) -> String {
    let former = old.split_once('@').filter(|_| !file.exists());
    let file = former.map_or(file, |(_, path)| path.as_ref());
    let real = file.canonicalize().unwrap_or_else(|_| file.to_owned());
    format!("{}@{}", stamp(file), real.display())
}

/// Fingerprints a file by its bytes, or a folder by its names.
pub fn content(path: &Path) -> String {
    let mut hasher = blake3::Hasher::new();
    if File::open(path)
        .and_then(|file| hasher.update_reader(file).map(drop))
        .is_err()
    {
        return of_names(names(path));
    }
    hasher.finalize().to_hex()[..32].to_owned()
}

/// Fingerprints a link by where it finally leads from its own folder.
pub fn link(path: &Path) -> String {
    let real = |path: &Path| path.canonicalize().unwrap_or_default();
    let target = name_from(&real(path.parent().unwrap_or(path)), &real(path));
    let digest = blake3::hash(target.as_os_str().as_encoded_bytes());
    format!("{LINK}{}", &digest.to_hex()[..32])
}

/// Fingerprints the names in a folder.
pub(crate) fn of_names(mut names: Vec<String>) -> String {
    names.sort();
    blake3::hash(names.join("/").as_bytes()).to_hex()[..32].to_owned()
}

/// Returns `$NAME` and the fingerprint of an environment variable. It holds only a digest, because values can be secret.
pub fn variable(name: &str) -> (PathBuf, String) {
    let digest = blake3::hash(format!("{name}={:?}", env::var_os(name)).as_bytes());
    (
        format!("${name}").into(),
        format!("{VARIABLE}{}", &digest.to_hex()[..32]),
    )
}

/// Returns the name of the variable that an input stands for, if it does.
pub fn variable_name<'a>(name: &'a Path, fingerprint: &str) -> Option<&'a str> {
    if !fingerprint.starts_with(VARIABLE) {
        return None;
    }
    name.to_str()?.strip_prefix('$')
}
