//! Removes records from the store without endangering the remaining ones.

use std::collections::BTreeSet;
use std::fs::{File, OpenOptions, TryLockError};
use std::io::{ErrorKind, Seek};
use std::os::unix::fs::FileExt as _;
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
    /// removed. A crash in between can leave duplicates, but loses nothing. If the disk has no space for
    /// that copy, each segment is shortened in place.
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
        let mut is_needed = |header: &Header, record: &[u8]| {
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
        };

        let bytes_before = total_size(&old)?;
        let mut counts = Counts::default();
        let bytes_after = match rewrite(directory, &old, &mut counts, &mut is_needed) {
            Ok(rewritten) => {
                let written = rewritten
                    .as_ref()
                    .map_or(Ok(0), |writer| size(writer.path()))?;
                index::remove_files(directory);
                old.iter().try_for_each(|(path, _)| remove(path))?;
                written
            }
            Err(StoreError::Full(_)) => {
                counts = Counts::default();
                index::remove_files(directory);
                let lengths = old
                    .iter()
                    .map(|(path, _)| compact(path, &mut counts, &mut is_needed));
                lengths.sum::<Result<u64, _>>()?
            }
            Err(error) => return Err(error),
        };
        cleaned.kept = counts.kept.len();
        cleaned.removed = counts.removed;
        cleaned.bytes = bytes_before.saturating_sub(bytes_after);
        cleaned.snapshots = crate::snapshots::clean(directory, |key| has_unknown || is_live(key))?;
        Ok(cleaned)
    }
}

/// The results that a clean-up has met so far.
#[derive(Default)]
struct Counts {
    kept: BTreeSet<Key>,
    removed: usize,
}

/// Decides whether a result is needed, given its header and its whole record.
type IsNeeded<'a> = dyn FnMut(&Header, &[u8]) -> bool + 'a;

impl Counts {
    /// Counts a result, and returns whether it is kept. Of several with one key, only the first is.
    fn keeps(&mut self, header: &Header, record: &[u8], is_needed: &mut IsNeeded<'_>) -> bool {
        let is_kept =
            header.schema == SCHEMA && is_needed(header, record) && self.kept.insert(header.key);
        self.removed += usize::from(!is_kept);
        is_kept
    }
}

/// Copies the results that `is_needed` accepts into a new segment, once each, and syncs it. Returns `None` if there are
/// none.
fn rewrite(
    directory: &Path,
    old: &[(PathBuf, Unlocking)],
    counts: &mut Counts,
    is_needed: &mut IsNeeded<'_>,
) -> Result<Option<Writer>, StoreError> {
    let mut writer = None;
    let mut failure = None;
    for (path, file) in old {
        let mut origin = String::new();
        scan(path, file, |_, header, record| {
            if header.schema == ORIGIN {
                origin = origin_text(record);
            } else if failure.is_none() && counts.keeps(header, record, is_needed) {
                failure = get_or_claim(&mut writer, directory)
                    .and_then(|writer| writer.append(&origin, record))
                    .err();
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

/// Moves the needed results of a locked segment to its start and cuts off the rest, which needs no free space. Removes
/// the segment if none is needed. Returns its new length.
///
/// A record overwrites only bytes that have been read, so a killed process can damage just the one that it is moving.
fn compact(
    path: &Path,
    counts: &mut Counts,
    is_needed: &mut IsNeeded<'_>,
) -> Result<u64, StoreError> {
    let fail = |error| StoreError::write(path, &error);
    // The file that holds the lock can only append.
    let file = OpenOptions::new()
        .read(true)
        .write(true)
        .open(path)
        .map_err(fail)?;

    let kept_before = counts.kept.len();
    let mut end = SEGMENT_HEADER.len() as u64;
    let mut result = Ok(());
    scan(path, &file, |offset, header, record| {
        if result.is_ok() && (header.schema == ORIGIN || counts.keeps(header, record, is_needed)) {
            if end < offset {
                result = file.write_all_at(record, end);
            }
            // In a segment that has lost its header, the first record starts earlier.
            end = end.min(offset) + record.len() as u64;
        }
    })
    .map_err(|error| StoreError::read(path, &error))?;
    result.map_err(fail)?;

    if counts.kept.len() == kept_before {
        return remove(path).map(|()| 0);
    }
    // The moved records must be on disk before their originals are cut off.
    file.sync_data()
        .and_then(|()| file.set_len(end))
        .map_err(fail)?;
    Ok(end)
}

fn remove(path: &Path) -> Result<(), StoreError> {
    std::fs::remove_file(path).map_err(|error| StoreError::write(path, &error))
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

fn total_size(segments: &[(PathBuf, Unlocking)]) -> Result<u64, StoreError> {
    segments.iter().map(|(path, _)| size(path)).sum()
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
