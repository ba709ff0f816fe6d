//! The record format: a fixed-length header followed by the payload.
//!
//! | bytes | content |
//! |---|---|
//! | 0..8 | magic |
//! | 8..12 | schema |
//! | 12..16 | length of the payload |
//! | 16..48 | key |
//! | 48..56 | short digest of the experiment |
//! | 56..64 | short digest of the experiment and all axes except the schedule axis |
//! | 64..72 | last step, or 0 if no curves are recorded |
//! | 72..80 | duration in nanoseconds |
//! | 80..112 | BLAKE3 of bytes 0..80 and of the payload |
//!
//! A record of schema 0 holds no result. Its payload describes the origin of the following records,
//! up to the next such record or the end of the segment. Versions that do not know this schema
//! ignore it.
//!
//! Numbers are little-endian. Bytes 48..80 let a reader estimate durations without decoding
//! payloads.

use crate::key::Key;

/// The marker at the start of every record, used to resynchronise after corrupt bytes.
pub(crate) const MAGIC: [u8; 8] = *b"\xF5cell\r\n\x1A";
/// The version of the layout described above and in the payload module.
pub(crate) const SCHEMA: u32 = 1;
/// The schema of an origin record.
pub(crate) const ORIGIN: u32 = 0;
/// The number of bytes before the payload.
pub(crate) const HEADER_LENGTH: usize = 112;
/// The number of header bytes that the checksum covers.
const CHECKED: usize = 80;

/// The parsed header of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Header {
    pub(crate) schema: u32,
    pub(crate) payload_length: u32,
    pub(crate) key: Key,
    pub(crate) work: WorkClass,
    pub(crate) duration_ns: u64,
}

/// The properties of a cell that are used to estimate its duration.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct WorkClass {
    /// Short digest of paper and experiment.
    pub(crate) experiment: u64,
    /// Short digest of paper, experiment and all axes except the schedule axis.
    pub(crate) family: u64,
    /// The last step, or 0 if no curves are recorded.
    pub(crate) last_step: u64,
}

impl Header {
    /// Parses a header without verifying the checksum. Returns `None` if the magic is missing.
    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let bytes: &[u8; HEADER_LENGTH] = bytes.get(..HEADER_LENGTH)?.try_into().ok()?;
        if bytes[..8] != MAGIC {
            return None;
        }

        let word = |at: usize| u64::from_le_bytes(array(bytes, at));
        Some(Self {
            schema: u32::from_le_bytes(array(bytes, 8)),
            payload_length: u32::from_le_bytes(array(bytes, 12)),
            key: Key(array(bytes, 16)),
            work: WorkClass {
                experiment: word(48),
                family: word(56),
                last_step: word(64),
            },
            duration_ns: word(72),
        })
    }

    /// Returns the length of header and payload together.
    pub(crate) const fn record_length(&self) -> usize {
        HEADER_LENGTH + self.payload_length as usize
    }
}

/// Copies `N` bytes from a header. All callers pass offsets that are in bounds.
fn array<const N: usize>(bytes: &[u8; HEADER_LENGTH], at: usize) -> [u8; N] {
    let mut part = [0; N];
    part.copy_from_slice(&bytes[at..at + N]);
    part
}

/// Encodes a record. Returns `None` if the payload's length does not fit in 32 bits.
pub(crate) fn encode(
    schema: u32,
    key: &Key,
    work: WorkClass,
    duration_ns: u64,
    payload: &[u8],
) -> Option<Vec<u8>> {
    let length = u32::try_from(payload.len()).ok()?;
    let mut bytes = Vec::with_capacity(HEADER_LENGTH + payload.len());
    bytes.extend_from_slice(&MAGIC);
    bytes.extend_from_slice(&schema.to_le_bytes());
    bytes.extend_from_slice(&length.to_le_bytes());
    bytes.extend_from_slice(&key.0);
    for word in [work.experiment, work.family, work.last_step, duration_ns] {
        bytes.extend_from_slice(&word.to_le_bytes());
    }

    let checksum = checksum(&bytes, payload);
    bytes.extend_from_slice(&checksum);
    bytes.extend_from_slice(payload);
    Some(bytes)
}

/// Encodes an origin record.
pub(crate) fn origin(text: &str) -> Vec<u8> {
    let record = encode(
        ORIGIN,
        &Key([0; 32]),
        WorkClass::default(),
        0,
        text.as_bytes(),
    );
    // An origin is far below the length limit.
    record.unwrap_or_default()
}

/// Returns the text of an origin record.
pub(crate) fn origin_text(record: &[u8]) -> String {
    String::from_utf8_lossy(&record[HEADER_LENGTH..]).into_owned()
}

/// Verifies a record's checksum. `record` must have the length stated in its header.
pub(crate) fn is_intact(record: &[u8]) -> bool {
    record.len() >= HEADER_LENGTH
        && checksum(&record[..CHECKED], &record[HEADER_LENGTH..]) == record[CHECKED..HEADER_LENGTH]
}

fn checksum(header: &[u8], payload: &[u8]) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new();
    hasher.update(header);
    hasher.update(payload);
    *hasher.finalize().as_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_header_reads_back_and_any_flipped_byte_is_noticed() {
        let key = Key([7; 32]);
        let work = WorkClass {
            experiment: 1,
            family: 2,
            last_step: 3,
        };
        let bytes = encode(SCHEMA, &key, work, 4, b"payload").expect("it is short");
        let header = Header::parse(&bytes).expect("it has the magic");
        assert_eq!(
            (header.key, header.work, header.duration_ns),
            (key, work, 4)
        );
        assert_eq!(header.record_length(), bytes.len());
        assert!(is_intact(&bytes));
        for index in 0..bytes.len() {
            let mut damaged = bytes.clone();
            damaged[index] ^= 1;
            assert!(!is_intact(&damaged), "byte {index}");
        }
    }
}
