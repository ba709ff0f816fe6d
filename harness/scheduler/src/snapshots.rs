//! Persists the state of long-running cells between processes.
//!
//! A snapshot is the file `snapshots/<key>` in the store's directory. It holds a magic number, the
//! key, a BLAKE3 checksum and the state. It is written to a temporary file and renamed, so it is
//! always complete. When a run is stopped, a final snapshot is due immediately.

use std::cell::Cell as MutableCell;
use std::cell::RefCell;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant, SystemTime};

use harness_core::snapshots::Snapshots;
use rustix::io::Errno;
use rustix::process::{Pid, test_kill_process};

use crate::clock;
use crate::error::StoreError;
use crate::key::Key;
use crate::store::entries;

const MAGIC: [u8; 8] = *b"snapshot";
const KEY_END: usize = MAGIC.len() + size_of::<Key>();
const HEADER_LENGTH: usize = KEY_END + blake3::OUT_LEN;

/// The location and interval of snapshots.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SnapshotConfig<'a> {
    /// The store directories to search for a snapshot. New snapshots go to the first.
    pub(crate) folders: [&'a Path; 2],
    pub(crate) interval: Duration,
}

/// The snapshots of one cell.
#[derive(Debug)]
pub(crate) struct CellSnapshots<'a> {
    config: SnapshotConfig<'a>,
    key: Key,
    stop: &'a AtomicBool,
    /// Whether a snapshot was saved after the stop request.
    saved_since_stop: MutableCell<bool>,
    last: MutableCell<Instant>,
    throttle: Throttle,
    /// Whether the cell has loaded or saved a snapshot.
    used: MutableCell<bool>,
    failure: RefCell<Option<StoreError>>,
}

/// A limit on how often the clock is read: a cell may poll at every step, and steps may take only
/// nanoseconds.
#[derive(Debug)]
struct Throttle {
    polls: MutableCell<u32>,
    /// The number of polls between clock reads. It doubles while they span less than a thousandth
    /// of the snapshot interval.
    stride: MutableCell<u32>,
    last_read: MutableCell<Instant>,
}

impl Default for Throttle {
    fn default() -> Self {
        Self {
            polls: MutableCell::new(0),
            stride: MutableCell::new(1),
            last_read: MutableCell::new(clock::now()),
        }
    }
}

impl Throttle {
    fn should_read_clock(&self, interval: Duration) -> bool {
        let polls = self.polls.get() + 1;
        self.polls.set(polls);
        if polls < self.stride.get() {
            return false;
        }

        let now = clock::now();
        let stride = self.stride.get();
        if now - self.last_read.get() < interval / 1000 {
            self.stride.set(stride.saturating_mul(2));
        } else {
            self.stride.set((stride / 2).max(1));
        }
        self.polls.set(0);
        self.last_read.set(now);
        true
    }
}

impl<'a> CellSnapshots<'a> {
    pub(crate) fn new(config: SnapshotConfig<'a>, key: Key, stop: &'a AtomicBool) -> Self {
        Self {
            config,
            key,
            stop,
            saved_since_stop: MutableCell::new(false),
            last: MutableCell::new(clock::now()),
            throttle: Throttle::default(),
            used: MutableCell::new(false),
            failure: RefCell::new(None),
        }
    }

    /// Removes the snapshots of a finished cell.
    pub(crate) fn remove(&self) {
        if self.used.get() {
            for folder in self.config.folders {
                // The file may not exist, and a failure only leaves a stray file.
                let _ = std::fs::remove_file(path(folder, &self.key));
            }
        }
    }

    /// Returns the error from the last save, if any.
    pub(crate) fn failure(&self) -> Option<StoreError> {
        self.failure.take()
    }
}

fn path(directory: &Path, key: &Key) -> PathBuf {
    directory.join("snapshots").join(key.to_string())
}

/// Writes a file atomically.
pub(crate) fn write(path: &Path, bytes: &[u8]) -> Result<(), StoreError> {
    let folder = path.parent().unwrap_or(path);
    std::fs::create_dir_all(folder).map_err(|error| StoreError::write(folder, &error))?;
    // Two processes may run the same cell, so each uses its own temporary file.
    let temporary = path.with_extension(format!("{}.tmp", std::process::id()));
    write_synced(&temporary, bytes)
        .and_then(|()| std::fs::rename(&temporary, path))
        .map_err(|error| {
            let _ = std::fs::remove_file(&temporary);
            StoreError::write(&temporary, &error)
        })
}

