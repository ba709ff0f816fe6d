//! The run store: a cache of cell results in append-only segments, one per process.
//!
//! It is a directory with `segments/NNNNNN.log` and `snapshots/`. Opening the store indexes all
//! segments. Nothing is created until the first write.
//!
//! A run can have millions of cells, can be killed at any moment, and may share the store with other
//! processes on a network file system. One file per cell would be too slow there, and a database
//! would make all writers wait for one lock. Instead, each process appends only to its own segment.
//!
//! A record is never changed in place, and is used only if its checksum is right. A crash or a damaged
//! range therefore costs only the affected cells, which run again. The index is rebuilt from the
//! segments, so it cannot be out of date on disk. `record.rs` has the format, and `docs/cache.md` says
//! what a key covers.

mod clean;
mod index;
mod lock;
mod merge;
mod payload;
mod record;
mod scan;
mod writer;

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError, RwLock, RwLockReadGuard};
use std::time::Duration;

pub use clean::Cleaned;
pub(crate) use index::{Index, Location};
pub use merge::Merged;
pub use payload::{Identity, Stored};
pub(crate) use record::WorkClass;
pub use scan::Damage;

use tempfile::TempDir;

use crate::error::StoreError;
use crate::key::Key;
use record::Header;
pub use writer::dead_link;
use writer::{Writer, get_or_claim};

/// The cache of cell results in one directory.
#[derive(Debug)]
pub struct Store {
    directory: PathBuf,
    index: RwLock<Index>,
    damages: Vec<Damage>,
    unread: Vec<StoreError>,
    writer: Mutex<Option<Writer>>,
    /// The human-readable origin attached to new results.
    pub(crate) origin: String,
    /// The directory of a temporary store. It must be the last field, so that all files are closed
    /// before it is removed.
    temporary: Option<TempDir>,
}

impl Store {
    /// Creates a store that is deleted on drop.
    ///
    /// # Errors
    /// Fails if the temporary directory cannot be created.
    pub fn temporary() -> Result<Self, StoreError> {
        let folder = tempfile::tempdir()
            .map_err(|error| StoreError::write(&std::env::temp_dir(), &error))?;
        let store = Self::open(folder.path())?;
        Ok(Self {
            temporary: Some(folder),
            ..store
        })
    }

    /// Returns whether the store is deleted on drop.
    pub const fn is_temporary(&self) -> bool {
        self.temporary.is_some()
    }

    /// Returns whether a directory holds a run store, even an empty one.
    pub fn is_in(directory: &Path) -> bool {
        directory.join("segments").is_dir() || directory.join("snapshots").is_dir()
    }

    /// Returns whether a directory holds segments, which identifies it unambiguously as a store.
    pub fn has_segments(directory: &Path) -> bool {
        segments(directory).is_ok_and(|segments| !segments.is_empty())
    }

    /// Opens the store in `directory`, which need not exist, and indexes its segments.
    ///
    /// # Errors
    /// Fails if the directory is unreadable. Corrupt or unreadable segments are not errors: see
    /// [`Store::damages`] and [`Store::unread`].
    pub fn open(directory: impl Into<PathBuf>) -> Result<Self, StoreError> {
        let directory = directory.into();
        let mut index = Index::default();
        let mut damages = Vec::new();
        let mut unread = Vec::new();
        for path in segments(&directory)? {
            match index_segment(&path, &mut index) {
                Ok(ranges) => damages.extend(ranges),
                Err(error) => unread.push(StoreError::read(&path, &error)),
            }
        }

        Ok(Self {
            directory,
            index: RwLock::new(index),
            damages,
            unread,
            writer: Mutex::new(None),
            origin: String::new(),
            temporary: None,
        })
    }

    /// Returns the store's directory.
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// Returns the corrupt ranges found when the store was opened.
    pub fn damages(&self) -> &[Damage] {
        &self.damages
    }

    /// Returns the errors of segments that were unreadable on opening. Their cells are run again.
    pub fn unread(&self) -> &[StoreError] {
        &self.unread
    }

    /// Returns the number of distinct cached cells.
    pub fn len(&self) -> usize {
        self.index().locations.len()
    }

    /// Returns whether the store is empty.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the segment that this process writes to, if any.
    pub fn own_segment(&self) -> Option<PathBuf> {
        let writer = self.writer.lock().unwrap_or_else(PoisonError::into_inner);
        writer.as_ref().map(|writer| writer.path().to_owned())
    }

    /// Opens a segment for writing, so that a full disk or read-only directory is detected before
    /// any cell runs.
    ///
    /// # Errors
    /// Fails if the store cannot be written.
    pub fn prepare_to_write(&self) -> Result<(), StoreError> {
        let mut writer = self.writer.lock().unwrap_or_else(PoisonError::into_inner);
        get_or_claim(&mut writer, &self.directory)?;
        Ok(())
    }

    /// Like [`Store::prepare_to_write`], for one of several machines that share the directory. Each
    /// needs its own `machine` number. This is safe on network file systems without locks.
    ///
    /// # Errors
    /// Fails if the store cannot be written.
    pub fn prepare_to_write_apart(&self, machine: u32) -> Result<(), StoreError> {
        let mut writer = self.writer.lock().unwrap_or_else(PoisonError::into_inner);
        *writer = Some(Writer::create(&self.directory, machine)?);
        Ok(())
    }

