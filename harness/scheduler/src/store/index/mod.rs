//! Finds stored cells at a cost that does not depend on the size of the store.
//!
//! Opening the store scans only the segments that no index file describes, and saves their rows once there are enough.
//! Files of similar size are merged, so their number grows with the logarithm of the store's size.
//!
//! The files are never trusted over the segments. A segment whose length or time has changed is scanned again, and so
//! are the segments of a damaged file. Every record is verified when it is read.

mod file;
mod rows;
mod segment;
mod times;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::sync::{Mutex, OnceLock, PoisonError};

use self::file::IndexFile;
pub(super) use self::file::remove_all as remove_files;
use self::rows::{Row, Rows};
use self::segment::Segment;
use self::times::Sum;
use super::record::Header;
use super::scan::Damage;
use super::segment_files;
use crate::error::StoreError;
use crate::key::Key;

/// Scanning this many bytes or segments takes a few milliseconds. Fewer are not worth an index file.
const MAX_UNSAVED_BYTES: u64 = 1 << 20;
const MAX_UNSAVED_SEGMENTS: usize = 32;
/// A new file absorbs the smallest other one while that has at most this many times its rows.
const MERGE_FACTOR: usize = 2;

/// The location of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Location {
    /// The segment's number in the index.
    pub(crate) segment: u32,
    pub(crate) offset: u64,
    pub(crate) length: u32,
    /// The cell's duration in nanoseconds.
    pub(crate) duration_ns: u64,
}

/// The record location of each key, and the durations of stored cells.
#[derive(Debug, Default)]
pub(crate) struct Index {
    /// The segments at the time of opening, sorted by name, and then those of this process.
    segments: Vec<Segment>,
    /// The index files, from the smallest to the largest.
    saved: Vec<Saved>,
    /// The rows of the segments that no file describes.
    recent: Rows,
    experiment_sums: Mutex<BTreeMap<u64, Sum>>,
}

/// An index file in use.
#[derive(Debug)]
struct Saved {
    file: IndexFile,
    /// The number in the index of each of the file's segments; `None` if it has changed or another file describes it.
    numbers: Vec<Option<u32>>,
    /// The rows from a scan of those segments, if the file is damaged.
    rescanned: OnceLock<Rows>,
}

impl Index {
    /// Opens the index of the store in `directory`. Also returns the errors of unreadable segments.
    pub(super) fn open(directory: &Path) -> Result<(Self, Vec<StoreError>), StoreError> {
        let mut index = Self::default();
        for (path, metadata) in segment_files(directory)? {
            index.segments.push(Segment::new(&path, Some(&metadata)));
        }

        let mut unsaved: BTreeSet<u32> = (0..index.segments.len() as u32).collect();
        for path in file::list(directory) {
            // A file that this user cannot open may still serve another.
            let Ok(file) = File::open(&path) else {
                continue;
            };
            match index.attach(&path, file, &mut unsaved) {
                Some(saved) => index.saved.push(saved),
                None => drop(fs::remove_file(path)),
            }
        }
        index.saved.sort_by_key(|saved| saved.file.row_count);

        let (mut scanned, mut bytes, mut errors) = (Vec::new(), 0, Vec::new());
        for number in unsaved {
            let segment = &mut index.segments[number as usize];
            match segment.scan(number, &mut index.recent) {
                Ok(contents) => {
                    segment.contents = contents;
                    scanned.push(number);
                    bytes += segment.stamp.length;
                }
                Err(error) => errors.push(StoreError::read(&segment.path, &error)),
            }
        }

        if bytes > MAX_UNSAVED_BYTES || scanned.len() > MAX_UNSAVED_SEGMENTS {
            // In a read-only store, every process scans these segments.
            drop(index.save(directory, scanned));
        }
        Ok((index, errors))
    }

    /// Reads an index file, and takes the segments that it describes out of `unsaved`; `None` if there are none.
    fn attach(&mut self, path: &Path, file: File, unsaved: &mut BTreeSet<u32>) -> Option<Saved> {
        let (file, described) = IndexFile::read(path, file)?;
        let numbers = described.into_iter().map(|(stamp, contents)| {
            let by_name = |segment: &Segment| segment.stamp.name.cmp(&stamp.name);
            let number = self.segments.binary_search_by(by_name).ok()?;
            let segment = &mut self.segments[number];
            (segment.stamp == stamp && unsaved.remove(&(number as u32))).then(|| {
                segment.contents = contents;
                number as u32
            })
        });

        let numbers: Vec<Option<u32>> = numbers.collect();
        numbers.iter().any(Option::is_some).then(|| Saved {
            file,
            numbers,
            rescanned: OnceLock::new(),
        })
    }