fn write_synced(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let mut file = File::create(path)?;
    file.write_all(bytes)?;
    file.sync_data()
}

fn encode(key: &Key, state: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(HEADER_LENGTH + state.len());
    bytes.extend_from_slice(&MAGIC);
    bytes.extend_from_slice(&key.0);
    bytes.extend_from_slice(&checksum(key, state));
    bytes.extend_from_slice(state);
    bytes
}

/// Returns the state if the file is intact and belongs to `key`.
fn decode(mut bytes: Vec<u8>, key: &Key) -> Option<Vec<u8>> {
    let header = bytes.get(..HEADER_LENGTH)?;
    let is_intact = header.starts_with(&MAGIC)
        && header[MAGIC.len()..KEY_END] == key.0
        && header[KEY_END..] == checksum(key, &bytes[HEADER_LENGTH..]);
    is_intact.then(|| bytes.split_off(HEADER_LENGTH))
}

fn checksum(key: &Key, state: &[u8]) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&key.0);
    hasher.update(state);
    *hasher.finalize().as_bytes()
}

impl Snapshots for CellSnapshots<'_> {
    fn load(&self) -> Option<Vec<u8>> {
        self.used.set(true);
        self.config.folders.into_iter().find_map(|folder| {
            let bytes = std::fs::read(path(folder, &self.key)).ok()?;
            decode(bytes, &self.key)
        })
    }

    fn due(&self) -> bool {
        let interval = self.config.interval;
        let is_last = self.stop.load(Ordering::Relaxed) && !self.saved_since_stop.get();
        let is_due = is_last
            || (self.throttle.should_read_clock(interval) && self.last.get().elapsed() >= interval);
        // After a failure, stop saving snapshots. The cell itself can still finish.
        is_due && self.failure.borrow().is_none()
    }

    fn save(&self, bytes: &[u8]) {
        self.used.set(true);
        self.saved_since_stop.set(self.stop.load(Ordering::Relaxed));
        let path = path(self.config.folders[0], &self.key);
        if let Err(error) = write(&path, &encode(&self.key, bytes)) {
            *self.failure.borrow_mut() = Some(error);
        }
        self.last.set(clock::now());
    }
}

/// Copies the snapshots of unfinished cells between stores, unless the destination has one at least
/// as new. Returns the number copied.
pub(crate) fn copy(
    from: &Path,
    to: &Path,
    is_finished: impl Fn(&Key) -> bool,
) -> Result<usize, StoreError> {
    let mut copied = 0;
    for file in entries(&from.join("snapshots"))? {
        let Some(key) = read_key(&file).filter(|key| !is_finished(key)) else {
            continue;
        };
        let destination = path(to, &key);
        let time = modification_time(&file);
        if read_key(&destination).is_some() && modification_time(&destination) >= time {
            continue;
        }

        let bytes = std::fs::read(&file).map_err(|error| StoreError::read(&file, &error))?;
        write(&destination, &bytes)?;
        copied += 1;

        // Preserve the modification time. If that fails, the copy merely looks newer.
        if let Some(time) = time
            && let Ok(file) = File::options().write(true).open(&destination)
        {
            drop(file.set_modified(time));
        }
    }
    Ok(copied)
}

/// Returns a file's modification time.
fn modification_time(path: &Path) -> Option<SystemTime> {
    std::fs::metadata(path)
        .and_then(|metadata| metadata.modified())
        .ok()
}

/// Removes our snapshots whose key is not live, and returns their number.
pub(crate) fn clean(directory: &Path, is_live: impl Fn(&Key) -> bool) -> Result<usize, StoreError> {
    let mut removed = 0;
    for path in entries(&directory.join("snapshots"))? {
        if is_abandoned(&path, &is_live) && has_magic_prefix(&path) {
            std::fs::remove_file(&path).map_err(|error| StoreError::write(&path, &error))?;
            removed += 1;
        }
    }
    Ok(removed)
}

