//! An index file: the sorted rows of some segments, of which a search reads only a few pages.
//!
//! | Part | Content |
//! |---|---|
//! | Magic | [`MAGIC`] |
//! | Length | The length of the summary with its checksum, in 8 bytes |
//! | Summary | The schema of the records, the number of rows, and the stamp and contents of each segment, in postcard's format |
//! | Pages | [`PAGE_ROWS`] rows each, or fewer in the last. A row is eight little-endian words. |
//!
//! The summary and each page end in a checksum. A file gets its name when it is complete, and is never changed, so it
//! needs no lock.

use std::fs::{self, File, Permissions};
use std::io::{self, BufWriter, Write as _};
use std::os::unix::fs::{FileExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use tempfile::NamedTempFile;

use super::rows::Row;
use super::segment::{Contents, Stamp};
use crate::store::entries;
use crate::store::record::SCHEMA;

const FOLDER: &str = "index";
const PREFIX: &str = "cells-";
const EXTENSION: &str = "index";
const UNFINISHED: &str = "unfinished";
const MAGIC: [u8; 8] = *b"index 1\n";
const SUMMARY_OFFSET: usize = MAGIC.len() + 8;
const CHECKSUM_LENGTH: usize = 16;
const ROW_LENGTH: usize = 64;
const PAGE_ROWS: usize = 32;
const PAGE_LENGTH: usize = PAGE_ROWS * ROW_LENGTH + CHECKSUM_LENGTH;

/// The segments of a file. A row's `segment` is a position in this list.
pub(super) type Segments = Vec<(Stamp, Contents)>;

#[derive(Debug)]
pub(super) struct IndexFile {
    path: PathBuf,
    file: File,
    pub(super) row_count: usize,
    pages_offset: u64,
    /// The pages that have been read; `None` for a damaged one.
    pages: Vec<OnceLock<Option<Box<[Row]>>>>,
}

/// Lists the index files of the store in `directory`, and no file of the user's.
pub(super) fn list(directory: &Path) -> Vec<PathBuf> {
    with_extension(directory, EXTENSION)
}

fn with_extension(directory: &Path, extension: &str) -> Vec<PathBuf> {
    let mut paths = entries(&directory.join(FOLDER)).unwrap_or_default();
    paths.retain(|path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        name.starts_with(PREFIX) && path.extension().is_some_and(|found| found == extension)
    });
    paths.sort();
    paths
}

/// Deletes the index files that this user may delete. The next process to open the store scans the segments instead.
pub(in crate::store) fn remove_all(directory: &Path) {
    for path in [list(directory), with_extension(directory, UNFINISHED)].concat() {
        drop(fs::remove_file(path));
    }
    drop(fs::remove_dir(directory.join(FOLDER)));
}

/// Creates an empty index file, which is deleted unless [`write`] completes it.
pub(super) fn create(directory: &Path) -> io::Result<NamedTempFile> {
    let folder = directory.join(FOLDER);
    fs::create_dir_all(&folder)?;
    // As with segments, the umask decides whether the store's other users can read it.
    let permissions = Permissions::from_mode(0o666);
    let suffix = format!(".{UNFINISHED}");
    let mut builder = tempfile::Builder::new();
    builder
        .prefix(PREFIX)
        .suffix(&suffix)
        .permissions(permissions);
    builder.tempfile_in(folder)
}

/// Writes sorted rows to a new file.
pub(super) fn write(file: NamedTempFile, segments: &Segments, rows: &[Row]) -> io::Result<()> {
    let summary =
        postcard::to_allocvec(&(SCHEMA, rows.len(), segments)).map_err(io::Error::other)?;
    let summary = with_checksum(summary);
    let path = file.path().with_extension(EXTENSION);
    let mut out = BufWriter::new(file);
    out.write_all(&MAGIC)?;
    out.write_all(&(summary.len() as u64).to_le_bytes())?;
    out.write_all(&summary)?;

    for page in rows.chunks(PAGE_ROWS) {
        let mut bytes = Vec::with_capacity(PAGE_LENGTH);
        for row in page {
            for word in row
                .key
                .iter()
                .chain(&[row.segment.into()])
                .chain(&row.values)
            {
                bytes.extend_from_slice(&word.to_le_bytes());
            }
        }
        out.write_all(&with_checksum(bytes))?;
    }
    out.into_inner()?.persist(path)?;
    Ok(())
}

