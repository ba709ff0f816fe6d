//! Size limits, checked before the data are expanded in memory.

use std::fs::File;
use std::io::Read;

use flate2::read::MultiGzDecoder;
use harness_cell::user_file::LARGEST;

use crate::column::Column;
use crate::layout::Layout;
use crate::memory::check_memory;
use crate::options::Options;
use crate::rows::SAMPLE_BYTES;
use crate::sparse::{SparseRows, is_sparse};
use crate::table::MOST_CELLS;
use crate::text::{GZIP, GZIP_RATIO, decode, too_large_unpacked};

/// The maximum number of columns in a table.
pub const MOST_COLUMNS: usize = 1_000_000;
/// The maximum number of lines in an edge list.
pub const MOST_EDGES: usize = 5_000_000;
/// The maximum length of a cell in bytes.
pub(crate) const MAX_CELL_BYTES: usize = 64 << 20;

/// A text up to this size is parsed quickly, and measured after that.
const SMALL_FILE_BYTES: u64 = 16 << 20;
/// The size of the blocks in which a stream is scanned.
const BLOCK_BYTES: usize = 1 << 17;

/// Checks the shape of a table.
///
/// # Errors
/// More than [`MOST_CELLS`] cells or [`MOST_COLUMNS`] columns.
pub fn check_shape(rows: usize, columns: usize) -> Result<(), String> {
    if rows.saturating_mul(columns) > MOST_CELLS {
        return Err(format!(
            "at least {rows} rows of {columns} columns; the limit is {MOST_CELLS} numbers, zeros \
             included, so use a subset"
        ));
    }
    if columns > MOST_COLUMNS {
        return Err(format!(
            "{columns} columns; the limit is {MOST_COLUMNS}, so use a subset"
        ));
    }
    Ok(())
}

/// Checks that a table is within the limits and fits in memory.
pub(crate) fn check_table(rows: usize, columns: usize) -> Result<(), String> {
    check_shape(rows, columns)?;
    let task = format!("storing {rows} rows of {columns} columns, zeros included,");
    let column_bytes = rows * size_of::<f64>() + size_of::<Column>();
    check_memory(&task, columns * column_bytes, 1)
}

/// Checks the size of a text table on disk, gzipped or not, in constant memory. Other problems are
/// left to the reader.
///
/// # Errors
/// As soon as the stream passes a limit.
pub fn check_table_file(path: &str, options: &Options) -> Result<(), String> {
    let Some((mut file, size)) = open_with_size(path) else {
        return Ok(());
    };

    let magic = prefix(&mut file, GZIP.len());
    let is_gzip = magic == GZIP;
    let max_unpacked_size = if is_gzip { size * GZIP_RATIO } else { size };
    if max_unpacked_size <= SMALL_FILE_BYTES {
        return Ok(());
    }

    let mut stream = unpack(magic.as_slice().chain(file), is_gzip);
    let start = prefix(&mut stream, SAMPLE_BYTES);
    let Some(width) = detect_width(&start, options) else {
        return Ok(());
    };
    scan(start.as_slice().chain(stream), |lines| {
        check_shape(lines.saturating_sub(1), width)
    })
}

/// Opens a regular file that is within the size limit.
fn open_with_size(path: &str) -> Option<(File, u64)> {
    let metadata = std::fs::metadata(path).ok()?;
    if !metadata.is_file() || metadata.len() > LARGEST {
        return None;
    }
    Some((File::open(path).ok()?, metadata.len()))
}

/// Returns the number of columns in the complete lines at the start of a file.
fn detect_width(start: &[u8], options: &Options) -> Option<usize> {
    let end = start.iter().rposition(|byte| matches!(byte, b'\n' | b'\r'));
    let sample = decode(&start[..end.unwrap_or(start.len())], options).ok()?;
    if is_sparse(&sample.text) {
        Some(SparseRows::read(&sample.text).ok()?.width)
    } else {
        Some(Layout::detect(&sample.text, options, &[]).ok()?.width)
    }
}

/// Checks the length of an edge list, gzipped or not, in constant memory.
pub(crate) fn check_edge_list(bytes: &[u8]) -> Result<(), String> {
    scan(unpack(bytes, bytes.starts_with(GZIP)), |lines| {
        if lines > MOST_EDGES {
            return Err(format!(
                "the limit for an edge list is {MOST_EDGES} lines, so use a subgraph"
            ));
        }
        Ok(())
    })
}

/// Counts line breaks in any of the three conventions.
pub(crate) fn count_lines(bytes: &[u8]) -> usize {
    count(bytes, b'\n').max(count(bytes, b'\r'))
}

/// Counts a byte. The narrow partial sums let the loop vectorise.
pub(crate) fn count(bytes: &[u8], wanted: u8) -> usize {
    let in_chunk = |chunk: &[u8]| {
        chunk
            .iter()
            .map(|byte| u8::from(*byte == wanted))
            .sum::<u8>()
    };
    bytes.chunks(128).map(in_chunk).map(usize::from).sum()
}

fn unpack<'a>(source: impl Read + 'a, is_gzip: bool) -> Box<dyn Read + 'a> {
    if is_gzip {
        Box::new(MultiGzDecoder::new(source))
    } else {
        Box::new(source)
    }
}

fn prefix(source: &mut impl Read, length: usize) -> Vec<u8> {
    let mut bytes = Vec::new();
    // The reader reports a damaged file.
    let _ = source.take(length as u64).read_to_end(&mut bytes);
    bytes
}

/// Calls `check` with the number of lines so far after every block of a stream.
fn scan(mut stream: impl Read, check: impl Fn(usize) -> Result<(), String>) -> Result<(), String> {
    let mut buffer = vec![0; BLOCK_BYTES];
    let mut bytes = 0;
    let mut lines = 0;
    while let Ok(length @ 1..) = stream.read(&mut buffer) {
        bytes += length as u64;
        lines += count_lines(&buffer[..length]);
        check(lines)?;
        if bytes > LARGEST {
            return Err(too_large_unpacked());
        }
    }
    Ok(())
}
