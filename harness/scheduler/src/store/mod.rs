//! The run store: a cache of cell results in append-only segments, one per process.
//!
//! It is a directory with `segments/NNNNNN.log`, `snapshots/` and, once it is large, `index/`.
//! Nothing is created until the first write.
//!
//! A run can have millions of cells, can be killed at any moment, and may share the store with other
//! processes on a network file system. One file per cell would be too slow there, and a database
//! would make all writers wait for one lock. Instead, each process appends only to its own segment.
//!
//! A record is never changed, and is used only if its checksum is right. A crash or a damaged
//! range therefore costs only the affected cells, which run again. The index is derived from the
//! segments, and can be deleted at any time. `record.rs` has the format, and `docs/cache.md` says what
//! a key covers.

mod clean;
mod index;
mod lock;
mod merge;
mod payload;
mod record;
mod scan;
mod writer;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{File, Metadata};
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

use harness_core::{Cell, Run};
use kit_process::TemporaryFolder;

use crate::error::StoreError;
use crate::key::Key;
use crate::parallel::lock;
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
    temporary: Option<TemporaryFolder>,
}

impl Store {
    /// Creates a store that is deleted on drop.
    ///
    /// # Errors
    /// Fails if the temporary directory cannot be created.
    pub fn temporary() -> Result<Self, StoreError> {
        let folder = TemporaryFolder::new()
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
        let (index, unread) = Index::open(&directory)?;
        Ok(Self {
            directory,
            damages: index.damages().collect(),
            index: RwLock::new(index),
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

    /// Returns whether the store is empty.
    pub fn is_empty(&self) -> bool {
        self.index().segments().next().is_none()
    }

    /// Returns the segment that this process writes to, if any.
    pub fn own_segment(&self) -> Option<PathBuf> {
        let writer = lock(&self.writer);
        writer.as_ref().map(|writer| writer.path().to_owned())
    }

    /// Opens a segment for writing, so that a full disk or read-only directory is detected before
    /// any cell runs.
    ///
    /// # Errors
    /// Fails if the store cannot be written.
    pub fn prepare_to_write(&self) -> Result<(), StoreError> {
        get_or_claim(&mut lock(&self.writer), &self.directory)?;
        Ok(())
    }

    /// Like [`Store::prepare_to_write`], for one of several machines that share the directory. Each
    /// needs its own `machine` number. This is safe on network file systems without locks.
    ///
    /// # Errors
    /// Fails if the store cannot be written.
    pub fn prepare_to_write_apart(&self, machine: u32) -> Result<(), StoreError> {
        let mut writer = lock(&self.writer);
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
        let mut writer = lock(&self.writer);
        let writer = get_or_claim(&mut writer, &self.directory)?;
        let offset = writer.append(origin, record)?;

        let mut index = self.index.write().unwrap_or_else(PoisonError::into_inner);
        index.add(writer.path(), origin, offset, record);
        Ok(())
    }

    /// Blocks until all stored records are on disk.
    ///
    /// # Errors
    /// Fails if this sync, or a background sync since the last call, failed.
    pub fn sync(&self) -> Result<(), StoreError> {
        match &*lock(&self.writer) {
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
        let segments: Vec<u32> = self.index().segments().collect();
        self.visit(
            segments,
            |_| true,
            |key, _, stored| {
                papers.insert(key, stored.identity.paper);
            },
        );
        papers
    }

    /// Returns all stored runs of some cells, whatever their keys.
    pub fn all_runs_of(&self, cells: &[Cell]) -> Vec<Run> {
        let wanted: BTreeMap<Identity, &Cell> =
            cells.iter().map(|cell| (cell.into(), cell)).collect();
        let mut runs = Vec::new();
        self.visit_experiments(
            cells.iter(),
            |_| true,
            |_, _, stored| {
                runs.extend(wanted.get(&stored.identity).map(|&cell| Run {
                    cell: cell.clone(),
                    outcome: stored.outcome,
                    records: stored.records,
                }));
            },
        );
        runs
    }

    /// Visits the results of the experiments to which `cells` belong, in the segments that `has_wanted` accepts.
    pub(crate) fn visit_experiments<'a>(
        &self,
        cells: impl Iterator<Item = &'a Cell>,
        has_wanted: impl Fn(&u32) -> bool,
        visit: impl FnMut(Key, Location, Stored),
    ) {
        let experiments: BTreeSet<(&str, &str)> = cells
            .map(|cell| (cell.paper.as_str(), cell.experiment.as_str()))
            .collect();
        let segments = experiments
            .iter()
            .flat_map(|names| self.index().segments_of(*names));
        let segments: BTreeSet<u32> = segments.filter(has_wanted).collect();
        self.visit(segments, |names| experiments.contains(&names), visit);
    }

    /// Visits the intact results of some segments in on-disk order, once for each key. `is_wanted` gets the names of a
    /// result's paper and experiment.
    fn visit(
        &self,
        segments: impl IntoIterator<Item = u32>,
        is_wanted: impl Fn((&str, &str)) -> bool,
        mut visit: impl FnMut(Key, Location, Stored),
    ) {
        let mut seen = BTreeSet::new();
        for segment in segments {
            let path = self.index().path(segment).to_owned();
            let visit_record = |offset, header: &Header, record: &[u8]| {
                let payload = &record[record::HEADER_LENGTH..];
                if header.schema == record::SCHEMA
                    && payload::names(payload).is_some_and(&is_wanted)
                    && seen.insert(header.key)
                    && let Some(stored) = Stored::decode(payload)
                {
                    let (length, duration_ns) = (record.len() as u32, header.duration_ns);
                    let location = Location {
                        segment,
                        offset,
                        length,
                        duration_ns,
                    };
                    visit(header.key, location, stored);
                }
            };
            // A run reports the segments that it cannot read.
            drop(File::open(&path).and_then(|file| scan::scan(&path, &file, visit_record)));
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
    /// The segment that was read last, with its path and file.
    open: Option<(u32, PathBuf, File)>,
    buffer: Vec<u8>,
}

impl Reader<'_> {
    /// Reads and verifies the record for `key`, or another copy of it if that one is damaged.
    ///
    /// # Errors
    /// Fails with the location and cause if the record is no longer valid. The cell must then be
    /// run again.
    pub(crate) fn read(&mut self, key: &Key, location: Location) -> Result<Stored, String> {
        self.read_record(key, location).or_else(|problem| {
            // Damage need not change a segment's time, so the index files could keep pointing at this record.
            index::remove_files(&self.store.directory);
            let copies = self.store.index().find_all(key);
            let mut intact = copies
                .into_iter()
                .filter_map(|copy| self.read_record(key, copy).ok());
            intact.next().ok_or(problem)
        })
    }

    /// Returns whether the store has an intact record for `key`.
    pub(crate) fn has_intact(&mut self, key: &Key) -> bool {
        let location = self.store.index().find(key);
        location.is_some_and(|location| self.read(key, location).is_ok())
    }

    fn read_record(&mut self, key: &Key, location: Location) -> Result<Stored, String> {
        let (_, path, file) = match &mut self.open {
            Some(open) if open.0 == location.segment => open,
            slot => {
                let path = self.store.index().path(location.segment).to_owned();
                let file =
                    File::open(&path).map_err(|error| format!("`{}`: {error}", path.display()))?;
                slot.insert((location.segment, path, file))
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
            return Err(describe("is damaged"));
        }
        Stored::decode(&self.buffer[record::HEADER_LENGTH..])
            .ok_or_else(|| describe("is not laid out as this version expects"))
    }
}

/// Lists a store's segments in the order of their names.
fn segments(directory: &Path) -> Result<Vec<PathBuf>, StoreError> {
    let files = segment_files(directory)?.into_iter();
    Ok(files.map(|(path, _)| path).collect())
}

/// Like [`segments`], with each file's metadata.
fn segment_files(directory: &Path) -> Result<Vec<(PathBuf, Metadata)>, StoreError> {
    let mut paths = entries(&directory.join("segments"))?;
    paths.retain(|path| is_segment_name(path));
    paths.sort_unstable_by(|a, b| a.as_os_str().cmp(b.as_os_str()));

    // Ignore dangling symlinks.
    let files = paths.into_iter().filter_map(|path| {
        let metadata = path.metadata().ok().filter(Metadata::is_file)?;
        Some((path, metadata))
    });
    Ok(files.collect())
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
