//! Removes records from the store without endangering the remaining ones.

use std::collections::BTreeSet;
use std::fs::{File, OpenOptions, TryLockError};
use std::io::{ErrorKind, Seek};
use std::path::{Path, PathBuf};

use super::lock::Unlocking;
use super::payload::{Identity, Stored};
use super::record::{HEADER_LENGTH, Header, ORIGIN, SCHEMA, origin_text};
use super::scan::{SEGMENT_HEADER, has_segment_header, scan};
use super::writer::{Writer, get_or_claim};
use super::{Store, index, segments};
use crate::error::StoreError;
use crate::key::Key;

/// Statistics of a clean-up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cleaned {
    /// Records kept.
    pub kept: usize,
    /// Records removed: stale ones, duplicates, and those of other schema versions.
    pub removed: usize,
    /// Snapshots removed.
    pub snapshots: usize,
    /// Bytes freed.
    pub bytes: u64,
    /// Segments skipped because another process is writing to them.
    pub in_use: usize,
    /// Segments skipped because they cannot be read or removed, or are not in our format.
    pub foreign: usize,
}

impl Store {
    /// Removes all snapshots and all records, except segments that other processes are writing.
    ///
    /// # Errors
    /// Fails if a file cannot be removed.
    pub fn clean(directory: &Path) -> Result<Cleaned, StoreError> {
        Self::clean_stale(directory, |_| false, &BTreeSet::new())
    }

    /// Keeps only the records and snapshots with a live key, and the records of `unfinished` cells,
    /// which an earlier version completed and this one has not yet rerun.
    ///
    /// The live records are written to a new segment and synced before the old segments are
    /// removed. A crash in between can leave duplicates, but loses nothing.
    ///
    /// # Errors
    /// Fails if a file cannot be read, written or removed. No live record is lost.
    pub fn clean_stale(
        directory: &Path,
        is_live: impl Fn(&Key) -> bool,
        unfinished: &BTreeSet<Identity>,
    ) -> Result<Cleaned, StoreError> {
        Self::clean_stale_except(directory, is_live, unfinished, None)
    }

    /// Like [`Self::clean_stale`], but also keeps the records that `is_unknown` accepts. If it accepts
    /// any, all snapshots are kept too, because a snapshot does not name its cell.
    ///
    /// # Errors
    /// Fails if a file cannot be read, written or removed. No live record is lost.
    pub fn clean_stale_except(
        directory: &Path,
        is_live: impl Fn(&Key) -> bool,
        unfinished: &BTreeSet<Identity>,
        is_unknown: Option<&dyn Fn(&Identity) -> bool>,
    ) -> Result<Cleaned, StoreError> {
        let mut cleaned = Cleaned::default();
        let mut old = Vec::new();
        for path in segments(directory)? {
            match lock(&path)? {
                Lock::Held(file) if is_ours(&path, &file)? => old.push((path, file)),
                Lock::InUse => cleaned.in_use += 1,
                Lock::NoRecords => {}
                Lock::Held(_) | Lock::Refused => cleaned.foreign += 1,
            }
        }

        let mut has_unknown = false;
        let may_need_others = !unfinished.is_empty() || is_unknown.is_some();
        let rewritten = rewrite(directory, &old, &mut cleaned, |header, record| {
            if is_live(&header.key) {
                return true;
            }
            if !may_need_others {
                return false;
            }
            let Some(stored) = record.get(HEADER_LENGTH..).and_then(Stored::decode) else {
                return false;
            };
            let is_unknown = is_unknown.is_some_and(|test| test(&stored.identity));
            has_unknown |= is_unknown;
            is_unknown || unfinished.contains(&stored.identity)
        })?;

        let written = match &rewritten {
            Some(writer) => size(writer.path())?,
            None => 0,
        };
        index::remove_files(directory);
        for (path, _) in &old {
            cleaned.bytes += size(path)?;
            std::fs::remove_file(path).map_err(|error| StoreError::write(path, &error))?;
        }
        cleaned.bytes = cleaned.bytes.saturating_sub(written);
        cleaned.snapshots = crate::snapshots::clean(directory, |key| has_unknown || is_live(key))?;
        Ok(cleaned)
    }
}

/// Copies the results that `is_needed` accepts into a new segment, once each, and syncs it. Returns `None` if there are
/// none.
fn rewrite(
    directory: &Path,
    old: &[(PathBuf, Unlocking)],
    cleaned: &mut Cleaned,
    mut is_needed: impl FnMut(&Header, &[u8]) -> bool,
) -> Result<Option<Writer>, StoreError> {
    let mut seen = BTreeSet::new();
    let mut writer = None;
    let mut failure = None;
    for (path, file) in old {
        let mut origin = String::new();
        scan(path, file, |_, header, record| {
            if header.schema == ORIGIN {
                origin = origin_text(record);
                return;
            }

            let is_kept = header.schema == SCHEMA && is_needed(header, record);
            if is_kept && failure.is_none() && seen.insert(header.key) {
                cleaned.kept += 1;
                failure = get_or_claim(&mut writer, directory)
                    .and_then(|writer| writer.append(&origin, record))
                    .err();
            } else {
                cleaned.removed += 1;
            }
        })
        .map_err(|error| StoreError::read(path, &error))?;
    }

    if let Some(writer) = &writer {
        if failure.is_none() {
            failure = writer.sync().and_then(|()| sync_folder(directory)).err();
        }
        if failure.is_some() {
            // Discard the partial copy; the originals are intact.
            let _ = std::fs::remove_file(writer.path());
        }
    }
    failure.map_or(Ok(writer), Err)
}

/// Returns whether a segment has our header or contains at least one of our records.
fn is_ours(path: &Path, mut file: &File) -> Result<bool, StoreError> {
    let fail = |error| StoreError::read(path, &error);
    let length = file.metadata().map_err(fail)?.len();
    if has_segment_header(file, length).map_err(fail)? {
        return Ok(true);
    }

    let mut records = 0;
    scan(path, file, |_, _, _| records += 1).map_err(fail)?;
    file.rewind().map_err(fail)?;
    Ok(records > 0)
}

enum Lock {
    Held(Unlocking),
    InUse,
    /// The segment belongs to another user.
    Refused,
    /// The segment is empty and is left for the next process to reuse.
    NoRecords,
}

/// Locks a segment so that no other process appends to it or cleans it.
fn lock(path: &Path) -> Result<Lock, StoreError> {
    let file = match OpenOptions::new().read(true).append(true).open(path) {
        Ok(file) => Unlocking(file),
        Err(error) if error.kind() == ErrorKind::PermissionDenied => return Ok(Lock::Refused),
        Err(error) => return Err(StoreError::write(path, &error)),
    };
    match file.try_lock() {
        Ok(()) => {}
        Err(TryLockError::WouldBlock) => return Ok(Lock::InUse),
        Err(TryLockError::Error(error)) => return Err(StoreError::lock(path, &error)),
    }

    let length = file
        .metadata()
        .map_err(|error| StoreError::read(path, &error))?
        .len();
    Ok(if length > SEGMENT_HEADER.len() as u64 {
        Lock::Held(file)
    } else {
        Lock::NoRecords
    })
}

fn size(path: &Path) -> Result<u64, StoreError> {
    let metadata = std::fs::metadata(path).map_err(|error| StoreError::read(path, &error))?;
    Ok(metadata.len())
}

/// Syncs the directory entries of new segments to disk.
fn sync_folder(directory: &Path) -> Result<(), StoreError> {
    let folder = directory.join("segments");
    File::open(&folder)
        .and_then(|file| file.sync_all())
        .map_err(|error| StoreError::write(&folder, &error))
}
