//! Scans a segment for intact records and corrupt byte ranges.

use std::fmt;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::record::{HEADER_LENGTH, Header, MAGIC, is_intact};

/// The bytes at the start of every segment.
pub(crate) const SEGMENT_HEADER: [u8; 16] = *b"finished cells\x01\n";

/// Returns whether a file of `length` bytes starts with the segment header, or is a prefix of it.
pub(crate) fn has_segment_header(mut file: &File, length: u64) -> io::Result<bool> {
    let known = SEGMENT_HEADER
        .len()
        .min(usize::try_from(length).unwrap_or(usize::MAX));
    let mut begin = vec![0; known];
    file.seek(SeekFrom::Start(0))?;
    file.read_exact(&mut begin)?;
    file.seek(SeekFrom::Start(0))?;
    Ok(begin == SEGMENT_HEADER[..known])
}

/// The number of bytes read at a time. A longer record is read in one piece.
const CHUNK: usize = 1 << 18;

/// A byte range of a segment that holds no intact record. The affected cells are run again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Damage {
    /// The segment.
    #[serde(skip)]
    pub path: PathBuf,
    /// The start of the range.
    pub offset: u64,
    /// The length of the range in bytes.
    pub length: u64,
    /// Whether it looks like a final record cut short when its process was killed, which is
    /// harmless.
    pub torn_tail: bool,
}

impl fmt::Display for Damage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { offset, length, .. } = self;
        let path = self.path.display();
        if self.torn_tail {
            write!(
                f,
                "`{path}` ends in an unfinished record ({length} bytes at {offset}); what it held is run again"
            )
        } else {
            write!(
                f,
                "`{path}` is damaged: {length} bytes at {offset} hold no intact record; what they held is run again"
            )
        }
    }
}

/// The start of a corrupt range whose end is not yet known.
struct DamageStart {
    offset: u64,
    /// Whether it begins with an unfinished record.
    is_unfinished: bool,
}

impl DamageStart {
    fn until(self, path: &Path, end: u64, is_end_of_file: bool) -> Damage {
        Damage {
            path: path.to_owned(),
            offset: self.offset,
            length: end - self.offset,
            torn_tail: self.is_unfinished && is_end_of_file,
        }
    }
}

/// Calls `visit` with the offset, header and bytes of every intact record, in order.
///
/// Bytes appended during the scan are ignored.
pub(crate) fn scan(
    path: &Path,
    file: &File,
    mut visit: impl FnMut(u64, &Header, &[u8]),
) -> io::Result<Vec<Damage>> {
    let metadata = file.metadata()?;
    let length = if metadata.is_file() {
        metadata.len()
    } else {
        0
    };
    let mut window = Window::new(file.take(length));
    let mut damages = Vec::new();
    let mut current_damage = None;

    let start = window.peek(SEGMENT_HEADER.len())?;
    if start == SEGMENT_HEADER {
        window.advance(SEGMENT_HEADER.len());
    } else if !start.is_empty() {
        current_damage = Some(DamageStart {
            offset: 0,
            is_unfinished: SEGMENT_HEADER.starts_with(start),
        });
    }

    loop {
        let offset = window.offset;
        match inspect(&mut window, length)? {
            Next::End => break,
            Next::Record(header) => {
                if let Some(damage) = current_damage.take() {
                    damages.push(damage.until(path, offset, false));
                }
                visit(offset, &header, window.peek(header.record_length())?);
                window.advance(header.record_length());
            }
            next @ (Next::Unfinished | Next::Damaged) => {
                current_damage.get_or_insert(DamageStart {
                    offset,
                    is_unfinished: matches!(next, Next::Unfinished),
                });
                window.skip_to_magic()?;
            }
        }
    }

    if let Some(damage) = current_damage {
        damages.push(damage.until(path, window.offset, true));
    }
    Ok(damages)
}

enum Next {
    End,
    Record(Header),
    /// A record that extends past the end of the file.
    Unfinished,
    Damaged,
}

/// Classifies the bytes at the window's position, without advancing.
fn inspect(window: &mut Window<'_>, file_length: u64) -> io::Result<Next> {
    let remaining = file_length - window.offset;
    let bytes = window.peek(HEADER_LENGTH)?;
    if bytes.is_empty() {
        return Ok(Next::End);
    }

    let known = bytes.len().min(MAGIC.len());
    if bytes[..known] != MAGIC[..known] {
        return Ok(Next::Damaged);
    }
    let Some(header) = Header::parse(bytes) else {
        return Ok(Next::Unfinished);
    };
    if header.record_length() as u64 > remaining {
        return Ok(Next::Unfinished);
    }

    let record = window.peek(header.record_length())?;
    Ok(if is_intact(record) {
        Next::Record(header)
    } else {
        Next::Damaged
    })
}

/// A sliding window over a file, so that any segment can be read in bounded memory.
struct Window<'a> {
    source: io::Take<&'a File>,
    buffer: Vec<u8>,
    start: usize,
    offset: u64,
}

impl<'a> Window<'a> {
    const fn new(source: io::Take<&'a File>) -> Self {
        Self {
            source,
            buffer: Vec::new(),
            start: 0,
            offset: 0,
        }
    }

    /// Returns the next `length` bytes, or fewer at the end of the file.
    fn peek(&mut self, length: usize) -> io::Result<&[u8]> {
        if self.buffer.len() - self.start < length {
            self.buffer.drain(..self.start);
            self.start = 0;
            let wanted = length.max(CHUNK) - self.buffer.len();
            self.source
                .by_ref()
                .take(wanted as u64)
                .read_to_end(&mut self.buffer)?;
        }
        let end = self.buffer.len().min(self.start + length);
        Ok(&self.buffer[self.start..end])
    }

    const fn advance(&mut self, length: usize) {
        self.start += length;
        self.offset += length as u64;
    }

    /// Advances by at least one byte, to the next record marker or the end of the file.
    fn skip_to_magic(&mut self) -> io::Result<()> {
        self.advance(1);
        loop {
            let bytes = self.peek(CHUNK)?;
            if let Some(index) = bytes.windows(MAGIC.len()).position(|part| part == MAGIC) {
                self.advance(index);
                return Ok(());
            }
            if bytes.len() < CHUNK {
                let rest = bytes.len();
                self.advance(rest);
                return Ok(());
            }
            self.advance(CHUNK - (MAGIC.len() - 1));
        }
    }
}
