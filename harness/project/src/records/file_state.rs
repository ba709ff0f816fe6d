//! Reads the digest and the age of one file.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Read as _;
use std::path::Path;
use std::time::Instant;

use super::manifest_copy::with_line_feeds;

/// The file in a report's folder that records its inputs.
pub(crate) const RECORD_FILE: &str = "inputs.json";

/// Digests of contents, by relative path.
pub(crate) type FileDigests = BTreeMap<String, String>;
/// Replaces the digest of a folder that was listed or shared, because it may be huge and may hold a script's output.
pub(crate) const FOLDER_DIGEST: &str = "folder";
/// Replaces the current digest of a file that this clone lacks, although it is not known to have been deleted.
pub(crate) const UNAVAILABLE_DIGEST: &str = "unavailable";

/// For a larger file, only the length and this many bytes are hashed, so that a dataset does not slow every command.
const MAX_HASHED_BYTES: u64 = 256 << 20;
/// In a text up to this size, line endings do not count, because Git may convert them.
const MAX_TEXT_BYTES: u64 = 16 << 20;
/// Starts the text that replaces a large file until Git LFS has downloaded it.
const LFS_POINTER: &str = "version https://git-lfs.github.com/spec/";

/// Returns whether a file was written between `start` and now. A time in the future says nothing.
pub(crate) fn is_edited_since(path: &Path, start: Instant) -> bool {
    // Measured first, so that a pause of this thread cannot make the file seem newer.
    let run_time = start.elapsed();
    let age = path
        .metadata()
        .and_then(|file| file.modified())
        .ok()
        .and_then(|time| time.elapsed().ok());
    age.is_some_and(|age| age < run_time)
}

/// Returns the digest that a record stores; `None` if the contents are not available.
pub(crate) fn digest(path: &Path) -> Option<String> {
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
        if text.starts_with(LFS_POINTER) {
            return None;
        }
        hasher.update(with_line_feeds(text).as_bytes());
    } else {
        hasher.update(&metadata.len().to_le_bytes());
        hasher
            .update_reader(File::open(path).ok()?.take(MAX_HASHED_BYTES))
            .ok()?;
    }
    Some(hasher.finalize().to_hex()[..32].to_owned())
}
