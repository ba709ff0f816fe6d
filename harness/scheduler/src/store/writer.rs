//! Appends records to this process's own segment.

use std::fs::{File, OpenOptions, TryLockError};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;

use super::lock::Unlocking;
use super::record;
use super::scan::{SEGMENT_HEADER, has_segment_header};
use crate::error::StoreError;
use crate::parallel::lock;

/// The longest time for which a written record may remain unsynced.
const SYNC_INTERVAL: Duration = Duration::from_secs(1);

/// Returns the path of the segment with the given number.
pub(crate) fn segment_path(directory: &Path, number: u32) -> PathBuf {
    directory.join("segments").join(format!("{number:06}.log"))
}

/// Segment numbers from here on are reserved for [`Writer::create`], in blocks of
/// `NUMBERS_PER_MACHINE`.
const FIRST_MACHINE_NUMBER: u32 = 1_000_000;
const NUMBERS_PER_MACHINE: u32 = 1_000;

/// A segment to which only this process appends while it holds the lock.
#[derive(Debug)]
pub(crate) struct Writer {
    path: PathBuf,
    file: Arc<Unlocking>,
    length: u64,
    /// The origin of the last record.
    origin: String,
    /// Set after a failed write. The end of the segment is then unknown, so nothing may be
    /// appended.
    broken: bool,
    syncer: Syncer,
}

impl Writer {
    /// Claims the first unused segment number, so that every process has its own segment.
    ///
    /// An empty segment is reused unless another process has locked it. Cleaning removes only
    /// segments with records, so it cannot delete the one claimed here.
    pub(crate) fn claim(directory: &Path) -> Result<Self, StoreError> {
        make_folder(directory)?;

        let mut number = 1;
        loop {
            let path = segment_path(directory, number);
            let is_taken = match path.metadata() {
                Ok(file) => file.len() > SEGMENT_HEADER.len() as u64,
                // A dangling symlink.
                Err(_) => path.is_symlink(),
            };
            if is_taken {
                number += 1;
                continue;
            }
            match lock_if_empty(&path) {
                Ok(Some(file)) => return Self::start(path, file),
                Ok(None) => number += 1,
                // The segment belongs to another user.
                Err(StoreError::ReadOnly(_)) if path.exists() => number += 1,
                Err(error) => return Err(error),
            }
        }
    }

    /// Creates a new segment exclusively, which is atomic across machines. No segment is reused, so
    /// locks need not work between machines; the lock only keeps cleaning away.
    pub(crate) fn create(directory: &Path, machine: u32) -> Result<Self, StoreError> {
        make_folder(directory)?;
        let mut options = OpenOptions::new();
        options.read(true).append(true).create_new(true);

        let mut number =
            FIRST_MACHINE_NUMBER.saturating_add(machine.saturating_mul(NUMBERS_PER_MACHINE));
        loop {
            let path = segment_path(directory, number);
            match options.open(&path) {
                // If a clean-up holds the lock, move on to the next number.
                Ok(file) if !matches!(file.try_lock(), Err(TryLockError::WouldBlock)) => {
                    return Self::start(path, Unlocking(file));
                }
                Ok(_) => {}
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
                Err(error) => return Err(StoreError::write(&path, &error)),
            }
            number += 1;
        }
    }

    fn start(path: PathBuf, file: Unlocking) -> Result<Self, StoreError> {
        (&file.0)
            .write_all(&SEGMENT_HEADER)
            .map_err(|error| StoreError::write(&path, &error))?;
        let file = Arc::new(file);
        Ok(Self {
            syncer: Syncer::start(Arc::clone(&file)),
            path,
            file,
            length: SEGMENT_HEADER.len() as u64,
            origin: String::new(),
            broken: false,
        })
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Appends a record with the given origin and returns its offset.
    pub(crate) fn append(&mut self, origin: &str, record: &[u8]) -> Result<u64, StoreError> {
        if self.origin != origin {
            self.write(&record::origin(origin))?;
            origin.clone_into(&mut self.origin);
        }
        self.write(record)
    }

    /// Writes a complete record in one call.
    fn write(&mut self, record: &[u8]) -> Result<u64, StoreError> {
        if self.broken {
            let error = io::Error::other("an earlier write failed");
            return Err(StoreError::write(&self.path, &error));
        }
        if let Err(error) = (&self.file.0).write_all(record) {
            self.broken = true;
            // Truncate the partial record if possible. A reader would skip it anyway.
            let _ = self.file.set_len(self.length);
            return Err(StoreError::write(&self.path, &error));
        }

        let offset = self.length;
        self.length += record.len() as u64;
        self.syncer.dirty.store(true, Ordering::Release);
        Ok(offset)
    }

    /// Blocks until all appended records are on disk.
    pub(crate) fn sync(&self) -> Result<(), StoreError> {
        self.syncer
            .sync(&self.file)
            .map_err(|error| StoreError::sync(&self.path, &error))
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        self.syncer.stop();
        // Errors cannot be reported from `drop`; callers who need them call `sync` first.
        let _ = self.syncer.sync(&self.file);
    }
}

/// Returns the current writer, claiming a segment if there is none.
pub(super) fn get_or_claim<'w>(
    writer: &'w mut Option<Writer>,
    directory: &Path,
) -> Result<&'w mut Writer, StoreError> {
    match writer {
        Some(writer) => Ok(writer),
        None => Ok(writer.insert(Writer::claim(directory)?)),
    }
}

fn make_folder(directory: &Path) -> Result<(), StoreError> {
    let segments = directory.join("segments");
    std::fs::create_dir_all(&segments).map_err(|error| {
        let error = match dead_link(&segments) {
            Some(link) => io::Error::other(format!("{} is a dangling link", link.display())),
            None => error,
        };
        StoreError::write(&segments, &error)
    })
}