    /// Writes the rows of the scanned segments to a new file, which replaces the files of similar size.
    fn save(&self, directory: &Path, mut numbers: Vec<u32>) -> io::Result<()> {
        let file = file::create(directory)?;
        let mut rows: Vec<Row> = self.recent.with_prefix(&[]).collect();
        let mut absorbed = Vec::new();
        for saved in &self.saved {
            if saved.file.row_count <= MERGE_FACTOR * rows.len() {
                rows.extend(self.rows_in(saved, &[]));
                numbers.extend(saved.numbers.iter().flatten());
                absorbed.push(&saved.file);
            }
        }

        numbers.sort_unstable();
        rows.retain_mut(|row| {
            let position = numbers.binary_search(&row.segment);
            position
                .map(|position| row.segment = position as u32)
                .is_ok()
        });
        rows.sort();

        let segments = numbers
            .iter()
            .map(|number| &self.segments[*number as usize]);
        let segments = segments.map(|segment| (segment.stamp.clone(), segment.contents.clone()));
        file::write(file, &segments.collect(), &rows)?;
        absorbed.into_iter().for_each(IndexFile::remove);
        Ok(())
    }

    /// Adds a record that this process has appended to a segment.
    pub(super) fn add(&mut self, path: &Path, origin: &str, offset: u64, record: &[u8]) {
        let Some(header) = Header::parse(record) else {
            return;
        };
        if self.segments.last().is_none_or(|last| last.path != path) {
            self.segments.push(Segment::new(path, None));
        }

        let number = self.segments.len() - 1;
        self.segments[number].contents.add_result(offset, origin);
        self.recent.add(number as u32, offset, &header, record);
        let sums = self.experiment_sums.get_mut();
        sums.unwrap_or_else(PoisonError::into_inner).clear();
    }

    /// Returns the location of the first record with this key.
    pub(crate) fn find(&self, key: &Key) -> Option<Location> {
        self.find_all(key).into_iter().min()
    }

    /// Returns the location of a record with this key in each segment that has one.
    pub(super) fn find_all(&self, key: &Key) -> Vec<Location> {
        let key = rows::result_key(key);
        let locations = self.rows(&key).map(|row| {
            let [offset, length, duration_ns] = row.values;
            Location {
                segment: row.segment,
                offset,
                length: length as u32,
                duration_ns,
            }
        });
        locations.collect()
    }

    /// Returns the numbers of the segments that have results.
    pub(super) fn segments(&self) -> impl Iterator<Item = u32> {
        let numbered = (0..).zip(&self.segments);
        numbered.filter_map(|(number, segment)| segment.contents.has_results.then_some(number))
    }

    /// Returns the numbers of the segments that have results of a paper's experiment.
    pub(super) fn segments_of(&self, names: (&str, &str)) -> Vec<u32> {
        self.rows(&rows::name_key(names))
            .map(|row| row.segment)
            .collect()
    }

    pub(super) fn path(&self, segment: u32) -> &Path {
        &self.segments[segment as usize].path
    }

    /// Returns the origins of a segment's results, each with the offset from which it applies.
    pub(super) fn origins(&self, segment: u32) -> &[(u64, String)] {
        &self.segments[segment as usize].contents.origins
    }

    pub(crate) fn origin(&self, location: Location) -> &str {
        let mut origins = self.origins(location.segment).iter();
        let origin = origins.rfind(|(offset, _)| *offset <= location.offset);
        origin.map_or("", |(_, origin)| origin)
    }

    /// Returns the corrupt ranges of all segments.
    pub(super) fn damages(&self) -> impl Iterator<Item = Damage> {
        self.segments.iter().flat_map(|segment| {
            segment.contents.damages.iter().map(|damage| Damage {
                path: segment.path.clone(),
                ..*damage
            })
        })
    }

    fn rows<'a>(&'a self, prefix: &'a [u64]) -> impl Iterator<Item = Row> + 'a {
        let saved = self
            .saved
            .iter()
            .flat_map(|saved| self.rows_in(saved, prefix));
        saved.chain(self.recent.with_prefix(prefix))
    }

    /// Returns a file's rows of current segments, with the segments' numbers in the index.
    fn rows_in(&self, saved: &Saved, prefix: &[u64]) -> Vec<Row> {
        if let Some(mut rows) = saved.file.with_prefix(prefix) {
            rows.retain_mut(|row| {
                let number = saved.numbers.get(row.segment as usize).copied().flatten();
                number.map(|number| row.segment = number).is_some()
            });
            return rows;
        }

        let rescanned = saved.rescanned.get_or_init(|| {
            saved.file.remove();
            let mut rows = Rows::default();
            for &number in saved.numbers.iter().flatten() {
                // The cells of a segment that has become unreadable are run again.
                drop(self.segments[number as usize].scan(number, &mut rows));
            }
            rows
        });
        rescanned.with_prefix(prefix).collect()
    }
}
