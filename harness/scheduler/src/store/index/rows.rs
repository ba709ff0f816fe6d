//! The rows of the index. They have the same form in memory and on disk, and are found by a prefix of their key.
//!
//! | Key | Values |
//! |---|---|
//! | A cell's cache key | The offset, length and duration of its record |
//! | `POINT`, experiment, family, last step | The count, total duration and total steps of those cells |
//! | `EXPERIMENT`, experiment | The same, for the whole experiment |
//! | `NAME`, a digest of the paper's and the experiment's names | None; the segment has results of that experiment |
//!
//! Each segment has its own rows, so that those of a changed segment can be ignored.

use std::collections::BTreeMap;

use crate::key::{Key, short_digest};
use crate::store::payload::names;
use crate::store::record::{HEADER_LENGTH, Header, WorkClass};

/// A cache key is a digest, so its first word is none of these.
const POINT: u64 = 0;
const EXPERIMENT: u64 = 1;
const NAME: u64 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Row {
    pub(super) key: [u64; 4],
    pub(super) segment: u32,
    pub(super) values: [u64; 3],
}

pub(super) fn result_key(key: &Key) -> [u64; 4] {
    let (words, _) = key.0.as_chunks();
    std::array::from_fn(|index| u64::from_le_bytes(words[index]))
}

pub(super) const fn point_key(work: WorkClass) -> [u64; 4] {
    [POINT, work.experiment, work.family, work.last_step]
}

/// Returns the common prefix of the grid points that differ only in their last step.
pub(super) const fn family_prefix(work: WorkClass) -> [u64; 3] {
    [POINT, work.experiment, work.family]
}

pub(super) const fn experiment_key(work: WorkClass) -> [u64; 4] {
    [EXPERIMENT, work.experiment, 0, 0]
}

pub(super) fn name_key((paper, experiment): (&str, &str)) -> [u64; 4] {
    [NAME, short_digest([paper, experiment]), 0, 0]
}

/// Sorted rows in memory.
#[derive(Debug, Default)]
pub(super) struct Rows(BTreeMap<([u64; 4], u32), [u64; 3]>);

impl Rows {
    /// Adds the rows of a record. Of two records with one key the first is kept, since both hold the same result.
    pub(super) fn add(&mut self, segment: u32, offset: u64, header: &Header, record: &[u8]) {
        let location = [offset, record.len() as u64, header.duration_ns];
        let key = result_key(&header.key);
        self.0.entry((key, segment)).or_insert(location);

        for key in [point_key(header.work), experiment_key(header.work)] {
            let [cells, nanoseconds, steps] = self.0.entry((key, segment)).or_default();
            *cells += 1;
            *nanoseconds = nanoseconds.saturating_add(header.duration_ns);
            *steps = steps.saturating_add(header.work.last_step);
        }

        if let Some(names) = names(&record[HEADER_LENGTH..]) {
            self.0.entry((name_key(names), segment)).or_default();
        }
    }

    pub(super) fn with_prefix<'a>(&'a self, prefix: &'a [u64]) -> impl Iterator<Item = Row> + 'a {
        let mut first = [0; 4];
        first[..prefix.len()].copy_from_slice(prefix);
        let rows = self.0.range((first, 0)..);
        rows.map(|(&(key, segment), &values)| Row {
            key,
            segment,
            values,
        })
        .take_while(move |row| row.key.starts_with(prefix))
    }
}