    /// Stores a result. It survives a process crash immediately, and a system crash after about a
    /// second.
    pub(crate) fn append(
        &self,
        key: &Key,
        work: WorkClass,
        duration: Duration,
        stored: &Stored,
    ) -> Result<(), StoreError> {
        let invalid =
            |message: String| StoreError::write(&self.directory, &io::Error::other(message));
        let payload = stored
            .encode()
            .map_err(|error| invalid(error.to_string()))?;
        let duration_ns = u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX);
        let record = record::encode(record::SCHEMA, key, work, duration_ns, &payload)
            .ok_or_else(|| invalid(format!("{} recorded more than 4 GB", stored.identity)))?;
        self.append_record(&self.origin, &record)
    }

    /// Appends an encoded record with the given origin.
    fn append_record(&self, origin: &str, record: &[u8]) -> Result<(), StoreError> {
        let mut writer = self.writer.lock().unwrap_or_else(PoisonError::into_inner);
        let writer = get_or_claim(&mut writer, &self.directory)?;
        let offset = writer.append(origin, record)?;

        let Some(header) = Header::parse(record) else {
            return Ok(());
        };
        let mut index = self.index.write().unwrap_or_else(PoisonError::into_inner);
        let span = index.span(writer.path(), origin);
        index.add(span, offset, &header);
        Ok(())
    }

    /// Blocks until all stored records are on disk.
    ///
    /// # Errors
    /// Fails if this sync, or a background sync since the last call, failed.
    pub fn sync(&self) -> Result<(), StoreError> {
        match &*self.writer.lock().unwrap_or_else(PoisonError::into_inner) {
            Some(writer) => writer.sync(),
            None => Ok(()),
        }
    }

    pub(crate) fn index(&self) -> RwLockReadGuard<'_, Index> {
        self.index.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the paper of every readable result, by its key.
    pub fn papers_by_key(&self) -> BTreeMap<Key, String> {
        let mut papers = BTreeMap::new();
        self.visit(|key, _, stored| {
            papers.insert(key, stored.identity.paper);
        });
        papers
    }

    /// Visits every result in on-disk order. Skips records corrupted since the store was opened,
    /// which execution reports.
    pub(crate) fn visit(&self, mut visit: impl FnMut(Key, Location, Stored)) {
        let index = self.index();
        let mut locations: Vec<_> = index
            .locations
            .iter()
            .map(|(key, at)| (*at, *key))
            .collect();
        drop(index);
        locations.sort_unstable();

        let mut reader = self.reader();
        for (location, key) in locations {
            if let Ok(stored) = reader.read(&key, location) {
                visit(key, location, stored);
            }
        }
    }

    /// Creates a reader for use by one thread.
    pub(crate) const fn reader(&self) -> Reader<'_> {
        Reader {
            store: self,
            open: None,
            buffer: Vec::new(),
        }
    }
}

/// A record reader that keeps the current segment open.
#[derive(Debug)]
pub(crate) struct Reader<'a> {
    store: &'a Store,
    /// The span that was read last, with the path and file of its segment.
    open: Option<(u32, PathBuf, File)>,
    buffer: Vec<u8>,
}

impl Reader<'_> {
    /// Reads the record for `key` and verifies its checksum again.
    ///
    /// # Errors
    /// Fails with the location and cause if the record is no longer valid. The cell must then be
    /// run again.
    pub(crate) fn read(&mut self, key: &Key, location: Location) -> Result<Stored, String> {
        let (_, path, file) = match &mut self.open {
            Some(open) if open.0 == location.span => open,
            slot => {
                let path = self.store.index().span_of(location).segment.clone();
                let file =
                    File::open(&path).map_err(|error| format!("`{}`: {error}", path.display()))?;
                slot.insert((location.span, path, file))
            }
        };

        let describe = |problem: &str| {
            let offset = location.offset;
            format!("`{}`: the record at {offset} {problem}", path.display())
        };
        self.buffer.resize(location.length as usize, 0);
        file.seek(SeekFrom::Start(location.offset))
            .and_then(|_| file.read_exact(&mut self.buffer))
            .map_err(|error| describe(&format!("cannot be read: {error}")))?;

        let right_key = Header::parse(&self.buffer).is_some_and(|header| header.key == *key);
        if !right_key || !record::is_intact(&self.buffer) {
            return Err(describe("has been damaged since the cache was opened"));
        }
        Stored::decode(&self.buffer[record::HEADER_LENGTH..])
            .ok_or_else(|| describe("is not laid out as this version expects"))
    }
}

/// Adds a segment's results to the index, and returns its corrupt ranges.
fn index_segment(path: &Path, index: &mut Index) -> io::Result<Vec<Damage>> {
    let mut span = index.span(path, "");
    let file = File::open(path)?;
    scan::scan(path, &file, |offset, header, bytes| match header.schema {
        record::SCHEMA => index.add(span, offset, header),
        record::ORIGIN => span = index.span(path, &record::origin_text(bytes)),
        // Records of other schemas belong to other versions.
        _ => {}
    })
}

/// Lists a store's segments in numerical order.
fn segments(directory: &Path) -> Result<Vec<PathBuf>, StoreError> {
    let mut paths = entries(&directory.join("segments"))?;
    // Ignore dangling symlinks.
    paths.retain(|path| is_segment_name(path) && path.is_file());
    paths.sort();
    Ok(paths)
}

/// Lists a directory. A missing directory is empty.
pub(crate) fn entries(folder: &Path) -> Result<Vec<PathBuf>, StoreError> {
    let entries = std::fs::read_dir(folder);
    let paths = entries.and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    match paths {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        paths => paths.map_err(|error| StoreError::read(folder, &error)),
    }
}

/// Returns whether a file name has the form `NNNNNN.log`.
fn is_segment_name(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str());
    let number = name.and_then(|name| name.strip_suffix(".log"));
    number.is_some_and(|number| number.len() >= 6 && number.bytes().all(|b| b.is_ascii_digit()))
}