/// Returns the ancestor of `path` that is a dangling symlink, if any. The operating system reports
/// this case only as "file exists".
pub fn dead_link(path: &Path) -> Option<&Path> {
    path.ancestors()
        .find(|path| path.is_symlink() && !path.exists())
}

/// Opens and locks an empty segment. Returns `None` if it has records, is in use, or is not in our
/// format.
fn lock_if_empty(path: &Path) -> Result<Option<Unlocking>, StoreError> {
    let fail = |error| StoreError::write(path, &error);
    let mut options = OpenOptions::new();
    options.read(true).append(true).create(true);
    let file = Unlocking(options.open(path).map_err(fail)?);
    match file.try_lock() {
        Ok(()) => {}
        Err(TryLockError::WouldBlock) => return Ok(None),
        Err(TryLockError::Error(error)) => return Err(StoreError::lock(path, &error)),
    }

    let length = file.metadata().map_err(fail)?.len();
    let has_records = length > SEGMENT_HEADER.len() as u64;
    if has_records || !has_segment_header(&file, length).map_err(fail)? {
        return Ok(None);
    }
    if length > 0 {
        file.set_len(0).map_err(fail)?;
    }
    Ok(Some(file))
}

/// A background thread that periodically syncs appended records to disk.
#[derive(Debug)]
struct Syncer {
    dirty: Arc<AtomicBool>,
    failure: Arc<Mutex<Option<io::Error>>>,
    thread: Option<(Sender<()>, JoinHandle<()>)>,
}

impl Syncer {
    fn start(file: Arc<Unlocking>) -> Self {
        let dirty = Arc::new(AtomicBool::new(true));
        let failure = Arc::new(Mutex::new(None));
        let (sender, receiver) = mpsc::channel();

        let thread_dirty = Arc::clone(&dirty);
        let thread_failure = Arc::clone(&failure);
        let thread = std::thread::Builder::new().spawn(move || {
            while receiver.recv_timeout(SYNC_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                if thread_dirty.swap(false, Ordering::AcqRel)
                    && let Err(error) = file.sync_data()
                {
                    *lock(&thread_failure) = Some(error);
                }
            }
        });

        Self {
            dirty,
            failure,
            // If the thread cannot be spawned, records are still synced at the end of the run.
            thread: thread.ok().map(|thread| (sender, thread)),
        }
    }

    /// Syncs now, and reports any background failure since the last call.
    fn sync(&self, file: &File) -> io::Result<()> {
        if self.dirty.swap(false, Ordering::AcqRel) {
            file.sync_data()?;
        }
        lock(&self.failure).take().map_or(Ok(()), Err)
    }

    fn stop(&mut self) {
        if let Some((sender, thread)) = self.thread.take() {
            drop(sender);
            // The thread does not panic, and if it did there would be nothing left to wait for.
            let _ = thread.join();
        }
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;
    use harness_testkit::tempfile::tempdir;

    #[test]
    fn after_a_failed_write_nothing_follows() {
        let folder = tempdir().expect("a folder");
        let mut writer = Writer::claim(folder.path()).expect("it can be written");
        assert_eq!(writer.append("", b"first").expect("there is space"), 16);
        let full = OpenOptions::new().append(true).open("/dev/full");
        let full = Arc::new(Unlocking(full.expect("it is there")));
        let file = std::mem::replace(&mut writer.file, full);
        let error = writer.append("", b"second").expect_err("there is no space");
        assert!(matches!(error, StoreError::Full(_)), "{error}");
        writer.file = file;
        assert!(writer.append("", b"third").is_err());
        let bytes = std::fs::read(writer.path()).expect("it can be read");
        assert_eq!(bytes[SEGMENT_HEADER.len()..], *b"first");
    }

    #[test]
    fn every_writer_has_a_segment_of_its_own_and_empty_ones_are_taken_over() {
        let folder = tempdir().expect("a folder");
        let first = Writer::claim(folder.path()).expect("it can be written");
        let mut second = Writer::claim(folder.path()).expect("it can be written");
        second.append("", b"record").expect("there is space");
        let path = |number| segment_path(folder.path(), number);
        assert_eq!((first.path(), second.path()), (&*path(1), &*path(2)));
        drop((first, second));
        let third = Writer::claim(folder.path()).expect("it can be written");
        let fourth = Writer::claim(folder.path()).expect("it can be written");
        assert_eq!((third.path(), fourth.path()), (&*path(1), &*path(3)));
    }

    #[test]
    fn a_descriptor_that_a_child_process_inherited_does_not_keep_the_lock() {
        let folder = tempdir().expect("a folder");
        let writer = Writer::claim(folder.path()).expect("it can be written");
        let _inherited = writer.file.try_clone().expect("a descriptor");
        drop(writer);
        let next = Writer::claim(folder.path()).expect("it can be written");
        assert_eq!(next.path(), segment_path(folder.path(), 1));
    }

    #[test]
    fn a_segment_of_one_machine_is_never_taken_over() {
        let folder = tempdir().expect("a folder");
        let path = |number| segment_path(folder.path(), number);
        let first = Writer::create(folder.path(), 2).expect("it can be written");
        assert_eq!(first.path(), path(1_002_000));
        // Simulate a file system without locks: the segment is empty and unlocked.
        drop(first);
        let again = Writer::create(folder.path(), 2).expect("it can be written");
        assert_eq!(again.path(), path(1_002_001));
        let ordinary = Writer::claim(folder.path()).expect("it can be written");
        assert_eq!(ordinary.path(), path(1));
    }
}