impl IndexFile {
    /// Reads a file's summary; `None` if the file is damaged, or indexes the records of another version.
    pub(super) fn read(path: &Path, file: File) -> Option<(Self, Segments)> {
        let file_length = usize::try_from(file.metadata().ok()?.len()).ok()?;
        let mut start = [0; SUMMARY_OFFSET];
        file.read_exact_at(&mut start, 0).ok()?;
        let summary_length = u64::from_le_bytes(start.strip_prefix(&MAGIC)?.try_into().ok()?);
        let summary_length = usize::try_from(summary_length).ok()?;
        let pages_length = file_length
            .checked_sub(SUMMARY_OFFSET)?
            .checked_sub(summary_length)?;

        let summary = read_checked(&file, SUMMARY_OFFSET as u64, summary_length)?;
        let (schema, row_count, segments): (u32, usize, Segments) =
            postcard::from_bytes(&summary).ok()?;
        let page_count = row_count.div_ceil(PAGE_ROWS);
        if schema != SCHEMA || pages_length != row_count * ROW_LENGTH + page_count * CHECKSUM_LENGTH
        {
            return None;
        }

        let index = Self {
            path: path.to_owned(),
            file,
            row_count,
            pages_offset: (SUMMARY_OFFSET + summary_length) as u64,
            pages: vec![OnceLock::new(); page_count],
        };
        Some((index, segments))
    }

    /// Deletes the file if this user may. It can still be read.
    pub(super) fn remove(&self) {
        drop(fs::remove_file(&self.path));
    }

    /// Returns the rows whose key starts with `prefix`; `None` if a page is damaged.
    pub(super) fn with_prefix(&self, prefix: &[u64]) -> Option<Vec<Row>> {
        let (mut low, mut high) = (0, self.row_count);
        while low < high {
            let middle = low.midpoint(high);
            if self.row(middle)?.key.as_slice() < prefix {
                low = middle + 1;
            } else {
                high = middle;
            }
        }

        let rows = (low..self.row_count).map(|position| self.row(position).copied());
        rows.take_while(|row| row.is_none_or(|row| row.key.starts_with(prefix)))
            .collect()
    }

    fn row(&self, position: usize) -> Option<&Row> {
        let number = position / PAGE_ROWS;
        let page = self.pages[number].get_or_init(|| self.read_page(number));
        Some(&page.as_ref()?[position % PAGE_ROWS])
    }

    fn read_page(&self, number: usize) -> Option<Box<[Row]>> {
        let count = PAGE_ROWS.min(self.row_count - number * PAGE_ROWS);
        let offset = self.pages_offset + (number * PAGE_LENGTH) as u64;
        let bytes = read_checked(&self.file, offset, count * ROW_LENGTH + CHECKSUM_LENGTH)?;

        let (words, _) = bytes.as_chunks::<8>();
        let rows = words.as_chunks::<8>().0.iter().map(|words| {
            let [key @ .., segment, a, b, c] = words.map(u64::from_le_bytes);
            Row {
                key,
                segment: segment as u32,
                values: [a, b, c],
            }
        });
        Some(rows.collect())
    }
}

fn with_checksum(mut bytes: Vec<u8>) -> Vec<u8> {
    let checksum = blake3::hash(&bytes);
    bytes.extend_from_slice(&checksum.as_bytes()[..CHECKSUM_LENGTH]);
    bytes
}

/// Reads bytes that end in their checksum, and returns them without it.
fn read_checked(file: &File, offset: u64, length: usize) -> Option<Vec<u8>> {
    let mut bytes = vec![0; length];
    file.read_exact_at(&mut bytes, offset).ok()?;
    let checksum = bytes.split_off(length.checked_sub(CHECKSUM_LENGTH)?);
    blake3::hash(&bytes)
        .as_bytes()
        .starts_with(&checksum)
        .then_some(bytes)
}