/// Returns whether a file has a snapshot's name, and neither a live cell nor a running process needs it.
fn is_abandoned(path: &Path, is_live: impl Fn(&Key) -> bool) -> bool {
    const KEY_DIGITS: usize = 2 * size_of::<Key>();

    // The name is `KEY`, or `KEY.PID.tmp` while being written or if the writer was killed.
    let name = path.file_name().and_then(OsStr::to_str).unwrap_or_default();
    let Some((key, suffix)) = name.split_at_checked(KEY_DIGITS) else {
        return false;
    };
    if !key.chars().all(|c| matches!(c, '0'..='9' | 'a'..='f')) {
        return false;
    }

    if suffix.is_empty() {
        return !read_key(path).is_some_and(|key| is_live(&key));
    }
    let writer = suffix
        .strip_prefix('.')
        .and_then(|rest| rest.strip_suffix(".tmp"))
        .and_then(|process| process.parse().ok());
    writer.is_some_and(|process| !is_alive(process))
}

/// Returns whether the process exists, even if it belongs to another user.
fn is_alive(process: u32) -> bool {
    let process = i32::try_from(process).ok().and_then(Pid::from_raw);
    process.is_some_and(|process| test_kill_process(process) != Err(Errno::SRCH))
}

/// Returns whether a regular file starts with the snapshot magic, or is a prefix of it.
fn has_magic_prefix(path: &Path) -> bool {
    let is_file = std::fs::symlink_metadata(path).is_ok_and(|metadata| metadata.is_file());
    let mut begin = [0; MAGIC.len()];
    let count = File::open(path).and_then(|mut file| file.read(&mut begin));
    is_file && count.is_ok_and(|count| MAGIC.starts_with(&begin[..count]))
}

/// Returns the key of an intact snapshot.
fn read_key(path: &Path) -> Option<Key> {
    let bytes = std::fs::read(path).ok()?;
    let key = Key(bytes.get(MAGIC.len()..KEY_END)?.try_into().ok()?);
    decode(bytes, &key).map(|_| key)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use harness_testkit::tempfile::tempdir;

    use super::*;

    #[test]
    fn a_copy_never_replaces_a_newer_snapshot() {
        let stores = [(); 2].map(|()| tempdir().expect("a folder"));
        let [target, source] = [0, 1].map(|store| stores[store].path());
        let key = Key([1; 32]);
        let keep = |folder: &Path, state: &[u8], seconds: u64| {
            write(&path(folder, &key), &encode(&key, state)).expect("written");
            let file = File::options().write(true).open(path(folder, &key));
            let time = SystemTime::UNIX_EPOCH + Duration::from_secs(seconds);
            file.and_then(|file| file.set_modified(time))
                .expect("own file");
        };
        let state = || decode(fs::read(path(target, &key)).expect("kept"), &key);
        let merge = || copy(source, target, |_| false).expect("both are readable");
        keep(source, b"old", 1);
        assert_eq!((merge(), state()), (1, Some(b"old".to_vec())));
        assert_eq!(merge(), 0, "the copy is as old as what it is of");
        keep(target, b"newer", 2);
        assert_eq!((merge(), state()), (0, Some(b"newer".to_vec())));
        keep(source, b"newest", 3);
        assert_eq!((merge(), state()), (1, Some(b"newest".to_vec())));
        fs::write(path(target, &key), "torn").expect("written");
        assert_eq!((merge(), state()), (1, Some(b"newest".to_vec())));
        fs::remove_file(path(target, &key)).expect("removed");
        assert_eq!(
            copy(source, target, |_| true).expect("readable"),
            0,
            "finished"
        );
    }

    #[test]
    fn a_snapshot_reads_back_and_a_damaged_or_foreign_one_does_not() {
        let key = Key([1; 32]);
        let bytes = encode(&key, b"state");
        assert_eq!(decode(bytes.clone(), &key).as_deref(), Some(&b"state"[..]));
        assert_eq!(decode(bytes.clone(), &Key([2; 32])), None);
        assert_eq!(decode(bytes[..bytes.len() - 1].to_vec(), &key), None);
        for index in 0..bytes.len() {
            let mut damaged = bytes.clone();
            damaged[index] ^= 0x80;
            assert_eq!(decode(damaged, &key), None, "byte {index}");
        }
    }
}
